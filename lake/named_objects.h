// Compares the schemas of new tables, views and macros with those that changes_made names.
//
// With several threads, DuckDB 1.5 sometimes writes a stray schema_id, often 0. The names in
// changes_made come from elsewhere, and are right.
//
// Thread-safety: value types and a free function.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/name_path.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"

namespace varve {

// A version of a schema, table, view or macro.
struct ObjectVersion {
  static ObjectVersion Of(const VisitedRow& row);

  RelationId relation = 0;
  int64_t id = 0;
  int64_t schema = -1;  // that it lies in; -1: at the top level
  std::string name;
  SnapshotInterval interval;
  bool is_live = false;
};

class SchemaHistory {
 public:
  // After the view's changes, if it has any.
  static absl::StatusOr<SchemaHistory> Read(const CommitView& lake);

  // From the top level down. Empty: the snapshot does not show the schema.
  NamePath PathOf(int64_t schema, SnapshotId snapshot) const;
  std::optional<int64_t> Find(NamePathView path, SnapshotId snapshot) const;

 private:
  std::vector<ObjectVersion> versions_;
};

struct StrayObject {
  const ObjectVersion* object = nullptr;
  // Where it belongs; nullopt: the list names several schemas for it, or one that does not exist.
  std::optional<int64_t> listed_schema;
};

// The objects for which `listed` has no entry with their schema, but one with their name in another
// schema that no object accounts for. `objects`: those that begin at `snapshot`.
std::vector<StrayObject> FindStrayObjects(std::span<const ObjectVersion> objects,
                                          std::span<const Action> listed,
                                          const SchemaHistory& schemas, SnapshotId snapshot);

// The relation of the object that the operation creates; 0: it creates none.
RelationId RelationCreatedBy(Operation operation);

}  // namespace varve
