// What a commit did to one version, with the version as it was: the change feed, row by row.
//
// Thread-safety: a value type and free functions. Private to lake/retract/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/row.h"
#include "catalog/change_feed.h"

namespace varve {

// How the commit message of a retraction begins.
inline constexpr std::string_view kRetractionMessage = "retracted snapshot ";

struct RowEdit {
  Csn csn = 0;
  RelationRef relation;
  std::string handle;         // without ordinal
  std::optional<Row> before;  // nullopt: it was inserted
  std::optional<Row> after;   // nullopt: it was erased

  // Neither: the relation was dropped.
  bool has_row() const { return before.has_value() || after.has_value(); }
  // Require, all: has_row().
  const Row& row() const { return after.has_value() ? *after : *before; }
  // Of DuckLake's own relations; nullopt: NULL, or there is no such column.
  std::optional<int64_t> Id(std::string_view column) const;
  // The table, view, macro or schema that the row is of, inlined rows included.
  std::optional<int64_t> Object() const;
};

// 1: a live version came; -1: one ended or went. Requires: a relation with ends.
int LivesGained(const RowEdit& edit);
// Whether its rows delete from data files: delete files, or inlined deletes.
bool HoldsDeletes(const RelationSchema& relation);

enum class RowRole : uint8_t {
  kSnapshot,    // a snapshot, and what it says of itself
  kContent,     // files, their statistics, inlined rows and deletes
  kStatistics,  // of a table and its columns, which the commit pipeline keeps true
  kShared,      // of a table, kept up by all who write to it: its mappings and inlined relations
  kDefinition,  // all else
};
RowRole RoleOf(const RelationSchema& relation);

// The edits of the csns (from, to]. Errors: those of Changes.
absl::Status ForEachEdit(const ReadView& view, Csn from, Csn to,
                         absl::FunctionRef<absl::Status(RowEdit edit)> visit,
                         bool with_ranges = true);

}  // namespace varve
