#include "iceberg/data_files.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "iceberg/refusal.h"
#include "lake/option_values.h"
#include "lake/table_statistics.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

absl::Status CheckFormats(const TableLoad& load) {
  uint64_t count = 0;
  return ForEachRow(
      load.view, kDataFile, {"file_format"},
      {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(load.table)}},
      [&](const RowReader& row) {
        if (row.Text(0) != "parquet") {
          return Refusal(StrCat("it has a file in the format '", row.Text(0), "'"), kCopyTable);
        }
        return ++count <= DataFiles::kMaxFiles
                   ? absl::OkStatus()
                   : Refusal(StrCat("it has over ", DataFiles::kMaxFiles, " data files"),
                             "compact it and expire its snapshots");
      });
}

absl::Status CheckDataFile(const StoredFile& file) {
  if (!file.encryption_key.empty()) {
    return Refusal(StrCat("the file ", file.path, " is encrypted"), kCopyTable);
  }
  if (!file.path.starts_with('/') && file.path.find("://") == std::string::npos) {
    return Refusal(StrCat("the path '", file.path, "' is relative to each client"), kCopyTable);
  }
  return absl::OkStatus();
}

SnapshotId LastBeginOf(const StoredFile& file) {
  return std::max(file.begin, file.partial_max.value_or(0));
}

uint64_t OriginOf(const TableFile& file, const TableSchema& schema) {
  return FileKey("")
      .Add(file.data.path)
      .Add(file.data.rows)
      .Add(file.data.bytes)
      .Add(file.mapping.value_or(-1))
      .Add(schema.form)
      .Number();
}

}  // namespace

absl::StatusOr<DataFiles> DataFiles::Read(const TableLoad* load, int64_t first_id,
                                          int64_t first_unread, Specs* specs) {
  VARVE_RETURN_IF_ERROR(CheckFormats(*load));
  VARVE_ASSIGN_OR_RETURN(Buckets buckets, Buckets::Read(*load, specs));
  DataFiles files(load, first_unread, std::move(buckets));
  VARVE_ASSIGN_OR_RETURN(files.files_,
                         ReadTableFiles(load->view, load->directories, load->table, first_id));
  std::multimap<SnapshotId, SnapshotId> spans;
  for (const auto& [id, file] : files.files_) {
    const SnapshotId end = std::min(LastBeginOf(file.data), file.data.end);
    if (file.data.begin < end) spans.emplace(file.data.begin, end);
  }
  for (const auto& [begin, end] : spans) {
    const bool overlaps = !files.spans_.empty() && begin <= files.spans_.rbegin()->second;
    SnapshotId& joined = overlaps ? files.spans_.rbegin()->second : files.spans_[begin];
    joined = std::max(joined, end);
  }
  return files;
}

absl::Status DataFiles::AddEvents(SnapshotId since, EventsBySnapshot* events) const {
  for (const auto& [id, file] : files_) {
    (*events)[file.data.begin].begins_rows = (*events)[LastBeginOf(file.data)].begins_rows = true;
    if (!file.is_live()) (*events)[file.data.end].ends_rows = true;
    VARVE_RETURN_IF_ERROR(deletes_.AddEvents(file, since, events));
  }
  return absl::OkStatus();
}

bool DataFiles::IsSpanned(SnapshotId snapshot) const {
  const auto later = spans_.upper_bound(snapshot);
  return later != spans_.begin() && snapshot < std::prev(later)->second;
}

SnapshotId DataFiles::FirstBeginFrom(int64_t id) const {
  SnapshotId first = kNoEnd;
  for (auto file = files_.lower_bound(id); file != files_.end(); ++file)
    first = std::min(first, file->second.data.begin);
  return first;
}

int64_t DataFiles::next_id() const {
  int64_t last = -1;
  for (const auto& [id, file] : files_) {
    last = std::max(last, id);
    for (const StoredFile& deletes : file.delete_files) last = std::max(last, deletes.id);
  }
  return SaturatingSum(last, 1);
}

