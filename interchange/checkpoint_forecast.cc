#include "interchange/checkpoint_forecast.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/inlined_values.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// The rows of one inlined table. A flush writes a file for each partition.
struct ForecastFlush {
  std::vector<int64_t> ids;  // ascending; one for each version
  int64_t ended = 0;
  SnapshotId first_begin = kNoEnd;
  SnapshotId last_begin = 0;
};

struct MergeableFile {
  SnapshotId begin = 0;
  int64_t first_id = 0;
  int64_t end_id = 0;
};

struct ForecastTable {
  bool has_changed = false;
  bool is_partitioned = false;
  std::optional<double> threshold;
  std::vector<ForecastFlush> flushes;
  bool has_rewritten_file = false;
  bool keeps_deletes = false;
  std::vector<MergeableFile> mergeable;  // only if it has flushes
  int64_t mergeable_bytes = 0;
};

class CheckpointForecaster {
 public:
  CheckpointForecaster(const ReadView* view, SnapshotId since) : view_(*view), since_(since) {}

  absl::StatusOr<CheckpointForecast> Run(bool has_history) && {
    VARVE_RETURN_IF_ERROR(ReadSettings());
    VARVE_RETURN_IF_ERROR(ReadDeleteFiles());
    for (const RelationRef& relation : view_.relations().relations()) {
      VARVE_RETURN_IF_ERROR(ReadInlined(relation, has_history));
    }
    VARVE_RETURN_IF_ERROR(ReadDataFiles());
    CheckpointForecast forecast;
    for (const auto& [id, table] : tables_) {
      if (!table.has_changed) continue;
      bool is_rewritten = table.has_rewritten_file;
      for (const ForecastFlush& flush : table.flushes) {
        is_rewritten |= flush.ended > 0 &&
                        (table.is_partitioned || IsDue(table, flush.ended, std::ssize(flush.ids)));
        if (MayRenumber(table, flush)) forecast.renumbered.insert(id);
      }
      if (is_rewritten && !table.keeps_deletes) forecast.narrowed.insert(id);
    }
    return forecast;
  }

 private:
  // DuckDB's defaults.
  static constexpr double kThreshold = 0.95;
  static constexpr int64_t kTargetBytes = int64_t{1} << 29;

  // Of options that may apply to a table, it keeps those that name the most tables.
  absl::Status ReadSettings() {
    const auto read_option = [&](const RowReader& option) {
      if (option.Text(0) == "target_file_size") {
        const std::optional<int64_t> bytes = ParseNumber<int64_t>(option.Text(1));
        least_target_ = std::min(least_target_, bytes.value_or(0));
        most_target_ = std::max(most_target_, bytes.value_or(INT64_MAX));
      } else if (option.Text(0) == "rewrite_delete_threshold") {
        const double threshold = ParseNumber<double>(option.Text(1)).value_or(0);
        if (option.Text(2) == "table") {
          tables_[option.Int(3)].threshold = threshold;
        } else {
          threshold_ = std::min(threshold_, threshold);
        }
      }
    };
    VARVE_RETURN_IF_ERROR(
        ForEachRow(view_, kMetadata, {"key", "value", "scope", "scope_id"}, {}, read_option));
    return ForEachRow(view_, kPartitionColumn, {"table_id"}, {.rows = ScanRows::kAllVersions},
                      [&](const RowReader& key) { tables_[key.Int(0)].is_partitioned = true; });
  }

  absl::Status ReadDeleteFiles() {
    const auto count = [&](const RowReader& file) {
      tables_[file.Int(0)].has_changed |= IsLater(file) || std::cmp_greater(file.Int(3), since_);
      deletes_[file.Int(1)] += file.Int(2);
    };
    return ForEachRow(view_, kDeleteFile,
                      {"table_id", "data_file_id", "delete_count", "partial_max"}, {}, count);
  }

