#include "lake/verify/inlined_layout.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/ducklake_type.h"
#include "base/identifier.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "lake/verify/checks.h"

namespace varve {
namespace {

// PostgreSQL truncates longer names.
std::string AsInlinedName(std::string_view column) {
  return AsciiStrToLower(TruncateIdentifier(column));
}

// Only among the types that every backend stores as themselves or wider.
bool IsNarrowerKind(TypeKind stored, TypeKind declared) {
  const auto is_integer = [](TypeKind kind) {
    return kind >= TypeKind::kInt8 && kind <= TypeKind::kInt64;
  };
  return is_integer(stored) && is_integer(declared) && stored < declared;
}

// Surplus and narrow columns harm inserts, which go to a live table's newest inlined table.
absl::StatusOr<std::string> HarmOfLayout(const ReadView& view, const RelationRef& inlined,
                                         const LayoutDifference& difference, bool takes_inserts) {
  VARVE_ASSIGN_OR_RETURN(
      const RowReader rows,
      RowReader::Open(view, inlined, {}, {.rows = ScanRows::kAllVersions, .limit = 1}));
  if (!difference.surplus.empty() && rows.valid()) return "";  // inlined-schema-lost
  if (!difference.missing.empty()) {
    return StrCat("lacks column ", ShownName(difference.missing),
                  "; clients cannot read the table");
  }
  if (!takes_inserts) return "";
  if (difference.surplus.empty() && difference.narrow.empty()) {
    return StrCat("has column ", ShownName(difference.misplaced),
                  " out of order; small inserts fill the wrong columns");
  }
  return StrCat(
      difference.surplus.empty() ? "has too narrow a type for column " : "has the surplus column ",
      ShownName(difference.surplus.empty() ? difference.narrow : difference.surplus),
      "; small inserts fail");
}

}  // namespace

absl::StatusOr<LayoutDifference> CompareInlinedLayout(const ReadView& view, int64_t table,
                                                      SnapshotId snapshot,
                                                      const RelationSchema& inlined) {
  struct Column {
    TypeKind kind;
    int64_t order;
  };
  std::map<std::string, Column> expected;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kColumn, {"column_name", "column_type", "parent_column", "column_order"},
      {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
      [&](const RowReader& row) {
        if (!row.IsNull(0) && row.IsNull(2) && IsVisible(row.begin(), row.end(), snapshot)) {
          expected[AsInlinedName(row.Text(0))] = {.kind = TypeOfColumn(row.Text(1)).kind(),
                                                  .order = row.Int(3, 0)};
        }
      }));
  LayoutDifference difference;
  if (expected.empty()) return difference;
  int64_t last_order = std::numeric_limits<int64_t>::min();
  for (size_t i = 0; i < inlined.columns.num_columns(); ++i) {
    const ColumnSchema& column = inlined.columns.column(i);
    const auto declared = expected.extract(AsInlinedName(column.name));
    if (!inlined.in_payload[i]) continue;
    if (declared.empty()) {
      difference.surplus = column.name;
      continue;
    }
    const auto [kind, order] = declared.mapped();
    if (IsNarrowerKind(column.type.kind(), kind)) difference.narrow = column.name;
    if (order < std::exchange(last_order, order)) difference.misplaced = column.name;
  }
  if (!expected.empty()) difference.missing = expected.begin()->first;
  return difference;
}

absl::Status CheckInlinedLayouts(VerifyRun* run) {
  const ReadView& view = run->view();
  const ScanOptions all_versions = {.rows = ScanRows::kAllVersions, .with_handles = true};
  absl::flat_hash_set<int64_t> live;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_id"}, {},
                                   [&](const RowReader& row) { live.insert(row.Int(0, -1)); }));
  std::map<std::pair<int64_t, int64_t>, SnapshotId> begins;  // by table and schema version
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSchemaVersions, {"table_id", "schema_version"},
                                   all_versions, [&](const RowReader& row) {
                                     begins.emplace(std::pair(row.Int(0, -1), row.Int(1)),
                                                    row.begin());
                                   }));
  std::map<int64_t, int64_t> newest;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kInlinedDataTables, {"table_id", "schema_version"}, {},
                                   [&](const RowReader& row) {
                                     int64_t& version = newest[row.Int(0, -1)];
                                     version = std::max(version, row.Int(1));
                                   }));
  return ForEachRow(
      view, kInlinedDataTables, {"table_id", "schema_version", "table_name"}, all_versions,
      [&](const RowReader& row) -> absl::Status {
        const int64_t table = row.Int(0, -1);
        const auto begin = begins.find({table, row.Int(1)});
        const RelationRef inlined = view.relations().FindByName(row.Text(2));
        if (!live.contains(table) || begin == begins.end() || inlined == nullptr ||
            run->IsDamaged(inlined->id)) {
          return absl::OkStatus();
        }
        VARVE_ASSIGN_OR_RETURN(const LayoutDifference difference,
                               CompareInlinedLayout(view, table, begin->second, *inlined));
        if (difference.empty()) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const std::string harm, HarmOfLayout(view, inlined, difference,
                                                                    newest[table] == row.Int(1)));
        if (!harm.empty()) {
          run->Report(Rule::kInlinedColumnsDiffer, row.relation().name, row.Key(),
                      StrCat("compared with table ", table, " at snapshot ", begin->second, ", ",
                             inlined->name, " ", harm));
        }
        return absl::OkStatus();
      });
}

}  // namespace varve
