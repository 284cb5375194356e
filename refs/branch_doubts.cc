#include "refs/branch_doubts.h"

#include <cassert>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "lake/files/storage_access.h"
#include "lake/retract/commits_in_doubt.h"
#include "objects/file_probe.h"
#include "refs/open_refs.h"

namespace varve {
namespace {

// As long as a dependent commit waits (commits_in_doubt.cc).
constexpr absl::Duration kWaitForDoubts = absl::Seconds(2);
constexpr absl::Duration kDoubtPollInterval = absl::Milliseconds(10);

// Among `in_doubt`, or else among the ref's last commits.
absl::StatusOr<std::optional<AbandonedCommit>> NewestAbandoned(
    const CatalogState& main, const Ref& ref, const std::optional<std::set<SnapshotId>>& in_doubt,
    const FileExists& exists) {
  std::optional<AbandonedCommit> found;
  if (ref.is_tag || (in_doubt.has_value() && in_doubt->empty())) return found;
  VARVE_ASSIGN_OR_RETURN(const auto state, ReadRefState(main, ref));
  const ReadView view(state, state->last_snapshot);
  VARVE_ASSIGN_OR_RETURN(const std::set<SnapshotId> suspects,
                         in_doubt.has_value() ? *in_doubt : SuspectSnapshots(view, {}));
  if (suspects.empty()) return found;
  VARVE_RETURN_IF_ERROR(FindAbandonedCommits(
      view, {.first = *suspects.begin(), .last = *suspects.rbegin(), .exists = exists},
      [&](const AbandonedCommit& commit) {
        if (!found.has_value() && suspects.contains(commit.snapshot)) found = commit;
        return absl::OkStatus();
      }));
  return found;
}

// The snapshots that are still in doubt after a wait. nullopt: nobody tracks them.
std::optional<std::set<SnapshotId>> AwaitDoubts(const Catalog& branch) {
  const auto& doubts = branch.listener<CommitsInDoubt>();
  for (absl::Duration waited;; waited += kDoubtPollInterval) {
    std::optional<DoubtRecord> record = doubts.Record(branch);
    if (!record.has_value()) return std::nullopt;
    if (record->in_doubt.empty() || waited >= kWaitForDoubts || !doubts.Abandoned().empty()) {
      return std::move(record->in_doubt);
    }
    absl::SleepFor(kDoubtPollInterval);
  }
}

// Null: it is not open.
std::shared_ptr<Catalog> FindOpenBranch(const Catalog& main, const Ref& ref) {
  for (std::shared_ptr<Catalog>& branch : RefsThatAreOpen(main)) {
    if (branch->LatestState()->ref->fork == ref.fork) return std::move(branch);
  }
  return nullptr;
}

// For a failed look at files. A lake that does not use its storage never sees them.
absl::Status RefuseIfOutage(const Catalog& catalog, std::string_view doing,
                            const absl::Status& cause) {
  assert(!cause.ok());
  VARVE_ASSIGN_OR_RETURN(const bool is_outage, UsesStorage(catalog));
  if (!is_outage) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("cannot ", doing,
             " while the lake's storage is out of reach, because a client may have lost the answer "
             "to a commit and deleted its files (",
             MessageOf(cause), "). Try again when the storage is back, or ", kStorageRemedies));
}

// Returns the newest commit up to `last` that has left a table unreadable.
absl::StatusOr<std::optional<SnapshotId>> FindCommitToRepair(const Catalog& catalog,
                                                             std::string_view doing,
                                                             SnapshotId last) {
  assert(!doing.empty());
  if (!CheckHasLake(*catalog.LatestState()).ok()) return std::nullopt;
  auto& doubts = catalog.listener<CommitsInDoubt>();
  doubts.AwaitUpTo(last);
  // A process that does not serve the catalog goes by what its last server has recorded.
  std::optional<DoubtRecord> record = doubts.Record(catalog);
  if (!record.has_value()) record = ReadDoubtRecord(catalog);
  VARVE_ASSIGN_OR_RETURN(std::set<SnapshotId> suspects, FindUnansweredSnapshots(catalog, *record));
  suspects.erase(suspects.upper_bound(last), suspects.end());
  FileProbe files;
  const FileExists exists = [&](const std::string& path) { return files.Exists(path); };
  std::optional<SnapshotId> abandoned;
  const auto note = [&](const AbandonedCommit& commit) {
    if (commit.is_current) abandoned = commit.snapshot;
    return absl::OkStatus();
  };
  for (auto snapshot = suspects.rbegin(); snapshot != suspects.rend() && !abandoned; ++snapshot) {
    const absl::Status checked = FindAbandonedCommits(
        catalog.Current(), {.first = *snapshot, .last = *snapshot, .exists = exists}, note);
    if (checked.ok()) continue;
    VARVE_RETURN_IF_ERROR(RefuseIfOutage(catalog, doing, checked));
    break;
  }
  return abandoned;
}

absl::Status AskForRetraction(const Catalog& catalog, std::string_view doing,
                              SnapshotId abandoned) {
  const std::shared_ptr<const Ref> ref = catalog.LatestState()->ref;
  return absl::FailedPreconditionError(
      StrCat("cannot ", doing, ": the files of snapshot ", abandoned,
             " are gone, and that would prevent the repair; run 'varve retract ", abandoned,
             ref == nullptr ? "" : StrCat(" --ref=", ref->name),
             "' first. If a retraction is not possible, that command explains how to restore"));
}

}  // namespace

