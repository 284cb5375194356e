#include "lake/retract/row_edit.h"

#include <memory>
#include <utility>

#include "base/status.h"
#include "lake/definitions.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

Row RowOfBatch(const ColumnBatch& batch, size_t index) {
  Row row(batch.num_columns());
  for (size_t column = 0; column < row.size(); ++column) {
    row.Set(column, batch.column(column).at(index));
  }
  return row;
}

}  // namespace

std::optional<int64_t> RowEdit::Id(std::string_view column) const {
  const std::optional<size_t> index =
      relation->dynamic ? std::nullopt : relation->columns.Find(column);
  const bool is_own =
      index.has_value() && relation->columns.column(*index).field < kFirstExtraField;
  return is_own ? IdOf(*relation, row(), column) : std::nullopt;
}

std::optional<int64_t> RowEdit::Object() const {
  if (const std::optional<InlinedName> inlined = ParseInlinedName(relation->name)) {
    return inlined->table_id;
  }
  for (const std::string_view column :
       {"table_id", "view_id", "macro_id", "object_id", "scope_id", "schema_id"}) {
    if (const std::optional<int64_t> id = Id(column)) {
      return id;
    }
  }
  return std::nullopt;
}

int LivesGained(const RowEdit& edit) {
  const auto lives = [&](const std::optional<Row>& row) {
    return row.has_value() && (*row)[*edit.relation->end_column].is_null() ? 1 : 0;
  };
  return lives(edit.after) - lives(edit.before);
}

bool HoldsDeletes(const RelationSchema& relation) {
  const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
  return relation.id == kDeleteFile || (inlined.has_value() && inlined->has_deletes());
}

RowRole RoleOf(const RelationSchema& relation) {
  switch (relation.id) {
    case kSnapshot:
    case kSnapshotChanges: return RowRole::kSnapshot;
    case kDataFile:
    case kFileColumnStats:
    case kFileVariantStats:
    case kFilePartitionValue:
    case kDeleteFile:
    case kFilesScheduledForDeletion: return RowRole::kContent;
    case kTableStats:
    case kTableColumnStats: return RowRole::kStatistics;
    case kInlinedDataTables:
    case kColumnMapping:
    case kNameMapping: return RowRole::kShared;
    default:
      return ParseInlinedName(relation.name).has_value() ? RowRole::kContent : RowRole::kDefinition;
  }
}

absl::Status ForEachEdit(const ReadView& view, Csn from, Csn to,
                         absl::FunctionRef<absl::Status(RowEdit edit)> visit, bool with_ranges) {
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<ChangeReader> reader,
      Changes(view, from, to, {.with_before = true, .with_ranges = with_ranges}));
  ChangeBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_more, reader->Next(&batch));
    if (!has_more) {
      return absl::OkStatus();
    }
    for (size_t i = 0; i < batch.num_rows(); ++i) {
      RowEdit edit{.csn = batch.csn, .relation = batch.relation};
      if (const FeedKind kind = batch.kinds[i]; kind != FeedKind::kRelationDropped) {
        edit.handle = HandleWithoutOrdinal(*batch.relation, batch.handles[i]);
        if (kind != FeedKind::kInserted) {
          edit.before = RowOfBatch(batch.before, i);
        }
        if (kind != FeedKind::kErased) {
          edit.after = RowOfBatch(batch.columns, i);
        }
      }
      VARVE_RETURN_IF_ERROR(visit(std::move(edit)));
    }
  }
}

}  // namespace varve
