#include "lake/files/lake_storage.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "base/file_url.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/files/ownership.h"
#include "objects/data_bucket.h"
#include "objects/object_store.h"
#include "objects/together.h"
#include "tiers/path_time.h"

namespace varve {
namespace {

// So many files are looked for, of each table and in all, to see whether any is found.
constexpr uint64_t kSampledFilesOfTable = 2;
constexpr size_t kMostSampledFiles = 64;
constexpr size_t kRequestsAtOnce = 64;
constexpr size_t kLocalProbesAtOnce = 8;
// A page of a listing has a thousand names.
constexpr size_t kLeastFilesToList = 1'000;

bool IsInBucket(std::string_view path) {
  return SplitObjectPath(path).has_value();
}

std::string ParentFolderOf(std::string_view path) {
  return std::string(path.substr(0, path.rfind('/') + 1));
}

// Files with the same one fail alike: their bucket or scheme, or "" for this machine.
std::string_view ServiceOf(std::string_view path) {
  if (const std::optional<ObjectPath> object = SplitObjectPath(path)) return object->bucket_url;
  const size_t scheme = path.find("://");
  return scheme == std::string_view::npos ? "" : path.substr(0, scheme);
}

}  // namespace

bool IsAbsolutePath(std::string_view path) {
  return path.starts_with('/') || path.find("://") != std::string_view::npos;
}

absl::StatusOr<LakeStorage> LakeStorage::Open(ReadView view) {
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, TableDirectories::Load(view.state()));
  return LakeStorage(std::move(view), std::move(directories));
}

absl::StatusOr<Sight> LakeStorage::LookAtSample(std::span<const std::string> except,
                                                const FileExists& given, std::string* last) const {
  const FileExists exists =
      given != nullptr ? given : [&](const std::string& path) { return probe_->Exists(path); };
  const std::string& root = directories_.data_path();
  std::vector<std::string> sample;
  const auto add = [&](const RowReader& row) {
    const auto path = directories_.Resolve(row.IntOrNull(0), row.Text(1), row.Bool(2, true));
    if (path.has_value() && path->starts_with(root) && std::ranges::count(except, *path) == 0) {
      sample.push_back(*path);
    }
  };
  // Live files first: older ones may be gone from a backup's data path.
  for (const ScanRows rows : {ScanRows::kVisible, ScanRows::kRetainedVersions}) {
    for (const auto& [table, directory] : directories_.directories()) {
      if (sample.size() >= kMostSampledFiles) break;
      const size_t asked = sample.size();
      VARVE_RETURN_IF_ERROR(ForEachRow(view_, kDataFile, {"table_id", "path", "path_is_relative"},
                                       {.rows = rows,
                                        .key_prefix = {Datum::Int64(table)},
                                        .limit = kSampledFilesOfTable + except.size()},
                                       add));
      sample.resize(std::min<size_t>(sample.size(), asked + kSampledFilesOfTable));
      for (const std::string& path : std::span(sample).subspan(asked)) {
        VARVE_ASSIGN_OR_RETURN(const bool is_there, exists(*last = path));
        if (is_there) return Sight::kFiles;
      }
    }
  }
  const bool has_no_files = sample.empty() && except.empty();
  if (IsInBucket(root)) return has_no_files ? Sight::kFiles : Sight::kFolders;
  if (has_no_files && !IsAbsolutePath(root)) return Sight::kNothing;
  const Sight of_folder = sample.empty() ? Sight::kFiles : Sight::kFolders;
  if (sample.empty()) sample.push_back(*last = has_no_files ? root : except.front());
  for (const std::string& path : sample) {
    VARVE_ASSIGN_OR_RETURN(const bool is_there, exists(has_no_files ? root : ParentFolderOf(path)));
    if (is_there) return of_folder;
  }
  VARVE_ASSIGN_OR_RETURN(const bool has_record,
                         given == nullptr ? exists(StrCat(root, kOwnerRecordName)) : false);
  return has_record ? Sight::kFolders : Sight::kNothing;
}

absl::StatusOr<Sight> LakeStorage::Look(std::span<const std::string> except,
                                        const FileExists& exists) const {
  std::string last;
  return LookAtSample(except, exists, &last);
}

void LakeStorage::RemoveListed(std::vector<const std::string*>* paths) const {
  if (paths->size() < kLeastFilesToList) return;
  std::ranges::sort(*paths, {}, [](const std::string* path) { return std::string_view(*path); });
  std::set<std::string> chosen;
  for (const auto& [table, folder] : directories_.directories()) {
    const auto first = std::ranges::lower_bound(
        *paths, folder, {}, [](const std::string* path) -> const std::string& { return *path; });
    if (std::cmp_greater_equal(paths->end() - first, kLeastFilesToList) && folder.ends_with('/') &&
        first[kLeastFilesToList - 1]->starts_with(folder) && IsInBucket(folder)) {
      chosen.insert(folder);
    }
  }
  const std::vector<std::string> folders(chosen.begin(), chosen.end());
  Mutex mutex;
  absl::flat_hash_set<std::string> listed;
  const auto list = [&](size_t i) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const auto sizes, probe_->ListSizes(folders[i]));
    const MutexLock lock(&mutex);
    for (const auto& [path, size] : sizes) listed.insert(path);
    return absl::OkStatus();
  };
  RunTogether(folders.size(), list).IgnoreError();  // the right to read may be the only one
  std::erase_if(*paths, [&](const std::string* path) { return listed.contains(*path); });
}

