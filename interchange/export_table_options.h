// The options that an export sets for single tables, in place of those that the lake has.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/datum.h"
#include "relations/relation.h"

namespace varve {

class ExportTableOptions {
 public:
  // Borrows `key` and `value`.
  void Set(int64_t table, std::string_view key, std::string_view value) {
    values_[{table, key}] = value;
  }

  // Keeps DuckDB's flushes and compactions off the table. `reason` also names the remedy.
  void SuspendCompaction(int64_t table, std::string reason);
  const std::set<std::pair<int64_t, std::string>>& suspensions() const { return suspensions_; }

  // `row` has every column of its relation.
  bool KeepsRow(const RelationSchema& relation, std::span<const Datum> row) const;
  absl::Status ForEachAddedRow(const RelationSchema& relation,
                               absl::FunctionRef<absl::Status(std::span<const Datum>)> visit) const;

 private:
  std::map<std::pair<int64_t, std::string_view>, std::string_view> values_;  // by table and key
  std::set<std::pair<int64_t, std::string>> suspensions_;                    // table and reason
};

}  // namespace varve
