// CREATE, ALTER and DROP SEQUENCE, and the sequences of serial and identity columns.
//
// Thread-safety: as the session. Ownership: functions borrow the transaction and the values.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "sql/ddl/definition.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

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