absl::StatusOr<EntryRef> DataFiles::Serve(const TableFile& file, bool is_copied,
                                          const CopiedSnapshots& snapshots, const TableStep& step) {
  Entry entry;
  buckets_.Assign(file.partition, step.schema, &entry);
  if (snapshots.after.has_value() || snapshots.until.has_value()) {
    entry.set_kind(Entry::CUT);
  } else {
    entry.set_kind(is_copied ? Entry::COPY : Entry::FILE);
    entry.set_data_file_id(file.data.id);
    entry.set_origin(OriginOf(file, step.schema));
  }
  if (!is_copied) {
    entry.set_path(file.data.path);
    entry.set_rows(file.data.rows);
    entry.set_bytes(file.data.bytes);
    return step.served.Intern(std::move(entry));
  }
  entry.set_source_bytes(file.data.bytes);
  VARVE_RETURN_IF_ERROR(copies_.Ensure(file, step.schema, snapshots, &entry));
  if (entry.kind() == Entry::COPY && entry.rows() != file.data.rows) {
    return Refusal(StrCat("the file ", file.data.path, " has ", entry.rows(),
                          " rows, but the catalog says ", file.data.rows),
                   "run 'varve verify --files'");
  }
  return step.served.Intern(std::move(entry));
}

absl::Status DataFiles::AddTo(TableStep* step) {
  std::vector<PositionDeletes::ServedFile> shown;
  std::vector<bool> is_copied;
  int64_t copied_bytes = 0;
  for (const auto& [id, file] : files_) {
    if (!IsVisible(file.data.begin, file.data.end, step->to)) continue;
    VARVE_RETURN_IF_ERROR(CheckDataFile(file.data));
    EntryRef served = step->served.FindFile(id, OriginOf(file, step->schema));
    bool needs_copy =
        served != nullptr ? served->kind() == Entry::COPY : LastBeginOf(file.data) > step->to;
    if (served == nullptr && !needs_copy) {
      VARVE_ASSIGN_OR_RETURN(needs_copy, copies_.IsNeeded(file, step->schema));
    }
    if (needs_copy) copied_bytes = SaturatingSum(copied_bytes, file.data.bytes);
    is_copied.push_back(needs_copy);
    shown.emplace_back(&file, std::move(served));
  }
  if (copied_bytes > step->copy_budget) {
    return Refusal(StrCat("it needs converted copies of ", copied_bytes,
                          " bytes of files, and its budget has room for ", step->copy_budget),
                   StrCat("raise the setting ", kIcebergCopyBudgetSetting, ", or ", kCopyTable,
                          ", casting to types that need no copies"));
  }
  for (size_t i = 0; i < shown.size(); ++i) {
    auto& [file, served] = shown[i];
    if (served == nullptr) {
      const bool has_later_rows = LastBeginOf(file->data) > step->to;
      VARVE_ASSIGN_OR_RETURN(
          served, Serve(*file, is_copied[i],
                        {.until = has_later_rows ? std::optional(step->to) : std::nullopt}, *step));
    }
    step->goal.push_back(served);
    if (file->data.begin > step->from) step->appended.push_back(served);
  }
  return deletes_.AddTo(shown, step);
}

absl::Status DataFiles::AddMergedAppends(TableStep* step) {
  for (const auto& [id, file] : files_) {
    const StoredFile& data = file.data;
    if (!IsVisible(data.begin, data.end, step->from) || LastBeginOf(data) <= step->from) continue;
    VARVE_ASSIGN_OR_RETURN(EntryRef later, Serve(file, /*is_copied=*/true,
                                                 {.after = step->from, .until = step->to}, *step));
    if (later->rows() > 0) step->appended.push_back(std::move(later));
  }
  return absl::OkStatus();
}

}  // namespace varve::iceberg
