#include "iceberg/position_deletes.h"

#include <algorithm>
#include <map>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "iceberg/refusal.h"

namespace varve::iceberg {
namespace {

constexpr int64_t kMostDeletesOfGroup = 1'000'000;

// About every 64th.
bool EndsGroup(int64_t file) {
  constexpr uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
  constexpr int kBitsOfHash = 6;
  return (static_cast<uint64_t>(file) * kGoldenRatio) >> (64 - kBitsOfHash) == 1;
}

}  // namespace

struct PositionDeletes::Group {
  std::vector<TableFile> files;  // with the served paths, and only the visible deletes
  Entry entry;
  FileKey key{".deletes"};
  int64_t deletes = 0;
  bool has_later_deletes = false;
};

// Only the file tells for certain whether it has later deletes (lake/flushed_deletes.h).
absl::StatusOr<std::span<const SnapshotId>> PositionDeletes::SnapshotsOf(
    const StoredFile& deletes) const {
  if (deletes.id < first_unread_) return std::span<const SnapshotId>();
  const std::pair key(deletes.path, deletes.begin);
  if (!load_.facts.snapshots.contains(key)) {
    VARVE_ASSIGN_OR_RETURN(std::vector<SnapshotId> snapshots, load_.worker.ReadSnapshots(deletes));
    load_.facts.snapshots[key] = std::move(snapshots);
  }
  return std::span<const SnapshotId>(load_.facts.snapshots.at(key));
}

absl::Status PositionDeletes::AddEvents(const TableFile& file, SnapshotId since,
                                        EventsBySnapshot* events) const {
  for (const InlinedDelete& row : file.inlined_deletes) (*events)[row.begin].ends_rows = true;
  for (const StoredFile& deletes : file.delete_files) {
    const SnapshotId end = std::min(deletes.end, file.data.end);
    (*events)[deletes.begin].ends_rows = (*events)[end].ends_rows = true;
    if (end <= since) continue;
    const absl::StatusOr<std::span<const SnapshotId>> snapshots = SnapshotsOf(deletes);
    if (IsRefusal(snapshots.status())) continue;  // so are the snapshots that need the file
    VARVE_RETURN_IF_ERROR(snapshots.status());
    for (const SnapshotId snapshot : *snapshots) {
      if (snapshot < end) (*events)[snapshot].ends_rows = true;
    }
  }
  return absl::OkStatus();
}

absl::Status PositionDeletes::AddToGroup(const TableFile& file, const Entry& served, SnapshotId at,
                                         Group* group) const {
  TableFile visible;
  for (const StoredFile& deletes : file.delete_files) {
    if (!IsVisible(deletes.begin, deletes.end, at)) continue;
    visible.delete_files.emplace_back(deletes).end = kNoEnd;
    VARVE_ASSIGN_OR_RETURN(const std::span<const SnapshotId> snapshots, SnapshotsOf(deletes));
    group->has_later_deletes |= !snapshots.empty() && snapshots.back() > at;
  }
  for (const InlinedDelete& row : file.inlined_deletes) {
    if (row.begin <= at) visible.inlined_deletes.push_back(row);
  }
  if (visible.delete_files.empty() && visible.inlined_deletes.empty()) return absl::OkStatus();
  if (visible.delete_files.size() > 1) {
    return Refusal(StrCat("the file ", file.data.path, " has several delete files at once"),
                   "run 'varve heal'");
  }
  if (served.kind() == Entry::CUT) {
    return Refusal(
        StrCat("the merged file ", file.data.path, " has deletes, and rows of later snapshots"),
        "create the tag again on a server with --maintain");
  }
  visible.data.path = served.path();
  // With the id: a file that is registered again gets a later sequence number than its old deletes.
  group->key.Add(served.path())
      .Add(file.data.id)
      .Add(visible.delete_files.size())
      .Add(visible.inlined_deletes.size());
  for (const StoredFile& deletes : visible.delete_files) {
    group->key.Add(deletes.path).Add(deletes.begin);
    group->deletes += std::min(deletes.rows, kMostDeletesOfGroup);
  }
  for (const InlinedDelete& row : visible.inlined_deletes)
    group->key.Add(row.position).Add(row.begin);
  group->entry.set_spec(served.spec());
  *group->entry.mutable_buckets() = served.buckets();
  group->files.push_back(std::move(visible));
  return absl::OkStatus();
}

absl::Status PositionDeletes::Finish(Group group, TableStep* step) const {
  if (group.files.empty()) return absl::OkStatus();
  const SnapshotId cut = group.has_later_deletes ? step->to : kNoEnd;
  Entry& entry = group.entry;
  entry.set_kind(Entry::DELETES);
  const auto [first, last] = std::ranges::minmax_element(
      group.files, {}, [](const TableFile& file) { return LocationOf(file.data.path); });
  entry.set_first_target(first->data.path);
  entry.set_last_target(last->data.path);
  VARVE_RETURN_IF_ERROR(load_.Ensure(
      group.key.Add(cut), [&] { return load_.worker.WriteDeletes(group.files, cut); }, &entry));
  if (entry.rows() > 0) step->goal.push_back(step->served.Intern(std::move(entry)));
  return absl::OkStatus();
}

absl::Status PositionDeletes::AddTo(std::span<const ServedFile> files, TableStep* step) const {
  std::map<std::pair<int32_t, std::vector<int32_t>>, Group>
      groups;  // the open one of each partition
  for (const auto& [file, served] : files) {
    if (file->delete_files.empty() && file->inlined_deletes.empty()) continue;
    Group& group = groups[{served->spec(), {served->buckets().begin(), served->buckets().end()}}];
    VARVE_RETURN_IF_ERROR(AddToGroup(*file, *served, step->to, &group));
    if (EndsGroup(file->data.id) || group.deletes >= kMostDeletesOfGroup) {
      VARVE_RETURN_IF_ERROR(Finish(std::exchange(group, {}), step));
    }
  }
  for (auto& [partition, group] : groups) VARVE_RETURN_IF_ERROR(Finish(std::move(group), step));
  return absl::OkStatus();
}

}  // namespace varve::iceberg
