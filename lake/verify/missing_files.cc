// Rows of retained snapshots whose files are not in storage.
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/verify/checks.h"

namespace varve {

absl::Status CheckFilesExist(VerifyRun* run) {
  const auto& file_exists = run->options().file_exists;
  if (file_exists == nullptr) return absl::OkStatus();
  const ReadView& view = run->view();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  const auto check = [&](const RowReader& row, const std::string& path) -> absl::Status {
    if (!run->axis().FirstIn({row.begin(), row.end()}).has_value()) return absl::OkStatus();
    run->CountCopy();
    VARVE_ASSIGN_OR_RETURN(const bool exists, file_exists(path));
    if (!exists) {
      run->Report(Rule::kFileMissing, row.relation().name, row.Key(),
                  StrCat(path, " is missing; it is needed from snapshot ", row.begin(),
                         IsCurrent(row.end()) ? " on" : StrCat(" to ", row.end() - 1)));
    }
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(ForEachFileRow(view, view.relations().FindById(relation), directories,
                                         {.with_handles = true}, check));
  }
  return absl::OkStatus();
}

}  // namespace varve
