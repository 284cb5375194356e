#include "lake/retract/doubt_record.h"

#include <algorithm>
#include <fstream>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/retract/abandoned_commits.h"
#include "store/durable_file.h"

namespace varve {
namespace {

// Each client has at most one commit without an answer.
constexpr SnapshotId kSuspectSnapshots = 256;

std::string DoubtRecordPath(const std::string& catalog_path) {
  return StrCat(catalog_path, "/", kDoubtRecordFile);
}

}  // namespace

DoubtRecord ReadDoubtRecord(const std::string& catalog_path) {
  DoubtRecord record;
  std::ifstream file(DoubtRecordPath(catalog_path));
  std::string word;
  for (SnapshotId snapshot = 0; file >> word >> snapshot;) {
    if (word == "doubt") record.in_doubt.insert(snapshot);
    if (word == "settled") record.settled_up_to = snapshot;
  }
  return record;
}

absl::Status WriteDoubtRecord(const std::string& catalog_path, const DoubtRecord& record) {
  std::string text;
  for (const SnapshotId snapshot : record.in_doubt) StrAppend(&text, "doubt ", snapshot, "\n");
  StrAppend(&text, "settled ", record.settled_up_to, "\n");  // last: a torn file settles nothing
  return WriteDurableFile(DoubtRecordPath(catalog_path), text);
}

absl::StatusOr<std::set<SnapshotId>> SuspectSnapshots(const ReadView& view,
                                                      const DoubtRecord& record) {
  const SnapshotId last = view.last_snapshot();
  SnapshotId first = last - std::min(last, kSuspectSnapshots);
  if (const auto& ref = view.state()->ref; ref != nullptr) {
    // The commits up to the fork are main's.
    if (last <= ref->start) return std::set<SnapshotId>();
    first = std::max(first, ref->start + 1);
  }
  VARVE_ASSIGN_OR_RETURN(std::set<SnapshotId> snapshots, SnapshotsWithClientFiles(view, first));
  snapshots.insert(record.in_doubt.upper_bound(0), record.in_doubt.upper_bound(last));
  return snapshots;
}

}  // namespace varve
