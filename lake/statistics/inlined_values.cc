#include "lake/statistics/inlined_values.h"

#include <algorithm>
#include <cassert>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/nested_text.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// The columns of a table at a snapshot.
class SchemaAtSnapshot {
 public:
  SchemaAtSnapshot(const ColumnHistories& columns, SnapshotId snapshot) : snapshot_(snapshot) {
    top_level_.reserve(columns.size());
    for (const auto& [id, column] : columns) {
      const ColumnHistory::Version* const version = column.At(snapshot);
      if (version == nullptr) continue;
      if (column.parent.has_value()) {
        fields_[*column.parent].push_back(&column);
      } else {
        top_level_.try_emplace(AsciiStrToLower(version->name), &column);
      }
    }
    for (auto& [parent, fields] : fields_) {
      std::ranges::stable_sort(
          fields, {}, [&](const ColumnHistory* field) { return field->At(snapshot)->order; });
    }
  }

  // Null: the relation holds no column of the lake table there.
  const ColumnHistory* ColumnAt(const RelationSchema& relation, size_t position) const {
    if (!relation.in_payload[position]) return nullptr;
    const auto found = top_level_.find(AsciiStrToLower(relation.columns.column(position).name));
    return found == top_level_.end() ? nullptr : found->second;
  }

  // A column has one parent, so no cycle leads down from a top-level column.
  ColumnTree TreeOf(const ColumnHistory& column, std::set<int64_t>* ids) const {
    const ColumnHistory::Version& version = *column.At(snapshot_);
    ColumnTree tree{.id = column.id,
                    .kind = ColumnTree::KindOf(version.type),
                    .name = version.name,
                    .type = version.type};
    ids->insert(column.id);
    const auto fields = fields_.find(column.id);
    if (tree.kind == ColumnTree::Kind::kLeaf || fields == fields_.end()) return tree;
    for (const ColumnHistory* field : fields->second) tree.fields.push_back(TreeOf(*field, ids));
    return tree;
  }

 private:
  const SnapshotId snapshot_;
  absl::flat_hash_map<std::string, const ColumnHistory*> top_level_;        // by name in lower case
  absl::flat_hash_map<int64_t, std::vector<const ColumnHistory*>> fields_;  // by parent
};

// The snapshot whose columns the relation has: where its schema version began. Without a row for
// that in ducklake_schema_versions, it is the last change of columns that fits.
absl::StatusOr<SnapshotId> SchemaSnapshotOf(const CommitView& lake, CommitView::Side side,
                                            const RelationSchema& relation,
                                            const ColumnHistories& columns) {
  std::set<SnapshotId, std::greater<>> changes;
  for (const auto& [id, column] : columns) {
    for (const ColumnHistory::Version& version : column.versions) {
      changes.insert(version.interval.begin);
      if (!IsCurrent(version.interval.end)) changes.insert(version.interval.end);
    }
  }
  if (changes.size() == 1) return *changes.begin();
  const InlinedName name = *ParseInlinedName(relation.name);
  std::optional<SnapshotId> begin;
  const auto take_begin = [&](const VisitedRow& row) {
    if (row.Key(1) == *name.schema_version) begin = std::min(begin.value_or(kNoEnd), row.begin());
    return absl::OkStatus();
  };
  // Before DuckLake 1.0, a schema version belongs to the whole lake and not to one table.
  const RelationRef versions = lake.relations(side).FindById(kSchemaVersions);
  VARVE_RETURN_IF_ERROR(
      versions->IsAbsentColumn(*versions->columns.Find("table_id"))
          ? lake.ForEachRow(side, kSchemaVersions, {}, VersionSet::kLive, take_begin)
          : lake.ForEachRow(side, kSchemaVersions, {name.table_id, *name.schema_version},
                            VersionSet::kLive, take_begin));
  if (begin.has_value()) return *begin;
  const auto fits = std::ranges::find_if(changes, [&](SnapshotId snapshot) {
    const SchemaAtSnapshot shown(columns, snapshot);
    for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
      if (relation.in_payload[i] && shown.ColumnAt(relation, i) == nullptr) return false;
    }
    return true;
  });
  return fits == changes.end() ? *changes.rbegin() : *fits;
}

}  // namespace

