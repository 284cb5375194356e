#include "lake/clone_path.h"

#include <cassert>
#include <span>
#include <string>

#include "base/strings.h"
#include "catalog/upkeep/path_aliases.h"

namespace varve {

absl::Status CheckCloneStaysApart(const ReadView& view, const TableDirectories& directories,
                                  std::string_view data_path, CloneStep step) {
  assert(data_path.ends_with('/'));
  const auto refusal = [&](std::string_view folder) {
    return absl::InvalidArgumentError(
        StrCat("a clone cannot keep its files in ", data_path, ": those of its origin are in ",
               folder, ", and each would clean up the other's; choose another data path"));
  };
  // A clone lists its origins' folders as readable, after its own data path.
  std::span<const std::string> folders = directories.readable_roots();
  if (!directories.is_clone()) folders = folders.first(1);
  for (const std::string& folder : folders.subspan(step == CloneStep::kRelocation ? 1 : 0)) {
    if (!folder.empty() && FoldersOverlap(data_path, folder)) return refusal(folder);
  }
  PathAliases aliases(data_path);
  return ForEachFileRow(view, directories, [&](const RowReader& /*row*/, const std::string& path) {
    const bool moves = step == CloneStep::kRelocation && directories.ToScheduled(path).is_relative;
    return !moves && MayLieIn(aliases.AsListed(path), data_path)
               ? refusal(path.substr(0, path.rfind('/') + 1))
               : absl::OkStatus();
  });
}

}  // namespace varve
