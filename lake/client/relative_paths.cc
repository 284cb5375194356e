#include "lake/client/relative_paths.h"

#include <optional>
#include <string>
#include <string_view>

#include "base/file_url.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/client/row_edits.h"
#include "relations/relative_path.h"

namespace varve {
namespace {

// Visits the inserted rows whose path_is_relative has the given value.
absl::Status ForEachNewPath(const CommitView& commit, RelationId relation, bool is_relative,
                            CommitView::Visitor visit) {
  return commit.ForEachChange(relation, [&](const VisitedRow* before, const VisitedRow* row) {
    return before == nullptr && row->Value("path_is_relative") == Datum::Bool(is_relative)
               ? visit(*row)
               : absl::OkStatus();
  });
}

}  // namespace

absl::Status CorrectRelativePaths(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  RowEdits edits;
  const auto make_url_absolute = [&](const VisitedRow& folder) {
    if (IsUrl(folder.Text("path")))
      edits.Update(folder, {{"path_is_relative", Datum::Bool(false)}});
    return absl::OkStatus();
  };
  for (const RelationId relation : {kSchema, kTable}) {
    VARVE_RETURN_IF_ERROR(
        ForEachNewPath(commit, relation, /*is_relative=*/true, make_url_absolute));
  }

  std::optional<TableDirectories> directories;
  const auto make_file_relative = [&](const VisitedRow& file) -> absl::Status {
    const std::string_view path = file.Text("path");
    if (!path.starts_with('/') || !IsClientFile(path)) return absl::OkStatus();
    if (!directories.has_value()) {
      VARVE_ASSIGN_OR_RETURN(directories, TableDirectories::Load(rows->base().state()));
    }
    const std::string url =
        directories->Resolve(file.Key(0), "", /*is_relative=*/true).value_or("");
    const std::string_view folder = WithoutFileScheme(url);
    if (folder != url && path.starts_with(folder)) {
      edits.Update(file, {{"path", Datum::Bytes(path.substr(folder.size()))},
                          {"path_is_relative", Datum::Bool(true)}});
    }
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(
        ForEachNewPath(commit, relation, /*is_relative=*/false, make_file_relative));
  }
  return edits.ApplyTo(rows);
}

}  // namespace varve
