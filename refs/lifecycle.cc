#include "refs/lifecycle.h"

#include <algorithm>
#include <cassert>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/columnar_tier.h"
#include "catalog/commit_queue.h"
#include "catalog/pins.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "catalog/upkeep/deferred_work.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/file_holders.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/manifest_edits.h"
#include "catalog/upkeep/ref_files.h"
#include "catalog/write_notes.h"
#include "refs/open_refs.h"
#include "refs/ref_id.h"
#include "refs/ref_name.h"
#include "refs/ref_start.h"
#include "refs/tag_files.h"
#include "relations/handle.h"
#include "relations/id_columns.h"
#include "relations/payload_codec.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Present while main may keep values that no fork needs: the kept key to go on pruning from.
constexpr std::string_view kPruneFromKey = "prune_kept_from";
// Kept keys that one commit looks at, so that other commits do not wait long.
constexpr size_t kKeysPerPruning = 10'000;
// Drops take their ids from their csn. To share one would be harmless.
constexpr uint64_t kIdsPerDrop = uint64_t{1} << 20;

constexpr absl::Duration kLifetimeOfSuccessor = absl::Hours(24);

absl::Status CheckLifetime(std::optional<absl::Duration> lifetime) {
  if (!lifetime.has_value() || (*lifetime > absl::ZeroDuration() && *lifetime <= kMaxLease)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(StrCat("a lifetime must be positive and at most ",
                                           absl::ToInt64Hours(kMaxLease) / 24, " days"));
}

absl::StatusOr<Ref> ListedRef(const Commit& commit, const Ref& ref) {
  if (ListsRef(commit.refs(), ref)) return *commit.refs().at(ref.name);
  return absl::NotFoundError(StrCat(ref.Label(), " was merged or dropped meanwhile"));
}

// Lists the ref under its name, in place of any other.
absl::StatusOr<std::shared_ptr<const Ref>> StoreRef(Commit* commit, Ref ref) {
  auto stored = std::make_shared<const Ref>(std::move(ref));
  auto refs = std::make_shared<RefSet>(commit->refs());
  (*refs)[stored->name] = stored;
  VARVE_RETURN_IF_ERROR(commit->base().store->SetFormat(
      std::max(FormatOfRefs(*refs), FormatOfRefs(*commit->base().refs))));
  commit->PutDefault(StrCat(kRefKeyPrefix, stored->name), SerializeRef(*stored));
  if (stored->is_derived()) commit->PutDefault(std::string(kDerivedRefsKey), "");
  commit->SetRefs(std::move(refs));
  return stored;
}

void UnlistRef(Commit* commit, const Ref& ref) {
  commit->PutDefault(StrCat(kRefKeyPrefix, ref.name), std::nullopt);
  auto refs = std::make_shared<RefSet>(commit->refs());
  refs->erase(ref.name);
  commit->SetRefs(std::move(refs));
}

AuditEntry AuditOfRef(const Ref& ref, std::string_view verb, std::string detail) {
  return {.time = absl::Now(),
          .actor = ThisActor(),
          .action = StrCat(verb, " ", ref.kind()),
          .object = ref.name,
          .first_snapshot = ref.snapshot,
          .last_snapshot = ref.snapshot,
          .detail = std::move(detail)};
}

absl::StatusOr<uint64_t> ScheduleOwnFiles(Commit* commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> files, OwnFilesOf(commit->base(), ref));
  if (files.empty()) return 0;
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(commit->base_state()));
  std::set<std::string_view> scheduled;
  std::vector<ScheduledPath> paths;
  for (const RefFile& file : files) {
    ScheduledPath path = directories.ToScheduled(file.path);
    if (path.is_relative && scheduled.insert(file.path).second) paths.push_back(std::move(path));
  }
  VARVE_RETURN_IF_ERROR(ScheduleDiscardedFiles(commit, paths));
  return paths.size();
}

