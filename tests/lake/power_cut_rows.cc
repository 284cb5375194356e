#include "tests/lake/power_cut_rows.h"

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/status.h"
#include "catalog/row_transaction.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

absl::Status ApplyAsRows(const RowChange& change, RowTransaction* rows) {
  const RelationRef relation = rows->FindRelation(change.relation->name);
  if (change.kind == RowChange::Kind::kInsert) {
    return rows->Insert(relation, change.row.values());
  }
  const bool is_put = change.kind == RowChange::Kind::kPut;
  std::vector<Datum> key(relation->handle.size());
  for (size_t i = 0; i < key.size(); ++i) {
    key[i] = change.row[is_put ? relation->handle[i] : i];
  }
  VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> old, rows->base().Get(*relation, key));
  if (!old.has_value()) {
    return is_put ? rows->Insert(relation, change.row.values())
                  : absl::NotFoundError("the script changes a row that is not there");
  }
  EncodedRow stored;
  VARVE_RETURN_IF_ERROR(EncodeRow(*relation, old->values.values(), &stored));
  const RowVersion version{.handle = stored.handle, .begin = stored.interval.begin};
  if (change.kind == RowChange::Kind::kEnd && relation->end_column.has_value()) {
    old->values.Set(*relation->end_column, Datum::Int64(static_cast<int64_t>(change.end)));
    return rows->Update(relation, version, old->values.values());
  }
  return is_put ? rows->Update(relation, version, change.row.values())
                : rows->Delete(relation, version);
}

absl::Status ChangeUserTable(size_t step, RowTransaction* rows) {
  const RelationRef notes = rows->FindRelation("notes");
  switch (step % 5) {
    case 1: {
      VARVE_ASSIGN_OR_RETURN(
          const RelationRef created,
          rows->CreateRelation("notes", {{.name = "id", .type = TypeKind::kInt64}}, {"id"}));
      return rows->Insert(created, std::array{Datum::Int64(static_cast<int64_t>(step))});
    }
    case 2: return rows->AddColumn(notes, {.name = "text", .type = TypeKind::kVarchar}).status();
    case 3: return rows->RenameColumn(notes, "text", "remark").status();
    case 4: return rows->Truncate(notes);
    default: return rows->DropRelation(notes);
  }
}

}  // namespace

absl::Status CommitAsRowTransaction(Catalog* catalog, const ChangeSet& changes, size_t step) {
  RowTransaction rows(catalog);
  for (const RelationSchema& relation : changes.created()) {
    VARVE_RETURN_IF_ERROR(
        rows.CreateRelation(relation.name, relation.columns.columns(), {}).status());
  }
  for (const RowChange& change : changes.changes()) {
    VARVE_RETURN_IF_ERROR(ApplyAsRows(change, &rows));
  }
  VARVE_RETURN_IF_ERROR(ChangeUserTable(step, &rows));
  return rows.Commit().status();
}

}  // namespace varve
