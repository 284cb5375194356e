#include "lake/files/needed_files.h"

#include <set>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/retained.h"
#include "catalog/upkeep/ref_files.h"

namespace varve {
namespace {

std::string DescribeMissing(const std::vector<std::string>& missing, std::string_view of) {
  return StrCat("files of ", of, " are missing: ", missing.size(), ", such as ", missing.front());
}

}  // namespace

absl::StatusOr<NeededFiles> ListNeededFiles(const ReadView& view) {
  const CatalogState& state = *view.state();
  if (!CheckHasLake(state).ok()) return NeededFiles();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                         FindRetained(state, /*held=*/{}, absl::Now()));
  std::set<std::string> current;
  std::set<std::string> others;
  VARVE_RETURN_IF_ERROR(
      ForEachFileRow(view, directories, [&](const RowReader& row, std::string path) {
        if (!retained.IsReclaimable(row.begin(), row.end())) {
          (IsCurrent(row.end()) ? current : others).insert(std::move(path));
        }
        return absl::OkStatus();
      }));
  VARVE_ASSIGN_OR_RETURN(std::vector<RefFile> of_refs, FilesOfRefs(state));
  for (RefFile& file : of_refs) others.insert(std::move(file.path));
  std::erase_if(others, [&](const std::string& path) { return current.contains(path); });
  return NeededFiles{.current = {current.begin(), current.end()},
                     .others = {others.begin(), others.end()}};
}

absl::StatusOr<std::vector<std::string>> CheckNeededFiles(const ReadView& view, bool allows_missing,
                                                          const LakeStorage::Progress& progress) {
  VARVE_ASSIGN_OR_RETURN(const NeededFiles needed, ListNeededFiles(view));
  std::vector<std::string> warnings;
  if (needed.current.empty() && needed.others.empty()) return warnings;
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
  const FileSearch current = storage.FindMissing(needed.current, progress);
  if (!current.missing.empty()) {
    warnings.push_back(DescribeMissing(current.missing, "the current tables"));
    if (!allows_missing) {
      return absl::FailedPreconditionError(
          StrCat(warnings.back(), "; put them back, or give --allow-missing-files"));
    }
  }
  if (!current.unknown.empty()) {
    warnings.push_back(StrCat("files that were not looked for: ", current.unknown.size(), "; ",
                              MessageOf(current.obstacle)));
    if (current.unknown.size() == needed.current.size()) return warnings;
  }
  const FileSearch others = storage.FindMissing(needed.others, progress);
  if (!others.missing.empty()) {
    warnings.push_back(DescribeMissing(others.missing, "earlier snapshots, branches or tags"));
  }
  return warnings;
}

}  // namespace varve
