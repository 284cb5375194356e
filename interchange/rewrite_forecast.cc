#include "interchange/rewrite_forecast.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

class RewriteForecast {
 public:
  RewriteForecast(const ReadView* view, SnapshotId since) : view_(*view), since_(since) {}

  absl::StatusOr<std::set<int64_t>> Run() && {
    VARVE_RETURN_IF_ERROR(ReadSettings());
    const auto count = [&](const RowReader& file) {
      NoteChange(file.Int(0), file);
      if (std::cmp_greater(file.Int(3), since_)) changed_.insert(file.Int(0));
      deletes_[file.Int(1)] += file.Int(2);
    };
    VARVE_RETURN_IF_ERROR(ForEachRow(view_, kDeleteFile,
                                     {"table_id", "data_file_id", "delete_count", "partial_max"},
                                     {}, count));
    for (const RelationRef& relation : view_.relations().relations()) {
      VARVE_RETURN_IF_ERROR(CountInlined(relation));
    }
    std::set<int64_t> keeping_deletes;
    const auto classify = [&](const RowReader& file) {
      const int64_t table = file.Int(0);
      NoteChange(table, file);
      const auto deleted = deletes_.find(file.Int(1));
      if (!IsCurrent(file.end()) || deleted == deletes_.end() || deleted->second <= 0) return;
      (IsDue(table, deleted->second, file.Int(2)) ? due_ : keeping_deletes).insert(table);
    };
    VARVE_RETURN_IF_ERROR(ForEachRow(view_, kDataFile, {"table_id", "data_file_id", "record_count"},
                                     {.rows = ScanRows::kAllVersions}, classify));
    std::erase_if(due_, [&](int64_t table) {
      return keeping_deletes.contains(table) || !changed_.contains(table);
    });
    return std::move(due_);
  }

 private:
  static constexpr double kDefaultThreshold = 0.95;

  // A threshold that is too low only names more tables, so that of any schema counts for all.
  absl::Status ReadSettings() {
    const auto read_option = [&](const RowReader& option) {
      if (option.Text(0) != "rewrite_delete_threshold") return;
      const double threshold = ParseNumber<double>(option.Text(1)).value_or(0);
      if (option.Text(2) == "table") {
        thresholds_[option.Int(3)] = threshold;
      } else {
        common_threshold_ = std::min(common_threshold_, threshold);
      }
    };
    VARVE_RETURN_IF_ERROR(
        ForEachRow(view_, kMetadata, {"key", "value", "scope", "scope_id"}, {}, read_option));
    return ForEachRow(view_, kPartitionColumn, {"table_id"}, {.rows = ScanRows::kAllVersions},
                      [&](const RowReader& key) { partitioned_.insert(key.Int(0)); });
  }

  // A CHECKPOINT flushes first, which makes a file of the inlined rows of each partition.
  absl::Status CountInlined(const RelationRef& relation) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value()) return absl::OkStatus();
    if (IsInlinedDeletesRelation(*relation)) {
      return ForEachRow(view_, relation, {"file_id"}, {}, [&](const RowReader& row) {
        NoteChange(name->table_id, row);
        ++deletes_[row.Int(0)];
      });
    }
    int64_t rows = 0;
    int64_t ended = 0;
    VARVE_RETURN_IF_ERROR(ForEachRow(view_, relation, {}, {.rows = ScanRows::kAllVersions},
                                     [&](const RowReader& row) {
                                       NoteChange(name->table_id, row);
                                       ++rows;
                                       ended += IsCurrent(row.end()) ? 0 : 1;
                                     }));
    if (ended > 0 &&
        (partitioned_.contains(name->table_id) || IsDue(name->table_id, ended, rows))) {
      due_.insert(name->table_id);
    }
    return absl::OkStatus();
  }

  void NoteChange(int64_t table, const RowReader& row) {
    if ((IsCurrent(row.end()) ? row.begin() : row.end()) > since_) changed_.insert(table);
  }

  bool IsDue(int64_t table, int64_t deleted, int64_t rows) const {
    const auto own = thresholds_.find(table);
    return rows <= 0 || static_cast<double>(deleted) / static_cast<double>(rows) >=
                            (own == thresholds_.end() ? common_threshold_ : own->second);
  }

  const ReadView& view_;
  const SnapshotId since_;
  double common_threshold_ = kDefaultThreshold;
  std::map<int64_t, double> thresholds_;  // by table
  std::set<int64_t> partitioned_;
  std::map<int64_t, int64_t> deletes_;  // rows, by data file
  std::set<int64_t> changed_;
  std::set<int64_t> due_;
};

}  // namespace

absl::StatusOr<std::set<int64_t>> FindTablesDueForRewrite(const ReadView& view, SnapshotId since) {
  if (since >= view.snapshot()) return std::set<int64_t>();
  return RewriteForecast(&view, since).Run();
}

}  // namespace varve
