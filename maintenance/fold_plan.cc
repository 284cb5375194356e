#include "maintenance/fold_plan.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/lake_version.h"
#include "catalog/retained_cache.h"
#include "lake/flushed_deletes.h"
#include "lake/table_statistics.h"
#include "maintenance/column_changes.h"
#include "maintenance/file_survey.h"
#include "maintenance/journal.h"
#include "maintenance/partition_keys.h"
#include "maintenance/reserved_names.h"
#include "maintenance/worker_limits.h"

namespace varve {
namespace {

constexpr size_t kFilesPerFold = 12;
constexpr size_t kMostInputs = 1'000;
constexpr int64_t kSizeClassFactor = 8;
constexpr size_t kSizeClasses = 4;
constexpr int64_t kMostInlined = 1'000;  // rows, or deletes
constexpr absl::Duration kLongestInlined = absl::Minutes(10);

using FileList = std::vector<const TableFile*>;

// Files that can be folded together.
struct FoldGroup {
  std::array<FileList, kSizeClasses> by_size;  // the largest first
  FileList mostly_deleted;
  std::vector<InlinedRows> inlined;
  bool is_inlined_due = false;
};
using FoldGroupKey = std::pair<FilePartition, SnapshotId>;

// Outputs have no statistics of variants and geometries. Only a cut or an erasure is worth that.
std::string ObstacleOfColumns(const ColumnHistories& columns, bool does_without_statistics) {
  for (const auto& [id, column] : columns) {
    for (const ColumnHistory::Version& version : column.versions) {
      const DuckLakeType* const type = FindDuckLakeType(version.type);
      if (type == nullptr ||
          (!does_without_statistics && (version.type == "variant" || version.type == "geometry"))) {
        return StrCat("column ", version.name, " has the type ", version.type);
      }
      if (column.parent.has_value() && version.type == "time_ns") {
        return StrCat("DuckDB 1.5 cannot read the nested time_ns ", version.name, " from a file");
      }
      if (!column.parent.has_value() && IsReservedInFolds(version.name)) {
        return StrCat("the column name ", version.name, " is reserved");
      }
    }
  }
  return "";
}

// nullopt: two such files would be larger than the target.
std::optional<size_t> SizeClassOf(int64_t bytes, int64_t target) {
  if (!IsSmallFile(bytes, target)) return std::nullopt;
  size_t size_class = 0;
  for (target /= kSizeClassFactor; bytes <= target && size_class + 1 < kSizeClasses;
       target /= kSizeClassFactor) {
    ++size_class;
  }
  return size_class;
}

// DuckDB misdates the first deletes from a file of several snapshots in table_changes.
bool HasUndatedDeletes(const TableFile& file) {
  return file.data.partial_max.has_value() &&
         std::ranges::any_of(file.delete_files, [&](const StoredFile& deletes) {
           return IsCurrent(deletes.end) && !deletes.partial_max.has_value();
         });
}

bool Spans(const StoredFile& file, SnapshotId snapshot) {
  return IsVisible(file.begin, file.end, snapshot) && file.partial_max.value_or(0) > snapshot;
}

std::string ObstacleOfKeys(const std::vector<proto::FoldPartitionKey>& keys,
                           const std::vector<ShapeColumn>& columns) {
  for (const proto::FoldPartitionKey& key : keys) {
    const auto column = std::ranges::find(columns, key.column_id(), &ShapeColumn::id);
    if (column == columns.end() || column->parent >= 0 ||
        !PartitionKeySql(key.transform(), column->type, column->name).has_value()) {
      return StrCat("inlined rows of a table that is partitioned by ", key.transform());
    }
  }
  return "";
}

// DuckDB 1.5 reads an inlined time_ns, but fails on a table that has one in a file.
absl::StatusOr<std::string> ObstacleOfFirstFile(const ReadView& view, const InlinedRows& inlined) {
  const auto column = std::ranges::find(inlined.columns, "time_ns", &ShapeColumn::type);
  if (column == inlined.columns.end()) return "";
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(view));
  if (!IsOpenToDuckDb15(version)) return "";
  return StrCat("DuckDB 1.5 cannot read the time_ns ", column->name, " from a file");
}

// Cuts the files into jobs like `model`, the oldest first.
std::vector<FoldPlan> Pack(FileList files, const FoldPlan& model) {
  std::ranges::sort(
      files, {}, [](const TableFile* file) { return std::pair(file->data.begin, file->data.id); });
  std::vector<FoldPlan> jobs;
  int64_t bytes = 0;
  for (const TableFile* file : files) {
    const int64_t size = model.only_deletes ? 0 : file->data.bytes;
    if (jobs.empty() || jobs.back().files.size() == kMostInputs ||
        SaturatingSum(bytes, size) > model.policy.target_bytes) {
      jobs.push_back(model);
      bytes = 0;
    }
    jobs.back().files.push_back(file->data.id);
    bytes = SaturatingSum(bytes, size);
  }
  return jobs;
}

// The smallest files go along with any other work, which makes a new small file anyway.
void PlanGroup(const FoldGroup& group, size_t least_files, const FoldPlan& model,
               std::vector<FoldPlan>* jobs) {
  FileList chosen = group.mostly_deleted;
  const bool has_other_work = !chosen.empty() || group.is_inlined_due;
  bool takes_inlined = group.is_inlined_due;
  for (size_t i = 0; i < kSizeClasses; ++i) {
    const bool is_smallest = i + 1 == kSizeClasses;
    if (group.by_size[i].size() >= least_files || (is_smallest && has_other_work)) {
      chosen.insert(chosen.end(), group.by_size[i].begin(), group.by_size[i].end());
      takes_inlined |= is_smallest;
    }
  }
  std::vector<FoldPlan> packed = Pack(std::move(chosen), model);
  for (const InlinedRows& inlined :
       takes_inlined ? std::span(group.inlined) : std::span<const InlinedRows>()) {
    if (packed.empty() || packed.back().inlined.has_value()) packed.push_back(model);
    packed.back().inlined = inlined;
  }
  for (FoldPlan& job : packed) {
    const auto is_mostly_deleted = [&](int64_t id) {
      return std::ranges::count(group.mostly_deleted, id,
                                [](const TableFile* file) { return file->data.id; }) > 0;
    };
    if (job.inlined.has_value() || job.files.size() > 1 || is_mostly_deleted(job.files.front())) {
      jobs->push_back(std::move(job));
    }
  }
}

// Of the files that no other job takes.
void PlanDeletes(FileList files, int64_t least_inlined, FoldPlan model,
                 std::vector<FoldPlan>* jobs) {
  std::set<int64_t> taken;
  for (const FoldPlan& job : *jobs) taken.insert(job.files.begin(), job.files.end());
  std::erase_if(files, [&](const TableFile* file) { return taken.contains(file->data.id); });
  int64_t inlined = 0;
  for (const TableFile* file : files) inlined += std::ssize(file->inlined_deletes);
  std::erase_if(files, [&](const TableFile* file) {
    return !HasUndatedDeletes(*file) && (inlined < least_inlined || file->inlined_deletes.empty());
  });
  model.only_deletes = true;
  for (FoldPlan& job : Pack(std::move(files), model)) jobs->push_back(std::move(job));
}

void CountFile(const TableFile& file, int64_t target_bytes, TableHealth* health) {
  ++health->files;
  if (SizeClassOf(file.data.bytes, target_bytes).has_value()) ++health->small_files;
  health->bytes = SaturatingSum(health->bytes, file.data.bytes);
  health->deleted_rows = SaturatingSum(health->deleted_rows, file.deleted_rows());
  health->inlined_deletes += std::ssize(file.inlined_deletes);
}

}  // namespace

