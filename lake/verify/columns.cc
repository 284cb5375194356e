// The columns of one table and their tags.
#include <algorithm>
#include <tuple>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/name_clashes.h"
#include "lake/verify/tables.h"

namespace varve {
namespace {

std::string ColumnKey(const TableContext& table, int64_t column) {
  return StrCat("table_id=", table.table, " column_id=", column);
}

// Ids of columns are never used again, except by the same column, restored: see ReuseCheck of
// objects.cc, also for why only a gap that some snapshot shows counts.
void CheckReuse(VerifyRun* run, const std::string& relation, const TableContext& table,
                const CheckedColumn& version) {
  const std::span<const CheckedColumn> versions(table.ColumnVersions(version.id).data(),
                                                &version + 1);
  SnapshotId end = 0;
  bool is_restored = false;
  for (const CheckedColumn& earlier : versions.first(versions.size() - 1)) {
    end = std::max(end, earlier.lifetime.end);
    is_restored = is_restored || IsSameColumn(earlier, version);
  }
  if (versions.size() > 1 && !is_restored &&
      run->axis().FirstIn({end, version.lifetime.begin}).has_value()) {
    run->Report(Rule::kIdReused, relation, ColumnKey(table, version.id),
                StrCat("a version begins at ", version.lifetime.begin, ", the one before ended at ",
                       end, "; ids must not be reused"));
  }
}

// A nested field lives inside the life of the column it is a part of.
void CheckParents(VerifyRun* run, const std::string& relation, const TableContext& table) {
  for (const CheckedColumn& version : table.columns) {
    if (!version.parent.has_value()) {
      continue;
    }
    std::vector<Lifetime> parent;
    for (const CheckedColumn& of : table.ColumnVersions(*version.parent)) {
      parent.push_back(of.lifetime);
    }
    NormalizeLifetimes(&parent);
    const auto snapshot = run->axis().FirstUncovered(version.lifetime, parent);
    if (snapshot.has_value()) {
      run->Report(Rule::kOutsideParent, relation, ColumnKey(table, version.id),
                  StrCat("the field is visible at snapshot ", *snapshot, ", its parent column ",
                         *version.parent, " is not"));
    }
  }
}

void CheckTableHasColumns(VerifyRun* run, const TableContext& table) {
  const std::vector<Lifetime> columns = LifetimesOfFields(table.columns, std::nullopt);
  for (const Lifetime& lifetime : table.catalog->tables.Of(table.table)) {
    const auto snapshot = run->axis().FirstUncovered(lifetime, columns);
    if (snapshot.has_value()) {
      run->Report(Rule::kTableWithoutColumns, run->view().relations().FindById(kTable)->name,
                  StrCat("table_id=", table.table),
                  StrCat("the table has no column at snapshot ", *snapshot));
      return;
    }
  }
}

void CheckNestedColumnsHaveFields(VerifyRun* run, const std::string& relation,
                                  const TableContext& table) {
  for (const CheckedColumn& version : table.columns) {
    if (!IsNestedType(TypeToStore(version.type))) continue;
    const auto snapshot =
        run->axis().FirstUncovered(version.lifetime, LifetimesOfFields(table.columns, version.id));
    if (snapshot.has_value()) {
      run->Report(Rule::kColumnWithoutFields, relation, ColumnKey(table, version.id),
                  StrCat("the ", version.type, " has no field at snapshot ", *snapshot));
    }
  }
}

// Dropping a column ends its tags since DuckLake 1.1. A note: clients before that left them, and a
// catalog that was migrated has them still.
void CheckTagOfColumn(VerifyRun* run, const RowReader& rows, const TableContext& table,
                      int64_t column) {
  std::vector<Lifetime> lifetimes;
  for (const CheckedColumn& version : table.ColumnVersions(column)) {
    lifetimes.push_back(version.lifetime);
  }
  NormalizeLifetimes(&lifetimes);
  if (const auto snapshot = run->axis().FirstUncovered(LifetimeOf(rows), lifetimes);
      snapshot.has_value()) {
    run->ReportAs(
        Severity::kNote, Rule::kOutsideParent, rows.relation().name, rows.Key(),
        StrCat("the row is visible at snapshot ", *snapshot, ", column ", column, " is not"));
  }
}

std::string ScopeOf(std::optional<int64_t> parent) {
  return parent.has_value() ? StrCat(*parent) : "";
}

}  // namespace

std::vector<Lifetime> LifetimesOfFields(std::span<const CheckedColumn> columns,
                                        std::optional<int64_t> parent) {
  std::vector<Lifetime> lifetimes;
  for (const CheckedColumn& version : columns) {
    if (version.parent == parent) lifetimes.push_back(version.lifetime);
  }
  NormalizeLifetimes(&lifetimes);
  return lifetimes;
}

absl::Status CheckColumns(VerifyRun* run, RowReader* rows, TableContext* table) {
  NameClashes names;
  NameClashes orders;
  const std::string relation = rows->relation().name;
  while (IsOf(*rows, table->table)) {
    CheckInsideParent(run, *rows, "table", rows->IntOrNull(0), table->catalog->tables);
    if (const std::optional<int64_t> id = rows->IntOrNull(1); id.has_value()) {
      table->columns.push_back({.id = *id,
                                .parent = rows->IntOrNull(5),
                                .name = std::string(rows->TextOrNull(3).value_or("")),
                                .type = std::string(rows->TextOrNull(4).value_or("")),
                                .lifetime = LifetimeOf(*rows)});
      names.Add(ScopeOf(rows->IntOrNull(5)), rows->TextOrNull(3), *id, *rows);
      if (rows->IntOrNull(2).has_value()) {
        orders.Add("", StrCat(*rows->IntOrNull(2)), *id, *rows);
      }
    }
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  // Versions that begin together have ordinals, and the rows come in the order of those.
  std::ranges::stable_sort(table->columns, {}, [](const CheckedColumn& version) {
    return std::tuple(version.id, version.lifetime.begin, version.lifetime.end);
  });
  for (const CheckedColumn& version : table->columns) CheckReuse(run, relation, *table, version);
  names.Report(run, Rule::kNameRepeated);
  orders.Report(run, Rule::kColumnOrderRepeated);
  CheckParents(run, relation, *table);
  CheckTableHasColumns(run, *table);
  CheckNestedColumnsHaveFields(run, relation, *table);
  return absl::OkStatus();
}

absl::Status CheckColumnTags(VerifyRun* run, RowReader* rows, const TableContext& table) {
  while (IsOf(*rows, table.table)) {
    CheckInsideParent(run, *rows, "table", rows->IntOrNull(0), table.catalog->tables);
    const std::optional<int64_t> column = rows->IntOrNull(1);
    if (column.has_value() && table.ColumnVersions(*column).empty()) {
      run->Report(Rule::kOrphan, rows->relation().name, rows->Key(),
                  StrCat("table ", table.table, " never had a column ", *column));
    } else if (column.has_value() && run->view().relations().has_ducklake_1_1()) {
      CheckTagOfColumn(run, *rows, table, *column);
    }
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  return absl::OkStatus();
}

}  // namespace varve
