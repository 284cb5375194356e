#include "lake/guard/lake_side.h"

#include <algorithm>
#include <cassert>
#include <memory>

#include "absl/time/clock.h"
#include "base/ducklake_type.h"
#include "base/key_codec.h"
#include "base/strings.h"
#include "catalog/retained.h"
#include "relations/handle.h"
#include "store/store_format.h"

namespace varve {

void LakeSide::ForEach(RelationId relation, KeyPrefix key, Visitor visit, VersionSet versions) {
  status_.Update(commit_.ForEachRow(side_, relation, key, versions, [&](const VisitedRow& row) {
    visit(row);
    return absl::OkStatus();
  }));
}

void LakeSide::ForEachInRange(RelationId relation, std::string_view lower, std::string_view upper,
                              VersionSet versions, Visitor visit) {
  status_.Update(commit_.ForEachRowInRange(side_, relation, lower, upper, versions,
                                           [&](const VisitedRow& row) {
                                             visit(row);
                                             return absl::OkStatus();
                                           }));
}

void LakeSide::ForEachWritten(RelationId relation, Visitor visit) {
  if (side_ == Side::kBefore) return;
  status_.Update(commit_.ForEachWritten(relation, [&](const VisitedRow& row) {
    visit(row);
    return absl::OkStatus();
  }));
}

void LakeSide::ForEachRemovedKey(RelationId relation, Visitor visit) {
  status_.Update(commit_.ForEachRemovedKey(relation, [&](const VisitedRow& row) {
    visit(row);
    return absl::OkStatus();
  }));
}

void LakeSide::ForEachFrom(RelationId relation, int64_t first, Visitor visit) {
  const Datum key[] = {Datum::Int64(first)};
  std::string lower;
  status_.Update(AppendHandlePrefix(*relations().FindById(relation), key, &lower));
  ForEachInRange(relation, lower, "", VersionSet::kBoth, visit);
}

void LakeSide::ForEachWithKeyOf(const VisitedRow& row, Visitor visit, VersionSet versions) {
  const std::string_view handle = HandleWithoutOrdinal(row.relation(), row.version().handle);
  // A relation that was dropped and created again has another id.
  const RelationRef relation = relations().FindByName(row.relation().name);
  if (relation != nullptr) {
    ForEachInRange(relation->id, handle, PrefixSuccessor(handle), versions, visit);
  }
}

void LakeSide::ForEachCandidate(const IndexProbe& probe, Visitor visit, int64_t but) {
  std::vector<int64_t> ids;
  status_.Update(index_.Find(commit_, probe, &ids));
  if (indexed_.insert(probe.relation).second) {
    ForEachWritten(probe.relation, [&](const VisitedRow& row) {
      written_.Apply(row.relation(), 1, [&](size_t column) { return row.Value(column); });
    });
  }
  written_.Find(probe, &ids);
  std::erase(ids, but);
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (const int64_t id : ids) {
    if (probe.relation == kDataFile || probe.relation == kDeleteFile) {
      ForEach(probe.relation, {probe.owner, id}, visit);
    } else {
      ForEach(probe.relation, {id}, visit);
    }
  }
}

bool LakeSide::Any(RelationId relation, KeyPrefix key, Predicate matches, VersionSet versions) {
  const absl::StatusOr<bool> found = commit_.AnyRow(side_, relation, key, versions, matches);
  status_.Update(found.status());
  return found.value_or(false);
}

bool LakeSide::Has(RelationId relation, KeyPrefix key, VersionSet versions) {
  return Any(
      relation, key, [](const VisitedRow&) { return true; }, versions);
}

bool LakeSide::HasHandle(RelationId relation, std::string_view handle) {
  bool found = false;
  ForEachInRange(relation, handle, PrefixSuccessor(handle), VersionSet::kBoth,
                 [&](const VisitedRow&) { found = true; });
  return found;
}

bool LakeSide::HasTables() {
  return Any(kTable, {}, [](const VisitedRow& table) { return table.begin() < table.end(); });
}

bool LakeSide::HasFile(RelationId relation, int64_t id) {
  const RowChanges::OfRelation* const changes = commit_.transaction().row_changes().Find(relation);
  if (side_ == Side::kAfter && changes != nullptr) {
    const auto written = changes->unique_ids.find(id);
    if (written != changes->unique_ids.end() && written->second > 0) return true;
  }
  VersionSeeker& ids = file_ids_.try_emplace(relation, *commit_.before()).first->second;
  const absl::StatusOr<std::optional<std::string_view>> found = ids.HandleOfId(relation, id);
  status_.Update(found.status());
  if (!found.ok() || !found->has_value()) return false;
  const std::string_view handle = **found;
  // A file has one version, which an expiry removes before it schedules the file.
  if (side_ == Side::kAfter && changes != nullptr) {
    const auto removed = changes->removed.lower_bound(handle);
    if (removed != changes->removed.end() && removed->first.starts_with(handle)) return false;
  }
  return HasHandle(relation, handle);
}

bool LakeSide::KeepsFileFrom(RelationId relation, int64_t id) {
  const CatalogState& state = *commit_.before();
  const std::string prefix = RelationPrefix(relation | kIndexRelation);
  const std::unique_ptr<rocksdb::Iterator> entry(
      state.store->db().NewIterator(state.read_options(), state.store->family(Family::kLive)));
  for (entry->Seek(IndexKey(relation, id)); entry->Valid() && entry->key().starts_with(prefix);
       entry->Next()) {
    if (HasHandle(relation, ToView(entry->value()))) return true;
  }
  status_.Update(FromRocksDb(entry->status(), "reading the ids of files"));
  return false;
}

std::vector<Lifetime> LakeSide::Lifetimes(RelationId relation, KeyPrefix key) {
  std::vector<Lifetime> lifetimes;
  ForEach(relation, key, [&](const VisitedRow& row) { lifetimes.push_back(LifetimeOf(row)); });
  NormalizeLifetimes(&lifetimes);
  return lifetimes;
}

const std::vector<Lifetime>& LakeSide::TableLifetimes(int64_t table) {
  const auto [entry, is_new] = table_lifetimes_.try_emplace(table);
  if (is_new) entry->second = Lifetimes(kTable, {table});
  return entry->second;
}

// An expiry asks this for every file that it erases, so no snapshot is stepped over twice.
SnapshotId LakeSide::NextRetained(SnapshotId from) {
  const auto later = next_retained_.upper_bound(from);
  if (later != next_retained_.begin() && std::prev(later)->second >= from) {
    return std::prev(later)->second;
  }
  std::string lower;
  std::string upper;
  SnapshotId next = kNoEnd;
  AppendIntHandle(static_cast<int64_t>(from), &lower);
  if (later != next_retained_.end()) {
    AppendIntHandle(static_cast<int64_t>(later->first), &upper);
    next = later->second;
  }
  const absl::Time now = absl::Now();
  const absl::Status status = commit_.ForEachRowInRange(
      side_, kSnapshot, lower, upper, VersionSet::kLive, [&](const VisitedRow& row) {
        if (!IsNew(row.begin()) && !IsRetained(*commit_.before(), row.begin(), now)) {
          return absl::OkStatus();
        }
        next = row.begin();
        return absl::CancelledError();
      });
  if (!absl::IsCancelled(status)) status_.Update(status);
  return next_retained_[from] = next;
}

bool LakeSide::IsShown(Lifetime interval) {
  if (interval.begin >= interval.end || interval.begin > last_snapshot()) return false;
  return interval.end > last_snapshot() || NextRetained(interval.begin) < interval.end;
}

bool LakeSide::IsShownOutside(Lifetime interval, const std::vector<Lifetime>& others) {
  for (const Lifetime& other : others) {
    if (IsShown({interval.begin, std::min(interval.end, other.begin)})) return true;
    interval.begin = std::max(interval.begin, other.end);
  }
  return IsShown(interval);
}

bool LakeSide::IsShownInside(Lifetime interval, const std::vector<Lifetime>& others) {
  return std::ranges::any_of(others, [&](const Lifetime& other) {
    return IsShown({std::max(interval.begin, other.begin), std::min(interval.end, other.end)});
  });
}

std::optional<SnapshotCounters> LakeSide::CountersAt(SnapshotId snapshot) {
  static const size_t first = BuiltinColumn(kSnapshot, "schema_version");
  std::optional<SnapshotCounters> counters;
  ForEach(
      kSnapshot, {static_cast<int64_t>(snapshot)},
      [&](const VisitedRow& row) {
        counters = {.schema_version = row.Int(first),
                    .next_catalog_id = row.Int(first + 1),
                    .next_file_id = row.Int(first + 2)};
      },
      VersionSet::kLive);
  return counters;
}

const absl::flat_hash_set<int64_t>& LakeSide::SchemaVersionsInUse() {
  if (schema_versions_.empty()) {
    ForEach(
        kSnapshot, {},
        [&](const VisitedRow& row) { schema_versions_.insert(row.Int("schema_version")); },
        VersionSet::kLive);
  }
  return schema_versions_;
}

const SnapshotCounters& LakeSide::counters() {
  if (!counters_.has_value()) counters_ = CountersAt(last_snapshot()).value_or(SnapshotCounters());
  return *counters_;
}

std::optional<int64_t> LakeSide::NextRowId(int64_t table) {
  static const size_t column = BuiltinColumn(kTableStats, "next_row_id");
  const auto [entry, is_new] = next_row_ids_.try_emplace(table);
  std::optional<int64_t>& next = entry->second;
  if (is_new) {
    ForEach(
        kTableStats, {table},
        [&](const VisitedRow& row) { next = std::max(next.value_or(-1), row.Int(column)); },
        VersionSet::kLive);
  }
  return next;
}

const std::map<int64_t, ColumnFacts>& LakeSide::Columns(int64_t table) {
  static const size_t name = BuiltinColumn(kColumn, "column_name");
  static const size_t type = BuiltinColumn(kColumn, "column_type");
  static const size_t parent = BuiltinColumn(kColumn, "parent_column");
  static const size_t contains_null = BuiltinColumn(kTableColumnStats, "contains_null");
  static const size_t min = BuiltinColumn(kTableColumnStats, "min_value");
  const auto [entry, is_new] = columns_.try_emplace(table);
  std::map<int64_t, ColumnFacts>& columns = entry->second;
  if (!is_new) return columns;
  ForEach(kColumn, {table}, [&](const VisitedRow& row) {
    ColumnFacts& column = columns[row.Key(1)];
    column.reader.AddType(row.Text(type));
    column.is_field = column.is_field || !row.Value(parent).is_null();
    if (row.is_live()) {
      column.is_live = true;
      column.live_name = row.Text(name);
      column.has_fields = IsNestedType(row.Text(type));
    }
  });
  const auto add_bounds = [&](const VisitedRow& row) {
    const auto column = columns.find(row.Key(1));
    if (column == columns.end()) return;
    const BoundTexts bounds = BoundsAt(row, min);
    column->second.min = bounds.min;
    column->second.max = bounds.max;
    column->second.rules_out_nulls = row.Value(contains_null) == Datum::Bool(false);
  };
  ForEach(kTableColumnStats, {table}, add_bounds, VersionSet::kLive);
  for (auto& [id, column] : columns) {
    column.has_range = column.reader.Read({.min = column.min, .max = column.max}, &column.range);
  }
  return columns;
}

void LakeSide::NoteFile(const VisitedRow& data_file) {
  static const size_t record_count = BuiltinColumn(kDataFile, "record_count");
  files_[{data_file.Key(0), data_file.Key(1)}] = {.is_live = data_file.is_live(),
                                                  .record_count = data_file.Int(record_count)};
}

std::optional<GuardedFile> LakeSide::File(int64_t table, int64_t data_file) {
  const auto known = files_.find({table, data_file});
  if (known != files_.end()) return known->second;
  ForEach(kDataFile, {table, data_file}, [&](const VisitedRow& row) { NoteFile(row); });
  return files_[{table, data_file}];
}

void LakeSide::StageNewFiles() {
  if (indexed_.contains(kDataFile)) index_.Stage(commit_, std::move(written_));
}

int64_t LakeSide::Highest(RelationId relation, int64_t key, std::string_view column) {
  const auto [entry, is_new] = highest_.try_emplace({relation, key}, -1);
  int64_t& highest = entry->second;
  if (is_new) {
    ForEach(relation, {key},
            [&](const VisitedRow& row) { highest = std::max(highest, row.Int(column)); });
  }
  return highest;
}

int64_t LakeSide::LastSchemaVersionOf(int64_t table) {
  return Highest(kSchemaVersions, table, "schema_version");
}

InlinedShape LakeSide::InlinedShapeOf(int64_t table, int64_t schema_version) {
  assert(side_ == Side::kAfter);
  const auto shape = FindInlinedShape(commit_, table, schema_version);
  status_.Update(shape.status());
  return shape.value_or(InlinedShape());
}

int64_t LakeSide::TableOfPartitioning(int64_t partition_id) {
  return Highest(kPartitionInfo, partition_id, "table_id");
}

bool LakeSide::HasMapping(int64_t mapping_id) {
  return Highest(kColumnMapping, mapping_id, "mapping_id") >= 0;
}

BoundTexts BoundsAt(const VisitedRow& row, size_t min_column) {
  const auto text = [&](size_t column) {
    return row.Value(column).is_null() ? std::nullopt : std::optional(row.Text(column));
  };
  return {.min = text(min_column), .max = text(min_column + 1)};
}

std::string RowLabel(const VisitedRow& row) {
  const RelationSchema& relation = row.relation();
  std::string key;
  for (size_t i = 0; i < relation.handle.size(); ++i) {
    const ColumnSchema& column = relation.columns.column(relation.handle[i]);
    if (column.type.physical() == PhysicalType::kInt64 && row.Key(i) != -1) {
      StrAppend(&key, key.empty() ? "" : ", ", column.name, "=", row.Key(i));
    }
  }
  return key.empty() ? StrCat("a row of ", relation.name) : StrCat(relation.name, " (", key, ")");
}

size_t BuiltinColumn(RelationId relation, std::string_view name) {
  return *BuiltinRelationById(relation)->columns.Find(name);
}

}  // namespace varve