absl::StatusOr<FoldPlanner> FoldPlanner::Open(const Catalog* catalog, ReadView view,
                                              Urgency urgency, absl::Time now) {
  FoldPlanner planner(catalog, std::move(view), urgency, now);
  VARVE_ASSIGN_OR_RETURN(planner.options_, LakeOptions::Read(planner.view_));
  VARVE_ASSIGN_OR_RETURN(planner.directories_, LoadDirectories(*planner.catalog_, planner.view_));
  VARVE_ASSIGN_OR_RETURN(planner.retained_,
                         catalog->listener<RetainedCache>().Find(*planner.view_.state()));
  return planner;
}

FoldPlan FoldPlanner::ModelJob(const TableName& table, const TablePolicy& policy) const {
  FoldPlan model{.table = table.id,
                 .schema = table.schema_id,
                 .is_scheduled = urgency_ == Urgency::kScheduled,
                 .policy = policy};
  model.policy.target_bytes = std::min(
      {policy.target_bytes, catalog_->listener<MaintenanceJournal>().MostJobBytes(table.id),
       CurrentWorkerLimits().most_input_bytes()});
  return model;
}

absl::StatusOr<bool> FoldPlanner::IsDue(const InlinedRows& inlined) const {
  if (urgency_ == Urgency::kNow || inlined.rows >= kMostInlined) return true;
  VARVE_ASSIGN_OR_RETURN(
      const bool is_recent,
      CommitView(view_.state())
          .AnyRow(CommitView::Side::kBefore, kSnapshot, {static_cast<int64_t>(inlined.first)},
                  VersionSet::kLive, [&](const VisitedRow& snapshot) {
                    return absl::FromUnixMicros(snapshot.Int("snapshot_time")) >
                           now_ - kLongestInlined;
                  }));
  return !is_recent;
}

