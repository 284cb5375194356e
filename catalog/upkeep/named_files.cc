#include "catalog/upkeep/named_files.h"

#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "catalog/upkeep/path_aliases.h"
#include "catalog/upkeep/ref_files.h"

namespace varve {

absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              absl::FunctionRef<void(std::string_view path, NamedBy by)> visit) {
  PathAliases aliases(directories.data_path());
  const auto visit_spellings = [&](std::string_view path, NamedBy by) {
    visit(path, by);
    if (const std::optional<std::string> plain = aliases.Respell(path)) visit(*plain, by);
  };
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> of_refs, FilesOfRefs(*view.state()));
  for (const RefFile& file : of_refs) visit_spellings(file.path, NamedBy::kRef);
  return ForEachFileRow(view, directories, [&](const RowReader& /*row*/, std::string_view path) {
    visit_spellings(path, NamedBy::kRow);
    return absl::OkStatus();
  });
}

}  // namespace varve
