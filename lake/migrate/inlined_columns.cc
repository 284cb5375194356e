// Tables of inlined rows: their own columns are renamed, and their strings are served as bytea.

#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"
#include "lake/codec/inlined_value.h"
#include "lake/definitions.h"
#include "lake/migrate/rules.h"
#include "lake/migrate/steps.h"
#include "lake/statistics/inlined_values.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// `table "main"."orders"`; of a table that is no longer there the name of the relation.
absl::StatusOr<std::string> TableText(const ReadView& view, int64_t table_id,
                                      const RelationSchema& inlined) {
  const RelationRef tables = view.relations().FindById(kTable);
  const Datum id = Datum::Int64(table_id);
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> table, view.Get(*tables, {&id, 1}));
  if (!table.has_value()) {
    return inlined.name;
  }
  const std::string name = TextOf(*tables, table->values, "table_name");
  const RelationRef schemas = view.relations().FindById(kSchema);
  const Datum& schema_id = ColumnOf(*tables, table->values, "schema_id");
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> schema,
                         view.Get(*schemas, {&schema_id, 1}));
  return schema.has_value()
             ? StrCat("table ", ShownName(TextOf(*schemas, schema->values, "schema_name")), ".",
                      ShownName(name))
             : StrCat("table ", ShownName(name));
}

}  // namespace

absl::StatusOr<bool> RenameSystemColumns(std::string_view table, RelationSchema* relation) {
  std::vector<ColumnSchema> columns = relation->columns.columns();
  bool renamed = false;
  for (size_t i = 0; i < kInlinedColumnNames.size(); ++i) {
    const std::string_view name = kInlinedColumnNames[i];
    if (i < columns.size() && EqualsIgnoreCase(columns[i].name, name)) {
      continue;
    }
    if (i >= columns.size() || !EqualsIgnoreCase(columns[i].name, kInlinedColumnNamesBefore11[i])) {
      return absl::FailedPreconditionError(
          StrCat(table, ": column ", i + 1, " of ", relation->name, " is ",
                 i < columns.size() ? ShownName(columns[i].name) : "missing", ", expected ",
                 kInlinedColumnNamesBefore11[i], "; run `varve verify`"));
    }
    if (relation->columns.Find(name).has_value()) {
      return absl::FailedPreconditionError(StrCat(
          "inlined rows of ", table, " have a column ", ShownName(name),
          ", which is DuckLake's own name there since 1.1; rename the column and flush the rows, "
          "then migrate again"));
    }
    columns[i].name = std::string(name);
    renamed = true;
  }
  relation->columns = Schema(std::move(columns));
  return renamed;
}

namespace {

// Whether no row will ever be read from the relation or written to it: it has none, and its table
// has a newer schema.
absl::StatusOr<bool> IsLeftBehind(const Migration& migration, const RelationRef& relation,
                                  int64_t table_id, int64_t schema_version) {
  bool has_newer = false;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      migration.view, kSchemaVersions, {"schema_version"},
      {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table_id)}},
      [&](const RowReader& row) { has_newer = has_newer || row.Int(0) > schema_version; }));
  if (!has_newer) {
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(
      const RowReader rows,
      RowReader::Open(migration.view, relation, {.rows = ScanRows::kAllVersions, .limit = 1}));
  return !rows.valid();
}

// DuckLake 0.3 and some other clients declare an inlined string as varchar, and DuckDB 2.0 reads
// only a bytea. Without a declaration, a column is served as DuckDB would declare it, with the same
// bytes. This returns whether it has removed one from `described`.
absl::StatusOr<bool> UndeclareStrings(const ReadView& view, const RelationSchema& relation,
                                      RelationSchema* described) {
  if (!IsInlinedRowsRelation(relation)) return false;
  VARVE_ASSIGN_OR_RETURN(const std::vector<StoredTree> stored,
                         StoredColumnsOf(CommitView(view.state()), relation));
  std::vector<ColumnSchema> columns = described->columns.columns();
  bool has_removed = false;
  for (const auto& [position, tree] : stored) {
    ColumnSchema& column = columns[position];
    if (IsStringType(tree.type) && column.type.kind() == TypeKind::kVarchar) {
      has_removed |= !std::exchange(column.declared_type, {}).empty();
    }
  }
  described->columns = Schema(std::move(columns));
  return has_removed;
}

}  // namespace

absl::Status RenameInlinedColumns(const Migration& migration) {
  if (!migration.Brings("1.1")) {
    return absl::OkStatus();
  }
  const RelationRef registry = migration.relation(kInlinedDataTables);
  std::vector<RelationSchema> renamed;
  uint64_t removed = 0;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      migration.view, registry, {"table_id", "schema_version", "table_name"},
      {.with_handles = true}, [&](const RowReader& row) -> absl::Status {
        const RelationRef relation = migration.view.relations().FindByName(row.Text(2));
        if (relation == nullptr || !relation->dynamic) {
          migration.report->warnings.push_back(StrCat("ducklake_inlined_data_tables lists ",
                                                      ShownName(row.Text(2)),
                                                      ", which is not there; run `varve verify`"));
          return absl::OkStatus();
        }
        RelationSchema described = *relation;
        VARVE_ASSIGN_OR_RETURN(const std::string table,
                               TableText(migration.view, row.Int(0), *relation));
        const absl::StatusOr<bool> differs = RenameSystemColumns(table, &described);
        if (differs.ok()) {
          VARVE_ASSIGN_OR_RETURN(const bool is_retyped,
                                 UndeclareStrings(migration.view, *relation, &described));
          if (*differs || is_retyped) {
            renamed.push_back(std::move(described));
          }
          return absl::OkStatus();
        }
        // A flush leaves the table there, empty, after the column was renamed.
        VARVE_ASSIGN_OR_RETURN(const bool is_left_behind,
                               IsLeftBehind(migration, relation, row.Int(0), row.Int(1)));
        if (!is_left_behind) {
          return differs.status();
        }
        ++removed;
        VARVE_RETURN_IF_ERROR(migration.writer.Erase(registry, row.handle(), {}));
        return migration.writer.Drop(*relation);
      }));
  migration.Count("1.1", "tables of inlined rows whose own columns get other names",
                  renamed.size());
  migration.Count("1.1", "empty tables of inlined rows with such a name, removed", removed);
  return migration.writer.Describe(std::move(renamed));
}

}  // namespace varve
