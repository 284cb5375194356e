#include "refs/missing_files.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <future>
#include <utility>

#include "base/status.h"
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
    // A bucket has no directories, and has answered for the files in question.
    if (SplitObjectPath(data_path).has_value()) return true;
    // Clients resolve a relative path against their own directory.
    if (!data_path.starts_with('/') && !data_path.starts_with("file://")) return false;
    sample.push_back({.path = data_path});
  }
  ProbeFiles(&sample);
  return AnyIs(sample, Presence::kFound);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> FindMissingFiles(const ReadView& lake,
                                                          std::vector<std::string> paths) {
  std::vector<ProbedFile> files;
  files.reserve(paths.size());
  for (std::string& path : paths) files.push_back({.path = std::move(path)});
  ProbeFiles(&files);
  std::vector<std::string> missing;
  if (AnyIs(files, Presence::kMissing) && !AnyIs(files, Presence::kFound)) {
    VARVE_ASSIGN_OR_RETURN(const bool sees_data_path, SeesDataPath(lake));
    if (!sees_data_path) return missing;
  }
  for (ProbedFile& file : files) {
    if (file.presence == Presence::kMissing) missing.push_back(std::move(file.path));
  }
  return missing;
}

}  // namespace varve