absl::StatusOr<std::optional<TablePartitioning>> FoldPlanner::ReadPartitioning(
    int64_t table) const {
  const CommitView lake(view_.state());
  TablePartitioning partitioning;
  const auto add_key = [&](const VisitedRow& row) {
    proto::FoldPartitionKey& key = partitioning.keys.emplace_back();
    key.set_column_id(row.Int("column_id"));
    key.set_transform(std::string(row.Text("transform")));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(
      CommitView::Side::kBefore, kPartitionInfo, {}, VersionSet::kLive, [&](const VisitedRow& row) {
        if (row.Int("table_id") != table) return absl::OkStatus();
        partitioning = {.id = row.Key(0), .begin = row.begin()};
        return lake.ForEachRow(CommitView::Side::kBefore, kPartitionColumn, {partitioning.id},
                               VersionSet::kLive, add_key);
      }));
  return partitioning.keys.empty() ? std::nullopt : std::optional(std::move(partitioning));
}

absl::StatusOr<bool> FoldPlanner::DeletesSpan(const TableFile& file, int64_t table,
                                              SnapshotId snapshot) const {
  const auto deletes = std::ranges::find_if(file.delete_files, [&](const StoredFile& stored) {
    return IsVisible(stored.begin, stored.end, snapshot);
  });
  if (deletes == file.delete_files.end()) return false;
  if (deletes->partial_max.has_value() || !file.data.partial_max.has_value()) {
    return Spans(*deletes, snapshot);
  }
  const FlushedDeletes flushed{
      .id = deletes->id, .table_id = table, .begin = deletes->begin, .count = deletes->rows};
  VARVE_ASSIGN_OR_RETURN(const SnapshotId last, LastFlushedDelete(view_, flushed, snapshot));
  return last > snapshot;
}