FileSearch LakeStorage::Search(std::span<const std::string> paths, const Progress& progress) const {
  std::map<std::string_view, std::vector<const std::string*>> by_service;
  for (const std::string& path : paths) by_service[ServiceOf(path)].push_back(&path);
  FileSearch search;
  Mutex mutex;
  uint64_t done = 0;
  for (auto& [service, files] : by_service) {
    const bool is_bucket = IsInBucket(*files.front());
    done += files.size();
    if (is_bucket) RemoveListed(&files);
    done -= files.size();
    std::vector<std::optional<bool>> answers(files.size());
    const auto ask = [&, &asked = files](size_t i) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(answers[i], probe_->Exists(*asked[i]));
      const MutexLock lock(&mutex);
      if (progress != nullptr) progress(++done, paths.size());
      return absl::OkStatus();
    };
    search.obstacle.Update(
        RunTogether(files.size(), ask, is_bucket ? kRequestsAtOnce : kLocalProbesAtOnce));
    for (size_t i = 0; i < files.size(); ++i) {
      if (answers[i] != true) (answers[i] ? search.missing : search.unknown).push_back(*files[i]);
    }
  }
  return search;
}

FileSearch LakeStorage::FindMissing(std::span<const std::string> paths,
                                    const Progress& progress) const {
  FileSearch search = Search(paths, progress);
  if (search.missing.empty()) return search;
  const auto is_inside = [&](const std::string& path) {
    return path.starts_with(directories_.data_path());
  };
  const bool has_found_one = std::ranges::count_if(paths, is_inside) >
                             std::ranges::count_if(search.missing, is_inside) +
                                 std::ranges::count_if(search.unknown, is_inside);
  const bool sees_data_path = has_found_one || Look().value_or(Sight::kNothing) != Sight::kNothing;
  // An added file may lie on a mount that only the clients have.
  const auto is_uncertain = [&](const std::string& path) {
    return is_inside(path)
               ? !sees_data_path
               : !IsInBucket(path) && !probe_->Exists(ParentFolderOf(path)).value_or(false);
  };
  const auto uncertain = std::stable_partition(search.missing.begin(), search.missing.end(),
                                               std::not_fn(is_uncertain));
  if (uncertain == search.missing.end()) return search;
  search.obstacle.Update(absl::FailedPreconditionError(
      StrCat("this process does not see the folder of '", *uncertain, "'")));
  search.unknown.insert(search.unknown.end(), uncertain, search.missing.end());
  search.missing.erase(uncertain, search.missing.end());
  return search;
}

absl::StatusOr<std::map<std::string, uint64_t>> LakeStorage::SizesOf(
    std::span<const std::string> paths) const {
  std::map<std::string, uint64_t> sizes;
  std::map<std::string, std::vector<const std::string*>> by_folder;
  for (const std::string& path : paths) {
    if (IsInBucket(path)) {
      by_folder[ParentFolderOf(path)].push_back(&path);
      continue;
    }
    std::error_code error;
    const uint64_t size = std::filesystem::file_size(WithoutFileScheme(path), error);
    if (!error) sizes[path] = size;
  }
  const std::vector<std::pair<std::string, std::vector<const std::string*>>> folders(
      by_folder.begin(), by_folder.end());
  Mutex mutex;
  VARVE_RETURN_IF_ERROR(RunTogether(folders.size(), [&](size_t i) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const auto listed, probe_->ListSizes(folders[i].first));
    const MutexLock lock(&mutex);
    for (const std::string* const path : folders[i].second) {
      if (const auto found = listed.find(*path); found != listed.end()) sizes.insert(*found);
    }
    return absl::OkStatus();
  }));
  return sizes;
}

absl::StatusOr<std::unique_ptr<DataFolder>> LakeStorage::OpenFolder() const {
  const std::string& root = directories_.data_path();
  if (!IsAbsolutePath(root)) {
    return absl::FailedPreconditionError(
        StrCat("the data path '", root, "' is relative to each client; 'varve relocate' sets an ",
               "absolute one"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DataFolder> folder,
                         DataFolder::Open(root, OpenDataBucket));
  std::string last;
  VARVE_ASSIGN_OR_RETURN(const Sight sight, LookAtSample({}, nullptr, &last));
  if (sight == Sight::kFiles) return folder;
  return absl::FailedPreconditionError(StrCat(
      "the server does not see the lake's files: there is no '", last, "'",
      last == root ? ". If the clients have the same path and have written no file yet, create it"
                   : ""));
}

bool HasReusableName(std::string_view path) {
  constexpr std::string_view kUuid = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  const auto fits = [](char c, char model) {
    return model == '-' ? c == '-' : absl::ascii_isxdigit(static_cast<unsigned char>(c));
  };
  const std::string_view name = path.substr(path.find_last_of("/\\") + 1);
  return !TimeOfPath(path).has_value() &&
         std::search(name.begin(), name.end(), kUuid.begin(), kUuid.end(), fits) == name.end();
}

absl::StatusOr<std::unique_ptr<DataFolder>> OpenLakeFolder(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  return storage.OpenFolder();
}

}  // namespace varve
