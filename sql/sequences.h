// Sequences: numbers that are given once, whatever becomes of the transaction that takes them.
//
// A lake keeps the next number of each sequence (lake_definitions.h). Several are taken from there
// at once, in a commit of their own, and given out of memory, so that most cost nothing; what is
// left of them when the process ends is skipped. A sequence that a transaction has made itself
// counts in the transaction.
//
// Thread-safety: as the session. Ownership: functions borrow the transaction and the values.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "sql/definition.h"
#include "sql/lake_definitions.h"
#include "sql/sequence_numbers.h"
#include "sql/session_transaction.h"
#include "sql/tables/system/system_context.h"

namespace varve::sql {

// nextval, currval, lastval and setval of a session.
SystemSequences SequencesOf(const Database& database, SessionTransaction* transaction,
                            SequenceValues* values);

absl::Status CreateSequence(const PgQuery__CreateSeqStmt& create, const DefinitionContext& context);
absl::Status AlterSequence(const PgQuery__AlterSeqStmt& alter, const DefinitionContext& context);
absl::Status DropSequence(const PgQuery__RangeVar& name, bool missing_ok, bool cascade,
                          const DefinitionContext& context);

// START, INCREMENT and so on, as CREATE SEQUENCE and GENERATED … AS IDENTITY take them.
absl::StatusOr<SequenceDefinition> SequenceWith(std::span<PgQuery__Node* const> options, Oid type);

// Makes the sequence of a serial or identity column and returns the column's default.
absl::StatusOr<std::string> MakeSequenceOf(const LakeTransactionRef& lake, std::string_view table,
                                           std::string_view column, SequenceDefinition sequence);

// The same sequence as if it had just been created.
SequenceDefinition Restarted(SequenceDefinition sequence);

// TRUNCATE … RESTART IDENTITY. A rollback undoes it.
absl::Status RestartSequencesOf(const LakeTransactionRef& lake, std::string_view table);

}  // namespace varve::sql