absl::StatusOr<TableHealth> FoldPlanner::Survey(const TableName& table) const {
  const bool is_scheduled = urgency_ == Urgency::kScheduled;
  VARVE_ASSIGN_OR_RETURN(const auto all_inlined, ReadInlinedRows(view_, table.id));
  VARVE_ASSIGN_OR_RETURN(
      const ColumnHistories columns,
      ReadColumnHistories(CommitView(view_.state()), CommitView::Side::kBefore, table.id));
  const absl::StatusOr<TablePolicy> policy = options_.PolicyOf(table.id, table.schema_id);
  const FoldPlan model = ModelJob(table, policy.value_or(TablePolicy()));
  VARVE_ASSIGN_OR_RETURN(const FileSurvey survey, SurveyFiles(view_, table.id, model.policy));
  VARVE_ASSIGN_OR_RETURN(const auto files,
                         ReadChosenFiles(view_, directories_, table.id, survey.notable));
  TableHealth health{.table = table,
                     .is_paused = model.policy.is_paused,
                     .files = survey.other_files,
                     .bytes = survey.other_bytes,
                     .deleted_rows = survey.other_deleted_rows};
  for (const auto& [id, file] : files) {
    if (file.is_live()) CountFile(file, model.policy.target_bytes, &health);
  }
  for (const InlinedRows& inlined : all_inlined) health.inlined_rows += inlined.rows;

  const PostponedWork set_aside =
      catalog_->listener<MaintenanceJournal>().Postponed(table.id, now_);
  const auto reason_for = [&](const std::string& what) {
    return set_aside.contains(what) ? set_aside.at(what) : "";
  };
  health.skipped = !policy.ok()                        ? std::string(MessageOf(policy.status()))
                   : policy->is_exempt                 ? "auto_compact is off"
                   : is_scheduled && policy->is_paused ? "maintenance is paused"
                   : set_aside.contains("")
                       ? set_aside.at("")
                       : ObstacleOfColumns(columns, /*does_without_statistics=*/false);
  if (!health.skipped.empty()) return health;

  std::set<std::string> skipped;
  const auto skips = [&](const std::string& reason) {
    if (!reason.empty()) skipped.insert(reason);
    return !reason.empty();
  };
  const ColumnChanges changes(&columns, retained_.get());
  std::map<FoldGroupKey, FoldGroup> groups;
  FileList foldable;
  for (const auto& [id, file] : files) {
    if (!file.is_live() || skips(file.obstacle_of_deletes) || skips(reason_for(StrCat(id)))) {
      continue;
    }
    foldable.push_back(&file);
    const bool is_own = directories_.ToScheduled(file.data.path).is_relative;
    if (skips(is_own ? file.obstacle_of_data : "files outside the data path")) continue;
    FoldGroup& group = groups[{file.partition, changes.GroupOf(file.data.begin)}];
    if (IsMostlyDeleted(file.deleted_rows(), file.data.rows, policy->deleted_share)) {
      group.mostly_deleted.push_back(&file);
    } else if (const auto size_class = SizeClassOf(file.data.bytes, model.policy.target_bytes);
               size_class.has_value() && !set_aside.contains(JoinOf(id))) {
      group.by_size[*size_class].push_back(&file);
    }
  }
  std::optional<TablePartitioning> partitioning;
  if (!all_inlined.empty()) {
    VARVE_ASSIGN_OR_RETURN(partitioning, ReadPartitioning(table.id));
  }
  for (const InlinedRows& inlined : all_inlined) {
    // Older rows stay outside the partitions, as older files do.
    const bool is_split = partitioning.has_value() && partitioning->begin <= inlined.first;
    VARVE_ASSIGN_OR_RETURN(const std::string of_first_file, ObstacleOfFirstFile(view_, inlined));
    if (skips(inlined.columns.empty() ? "inlined rows whose columns are not known" : "") ||
        skips(health.files == 0 ? of_first_file : "") ||
        skips(is_split ? ObstacleOfKeys(partitioning->keys, inlined.columns) : "") ||
        skips(reason_for(inlined.relation->name))) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_due, IsDue(inlined));
    if (!is_split) {
      FoldGroup& group = groups[{FilePartition(), changes.GroupOf(inlined.schema_begin)}];
      group.is_inlined_due |= is_due;
      group.inlined.push_back(inlined);
    } else if (is_due) {
      FoldPlan& job = health.jobs.emplace_back(model);
      job.inlined = inlined;
      job.partitioning = partitioning;
    }
  }
  for (const auto& [key, group] : groups) {
    PlanGroup(group, is_scheduled ? kFilesPerFold : 2, model, &health.jobs);
  }
  PlanDeletes(std::move(foldable), is_scheduled ? kMostInlined : 1, model, &health.jobs);
  health.skipped = StrJoin(skipped, "; ");
  return health;
}

