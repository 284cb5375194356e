#include "refs/ref_summary.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_state.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/ref_files.h"
#include "store/refs/ref_view.h"
#include "store/store_format.h"

namespace varve {
namespace {

// By fork.
absl::StatusOr<std::map<Csn, uint64_t>> BytesHeld(const std::shared_ptr<const CatalogState>& main) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> files, FilesOfRefs(*main));
  absl::flat_hash_map<std::string_view, const RefFile*> held;
  for (const RefFile& file : files) {
    const RefFile*& counted = held[file.path];
    if (counted == nullptr || counted->bytes == 0 ||
        (file.bytes > 0 && file.fork < counted->fork)) {
      counted = &file;
    }
  }
  std::map<Csn, uint64_t> bytes;
  if (held.empty()) return bytes;
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(main));
  const ReadView view(main, main->last_snapshot);
  VARVE_RETURN_IF_ERROR(
      ForEachFileRow(view, directories, [&](const RowReader& /*row*/, std::string_view path) {
        held.erase(path);
        return absl::OkStatus();
      }));
  for (const auto& [path, file] : held) bytes[file->fork] += std::max<int64_t>(file->bytes, 0);
  return bytes;
}

absl::StatusOr<SnapshotId> ReadHeadSnapshot(const CatalogState& main, const Ref& ref) {
  if (ref.is_tag) return ref.snapshot;
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> last,
                         ViewOfRef(main, {.name = ref.name, .fork = ref.fork, .base = ref.base})
                             .GetDefault(kLastSnapshotKey));
  const std::optional<SnapshotId> head = ParseNumber<SnapshotId>(last.value_or(""));
  if (head.has_value()) return *head;
  return absl::DataLossError(StrCat("the last snapshot of ", ref.Label(), " is not recorded"));
}

}  // namespace

absl::StatusOr<std::vector<RefSummary>> SummarizeRefs(
    const std::shared_ptr<const CatalogState>& main) {
  VARVE_ASSIGN_OR_RETURN(auto bytes, BytesHeld(main));
  std::vector<RefSummary> summaries;
  for (const auto& [name, ref] : *main->refs) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId head, ReadHeadSnapshot(*main, *ref));
    summaries.push_back({.ref = ref,
                         .head = head,
                         .ahead = head - ref->start,
                         .behind = main->last_snapshot - ref->shared,
                         .bytes_held = bytes[ref->fork]});
  }
  return summaries;
}

}  // namespace varve
