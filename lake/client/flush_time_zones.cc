#include "lake/client/flush_time_zones.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/client/flush_positions.h"
#include "lake/codec/inlined_value.h"
#include "lake/guard/violation.h"
#include "lake/partition_transform.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

struct CalendarKey {
  const StoredTree* column;
  PartitionTransform::Kind kind;
};
struct Counts {
  int64_t rows = 0;
  int64_t ended = 0;
};
using CalendarKeys = std::map<int64_t, CalendarKey>;            // by partition_key_index
using Partitions = std::map<std::vector<std::string>, Counts>;  // by the values of those keys

int64_t CalendarPart(PartitionTransform::Kind kind, absl::CivilSecond time) {
  switch (kind) {
    case PartitionTransform::Kind::kYear: return time.year();
    case PartitionTransform::Kind::kMonth: return time.month();
    case PartitionTransform::Kind::kDay: return time.day();
    default: return time.hour();
  }
}

struct RowTimes {
  std::vector<std::optional<absl::Time>> times;  // one for each key
  bool has_ended = false;
};

absl::StatusOr<std::vector<RowTimes>> TimesOf(const CommitView& commit,
                                              const RelationSchema& inlined,
                                              const CalendarKeys& keys) {
  std::vector<RowTimes> rows;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachChange(inlined.id, [&](const VisitedRow* before, const VisitedRow* after) {
        if (after != nullptr) return absl::OkStatus();
        RowTimes& row = rows.emplace_back(RowTimes{.has_ended = !before->is_live()});
        for (const auto& [index, key] : keys) {
          const size_t position = key.column->position;
          const Datum& value = before->Value(position);
          absl::Time time;
          const bool is_finite =
              !value.is_null() &&
              absl::ParseTime("%Y-%m-%d %H:%M:%E*S%Ez",
                              TextOfInlined(inlined.columns.column(position).type, value), &time,
                              nullptr);
          row.times.push_back(is_finite ? std::optional(time) : std::nullopt);
        }
        return absl::OkStatus();
      }));
  return rows;
}

Partitions PartitionsOf(const std::vector<RowTimes>& rows, const CalendarKeys& keys,
                        absl::Duration offset) {
  Partitions partitions;
  for (const RowTimes& row : rows) {
    std::vector<std::string> values;
    for (const auto& [index, key] : keys) {
      const std::optional<absl::Time>& time = row.times[values.size()];
      values.push_back(time.has_value() ? StrCat(CalendarPart(
                                              key.kind, absl::ToCivilSecond(*time + offset,
                                                                            absl::UTCTimeZone())))
                                        : "");
    }
    Counts& counts = partitions[std::move(values)];
    ++counts.rows;
    counts.ended += row.has_ended ? 1 : 0;
  }
  return partitions;
}

absl::StatusOr<Partitions> WrittenPartitions(const CommitView& commit, int64_t partitioning,
                                             const CalendarKeys& keys) {
  std::map<int64_t, std::map<int64_t, std::string>> values;  // by file and key
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kFilePartitionValue, [&](const VisitedRow& row) {
    values[row.Int("data_file_id")][row.Int("partition_key_index")] = row.Text("partition_value");
    return absl::OkStatus();
  }));
  std::map<int64_t, int64_t> deleted;  // by file
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDeleteFile, [&](const VisitedRow& row) {
    deleted[row.Int("data_file_id")] += row.Int("delete_count");
    return absl::OkStatus();
  }));
  Partitions partitions;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    if (file.Int("partition_id") != partitioning ||
        file.begin() > commit.last_snapshot(CommitView::Side::kBefore)) {
      return absl::OkStatus();
    }
    std::vector<std::string> partition;
    for (const auto& [index, key] : keys) partition.push_back(values[file.Key(1)][index]);
    Counts& counts = partitions[std::move(partition)];
    counts.rows += file.Int("record_count");
    counts.ended += file.is_live() ? deleted[file.Key(1)] : file.Int("record_count");
    return absl::OkStatus();
  }));
  return partitions;
}

}  // namespace

absl::Status CheckFlushTimeZones(const CommitView& commit, const RelationSchema& inlined,
                                 std::span<const StoredTree> columns, int64_t partitioning) {
  CalendarKeys keys;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(
      CommitView::Side::kAfter, kPartitionColumn, {partitioning}, VersionSet::kLive,
      [&](const VisitedRow& key) {
        using enum PartitionTransform::Kind;
        const auto column = std::ranges::find(columns, key.Int("column_id"),
                                              [](const StoredTree& one) { return one.tree.id; });
        const auto kind =
            PartitionTransform::Parse(key.Text("transform")).value_or(PartitionTransform()).kind;
        if (column != columns.end() && column->tree.type == "timestamptz" && kind >= kYear &&
            kind <= kHour) {
          keys[key.Int("partition_key_index")] = {&*column, kind};
        }
        return absl::OkStatus();
      }));
  if (keys.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const Partitions written, WrittenPartitions(commit, partitioning, keys));
  constexpr int kEarliestQuarter = -12 * 4;
  constexpr int kLatestQuarter = 14 * 4;
  bool has_same_rows = false;
  VARVE_ASSIGN_OR_RETURN(const auto rows, TimesOf(commit, inlined, keys));
  for (int quarter = kEarliestQuarter; quarter <= kLatestQuarter; ++quarter) {
    const Partitions expected = PartitionsOf(rows, keys, quarter * absl::Minutes(15));
    const auto agree = [&](auto on) {
      return std::ranges::equal(expected, written, [&](const auto& one, const auto& other) {
        return one.first == other.first && on(one.second, other.second);
      });
    };
    if (!agree([](Counts a, Counts b) { return a.rows == b.rows; })) continue;
    // The transaction may delete further rows.
    if (agree([](Counts a, Counts b) { return a.ended <= b.ended; })) return absl::OkStatus();
    has_same_rows = true;
  }
  if (!has_same_rows) return absl::OkStatus();
  return InvalidCommit(
      kFlushPositionsRule,
      StrCat("the flush of table ", ParseInlinedName(inlined.name)->table_id,
             " would delete the wrong rows, because DuckDB partitions the "
             "inlined rows once in the session's time zone and once in the global one"),
      "use SET GLOBAL TimeZone, or let 'varve maintenance apply' write the rows to files");
}

}  // namespace varve
