// DuckDB calls a function for many rows at once, so currval would not see the number of its own
// row.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/datum.h"

namespace varve::sql {

enum class SequenceUse : uint8_t { kNone, kAdvances, kReads };

SequenceUse SequenceUseOf(std::string_view function);

// Those of one run of a query.
class SequenceCalls {
 public:
  // Before a call for one of `rows` rows. 0A000: the query both advances and reads a sequence, for
  // several rows. Requires: the first argument, if any, is a regclass and not NULL.
  absl::Status Add(SequenceUse use, std::span<const Datum> arguments, size_t rows);

 private:
  std::set<std::string, std::less<>> advanced_;
  std::set<std::string, std::less<>> read_;
  bool reads_last_ = false;
  bool reads_advanced_ = false;
  bool has_several_rows_ = false;
};

}  // namespace varve::sql
