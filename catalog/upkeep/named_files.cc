#include "catalog/upkeep/named_files.h"

#include <vector>

#include "base/status.h"
#include "catalog/upkeep/ref_files.h"

namespace varve {

absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              absl::FunctionRef<void(std::string_view path, NamedBy by)> visit) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> of_refs, FilesOfRefs(*view.state()));
  for (const RefFile& file : of_refs) visit(file.path, NamedBy::kRef);
  return ForEachFileRow(view, directories, [&](const RowReader& /*row*/, std::string_view path) {
    visit(path, NamedBy::kRow);
    return absl::OkStatus();
  });
}

}  // namespace varve