absl::StatusOr<std::vector<FoldPlan>> FoldPlanner::PlanCut(int64_t table,
                                                           SnapshotId snapshot) const {
  const CommitView lake(view_.state());
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories columns,
                         ReadColumnHistories(lake, CommitView::Side::kBefore, table));
  const std::string of_columns = ObstacleOfColumns(columns, /*does_without_statistics=*/true);
  std::optional<int64_t> schema;
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(CommitView::Side::kBefore, kTable, {table},
                                        VersionSet::kBoth, [&](const VisitedRow& row) {
                                          if (!schema || row.is_live())
                                            schema = row.Int("schema_id");
                                          return absl::OkStatus();
                                        }));
  VARVE_ASSIGN_OR_RETURN(const TablePolicy policy, options_.PolicyOf(table, schema));
  VARVE_ASSIGN_OR_RETURN(const auto files, ReadTableFiles(view_, directories_, table));
  std::vector<FoldPlan> jobs;
  for (const auto& [id, file] : files) {
    const bool only_deletes = !Spans(file.data, snapshot);
    VARVE_ASSIGN_OR_RETURN(const bool deletes_span, DeletesSpan(file, table, snapshot));
    if (only_deletes && !deletes_span) continue;
    if (!only_deletes && !of_columns.empty()) return absl::FailedPreconditionError(of_columns);
    if (const std::string& obstacle = file.obstacle(only_deletes); !obstacle.empty()) {
      return absl::FailedPreconditionError(StrCat("the table has ", obstacle));
    }
    jobs.push_back({.table = table,
                    .files = {id},
                    .only_deletes = only_deletes,
                    .cut = snapshot,
                    .policy = policy});
  }
  return jobs;
}

absl::StatusOr<TableHealth> FoldPlanner::PlanErasure(const TableName& table,
                                                     const TableResidue& residue) const {
  VARVE_ASSIGN_OR_RETURN(const TablePolicy policy, options_.PolicyOf(table.id, table.schema_id));
  FoldPlan model = ModelJob(table, policy);
  model.erases = true;
  TableHealth health{.table = table};
  if (residue.files.empty() && residue.inlined.empty()) return health;
  health.skipped = ObstacleOfColumns(residue.columns, /*does_without_statistics=*/true);
  if (!health.skipped.empty()) return health;

  std::set<std::string> skipped;
  const ColumnChanges changes(&residue.columns, retained_.get());
  std::map<std::pair<FoldGroupKey, SnapshotId>, FileList> groups;  // also by their end
  for (const TableFile& file : residue.files) {
    if (!directories_.ToScheduled(file.data.path).is_relative) {
      skipped.insert("files outside the data path");
    } else if (const std::string& obstacle = file.obstacle(/*only_deletes=*/false);
               !obstacle.empty()) {
      skipped.insert(obstacle);
    } else {
      groups[{{file.partition, changes.GroupOf(file.data.begin)}, file.data.end}].push_back(&file);
    }
  }
  for (auto& [key, files] : groups) {
    std::ranges::move(Pack(std::move(files), model), std::back_inserter(health.jobs));
  }
  VARVE_ASSIGN_OR_RETURN(const auto partitioning, ReadPartitioning(table.id));
  for (const InlinedRows& inlined : residue.inlined) {
    FoldPlan& job = health.jobs.emplace_back(model);
    job.inlined = inlined;
    if (partitioning.has_value() && partitioning->begin <= inlined.first &&
        ObstacleOfKeys(partitioning->keys, inlined.columns).empty()) {
      job.partitioning = partitioning;
    }
  }
  health.skipped = StrJoin(skipped, "; ");
  return health;
}

absl::StatusOr<std::vector<TableHealth>> SurveyTables(const Catalog& catalog, std::string_view name,
                                                      FoldPlanner::Urgency urgency,
                                                      absl::Time now) {
  const ReadView view = catalog.Current();
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableName> tables, names->SelectTables(name));
  VARVE_ASSIGN_OR_RETURN(const FoldPlanner planner,
                         FoldPlanner::Open(&catalog, view, urgency, now));
  std::vector<TableHealth> healths;
  for (const TableName& table : tables) {
    VARVE_ASSIGN_OR_RETURN(healths.emplace_back(), planner.Survey(table));
  }
  return healths;
}

}  // namespace varve
