// The columns of a table, which are checked together whenever one of them or the table changes.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/strings.h"
#include "lake/guard/invariant_parts.h"
#include "lake/verify/predicates.h"
#include "lake/verify/tables.h"

namespace varve {
namespace {

// The versions of columns by something that only one column may have at a time.
template <typename Key>
using ColumnGroups = std::map<Key, std::vector<CheckedColumn>>;

template <typename Key>
void InspectClashes(LakeSide* lake, int64_t table, const ColumnGroups<Key>& groups, Rule rule,
                    std::string_view shared) {
  for (const auto& [key, group] : groups) {
    for (const CheckedColumn& a : group) {
      for (const CheckedColumn& b : group) {
        if (a.id >= b.id || !LifetimesOverlap(a.lifetime, b.lifetime)) continue;
        lake->Report({.rule = InfoOf(rule).name,
                      .what = StrCat("columns ", a.id, " and ", b.id, " of table ", table,
                                     " have one ", shared),
                      .is_past = !IsCurrent(a.lifetime.end) || !IsCurrent(b.lifetime.end)});
      }
    }
  }
}

std::vector<Lifetime> LifetimesOfVersions(const std::vector<CheckedColumn>& versions) {
  std::vector<Lifetime> lifetimes;
  lifetimes.reserve(versions.size());
  for (const CheckedColumn& version : versions) lifetimes.push_back(version.lifetime);
  NormalizeLifetimes(&lifetimes);
  return lifetimes;
}

void InspectColumnVersion(LakeSide* lake, int64_t table, const ColumnGroups<int64_t>& by_id,
                          const CheckedColumn& column) {
  const auto report = [&](Rule rule, std::string_view problem) {
    lake->Report(rule, StrCat("column ", column.id, " of table ", table, problem));
  };
  const std::vector<Lifetime>& of_table = lake->TableLifetimes(table);
  if (lake->IsShownOutside(column.lifetime, of_table) &&
      !CameWithTheDrop(column.lifetime.begin, of_table)) {
    report(Rule::kOutsideParent, " is visible where the table is not");
  }
  if (column.parent.has_value()) {
    const auto parent = by_id.find(*column.parent);
    if (lake->IsShownOutside(column.lifetime, parent == by_id.end() || parent->first == column.id
                                                  ? std::vector<Lifetime>()
                                                  : LifetimesOfVersions(parent->second))) {
      report(Rule::kOutsideParent, " is visible where its parent_column is not");
    }
  }
  SnapshotId end = 0;
  for (const CheckedColumn& earlier : by_id.at(column.id)) {
    if (earlier.lifetime.begin >= column.lifetime.begin) continue;
    if (IsSameColumn(earlier, column)) return;
    end = std::max(end, earlier.lifetime.end);
  }
  if (end != 0 && lake->IsShown({end, column.lifetime.begin})) {
    report(Rule::kIdReused, " has the id of a dropped column");
  }
}

void InspectColumnsOf(LakeSide* lake, int64_t table, bool needs_fields) {
  ColumnGroups<int64_t> by_id;
  ColumnGroups<int64_t> by_order;
  ColumnGroups<std::pair<int64_t, std::string>> by_name;
  std::vector<CheckedColumn> all;
  lake->ForEach(kColumn, {table}, [&](const VisitedRow& row) {
    const int64_t parent = row.Int("parent_column");
    const CheckedColumn column = {.id = row.Key(1),
                                  .parent = parent < 0 ? std::nullopt : std::optional(parent),
                                  .name = std::string(row.Text("column_name")),
                                  .type = std::string(row.Text("column_type")),
                                  .lifetime = LifetimeOf(row)};
    by_id[column.id].push_back(column);
    by_order[row.Int("column_order")].push_back(column);
    by_name[{parent, AsciiStrToLower(column.name)}].push_back(column);
    all.push_back(column);
  });
  InspectClashes(lake, table, by_name, Rule::kNameRepeated, "name");
  InspectClashes(lake, table, by_order, Rule::kColumnOrderRepeated, "column_order");
  for (const CheckedColumn& column : all) {
    InspectColumnVersion(lake, table, by_id, column);
    if (needs_fields && IsNestedType(TypeToStore(column.type)) &&
        lake->IsShownOutside(column.lifetime, LifetimesOfFields(all, column.id))) {
      lake->Report(Rule::kColumnWithoutFields,
                   StrCat("column ", column.id, " of table ", table, " is a ", column.type,
                          " without fields, as when one transaction adds and alters it"));
    }
  }
  const std::vector<Lifetime> top_level = LifetimesOfFields(all, std::nullopt);
  for (const Lifetime& lifetime : lake->TableLifetimes(table)) {
    if (lake->IsShownOutside(lifetime, top_level)) {
      lake->Report(Rule::kTableWithoutColumns, StrCat("table ", table, " has no columns"));
    }
  }
}

}  // namespace

void RequireSoundColumns(InvariantCheck* check, int64_t table) {
  if (!check->IsFirstVisit(kColumn, table)) return;
  // A dump that is restored row by row has a struct before its fields.
  const bool needs_fields = check->commit().adds_snapshot();
  check->Require([&](LakeSide* lake) {
    InspectColumnsOf(lake, table, needs_fields);
    InspectSchemaVersionOf(lake, table);
  });
  check->after().ForEach(kTableColumnStats, {table}, [&](const VisitedRow& stats) {
    check->Require(stats, InspectTableBounds);
  });
}

void OnColumn(InvariantCheck* check, const ChangedRow& change) {
  const int64_t table = change.row().Key(0);
  RequireNewSchemaVersion(check, change);
  RequireSoundColumns(check, table);
  if (change.after != nullptr) return;
  LakeSide& after = check->after();
  if (after.IsShownInside(LifetimeOf(*change.before), after.TableLifetimes(table)) &&
      !after.Has(kColumn, {table, change.before->Key(1)})) {
    check->RefuseErasure(*change.before, [&](LakeSide* lake, const VisitedRow& column) {
      InspectValues(lake, column);
      InspectColumnsOf(lake, table, /*needs_fields=*/true);
    });
  }
}

}  // namespace varve
