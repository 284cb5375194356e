// What clients read inlined rows with.
//
// The rows of ducklake_inlined_data_T_V are read with the whole catalog as it stood at the snapshot
// at which table T's schema version V began, whether that snapshot is left or not
// (ducklake_schema_versions; without a row there, at the begin of the table). So at these
// snapshots, too, tables have columns and lie in schemas, partitionings and sort orders belong to
// tables: else the client refuses the lake. And the columns of the inlined table are those that
// table T had: the values of any other are read as NULL.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/checks.h"
#include "lake/verify/object_lifetimes.h"

namespace varve {
namespace {

struct InlinedTable {
  int64_t table = 0;
  SnapshotId schema_begin = 0;
  // Set if its schema version has no row: the last change of the table that certainly came before.
  std::optional<SnapshotId> earlier_change;
  bool takes_inserts = false;  // it is the newest one of a live table
  RelationRef relation;
  std::string key;  // of its row in ducklake_inlined_data_tables
};

// By table and schema version.
using SchemaBegins = std::map<std::pair<int64_t, int64_t>, SnapshotId>;

absl::StatusOr<SchemaBegins> ReadSchemaBegins(const VerifyRun& run) {
  SchemaBegins begins;
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         OpenBuiltin(run, kSchemaVersions, {"table_id", "schema_version"}));
  while (rows.valid()) {
    if (rows.IntOrNull(0).has_value() && rows.IntOrNull(1).has_value()) {
      begins.emplace(std::pair(*rows.IntOrNull(0), *rows.IntOrNull(1)), rows.begin());
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return begins;
}

std::optional<SnapshotId> LastChangeBefore(const SchemaBegins& begins, int64_t table,
                                           int64_t schema_version) {
  const auto later = begins.lower_bound({table, schema_version});
  if (later == begins.begin() || std::prev(later)->first.first != table) return std::nullopt;
  return std::prev(later)->second;
}

// Those of tables that a retained snapshot shows: nobody reads the others.
absl::StatusOr<std::vector<InlinedTable>> FindInlinedTables(const VerifyRun& run,
                                                            const ObjectLifetimes& tables) {
  VARVE_ASSIGN_OR_RETURN(const SchemaBegins begins, ReadSchemaBegins(run));
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(run, kInlinedDataTables,
                                                     {"table_id", "schema_version", "table_name"}));
  std::vector<InlinedTable> inlined;
  while (rows.valid()) {
    const int64_t table = rows.IntOrNull(0).value_or(-1);
    const std::vector<Lifetime>& lifetimes = tables.Of(table);
    const RelationRef relation = run.view().relations().FindByName(rows.TextOrNull(2).value_or(""));
    const bool is_read = std::any_of(lifetimes.begin(), lifetimes.end(), [&](Lifetime lifetime) {
      return run.axis().FirstIn(lifetime).has_value();
    });
    if (is_read && relation != nullptr) {
      const int64_t version = rows.IntOrNull(1).value_or(-1);
      const auto begin = begins.find({table, version});
      // They come in key order.
      if (!inlined.empty() && inlined.back().table == table) inlined.back().takes_inserts = false;
      inlined.push_back(
          {.table = table,
           .schema_begin = begin == begins.end() ? lifetimes.front().begin : begin->second,
           .earlier_change =
               begin == begins.end() ? LastChangeBefore(begins, table, version) : std::nullopt,
           .takes_inserts = IsCurrent(lifetimes.back().end),
           .relation = relation,
           .key = rows.Key()});
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return inlined;
}

// Where no snapshot is retained: the others are checked like all retained ones.
SnapshotAxis SchemaBeginsOf(const std::vector<InlinedTable>& inlined,
                            const SnapshotAxis& retained) {
  std::vector<SnapshotId> begins;
  for (const InlinedTable& table : inlined) {
    if (!retained.Contains(table.schema_begin)) {
      begins.push_back(table.schema_begin);
    }
  }
  std::sort(begins.begin(), begins.end());
  begins.erase(std::unique(begins.begin(), begins.end()), begins.end());
  return SnapshotAxis(std::move(begins));
}

void ReportLost(VerifyRun* run, const RowReader& row, SnapshotId at, std::string_view what) {
  run->Report(Rule::kInlinedSchemaLost, row.relation().name, row.Key(),
              StrCat(what, " at snapshot ", at,
                     ", and rows inlined since are read with the catalog as of that snapshot"));
}

// Rows of a relation, by the column that names the object they belong to.
absl::Status CheckBelongs(VerifyRun* run, const SnapshotAxis& axis, RelationId relation,
                          std::string_view id_column, std::string_view kind,
                          const ObjectLifetimes& objects) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, relation, {id_column}));
  while (rows.valid()) {
    if (const std::optional<int64_t> id = rows.IntOrNull(0); id.has_value()) {
      if (const auto at = axis.FirstUncovered(LifetimeOf(rows), objects.Of(*id)); at.has_value()) {
        ReportLost(run, rows, *at, StrCat(kind, " ", *id, " is missing"));
      }
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

struct Column {
  std::string name;
  Lifetime lifetime;
};
using ColumnsByTable = absl::flat_hash_map<int64_t, std::vector<Column>>;

// The columns of their own, not nested fields, of the inlined tables' tables; and when any table
// had one.
absl::StatusOr<ColumnsByTable> ReadColumns(const VerifyRun& run,
                                           const std::vector<InlinedTable>& inlined,
                                           ObjectLifetimes* tables_with_columns) {
  ColumnsByTable columns;
  for (const InlinedTable& table : inlined) {
    columns[table.table];
  }
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         OpenBuiltin(run, kColumn, {"table_id", "column_name", "parent_column"}));
  while (rows.valid()) {
    if (rows.IntOrNull(0).has_value() && !rows.IntOrNull(2).has_value()) {
      tables_with_columns->Add(*rows.IntOrNull(0), LifetimeOf(rows));
      if (const auto of_table = columns.find(*rows.IntOrNull(0)); of_table != columns.end()) {
        of_table->second.push_back(
            {.name = std::string(rows.TextOrNull(1).value_or("")), .lifetime = LifetimeOf(rows)});
      }
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  tables_with_columns->Normalize();
  return columns;
}

void CheckColumnsOf(VerifyRun* run, const InlinedTable& inlined,
                    const std::vector<Column>& columns) {
  const RelationSchema& relation = *inlined.relation;
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const std::string& name = relation.columns.column(i).name;
    const bool is_there = std::any_of(columns.begin(), columns.end(), [&](const Column& column) {
      return EqualsIgnoreCase(column.name, name) &&
             IsVisible(column.lifetime.begin, column.lifetime.end, inlined.schema_begin);
    });
    if (!is_there && relation.in_payload[i]) {
      run->Report(Rule::kInlinedSchemaLost, BuiltinRelationById(kInlinedDataTables)->name,
                  inlined.key,
                  StrCat("column ", name, " of ", relation.name, " is not a column of table ",
                         inlined.table, " at snapshot ", inlined.schema_begin,
                         ", where its schema version began: clients read its values as NULL"));
    }
  }
}

// Without the row of its schema version, it is read with the first columns of its table. That is
// wrong after any change of them, also one that keeps their names.
bool IsReadWithOutdatedColumns(const InlinedTable& inlined, const std::vector<Column>& columns) {
  const auto is_between = [&](SnapshotId change) {
    return inlined.schema_begin < change && change <= inlined.earlier_change.value_or(0);
  };
  return std::ranges::any_of(columns, [&](const Column& column) {
    return is_between(column.lifetime.begin) || is_between(column.lifetime.end);
  });
}

}  // namespace

absl::Status CheckInlinedSchemas(VerifyRun* run) {
  ObjectLifetimes tables;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kTable, "table_id", &tables));
  tables.Normalize();
  VARVE_ASSIGN_OR_RETURN(const std::vector<InlinedTable> inlined, FindInlinedTables(*run, tables));
  if (inlined.empty()) {
    return absl::OkStatus();
  }
  const SnapshotAxis axis = SchemaBeginsOf(inlined, run->axis());
  ObjectLifetimes schemas;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kSchema, "schema_id", &schemas));
  schemas.Normalize();
  VARVE_RETURN_IF_ERROR(CheckBelongs(run, axis, kSchema, "parent_schema_id", "schema", schemas));
  for (const RelationId in_schema : {kTable, kView, kMacro}) {
    VARVE_RETURN_IF_ERROR(CheckBelongs(run, axis, in_schema, "schema_id", "schema", schemas));
  }
  for (const RelationId of_table : {kPartitionInfo, kSortInfo}) {
    VARVE_RETURN_IF_ERROR(CheckBelongs(run, axis, of_table, "table_id", "table", tables));
  }
  ObjectLifetimes tables_with_columns;
  VARVE_ASSIGN_OR_RETURN(const ColumnsByTable columns,
                         ReadColumns(*run, inlined, &tables_with_columns));
  VARVE_RETURN_IF_ERROR(
      CheckBelongs(run, axis, kTable, "table_id", "a column of table", tables_with_columns));
  for (const InlinedTable& table : inlined) {
    VARVE_ASSIGN_OR_RETURN(const RowReader rows, OpenVersions(*run, table.relation, {}));
    if ((rows.valid() || table.takes_inserts) &&
        IsReadWithOutdatedColumns(table, columns.at(table.table))) {
      run->Report(Rule::kInlinedSchemaLost, BuiltinRelationById(kInlinedDataTables)->name,
                  table.key,
                  StrCat("ducklake_schema_versions has no row for ", table.relation->name,
                         ": clients read it with the columns that table ", table.table,
                         " had at snapshot ", table.schema_begin, ", which have changed since"));
    } else if (rows.valid()) {  // else nothing is read with them
      CheckColumnsOf(run, table, columns.at(table.table));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
