#include "refs/merge/ended_files.h"

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/file_paths.h"

namespace varve {
namespace {

// The end that the branch has set, if it has changed nothing else.
std::optional<int64_t> OnlyEndOf(const ChangedRelation& files, const ChangedVersion& version) {
  if (!files.IsLive(version.before) || !version.after.has_value()) return std::nullopt;
  Row unended = *version.after;
  unended.Set(*files.schema->end_column, Datum());
  return unended == version.before ? files.Int(*version.after, "end_snapshot") : std::nullopt;
}

// DuckDB leaves a delete file without an end when it empties the data file.
absl::StatusOr<bool> IsExpiredLeftover(const MergeSides& sides, const ChangedRelation& files,
                                       const Row& row) {
  if (files.schema->id != kDeleteFile) return false;
  const std::array key = {Datum::Int64(files.OwnerOf(row).value_or(-1)),
                          Datum::Int64(files.Int(row, "data_file_id").value_or(-1))};
  VARVE_ASSIGN_OR_RETURN(const auto data, sides.fork.Get(*BuiltinRelationById(kDataFile), key));
  VARVE_ASSIGN_OR_RETURN(const auto on_main, LastVersionLike(sides.main, *files.schema, row));
  return !data.has_value() && !on_main.has_value();
}

}  // namespace

absl::Status RemoveIncidentalEnds(const MergeSides& sides, const ObjectChanges& objects,
                                  BranchChanges* changes) {
  for (const auto& [id, object] : objects) {
    if (!object.branch.contains(Act::kDrop) || object.branch.contains(Act::kRestore)) continue;
    VARVE_ASSIGN_OR_RETURN(const auto base, LastNaming(sides.BaseOf(id), id));
    VARVE_ASSIGN_OR_RETURN(const auto now, LastVersion(sides.branch, kTable, id));
    if (base.has_value() && base->is_live && now.has_value() && !IsCurrent(now->end)) {
      changes->dropped_tables[id] = static_cast<int64_t>(now->end);
    }
  }
  for (ChangedRelation& files : changes->relations) {
    if (files.schema->id != kDataFile && files.schema->id != kDeleteFile) continue;
    std::vector<ChangedVersion> kept;
    for (ChangedVersion& version : files.versions) {
      if (const std::optional<int64_t> end = OnlyEndOf(files, version)) {
        const auto drop = changes->dropped_tables.find(files.OwnerOf(version.row()).value_or(-1));
        if (drop != changes->dropped_tables.end() && drop->second == end) continue;
        VARVE_ASSIGN_OR_RETURN(const bool is_gone, IsExpiredLeftover(sides, files, version.row()));
        if (is_gone) continue;
      }
      kept.push_back(std::move(version));
    }
    files.versions = std::move(kept);
  }
  return absl::OkStatus();
}

absl::Status EndFilesOfDroppedTables(const BranchChanges& changes, const Shifts& shifts,
                                     RowTransaction* main) {
  for (const auto& [table, drop] : changes.dropped_tables) {
    const Datum end = Datum::Int64(shifts.Of(Counter::kSnapshot)(drop));
    for (const RelationId id : kFileRelations) {
      std::vector<ChangedVersion> live;
      VARVE_RETURN_IF_ERROR(CommitView(main).ForEachRow(
          CommitView::Side::kAfter, id, {shifts.IdOf(table).value_or(-1)}, VersionSet::kLive,
          [&](const VisitedRow& file) {
            live.push_back({.handle = std::string(file.version().handle),
                            .begin = file.begin(),
                            .after = Row(file.values())});
            return absl::OkStatus();
          }));
      const RelationRef files = main->directory()->FindById(id);
      for (ChangedVersion& file : live) {
        file.after->Set(*files->end_column, end);
        VARVE_RETURN_IF_ERROR(main->Update(files, file.name(), file.after->values()));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
