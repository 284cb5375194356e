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

namespace varve {
namespace {

struct FileWithFullPath {
  int64_t table = 0;
  std::string path;
  std::string name;  // of the row
  SnapshotId begin = 0;
  Row row;
};

absl::Status MakePathsRelative(const RelationRef& relation, RowTransaction* rows) {
  std::vector<FileWithFullPath> files;
  VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachChange(
      relation->id, [&](const VisitedRow* before, const VisitedRow* file) {
        if (before == nullptr && file->Value("path_is_relative") == Datum::Bool(false) &&
            file->Text("path").starts_with('/') && IsClientFile(file->Text("path"))) {
          files.push_back({.table = file->Key(0),
                           .path = std::string(file->Text("path")),
                           .name = std::string(file->version().handle),
                           .begin = file->begin(),
                           .row = Row(file->values())});
        }
        return absl::OkStatus();
      }));
  if (files.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto directories, TableDirectories::Load(rows->base().state()));
  for (FileWithFullPath& file : files) {
    const std::string url = directories.Resolve(file.table, "", /*is_relative=*/true).value_or("");
    const std::string_view folder = WithoutFileScheme(url);
    if (folder == url || !file.path.starts_with(folder)) continue;
    file.row.SetBytes(*relation->columns.Find("path"), file.path.substr(folder.size()));
    file.row.Set(*relation->columns.Find("path_is_relative"), Datum::Bool(true));
    VARVE_RETURN_IF_ERROR(
        rows->Update(relation, {.handle = file.name, .begin = file.begin}, file.row.values()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status MakeNewPathsRelative(RowTransaction* rows) {
  const RowChanges::OfRelation* const files = rows->row_changes().Find(kDataFile);
  if (files == nullptr || files->added.empty() || !CommitView(rows).adds_one_snapshot())
    return absl::OkStatus();
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(MakePathsRelative(rows->directory()->FindById(relation), rows));
  }
  return absl::OkStatus();
}

}  // namespace varve
