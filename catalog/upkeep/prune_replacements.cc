#include "catalog/upkeep/prune_replacements.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "catalog/commit_queue.h"
#include "catalog/replacements.h"
#include "catalog/retained.h"
#include "catalog/upkeep/deletion_queue.h"

namespace varve {
namespace {

bool WasShown(const RetainedSnapshots& retained, const proto::Replacement& replacement,
              SnapshotInterval interval) {
  const SnapshotId end = std::min<SnapshotId>(interval.end, replacement.last_snapshot() + 1);
  return interval.begin < end && retained.FirstIn(interval.begin, end).has_value();
}

// Returns whether there were any.
bool EraseUnshownRows(const RetainedSnapshots& retained, const proto::Replacement& replacement,
                      proto::ErasedRows* rows) {
  bool has_erased = false;
  for (proto::ErasedRelation& relation : *rows->mutable_relations()) {
    if (!relation.has_description()) continue;
    auto& versions = *relation.mutable_versions();
    const auto unshown =
        std::remove_if(versions.begin(), versions.end(), [&](const proto::ErasedVersion& version) {
          return !WasShown(retained, replacement, {.begin = version.begin(), .end = version.end()});
        });
    has_erased |= unshown != versions.end();
    versions.erase(unshown, versions.end());
  }
  return has_erased;
}

absl::Status ExciseReplacement(Catalog* catalog, const RetainedSnapshots& retained,
                               const proto::Replacement& replacement) {
  const auto read_excised = [&](const StoreSnapshot& store) {
    absl::StatusOr<proto::ErasedRows> rows = ReadErasedRows(store, replacement);
    if (rows.ok() && !EraseUnshownRows(retained, replacement, &*rows)) {
      rows = absl::NotFoundError("there is no row to erase");
    }
    return rows;
  };
  absl::Status status = read_excised(*catalog->LatestState()).status();
  if (status.ok()) {
    // Reads again, because another excision may have run meanwhile.
    const auto prepare = [&](Commit& commit) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const proto::ErasedRows rows, read_excised(commit.base()));
      PutReplacement(&commit, replacement, rows);
      return absl::OkStatus();
    };
    status = catalog->Commit({.prepare = prepare, .leads_group = true});
  }
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

// A restore takes replaced files out of the queue, and registers them again.
absl::Status AddRegisteredFiles(const ReadView& view, const TableDirectories& directories,
                                const std::vector<proto::Replacement>& replacements,
                                absl::flat_hash_set<std::string>* paths) {
  absl::flat_hash_set<int64_t> tables;
  for (const proto::Replacement& replacement : replacements) tables.insert(replacement.table_id());
  for (const int64_t table : tables) {
    for (const RelationId relation : kFileRelations) {
      VARVE_RETURN_IF_ERROR(ForEachFileRow(view, view.relations().FindById(relation), directories,
                                           {.key_prefix = {Datum::Int64(table)}},
                                           [&](const RowReader& /*row*/, std::string path) {
                                             paths->insert(std::move(path));
                                             return absl::OkStatus();
                                           }));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PruneReplacements(Catalog* catalog, absl::Time now) {
  const std::shared_ptr<const CatalogState> state = catalog->LatestState();
  VARVE_ASSIGN_OR_RETURN(std::vector<proto::Replacement> unneeded, ReadReplacements(*state));
  if (unneeded.empty() || !CheckHasLake(*state).ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained, FindRetained(*state, /*held=*/{}, now));
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(state));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> queue, ReadDeletionQueue(*state, directories));
  absl::flat_hash_set<std::string> existing;
  for (QueuedFile& file : queue) existing.insert(std::move(file.path));

  const auto is_needed = [&](const proto::Replacement& replacement) {
    if (!WasShown(retained, replacement, {.begin = replacement.first_snapshot(), .end = kNoEnd})) {
      return false;
    }
    if (replacement.has_inlined_rows()) {
      return now < absl::FromUnixMicros(replacement.time()) + kFlushedRowsLifetime;
    }
    return std::ranges::any_of(replacement.replaced(), [&](const proto::FileName& file) {
      const std::optional<std::string> path =
          directories.Resolve(replacement.table_id(), file.path(), file.is_relative());
      return path.has_value() && existing.contains(*path);
    });
  };
  // Oldest first. To undo a replacement, the later ones of its files must be undone before.
  const auto leave_needed = [&] {
    std::erase_if(unneeded, [&](const proto::Replacement& replacement) {
      if (!is_needed(replacement)) return false;
      for (const proto::FileName& file : replacement.replacing()) {
        existing.insert(directories.Resolve(replacement.table_id(), file.path(), file.is_relative())
                            .value_or(""));
      }
      return true;
    });
  };
  leave_needed();
  VARVE_RETURN_IF_ERROR(
      AddRegisteredFiles(ReadView(state, state->last_snapshot), directories, unneeded, &existing));
  leave_needed();
  if (unneeded.empty()) return absl::OkStatus();
  return catalog->Commit({.prepare = [&](Commit& commit) {
    for (const proto::Replacement& replacement : unneeded) DropReplacement(&commit, replacement);
    return absl::OkStatus();
  }});
}

absl::Status ExciseReplacements(Catalog* catalog, absl::Time now) {
  VARVE_RETURN_IF_ERROR(PruneReplacements(catalog, now));
  const std::shared_ptr<const CatalogState> state = catalog->LatestState();
  VARVE_ASSIGN_OR_RETURN(const auto replacements, ReadReplacements(*state));
  if (replacements.empty() || !CheckHasLake(*state).ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained, FindRetained(*state, /*held=*/{}, now));
  for (const proto::Replacement& replacement : replacements) {
    if (!replacement.has_inlined_rows()) continue;
    VARVE_RETURN_IF_ERROR(ExciseReplacement(catalog, retained, replacement));
  }
  return absl::OkStatus();
}

}  // namespace varve
