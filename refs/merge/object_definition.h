// What a schema, table, view or macro is at one snapshot, apart from its rows, from its ids and
// from how it came to be so. Those of different refs can be compared.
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
#include "base/name_path.h"
#include "base/row.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"

namespace varve {

// Its rows are those of WithoutIdentity.
struct ObjectDefinition {
  RelationId relation = 0;
  NameSpace space = NameSpace::kSchema;
  NamePath path;
  std::optional<Row> naming;  // none if the snapshot does not show the object
  // Columns, the keys of its partitioning and its sort order, and the overloads of a macro.
  std::map<RelationId, std::vector<Row>> layout;
  std::map<std::string, Row> comments;  // all tags, by KeyOfComment

  bool exists() const { return naming.has_value(); }
  bool HasNameOf(const ObjectDefinition& other) const { return path == other.path; }
  // Those of a table, by id.
  std::map<int64_t, Row> Columns() const;
  // The ids of its columns that have this constraint.
  std::set<int64_t> NotNullColumns() const;
  std::optional<Row> Comment(const std::string& key) const;
  bool operator==(const ObjectDefinition&) const = default;
};

// The row without its begin and end, and without ids, UUIDs and directories. Column ids stay.
Row WithoutIdentity(const RelationSchema& relation, Row row);

bool HoldsLayout(const RelationSchema& relation);
constexpr bool HoldsComments(RelationId relation) {
  return relation == kTag || relation == kColumnTag || relation == kViewColumnTag;
}
// Requires: HoldsComments.
std::string KeyOfComment(const RelationSchema& relation, const Row& row);

// At the view's snapshot.
absl::StatusOr<ObjectDefinition> ReadDefinition(const ReadView& view, int64_t object);
// Of whatever has the name of `like` there. `names` are the view's.
absl::StatusOr<ObjectDefinition> ReadNamesake(const ReadView& view, const NameIndex& names,
                                              const ObjectDefinition& like);

// "added currency; renamed amount to total"; empty if a table's columns are the same.
std::string DescribeColumnChanges(const ObjectDefinition& before, const ObjectDefinition& after);

// A column of `known` whose name means another column in `now`; empty if there is none.
std::string FindReplacedColumn(const ObjectDefinition& known, const ObjectDefinition& now);

}  // namespace varve
