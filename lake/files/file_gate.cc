#include "lake/files/file_gate.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/file_holders.h"
#include "lake/files/clean_ups.h"
#include "objects/object_store.h"

namespace varve {

// Guarded by the gate's mutex.
struct FileGate::FoundFiles {
  uint64_t generation = 0;  // of CleanUps
  absl::flat_hash_set<std::string> paths;
};

FileGate::Scope FileGate::OpenScope(const Catalog& catalog) {
  FileGate& gate = catalog.listener<FileGate>();
  const MutexLock lock(&gate.mutex_);
  std::shared_ptr<FoundFiles> found = gate.found_.lock();
  if (found == nullptr) gate.found_ = found = std::make_shared<FoundFiles>();
  return found;
}

absl::StatusOr<FileSearch> FileGate::FindMissing(const Catalog& catalog, const ReadView& view,
                                                 std::vector<std::string> paths) {
  FileGate& gate = catalog.listener<FileGate>();
  const std::optional<uint64_t> generation = catalog.listener<CleanUps>().Generation();
  std::shared_ptr<FoundFiles> found;
  if (generation.has_value()) {
    const MutexLock lock(&gate.mutex_);
    found = gate.found_.lock();
    if (found != nullptr && found->generation != generation) *found = {.generation = *generation};
    if (found != nullptr) {
      std::erase_if(paths, [&](const std::string& path) { return found->paths.contains(path); });
    }
  }
  if (paths.empty()) return FileSearch();
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  FileSearch search = storage.FindMissing(paths);
  const MutexLock lock(&gate.mutex_);
  if (found != nullptr && found->generation == generation) {
    found->paths.insert(paths.begin(), paths.end());
    for (const std::string& path : search.missing) found->paths.erase(path);
    for (const std::string& path : search.unknown) found->paths.erase(path);
  }
  return search;
}

absl::Status FileGate::Check(const Catalog& catalog, const ReadView& view,
                             std::span<const ReturningFile> files) {
  std::vector<std::string> paths;
  paths.reserve(files.size());
  for (const ReturningFile& file : files) paths.push_back(file.path);
  VARVE_ASSIGN_OR_RETURN(const FileSearch search, FindMissing(catalog, view, std::move(paths)));
  if (!search.missing.empty()) {
    return absl::FailedPreconditionError(StrCat(
        "file ", search.missing.front(), " is no longer in storage",
        search.missing.size() == 1 ? ""
                                   : StrCat(" (", search.missing.size(), " files are missing)")));
  }
  const absl::flat_hash_set<std::string_view> unknown(search.unknown.begin(), search.unknown.end());
  for (const ReturningFile& file : files) {
    if (!unknown.contains(file.path)) continue;
    const std::string message =
        StrCat("file ", file.path,
               " may have been deleted, and cannot be looked for: ", MessageOf(search.obstacle));
    if (absl::IsUnavailable(search.obstacle) && SplitObjectPath(file.path).has_value()) {
      return absl::UnavailableError(message);
    }
    if (file.record == ReturningFile::Record::kNone) return absl::FailedPreconditionError(message);
  }
  return absl::OkStatus();
}

absl::Status FileGate::Admit(const Catalog& catalog, const ReadView& view,
                             std::span<const ReturningFile> files, Csn csn) {
  CleanUps& clean_ups = catalog.listener<CleanUps>();
  const bool needs_fence =
      std::ranges::count(files, ReturningFile::Record::kQueued, &ReturningFile::record) > 0;
  const std::optional<uint64_t> generation = clean_ups.Generation();
  if (!needs_fence || generation.has_value()) {
    VARVE_RETURN_IF_ERROR(Check(catalog, view, files));
    for (const ReturningFile& file : files) {
      if (file.record == ReturningFile::Record::kQueued && clean_ups.IsListed(file.path)) {
        return absl::FailedPreconditionError(StrCat("a client's clean-up has listed the file ",
                                                    file.path,
                                                    " in the last hour, and may be deleting it"));
      }
    }
    if (!needs_fence || clean_ups.TryRevive(csn, *generation)) return absl::OkStatus();
  }
  return absl::AbortedError(
      "transaction conflict: it needs files that are scheduled for deletion, and a transaction "
      "that has read their list may be deleting them; run it again");
}

void ForgetFiles(RowTransaction* rows, Commit* commit) {
  if (commit != nullptr) {
    NoteForgottenFiles(commit);
    return;
  }
  rows->AddCommitStep([](Commit& locked) {
    NoteForgottenFiles(&locked);
    return absl::OkStatus();
  });
}

}  // namespace varve