bool IsInlinedRowsRelation(const RelationSchema& relation) {
  const std::optional<InlinedName> name = ParseInlinedName(relation.name);
  return name.has_value() && !name->has_deletes() && relation.end_column.has_value();
}

bool IsInlinedDeletesRelation(const RelationSchema& relation) {
  const std::optional<InlinedName> name = ParseInlinedName(relation.name);
  return name.has_value() && name->has_deletes() && relation.begin_column.has_value();
}

absl::StatusOr<std::vector<StoredTree>> StoredColumnsOf(const CommitView& lake,
                                                        const RelationSchema& relation) {
  assert(IsInlinedRowsRelation(relation));
  constexpr auto kAfter = CommitView::Side::kAfter;
  VARVE_ASSIGN_OR_RETURN(
      const ColumnHistories columns,
      ReadColumnHistories(lake, kAfter, ParseInlinedName(relation.name)->table_id));
  std::vector<StoredTree> stored;
  if (columns.empty()) return stored;
  VARVE_ASSIGN_OR_RETURN(const SnapshotId schema,
                         SchemaSnapshotOf(lake, kAfter, relation, columns));
  std::set<int64_t> ids;
  const SchemaAtSnapshot shown(columns, schema);
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const ColumnHistory* const column = shown.ColumnAt(relation, i);
    if (column == nullptr) continue;
    stored.push_back({.position = i, .tree = shown.TreeOf(*column, &ids)});
  }
  return stored;
}

absl::StatusOr<InlinedValues> InlinedValues::Open(const CommitView& lake, CommitView::Side side,
                                                  const RelationSchema& relation,
                                                  const ColumnHistories& columns,
                                                  ValuesByColumn* values) {
  assert(IsInlinedRowsRelation(relation) && !columns.empty());
  VARVE_ASSIGN_OR_RETURN(const SnapshotId schema, SchemaSnapshotOf(lake, side, relation, columns));
  InlinedValues reader(schema, values);
  std::set<int64_t> present;
  const SchemaAtSnapshot shown(columns, schema);
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const ColumnHistory* const column = shown.ColumnAt(relation, i);
    if (column == nullptr) continue;
    std::set<int64_t> ids;
    StoredColumn stored{{.position = i, .tree = shown.TreeOf(*column, &ids)}, {}};
    for (const int64_t id : ids) {
      if (const auto leaf = values->find(id); leaf != values->end()) {
        stored.leaves.push_back(&leaf->second);
      }
    }
    present.merge(ids);
    if (!stored.leaves.empty()) reader.stored_.push_back(std::move(stored));
  }
  for (auto& [id, column] : *values) {
    if (!present.contains(id)) reader.absent_.push_back(&column);
  }
  return reader;
}

void InlinedValues::Add(const VisitedRow& row) {
  const SnapshotInterval interval = {.begin = row.begin(), .end = row.end()};
  const auto add_leaf = [&](int64_t id, std::optional<std::string_view> text) {
    if (const auto leaf = values_.find(id); leaf != values_.end()) {
      leaf->second.AddInlinedValue(row, schema_, text);
    }
  };
  for (const StoredColumn& column : stored_) {
    const Datum& value = row.Value(column.position);
    std::optional<std::string> text;
    if (!value.is_null()) {
      text = TextOfInlined(row.relation().columns.column(column.position).type, value);
    }
    if (!ForEachLeafValue(column.tree, text, add_leaf)) {
      for (ColumnValues* const leaf : column.leaves) leaf->AddUnreadable(interval);
    }
  }
  for (ColumnValues* const column : absent_) column->AddDefault(interval);
}

}  // namespace varve
