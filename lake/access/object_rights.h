// A user's privileges on each schema, table, view and macro that one state of a lake has ever had.
// DuckLake numbers all four from one counter. Today's privileges also apply to the past.
//
// Thread-safety: immutable once loaded.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/name_path.h"
#include "catalog/read_view.h"
#include "lake/access/lake_rights.h"
#include "relations/ownership.h"

namespace varve {

// A UUID as in LakeObject; empty for NULL.
std::string UuidKey(const Datum& uuid);

// Objects, as grants name them.
class ObjectSet {
 public:
  void Add(const LakeObject& object) { objects_.emplace(object.id, object.uuid); }
  // Adds the object with this UUID, under any id.
  void AddUuid(const std::string& uuid) { uuids_.insert(uuid); }

  bool empty() const { return objects_.empty(); }
  bool Contains(const LakeObject& object) const {
    return objects_.contains({object.id, object.uuid}) || uuids_.contains(object.uuid);
  }

 private:
  std::set<std::pair<int64_t, std::string>> objects_;
  std::set<std::string> uuids_;
};

// The objects that have had one name at any time, and those whose privileges overlap with theirs.
struct NameBearers {
  ObjectSet named;
  ObjectSet inside;  // what the schemas among them have ever contained
  ObjectSet around;  // the schemas whose privileges apply to them
};

class ObjectRights {
 public:
  static absl::StatusOr<ObjectRights> Load(const ReadView& view, const LakeRights& rights);
  // The same for another state, without reading the objects again. Requires: it has the same
  // schemas, tables, views and macros (CatalogState::names_csn).
  absl::StatusOr<ObjectRights> At(const ReadView& view) const;

  Privileges Of(int64_t id) const;
  // Whether its name and definition are shown: the user has a privilege on it, or in it.
  bool Shows(int64_t id) const;
  // Whether the id is still unused, so that only the user's open transaction can have it.
  bool IsUnused(int64_t id) const;
  std::optional<int64_t> SchemaOf(int64_t id) const;
  std::optional<int64_t> TableOfMapping(int64_t mapping) const;
  // For messages. It does not name an object that is not shown.
  std::string Describe(int64_t id) const;

  // What had this path (PathText) at a snapshot. `kind`: kSchema, kMacro, or kTable, which also
  // finds views.
  std::optional<LakeObject> Find(RelationId kind, std::string_view path, SnapshotId at) const;
  // Adds what had the path at any snapshot. `kind` is as for Find.
  void AddBearers(RelationId kind, std::string_view path, NameBearers* bearers) const;
  bool MaySelect(std::string_view table_path, SnapshotId at) const;

  // Whether a table with inlined rows is the newest one of its table.
  bool IsNewestInlined(int64_t table, int64_t schema_version) const;

  // The part of a snapshot's changes_made that concerns objects that are shown.
  struct ShownChanges {
    std::string text;
    bool is_whole = false;  // if not, the snapshot's author and message are withheld
  };
  ShownChanges FilterChanges(std::string_view changes_made, SnapshotId snapshot) const;

 private:
  struct Version {
    RelationId kind = kTable;
    LakeObject object;
    std::string name;
    std::optional<int64_t> schema;
    SnapshotId begin = 0;
    SnapshotId end = 0;
  };

  absl::Status LoadObjects(const ReadView& view);
  // The schemas around an object, innermost first.
  std::vector<const Version*> SchemasAround(const Version& version) const;
  std::string PathOf(const Version& version) const;
  void FindObjectsByUuid();
  // The ids that a grant on the object applies to here. Each branch gives main's future ids to its
  // own objects, so an id alone says nothing.
  std::vector<int64_t> IdsOf(const LakeObject& object) const;
  void AddTo(const LakeObject& object, ObjectSet* set) const;
  void Resolve(const LakeRights& rights);

  struct Objects {
    Privileges everywhere = 0;
    std::map<int64_t, Version> newest;
    std::multimap<std::string, Version> by_path;  // in lower case
    // A restored schema keeps its UUID under a new id, and so does an object of an updated branch.
    std::map<std::string, std::vector<int64_t>> by_uuid;
    std::map<int64_t, Privileges> privileges;
    std::set<int64_t> shown;
  };
  std::shared_ptr<Objects> objects_ = std::make_shared<Objects>();  // only Load changes them
  int64_t next_id_ = 0;
  std::map<int64_t, int64_t> mapping_tables_;
  std::map<int64_t, int64_t> newest_inlined_;
};

}  // namespace varve