// The scheduled files that no other ref names leave the lake only now. So their grace period starts
// again, and holders keep them: a backup of an earlier time has the ref.
absl::Status RescheduleFilesOf(Commit* commit, const Ref& ref) {
  const RelationRef queue = commit->directory().FindById(kFilesScheduledForDeletion);
  if (queue->absent) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> before, FilesOfRefs(commit->base()));
  if (before.empty()) return absl::OkStatus();
  CatalogState without = commit->base();
  auto others = std::make_shared<RefSet>(*without.refs);
  others->erase(ref.name);
  without.refs = std::move(others);
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> after, FilesOfRefs(without));
  std::set<std::string_view> released;
  for (const RefFile& file : before) released.insert(file.path);
  for (const RefFile& file : after) released.erase(file.path);
  if (released.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(commit->base_state()));
  VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> files,
                         ReadDeletionQueue(commit->base(), directories));
  for (const QueuedFile& file : files) {
    if (!released.contains(file.path) || file.hold == FileHold::kMoved) continue;
    VARVE_ASSIGN_OR_RETURN(
        VersionGroup* const group,
        commit->Group(queue, std::string(HandleWithoutOrdinal(*queue, file.handle)), 0));
    for (GroupVersion& version : *group->mutable_versions()) {
      VARVE_ASSIGN_OR_RETURN(Row row, group->RowOf(version));
      row.Set(*queue->columns.Find("schedule_start"),
              Datum::Int64(absl::ToUnixMicros(absl::Now())));
      EncodedRow encoded;
      VARVE_RETURN_IF_ERROR(EncodeRow(*queue, row.values(), &encoded));
      version.changed = true;
      version.SetPayload(std::move(encoded.payload));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> DiscardRef(Commit* commit, const Ref& ref, std::string_view why) {
  VARVE_RETURN_IF_ERROR(RemoveRef(commit, ref));
  VARVE_ASSIGN_OR_RETURN(const uint64_t files, ScheduleOwnFiles(commit, ref));
  VARVE_RETURN_IF_ERROR(AppendAudit(
      commit,
      AuditOfRef(ref, "drop", StrCat(why, why.empty() ? "" : "; ", files, " files scheduled"))));
  return files;
}

absl::StatusOr<std::shared_ptr<const CatalogState>> StateOfSource(
    const std::shared_ptr<const CatalogState>& main, const RefRequest& request) {
  VARVE_RETURN_IF_ERROR(CheckHasLake(*main));
  if (request.source.empty()) return main;
  VARVE_ASSIGN_OR_RETURN(const auto source, FindRef(*main, request.source));
  VARVE_RETURN_IF_ERROR(CheckIdOfRef(request.source_id, *source));
  return ReadRefState(*main, *source);
}

// `predecessor` is null, or the branch that the new one is to replace later.
absl::StatusOr<std::shared_ptr<const Ref>> AddRef(const Catalog& main, Commit* commit,
                                                  const RefRequest& request,
                                                  const Ref* predecessor) {
  VARVE_ASSIGN_OR_RETURN(const auto from, StateOfSource(commit->base_state(), request));
  const absl::Time now = absl::Now();
  Ref ref{.name = request.name,
          .is_tag = request.is_tag,
          .fork = commit->base().csn,
          .snapshot = request.snapshot.value_or(HeadSnapshotOf(*from)),
          .owner = ThisActor(),
          .created = now};
  VARVE_RETURN_IF_ERROR(CheckReadable(*from, ref.snapshot, now));
  if (request.lifetime.has_value()) ref.expires = now + *request.lifetime;
  if (const auto taken = commit->refs().find(ref.name); taken != commit->refs().end()) {
    const bool is_same_kind = taken->second->is_tag == ref.is_tag;
    return absl::AlreadyExistsError(StrCat(taken->second->Label(), " exists already",
                                           is_same_kind ? "; --replace discards it" : ""));
  }
  if (commit->refs().size() >= kMaxRefs) {
    return absl::ResourceExhaustedError(
        StrCat("a lake can have at most ", kMaxRefs, " branches and tags; drop one first"));
  }
  VARVE_RETURN_IF_ERROR(StartRef(main, from, commit, &ref));
  if (predecessor != nullptr) ref.family = predecessor->family;
  const std::string detail = request.source.empty() ? "" : StrCat("from ", request.source);
  VARVE_RETURN_IF_ERROR(AppendAudit(commit, AuditOfRef(ref, "create", detail)));
  return StoreRef(commit, std::move(ref));
}

absl::StatusOr<std::shared_ptr<const Ref>> CommitNewRef(Catalog* main, const RefRequest& request,
                                                        const Ref* predecessor) {
  std::shared_ptr<const Ref> old = FindRef(*main->LatestState(), request.name).value_or(nullptr);
  if (old != nullptr && (!request.replaces || old->is_tag != request.is_tag)) old = nullptr;
  FileGate::Scope found_files;
  if (const auto from = StateOfSource(main->LatestState(), request);
      from.ok() && request.snapshot.has_value()) {
    found_files =
        LookForFilesOfTag(*main, ReadView(*from, (*from)->last_snapshot), *request.snapshot);
  }
  std::shared_ptr<const Ref> created;
  const auto prepare = [&](Commit& commit) -> absl::Status {
    if (old != nullptr) VARVE_RETURN_IF_ERROR(DiscardRef(&commit, *old, "replaced").status());
    if (predecessor != nullptr) {
      VARVE_RETURN_IF_ERROR(ListedRef(commit, *predecessor).status());
      VARVE_RETURN_IF_ERROR(RetireCounters(&commit, *predecessor));
    }
    VARVE_ASSIGN_OR_RETURN(created, AddRef(*main, &commit, request, predecessor));
    return absl::OkStatus();
  };
  const auto commit = [&](const CommitRequest& checked) {
    // The next manifest must know of the ref.
    const auto create = [&] {
      return main->columnar_tier().WithoutInstalls([&] { return main->Commit(checked); });
    };
    return old == nullptr ? create() : WithoutCommitsOfRef(*main, *old, create);
  };
  VARVE_RETURN_IF_ERROR(
      CommitOnSettledRows(main, {.prepare = prepare, .leads_group = true}, commit));
  return created;
}

// One step. Returns whether there is more to do.
absl::StatusOr<bool> PruneKeptValues(Commit* commit) {
  VARVE_ASSIGN_OR_RETURN(std::optional<std::string> from, commit->GetDefault(kPruneFromKey));
  if (!from.has_value()) return false;
  const std::vector<Csn> forks = BasesOf(commit->refs());
  std::optional<std::string> next;
  size_t seen = 0;
  VARVE_RETURN_IF_ERROR(ForEachWithPrefix(
      commit->base(), Family::kDefault, kKeptKeyPrefix,
      [&](std::string_view key, std::string_view stored) -> absl::StatusOr<bool> {
        if (++seen > kKeysPerPruning) {
          next = key;
          return false;
        }
        VARVE_ASSIGN_OR_RETURN(KeptValues kept, KeptValues::ParsePair(key, stored));
        if (kept.Prune(forks)) {
          commit->PutDefault(std::string(key), kept.values().empty()
                                                   ? std::nullopt
                                                   : std::optional(kept.Serialize()));
        }
        return true;
      },
      *from));
  commit->PutDefault(std::string(kPruneFromKey), next);
  commit->CloseGroup();
  return next.has_value();
}

// Install adds those that are still held.
absl::Status ReleaseColumnarFiles(Catalog* main) {
  ColumnarTier& tier = main->columnar_tier();
  const std::lock_guard lock(tier.maintenance_mutex());
  proto::ColumnarManifest manifest = main->LatestState()->columnar->manifest();
  const int files = manifest.files_size();
  RemoveEmptyFiles(&manifest);
  return manifest.files_size() == files ? absl::OkStatus()
                                        : tier.Install(*main, std::move(manifest), {}, nullptr);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Ref>> CreateRef(Catalog* main, const RefRequest& request) {
  VARVE_RETURN_IF_ERROR(CheckRefName(request.name));
  VARVE_RETURN_IF_ERROR(CheckLifetime(request.lifetime));
  if (request.source == request.name) {
    return absl::InvalidArgumentError(StrCat("'", request.name, "' cannot start from itself"));
  }
  while (true) {
    const std::shared_ptr<const RefSet> refs = main->LatestState()->refs;
    auto created = CommitNewRef(main, request, /*predecessor=*/nullptr);
    // A rival may have created, replaced or merged the one that is to be replaced.
    const bool may_have_lost =
        absl::IsNotFound(created.status()) || absl::IsAlreadyExists(created.status());
    if (!request.replaces || !may_have_lost || main->LatestState()->refs == refs) return created;
  }
}

absl::StatusOr<std::shared_ptr<const Ref>> SetLifetime(Catalog* main, const Ref& ref,
                                                       std::optional<absl::Duration> lifetime) {
  VARVE_RETURN_IF_ERROR(CheckLifetime(lifetime));
  std::shared_ptr<const Ref> stored;
  const auto prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(Ref changed, ListedRef(commit, ref));
    changed.expires = std::nullopt;
    if (lifetime.has_value()) changed.expires = absl::Now() + *lifetime;
    VARVE_ASSIGN_OR_RETURN(stored, StoreRef(&commit, std::move(changed)));
    const std::string detail = lifetime.has_value() ? absl::FormatDuration(*lifetime) : "forever";
    return AppendAudit(&commit, AuditOfRef(ref, "extend", detail));
  };
  VARVE_RETURN_IF_ERROR(main->Commit({.prepare = prepare, .leads_group = true}));
  return stored;
}

absl::Status NoteMergeInFamily(Commit* commit, const Ref& merged, const TakenPart& part) {
  for (const auto& [name, ref] : *commit->base().refs) {
    if (ref->family != merged.family || ref->fork == merged.fork) continue;
    VARVE_RETURN_IF_ERROR(StoreRef(commit, RelativeAfterMerge(merged, part, *ref)).status());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const Ref>> CreateSuccessor(Catalog* main, const Ref& branch) {
  assert(!branch.is_tag);
  return CommitNewRef(main,
                      {.name = StrCat(branch.name, kSuccessorSuffix),
                       .lifetime = kLifetimeOfSuccessor,
                       .replaces = true},
                      &branch);
}

absl::StatusOr<std::shared_ptr<const Ref>> ReplaceBySuccessor(Commit* commit, const Ref& branch,
                                                              const Ref& successor,
                                                              const TakenPart& part) {
  VARVE_ASSIGN_OR_RETURN(const Ref old, ListedRef(*commit, branch));
  VARVE_ASSIGN_OR_RETURN(Ref next, ListedRef(*commit, successor));
  if (next.merge_obstacle != successor.merge_obstacle) {
    return absl::AbortedError(StrCat("a branch that shares snapshots with ", branch.Label(),
                                     " was merged during its update; run the update again"));
  }
  next.ancestry = AncestryAfterUpdate(old, part);
  VARVE_RETURN_IF_ERROR(RemoveRef(commit, old));
  UnlistRef(commit, next);
  next.name = old.name;
  next.owner = old.owner;
  next.created = old.created;
  next.expires = old.expires;
  next.merge_obstacle = old.merge_obstacle;
  commit->PutDefault(OwnKey(next.fork, Family::kDefault, kThisRefKey),
                     EncodeOwnValue(SerializeRef(next)));
  VARVE_RETURN_IF_ERROR(AppendAudit(commit, AuditOfRef(next, "update", "")));
  return StoreRef(commit, std::move(next));
}

absl::Status RemoveRef(Commit* commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const bool has_added_files, HasAddedFiles(commit->base(), ref));
  if (has_added_files) NoteForgottenFiles(commit);
  VARVE_RETURN_IF_ERROR(ListedRef(*commit, ref).status());
  VARVE_RETURN_IF_ERROR(RetireCounters(commit, ref));
  VARVE_RETURN_IF_ERROR(RescheduleFilesOf(commit, ref));
  for (const Csn owner : {ref.fork, OwnerOfBase(ref.fork)}) {
    VARVE_RETURN_IF_ERROR(ForEachWithPrefix(commit->base(), Family::kDefault, OwnPrefix(owner),
                                            [&](std::string_view key, std::string_view) {
                                              commit->PutDefault(std::string(key), std::nullopt);
                                              return true;
                                            }));
  }
  commit->PutDefault(std::string(kPruneFromKey), "");
  UnlistRef(commit, ref);
  return absl::OkStatus();
}

absl::Status ScheduleDiscardedFiles(Commit* commit, const std::vector<ScheduledPath>& paths) {
  const RelationRef queue = commit->directory().FindById(kFilesScheduledForDeletion);
  auto number = static_cast<int64_t>(commit->csn() * kIdsPerDrop);
  for (const ScheduledPath& path : paths) {
    const Row row = ScheduledRow(*queue, kFirstDiscardedFileId + ++number, path);
    VARVE_RETURN_IF_ERROR(commit->Insert(queue, row.values()));
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> DropRef(Catalog* main, const Ref& ref, std::string_view why) {
  uint64_t files = 0;
  const auto prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(files, DiscardRef(&commit, ref, why));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(WithoutCommitsOfRef(
      *main, ref, [&] { return main->Commit({.prepare = prepare, .leads_group = true}); }));
  return files;
}

absl::Status MaintainRefs(Catalog* main, absl::Time now) {
  const std::shared_ptr<const RefSet> refs = main->LatestState()->refs;
  for (const auto& [name, ref] : *refs) {
    if (ref->expires.value_or(absl::InfiniteFuture()) > now) continue;
    const absl::Status dropped = DropRef(main, *ref, "expired").status();
    if (!absl::IsNotFound(dropped)) VARVE_RETURN_IF_ERROR(dropped);
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> from,
                         main->LatestState()->GetDefault(kPruneFromKey));
  if (!from.has_value()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(ReleaseColumnarFiles(main));
  for (bool has_more = true; has_more;) {
    const auto prepare = [&](Commit& commit) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(has_more, PruneKeptValues(&commit));
      return RemoveUnneededNotes(&commit);
    };
    VARVE_RETURN_IF_ERROR(main->Commit({.prepare = prepare, .leads_group = true}));
  }
  return main->WithoutCommits([&] { return MatchFormatToRefs(*main->LatestState()); });
}

}  // namespace varve