  absl::Status ReadInlined(const RelationRef& relation, bool has_history) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value()) return absl::OkStatus();
    ForecastTable& table = tables_[name->table_id];
    if (IsInlinedDeletesRelation(*relation)) {
      return ForEachRow(view_, relation, {"file_id"}, {}, [&](const RowReader& row) {
        table.has_changed |= IsLater(row);
        ++deletes_[row.Int(0)];
      });
    }
    if (!IsInlinedRowsRelation(*relation)) return absl::OkStatus();
    ForecastFlush flush;
    const auto add = [&](const RowReader& row) {
      table.has_changed |= IsLater(row);
      if (!has_history && !IsShown(row)) return;
      flush.ids.push_back(row.Int(0));
      flush.ended += IsShown(row) ? 0 : 1;
      flush.first_begin = std::min(flush.first_begin, row.begin());
      flush.last_begin = std::max(flush.last_begin, row.begin());
    };
    VARVE_RETURN_IF_ERROR(ForEachRow(view_, relation,
                                     {relation->columns.column(relation->handle.front()).name},
                                     {.rows = ScanRows::kAllVersions}, add));
    std::ranges::sort(flush.ids);
    if (!flush.ids.empty()) table.flushes.push_back(std::move(flush));
    return absl::OkStatus();
  }

  absl::Status ReadDataFiles() {
    enum : uint8_t { kOwner, kId, kRows, kBytes, kFirstId };
    const auto classify = [&](const RowReader& file) {
      ForecastTable& table = tables_[file.Int(kOwner)];
      table.has_changed |= IsLater(file);
      if (!IsShown(file)) return;
      const auto deleted = deletes_.find(file.Int(kId));
      if (deleted != deletes_.end() && deleted->second > 0) {
        (IsDue(table, deleted->second, file.Int(kRows)) ? table.has_rewritten_file
                                                        : table.keeps_deletes) = true;
      } else if (!table.flushes.empty() && file.Int(kBytes) < most_target_) {
        table.mergeable_bytes = SaturatingSum(table.mergeable_bytes, file.Int(kBytes));
        if (const std::optional<int64_t> first = file.IntOrNull(kFirstId)) {
          table.mergeable.push_back({file.begin(), *first, SaturatingSum(*first, file.Int(kRows))});
        }
      }
    };
    return ForEachRow(
        view_, kDataFile,
        {"table_id", "data_file_id", "record_count", "file_size_bytes", "row_id_start"},
        {.rows = ScanRows::kAllVersions}, classify);
  }

  bool IsShown(const RowReader& row) const {
    return IsVisible(row.begin(), row.end(), view_.snapshot());
  }
  bool IsLater(const RowReader& row) const {
    return (IsCurrent(row.end()) ? row.begin() : row.end()) > since_;
  }

  bool IsDue(const ForecastTable& table, int64_t deleted, int64_t rows) const {
    return rows <= 0 || static_cast<double>(deleted) / static_cast<double>(rows) >=
                            table.threshold.value_or(threshold_);
  }

  // A flushed file claims the ids from its lowest one on. That does harm if it has others, and the
  // claimed ones continue those of the files that it is merged with.
  bool MayRenumber(const ForecastTable& table, const ForecastFlush& flush) const {
    assert(!flush.ids.empty());
    const std::vector<int64_t>& ids = flush.ids;
    const int64_t claimed_end = SaturatingSum(ids.front(), std::ssize(ids));
    const bool has_gaps = ids.back() >= claimed_end;
    if (table.is_partitioned) {  // any of the rows may share a file
      return (has_gaps || ids.size() > 2) &&
             std::ranges::any_of(table.mergeable, [&](const MergeableFile& file) {
               return std::ranges::binary_search(ids, file.end_id) ||
                      (file.first_id > ids.front() && file.first_id <= ids.back());
             });
    }
    if (!has_gaps || flush.ended > 0) return false;  // a file with deletes is not merged
    const auto continues = [&](const MergeableFile& file) {
      return file.end_id == ids.front() || file.first_id == claimed_end;
    };
    // A file from between the rows has their schema version, and so joins the same merge.
    const auto disproves = [&](const MergeableFile& file) {
      return file.begin >= flush.first_begin && file.begin <= flush.last_begin &&
             file.first_id > ids.front() && file.first_id < claimed_end;
    };
    const bool is_one_merge = table.mergeable_bytes < least_target_ / 2;
    return std::ranges::any_of(table.mergeable, continues) &&
           !(is_one_merge && std::ranges::any_of(table.mergeable, disproves));
  }

  const ReadView& view_;
  const SnapshotId since_;
  double threshold_ = kThreshold;
  int64_t least_target_ = kTargetBytes;
  int64_t most_target_ = kTargetBytes;
  std::map<int64_t, ForecastTable> tables_;
  std::map<int64_t, int64_t> deletes_;  // rows, by data file
};

}  // namespace

absl::StatusOr<CheckpointForecast> ForecastCheckpoint(const ReadView& view, bool has_history,
                                                      SnapshotId since) {
  if (since >= view.snapshot()) return CheckpointForecast();
  return CheckpointForecaster(&view, since).Run(has_history);
}

}  // namespace varve
