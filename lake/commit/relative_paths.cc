#include "lake/commit/relative_paths.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/file_url.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "relations/relative_path.h"

namespace varve {
namespace {

struct RowWithPath {
  RelationRef relation;
  std::string handle;
  SnapshotId begin = 0;
  Row values;
  int64_t first_key = 0;
  std::string path;

  absl::Status SetPath(std::string_view corrected, bool is_relative, RowTransaction* rows) {
    values.SetBytes(*relation->columns.Find("path"), corrected);
    values.Set(*relation->columns.Find("path_is_relative"), Datum::Bool(is_relative));
    return rows->Update(relation, {.handle = handle, .begin = begin}, values.values());
  }
};

absl::StatusOr<std::vector<RowWithPath>> FindNewPaths(const RowTransaction& rows,
                                                      RelationId relation, bool is_relative,
                                                      bool (*matches)(std::string_view path)) {
  std::vector<RowWithPath> found;
  VARVE_RETURN_IF_ERROR(CommitView(&rows).ForEachChange(
      relation, [&](const VisitedRow* before, const VisitedRow* row) {
        if (before == nullptr && row->Value("path_is_relative") == Datum::Bool(is_relative) &&
            matches(row->Text("path"))) {
          found.push_back({.relation = rows.directory()->FindById(relation),
                           .handle = std::string(row->version().handle),
                           .begin = row->begin(),
                           .values = Row(row->values()),
                           .first_key = row->Key(0),
                           .path = std::string(row->Text("path"))});
        }
        return absl::OkStatus();
      }));
  return found;
}

bool IsLocalClientFile(std::string_view path) {
  return path.starts_with('/') && IsClientFile(path);
}

absl::Status MakeUrlsAbsolute(RelationId relation, RowTransaction* rows) {
  VARVE_ASSIGN_OR_RETURN(auto folders, FindNewPaths(*rows, relation, /*is_relative=*/true, IsUrl));
  for (RowWithPath& folder : folders) {
    VARVE_RETURN_IF_ERROR(folder.SetPath(folder.path, /*is_relative=*/false, rows));
  }
  return absl::OkStatus();
}

absl::Status MakeFilesRelative(RelationId relation, RowTransaction* rows) {
  VARVE_ASSIGN_OR_RETURN(auto files,
                         FindNewPaths(*rows, relation, /*is_relative=*/false, IsLocalClientFile));
  if (files.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto directories, TableDirectories::Load(rows->base().state()));
  for (RowWithPath& file : files) {
    const std::string url =
        directories.Resolve(file.first_key, "", /*is_relative=*/true).value_or("");
    const std::string_view folder = WithoutFileScheme(url);
    if (folder == url || !file.path.starts_with(folder)) continue;
    VARVE_RETURN_IF_ERROR(
        file.SetPath(file.path.substr(folder.size()), /*is_relative=*/true, rows));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CorrectRelativePaths(RowTransaction* rows) {
  if (!CommitView(rows).adds_one_snapshot()) return absl::OkStatus();
  for (const RelationId relation : {kSchema, kTable})
    VARVE_RETURN_IF_ERROR(MakeUrlsAbsolute(relation, rows));
  for (const RelationId relation : kFileRelations)
    VARVE_RETURN_IF_ERROR(MakeFilesRelative(relation, rows));
  return absl::OkStatus();
}

}  // namespace varve
