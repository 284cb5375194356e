#include "lake/inspect/dropped_objects.h"

#include <algorithm>
#include <cassert>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/committers.h"
#include "catalog/name_index.h"
#include "catalog/retained.h"
#include "lake/inspect/table_history.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// One row of a schema, table, view or macro. A rename ends it and begins another.
struct NamedVersion {
  const NamedRelation* kind = nullptr;
  int64_t id = 0;
  int64_t schema_id = kTopLevel;
  std::string name;
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
};

// The retained versions of everything that has a name, and the paths that they give.
class NamedVersions {
 public:
  static absl::StatusOr<NamedVersions> Read(const ReadView& view) {
    NamedVersions all;
    for (const NamedRelation& kind : kNamedRelations) {
      VARVE_RETURN_IF_ERROR(
          ForEachRow(view, kind.relation, {kind.id_column, kind.schema_column, kind.name_column},
                     {.rows = ScanRows::kRetainedVersions}, [&](const RowReader& row) {
                       all.Add({.kind = &kind,
                                .id = row.Int(0),
                                .schema_id = row.Int(1, kTopLevel),
                                .name = std::string(row.Text(2)),
                                .begin = row.begin(),
                                .end = row.end()});
                     }));
    }
    std::ranges::stable_sort(all.versions_, std::greater(), &NamedVersion::end);
    return all;
  }

  // Live versions first, then the last to have ended.
  const std::vector<NamedVersion>& versions() const { return versions_; }

  // The snapshot that dropped the object; kNoEnd if it exists, under whichever name.
  SnapshotId EndOfObject(const NamedVersion& version) const {
    return ends_.at({version.kind->relation, version.id});
  }

  std::string PathOf(const NamedVersion& version) const {
    NamePath path = {version.name};
    // The limit ends the walk in a damaged catalog, whose schemas may form a cycle.
    for (auto schema = schemas_.find(version.schema_id);
         schema != schemas_.end() && path.size() <= schemas_.size();
         schema = schemas_.find(schema->second.schema_id)) {
      path.insert(path.begin(), schema->second.name);
    }
    return PathText(path);
  }

 private:
  void Add(NamedVersion version) {
    SnapshotId& end = ends_[{version.kind->relation, version.id}];
    if (version.end >= end && version.kind->relation == kSchema) schemas_[version.id] = version;
    end = std::max(end, version.end);
    versions_.push_back(std::move(version));
  }

  std::vector<NamedVersion> versions_;
  std::map<std::pair<RelationId, int64_t>, SnapshotId> ends_;
  std::map<int64_t, NamedVersion> schemas_;  // the last version of each
};

absl::Status DescribeDrop(const ReadView& view, DroppedObject* dropped) {
  VARVE_ASSIGN_OR_RETURN(const bool exists, SnapshotExists(*view.state(), dropped->dropped_in));
  if (!exists) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(dropped->time, TimeOf(ReadView(view.state(), dropped->dropped_in)));
  VARVE_ASSIGN_OR_RETURN(dropped->committer, ReadCommitter(*view.state(), dropped->dropped_in));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<DroppedObject>> ListDroppedObjects(const ReadView& view, size_t limit) {
  assert(view.snapshot() == view.last_snapshot());
  VARVE_ASSIGN_OR_RETURN(const NamedVersions all, NamedVersions::Read(view));
  const absl::Time now = absl::Now();
  std::set<std::pair<NameSpace, std::string>> live_names;
  std::set<std::pair<NameSpace, std::string>> listed_names;
  std::set<std::pair<RelationId, int64_t>> seen_objects;
  std::vector<DroppedObject> listed;
  for (const NamedVersion& version : all.versions()) {
    if (listed.size() == limit) break;
    const std::string path = all.PathOf(version);
    const std::pair name(version.kind->space, AsciiStrToLower(path));
    if (IsCurrent(version.end)) live_names.insert(name);
    const SnapshotId dropped_in = all.EndOfObject(version);
    if (IsCurrent(dropped_in) || version.end <= version.begin) continue;

    VARVE_ASSIGN_OR_RETURN(const NearestSnapshots nearest,
                           NearestRetained(*view.state(), version.end - 1, now));
    if (!nearest.below.has_value() || *nearest.below < version.begin) continue;
    if (!seen_objects.emplace(version.kind->relation, version.id).second) continue;
    if (!listed_names.insert(name).second) continue;
    // An undropped schema has a new id, so the old one stays dropped.
    if (version.kind->relation == kSchema && live_names.contains(name)) continue;
    listed.push_back({.kind = BuiltinRelationById(version.kind->relation)->short_name(),
                      .path = path,
                      .last_snapshot = *nearest.below,
                      .dropped_in = dropped_in,
                      .is_name_in_use = live_names.contains(name)});
    VARVE_RETURN_IF_ERROR(DescribeDrop(view, &listed.back()));
  }
  return listed;
}

}  // namespace varve
