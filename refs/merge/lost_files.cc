#include "refs/merge/lost_files.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <future>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/file_paths.h"
#include "objects/file_probe.h"

namespace varve {
namespace {

constexpr size_t kMostProbeThreads = 16;
constexpr size_t kFilesPerProbeThread = 8;
// So many of main's files are looked for, of each table and in all, to see whether any is found.
constexpr uint64_t kSampledFilesOfTable = 2;
constexpr size_t kMostSampledFiles = 64;

enum class Presence : uint8_t { kUnknown, kFound, kMissing };

struct ProbedFile {
  int64_t table = 0;
  std::string path;
  Presence presence = Presence::kUnknown;
};

bool AnyIs(const std::vector<ProbedFile>& files, Presence presence) {
  return std::ranges::count(files, presence, &ProbedFile::presence) > 0;
}

// Stops at the first error: storage that cannot be reached may take long to say so.
void ProbeFiles(std::vector<ProbedFile>* files) {
  std::atomic<size_t> next = 0;
  const auto probe_some = [&] {
    FileProbe probe;
    for (size_t i = next++; i < files->size(); i = next++) {
      const absl::StatusOr<bool> exists = probe.Exists((*files)[i].path);
      if (!exists.ok()) return;
      (*files)[i].presence = *exists ? Presence::kFound : Presence::kMissing;
    }
  };
  std::vector<std::future<void>> helpers;
  const size_t threads = std::min(kMostProbeThreads, files->size() / kFilesPerProbeThread);
  for (size_t i = 1; i < threads; ++i)
    helpers.push_back(std::async(std::launch::async, probe_some));
  probe_some();
  for (std::future<void>& helper : helpers) helper.get();
}

std::vector<ProbedFile> FilesAddedBy(const BranchChanges& changes,
                                     const TableDirectories& directories) {
  std::vector<ProbedFile> added;
  for (const RelationId id : kFileRelations) {
    const ChangedRelation& files = changes.Of(id);
    for (const ChangedVersion& version : files.versions) {
      if (version.before.has_value()) continue;
      const Row& row = version.row();
      const std::optional<int64_t> table = files.OwnerOf(row);
      std::optional<std::string> path = directories.Resolve(
          table, files.Text(row, "path"),
          row[*files.schema->columns.Find("path_is_relative")] != Datum::Bool(false));
      if (table.has_value() && path.has_value() && path->starts_with(directories.data_path())) {
        added.push_back({.table = *table, .path = *std::move(path)});
      }
    }
  }
  return added;
}

absl::StatusOr<bool> SeesDataPath(const ReadView& main) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(main.state()));
  const std::string& data_path = directories.data_path();
  std::vector<ProbedFile> sample;
  for (const auto& [table, directory] : directories.directories()) {
    if (sample.size() >= kMostSampledFiles) break;
    VARVE_RETURN_IF_ERROR(
        ForEachFileRow(main, main.relations().FindById(kDataFile), directories,
                       {.key_prefix = {Datum::Int64(table)}, .limit = kSampledFilesOfTable},
                       [&](const RowReader&, const std::string& path) {
                         if (path.starts_with(data_path)) sample.push_back({.path = path});
                         return absl::OkStatus();
                       }));
  }
  if (sample.empty()) {
    // A bucket has no directories, and has answered for the branch's files.
    if (SplitObjectPath(data_path).has_value()) return true;
    // Clients resolve a relative path against their own directory.
    if (!data_path.starts_with('/') && !data_path.starts_with("file://")) return false;
    sample.push_back({.path = data_path});
  }
  ProbeFiles(&sample);
  return AnyIs(sample, Presence::kFound);
}

}  // namespace

absl::Status FindLostFiles(const MergeSides& sides, const BranchChanges& changes,
                           ObjectChanges* objects) {
  if (changes.Of(kDataFile).versions.empty() && changes.Of(kDeleteFile).versions.empty()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(sides.branch.state()));
  std::vector<ProbedFile> files = FilesAddedBy(changes, directories);
  ProbeFiles(&files);
  if (!AnyIs(files, Presence::kMissing)) return absl::OkStatus();
  if (!AnyIs(files, Presence::kFound)) {
    VARVE_ASSIGN_OR_RETURN(const bool sees_data_path, SeesDataPath(sides.main));
    if (!sees_data_path) return absl::OkStatus();
  }
  for (const ProbedFile& file : files) {
    if (file.presence != Presence::kMissing) continue;
    (*objects)[file.table].Refuse(StrCat("the branch's file ", file.path, " is not in storage"));
  }
  return absl::OkStatus();
}

}  // namespace varve
