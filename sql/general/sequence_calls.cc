#include "sql/general/sequence_calls.h"

#include <cassert>

#include "sql/values/sql_error.h"

namespace varve::sql {

SequenceUse SequenceUseOf(std::string_view function) {
  if (function == "nextval" || function == "setval") return SequenceUse::kAdvances;
  return function == "currval" || function == "lastval" ? SequenceUse::kReads : SequenceUse::kNone;
}

absl::Status SequenceCalls::Add(SequenceUse use, std::span<const Datum> arguments, size_t rows) {
  if (use == SequenceUse::kNone) return absl::OkStatus();
  if (arguments.empty()) {
    reads_last_ = true;
  } else {
    assert(!arguments.front().is_null());
    const std::string_view sequence = arguments.front().bytes();
    (use == SequenceUse::kAdvances ? advanced_ : read_).emplace(sequence);
    reads_advanced_ |= advanced_.contains(sequence) && read_.contains(sequence);
  }
  reads_advanced_ |= reads_last_ && !advanced_.empty();
  has_several_rows_ |= rows > 1;
  if (!reads_advanced_ || !has_several_rows_) return absl::OkStatus();
  return MakeError(sqlstate::kFeatureNotSupported,
                   "currval or lastval of a sequence that the same query advances is not supported",
                   "Call nextval in a subquery, and use its column twice.");
}

}  // namespace varve::sql
