#include "maintenance/lake_folder.h"

#include <filesystem>
#include <string>
#include <system_error>

#include "base/status.h"
#include "base/strings.h"
#include "objects/file_probe.h"
#include "relations/row_reader.h"

namespace varve {

absl::StatusOr<std::unique_ptr<DataFolder>> OpenLakeFolder(const ReadView& view,
                                                           const TableDirectories& directories) {
  constexpr int kMostProbes = 3;
  const std::string& root = directories.data_path();
  if (!root.starts_with('/') && root.find("://") == std::string::npos) {
    return absl::FailedPreconditionError(
        StrCat("the data path '", root, "' is relative to each client; 'varve relocate' sets an ",
               "absolute one"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DataFolder> folder,
                         DataFolder::Open(root, OpenObjectStore));
  VARVE_ASSIGN_OR_RETURN(RowReader file, RowReader::Open(view, view.relations().FindById(kDataFile),
                                                         {"table_id", "path", "path_is_relative"}));
  FileProbe probe;
  std::string missing;
  for (int probes = 0; file.valid() && probes < kMostProbes;) {
    const auto path = directories.Resolve(file.IntOrNull(0), file.Text(1), file.Bool(2, true));
    if (path.has_value() && directories.ToScheduled(*path).is_relative) {
      VARVE_ASSIGN_OR_RETURN(const bool exists, probe.Exists(*path));
      if (exists) return folder;
      missing = *path;
      ++probes;
    }
    VARVE_RETURN_IF_ERROR(file.Next());
  }
  std::error_code error;
  if (missing.empty() && root.starts_with('/') && !std::filesystem::is_directory(root, error)) {
    return absl::FailedPreconditionError(
        StrCat("the server does not see the lake's files: there is no '", root,
               "'. If the clients have the same path and have written no file yet, create it"));
  }
  if (missing.empty()) return folder;
  return absl::FailedPreconditionError(
      StrCat("the server does not see the lake's files: there is no '", missing, "'"));
}

}  // namespace varve
