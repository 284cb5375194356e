// The names that a snapshot shows: those of schemas, and of the tables, views, macros and schemas
// in them. Transactions look names up here, beside what they changed themselves (definitions.h);
// commands find what people write.
//
// As in DuckDB, tables and views share one namespace of a schema; scalar macros, table macros and
// schemas each have their own. Names are case-insensitive.
//
// Where a damaged catalog says that a schema lies in one that is not there, or in itself, "#7"
// stands for it in paths.
//
// Thread-safety: immutable once loaded. Transactions share the index of the latest snapshot.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "base/name_path.h"
#include "catalog/read_view.h"

namespace varve {

enum class NameSpace : uint8_t { kSchema, kTableOrView, kMacro, kTableMacro };

// Where schemas lie that are in no other one.
inline constexpr int64_t kTopLevel = -1;

// A relation whose rows have names, and the columns that say them.
struct NamedRelation {
  RelationId relation = 0;
  NameSpace space = NameSpace::kSchema;  // but see SpaceOf
  std::string_view id_column;
  std::string_view name_column;
  std::string_view schema_column;  // the schema it lies in
};
inline constexpr auto kNamedRelations = std::to_array<NamedRelation>({
    {kSchema, NameSpace::kSchema, "schema_id", "schema_name", "parent_schema_id"},
    {kTable, NameSpace::kTableOrView, "table_id", "table_name", "schema_id"},
    {kView, NameSpace::kTableOrView, "view_id", "view_name", "schema_id"},
    {kMacro, NameSpace::kMacro, "macro_id", "macro_name", "schema_id"},
});
const NamedRelation& NamedRelationOf(RelationId relation);  // requires: it is one of them

// What has a name.
struct NamedObject {
  RelationId relation = 0;  // kSchema, kTable, kView or kMacro
  int64_t id = 0;
};

// The namespace of a macro whose implementations have this `type`.
constexpr NameSpace SpaceOfMacro(std::string_view type) {
  return type == "table" ? NameSpace::kTableMacro : NameSpace::kMacro;
}
// The view need not show the object.
absl::StatusOr<NameSpace> SpaceOf(const ReadView& view, const NamedObject& object);

struct SchemaName {
  int64_t id = 0;
  NamePath path;  // from the top level down
  std::string text() const { return PathText(path); }
};

struct TableName {
  int64_t id = 0;
  int64_t schema_id = 0;
  std::string schema;  // the text of its schema's path
  std::string name;
  NamePath path;  // of the table itself
};

// Which of the paths a person means by `text`, as in NameIndex::FindTable. nullopt: none.
// InvalidArgument, with the choices: several. `kind`: "table".
absl::StatusOr<std::optional<NamePath>> ChoosePath(std::string_view kind, std::string_view text,
                                                   const std::vector<NamePath>& paths);

class NameIndex {
 public:
  using Object = NamedObject;

  static absl::StatusOr<std::shared_ptr<const NameIndex>> Load(const ReadView& view);

  // `schema_id`: where it lies, for schemas too (kTopLevel). Of several objects with one name,
  // which a catalog made elsewhere may hold, one is found.
  std::optional<Object> Find(NameSpace space, int64_t schema_id, std::string_view name) const;
  std::optional<Object> FindByPath(NameSpace space, NamePathView path) const;
  // The name most like it, for messages; empty when none is near.
  std::string Nearest(NameSpace space, int64_t schema_id, std::string_view name) const;
  // What lies directly in a schema: tables and views by name, then macros, then schemas.
  std::vector<Object> ObjectsIn(int64_t schema_id) const;

  std::vector<SchemaName> Schemas() const;  // by path
  std::vector<TableName> Tables() const;    // by schema and name
  // The names of a schema and those it lies in.
  NamePath PathOf(int64_t schema_id) const;
  // Whether a schema is `other` or lies in it, however deep.
  bool IsOrLiesIn(int64_t schema_id, int64_t other) const;

  // What people write (WrittenPath): names from the top level down with dots between them; or only
  // the last of them, where that is enough. Dots and quotes within names need no quotes where
  // nothing else is called so.
  //
  // Errors: NotFound, with the nearest name; InvalidArgument when it cannot be the name of what is
  // asked for, or with the choices when it is that of several.
  absl::StatusOr<SchemaName> FindSchema(std::string_view text) const;
  absl::StatusOr<TableName> FindTable(std::string_view text) const;
  // The table, or else the view, or else the macro.
  absl::StatusOr<std::pair<Object, NamePath>> FindObject(std::string_view text) const;
  // The table, or else those of the schema of this name and of the schemas in it. All if `text` is
  // empty.
  absl::StatusOr<std::vector<TableName>> SelectTables(std::string_view text) const;

 private:
  struct Entry {
    NamedObject object;
    int64_t schema_id = 0;
    std::string name;  // as written
  };
  template <typename Visit>
  void ForEach(const std::string& prefix, const Visit& visit) const;

  struct Schema {
    std::string name;
    int64_t parent = kTopLevel;
    bool is_in_itself = false;  // by way of its parent, which does not count then
  };
  // Sees to it that parents lead to the top level, or to none.
  void BreakCircles();
  // The schema that it lies in; nullptr: none.
  const Schema* ParentOf(const Schema& schema) const;

  // By namespace, schema and folded name.
  absl::btree_multimap<std::string, Entry> entries_;
  absl::btree_map<int64_t, Schema> schemas_;
};

}  // namespace varve
