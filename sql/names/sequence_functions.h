// Sequences: numbers that are given once, whatever becomes of the transaction that takes them.
//
// A lake keeps the next number of each sequence (lake_definitions.h). Several are taken from there
// at once, in a commit of their own, and given out of memory, so that most cost nothing; what is
// left of them when the process ends is skipped. A sequence that a transaction has made itself
// counts in the transaction.
//
// Thread-safety: as the session. Ownership: functions borrow the transaction and the values.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "sql/tables/system/system_context.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/sequence_numbers.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

// nextval, currval, lastval and setval of a session.
SystemSequences SequencesOf(const Database& database, SessionTransaction* transaction,
                            SequenceValues* values);

struct FoundSequence {
  LakeTransactionRef lake;  // null: there is no such sequence
  SequenceDefinition sequence;
};

// Takes up to `count` numbers and returns how many there were.
int64_t TakeNumbers(SequenceDefinition* sequence, int64_t count);

using SequenceChange = std::function<absl::Status(SequenceDefinition*)>;

// Changes a sequence in a commit of its own, or in the transaction if that has made it.
absl::Status ChangeSequence(FoundSequence* found, const SequenceChange& change);

}  // namespace varve::sql
