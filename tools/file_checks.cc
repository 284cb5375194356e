#include "tools/file_checks.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/files/needed_files.h"
#include "tools/exit_codes.h"
#include "tools/progress.h"

DEFINE_bool(allow_missing_files, false, "go on although files are missing");

namespace varve {
namespace {

LakeStorage::Progress ShowingSearch(Progress* progress) {
  return [progress](uint64_t done, uint64_t total) {
    progress->Update("looking for files", done, total, 0);
  };
}

}  // namespace

absl::Status IfFilesAreThere(const ReadView& view, absl::FunctionRef<absl::Status()> make) {
  Progress progress;
  const absl::StatusOr<std::vector<std::string>> warnings =
      CheckNeededFiles(view, FLAGS_allow_missing_files, ShowingSearch(&progress));
  progress.Clear();
  VARVE_RETURN_IF_ERROR(AsRefusal(warnings.status()));
  VARVE_RETURN_IF_ERROR(make());
  for (const std::string& warning : *warnings) LogWarning(warning);
  return absl::OkStatus();
}

absl::StatusOr<FileExists> LookForFilesOfState(const ReadView& view, bool is_strict) {
  VARVE_ASSIGN_OR_RETURN(NeededFiles needed, ListNeededFiles(view));
  std::vector<std::string> paths = std::move(needed.current);
  paths.insert(paths.end(), needed.others.begin(), needed.others.end());
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  Progress progress;
  const FileSearch search = is_strict ? storage.Search(paths, ShowingSearch(&progress))
                                      : storage.FindMissing(paths, ShowingSearch(&progress));
  progress.Clear();
  if (is_strict) VARVE_RETURN_IF_ERROR(search.obstacle);
  if (!search.unknown.empty()) {
    LogWarning(StrCat("files that were not looked for: ", search.unknown.size(), "; ",
                      MessageOf(search.obstacle)));
  }
  return FileExists([missing = std::set(search.missing.begin(), search.missing.end())](
                        const std::string& path) { return !missing.contains(path); });
}

}  // namespace varve