std::vector<std::shared_ptr<Catalog>> BranchesThatAreOpen(const Catalog& main) {
  std::vector<std::shared_ptr<Catalog>> refs = RefsThatAreOpen(main);
  std::erase_if(refs, [](const auto& ref) { return ref->LatestState()->ref->is_tag; });
  return refs;
}

absl::StatusOr<bool> HasAbandonedCommit(const CatalogState& main, const Ref& ref,
                                        const FileExists& exists) {
  VARVE_ASSIGN_OR_RETURN(const auto found, NewestAbandoned(main, ref, std::nullopt, exists));
  return found.has_value();
}

absl::Status CheckNoCommitIsAbandoned(const Catalog& main, const Ref& branch) {
  const std::shared_ptr<Catalog> open = FindOpenBranch(main, branch);
  const auto in_doubt = open == nullptr ? std::nullopt : AwaitDoubts(*open);
  FileProbe files;
  const FileExists exists = [&](const std::string& path) { return files.Exists(path); };
  const auto checked = NewestAbandoned(*main.Written().state(), branch, in_doubt, exists);
  if (!checked.ok()) {
    return RefuseIfOutage(main, StrCat("merge or update ", branch.Label()), checked.status());
  }
  const std::optional<AbandonedCommit>& found = *checked;
  if (!found.has_value()) return absl::OkStatus();
  return absl::FailedPreconditionError(StrCat("cannot merge ", branch.Label(),
                                              ": the files of its snapshot ", found->snapshot,
                                              " are gone (", found->path, "); run 'varve retract ",
                                              found->snapshot, " --ref=", branch.name, "' first"));
}

absl::Status CheckNeedsNoRepair(const Catalog& catalog, std::string_view doing, SnapshotId last) {
  VARVE_ASSIGN_OR_RETURN(const auto abandoned, FindCommitToRepair(catalog, doing, last));
  return abandoned.has_value() ? AskForRetraction(catalog, doing, *abandoned) : absl::OkStatus();
}

absl::Status CheckNeedsNoRetraction(Catalog* catalog, std::string_view doing) {
  VARVE_ASSIGN_OR_RETURN(const auto abandoned, FindCommitToRepair(*catalog, doing, kNoEnd));
  if (!abandoned.has_value()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::string obstacle, FindObstacleToRetraction(catalog, *abandoned));
  return obstacle.empty() ? AskForRetraction(*catalog, doing, *abandoned) : absl::OkStatus();
}

HealthCheck HealthOn(const Catalog& catalog, const Abandonment& abandonment) {
  if (catalog.main() == nullptr) return HealthOf(abandonment, catalog.path());
  const std::shared_ptr<const Ref> ref = catalog.LatestState()->ref;
  HealthCheck check = HealthOf(abandonment, catalog.main()->path());
  check.found = StrCat("on ", ref->Label(), ", ", check.found);
  StrAppend(&check.advice, " --ref=", ref->name);
  return check;
}

std::vector<HealthCheck> KnownAbandonments(const Catalog& catalog) {
  std::vector<HealthCheck> checks;
  const auto add = [&](const Catalog& one) {
    for (const Abandonment& abandonment : one.listener<CommitsInDoubt>().Abandoned()) {
      checks.push_back(HealthOn(one, abandonment));
    }
  };
  add(catalog);
  for (const std::shared_ptr<Catalog>& branch : BranchesThatAreOpen(catalog)) {
    if (branch->Refresh().ok()) add(*branch);  // else it was dropped
  }
  return checks;
}

}  // namespace varve
