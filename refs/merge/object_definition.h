// What a schema, table, view or macro is at one snapshot, apart from its rows and from how it came
// to be so.
//
// Thread-safety: a value type and free functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "catalog/read_view.h"

namespace varve {

// Its rows have neither a begin nor an end. A partitioning is represented by its keys alone.
struct ObjectDefinition {
  std::optional<Row> naming;  // none if the snapshot does not show the object
  std::map<RelationId, std::vector<Row>> parts;

  bool exists() const { return naming.has_value(); }
  // Those of a table, by id.
  std::map<int64_t, Row> Columns() const;
  // The ids of its columns that have this constraint.
  std::set<int64_t> NotNullColumns() const;
  bool operator==(const ObjectDefinition&) const = default;
};

// At the view's snapshot.
absl::StatusOr<ObjectDefinition> ReadDefinition(const ReadView& view, int64_t object);

// "added currency; renamed amount to total"; empty if a table's columns are the same.
std::string DescribeColumnChanges(const ObjectDefinition& before, const ObjectDefinition& after);

}  // namespace varve
