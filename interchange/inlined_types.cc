#include "interchange/inlined_types.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr int64_t kNoParent = -1;

// DuckLake's names of types that DuckDB calls otherwise.
struct Spelling {
  std::string_view lake;
  std::string_view duckdb;
};
constexpr auto kSpellings = std::to_array<Spelling>({{"int8", "TINYINT"},
                                                     {"int16", "SMALLINT"},
                                                     {"int32", "INTEGER"},
                                                     {"int64", "BIGINT"},
                                                     {"int128", "HUGEINT"},
                                                     {"uint8", "UTINYINT"},
                                                     {"uint16", "USMALLINT"},
                                                     {"uint32", "UINTEGER"},
                                                     {"uint64", "UBIGINT"},
                                                     {"uint128", "UHUGEINT"},
                                                     {"float32", "FLOAT"},
                                                     {"float64", "DOUBLE"},
                                                     {"timestamp_us", "TIMESTAMP"},
                                                     {"timestamptz", "TIMESTAMP WITH TIME ZONE"},
                                                     {"timetz", "TIME WITH TIME ZONE"}});

}  // namespace

absl::StatusOr<InlinedTypes> InlinedTypes::Load(const ReadView& view) {
  InlinedTypes types;
  VARVE_RETURN_IF_ERROR(types.ReadColumns(view, {}));
  VARVE_RETURN_IF_ERROR(types.ReadVersions(view));
  return types;
}

absl::Status InlinedTypes::AddTable(const ReadView& view, int64_t table_id) {
  if (!tables_.try_emplace(table_id).second) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(ReadColumns(view, {Datum::Int64(table_id)}));
  const Columns& columns = tables_.at(table_id);
  const bool has_changed = std::ranges::any_of(columns, [&](const Column& column) {
    return column.begin != columns.front().begin || column.end != columns.front().end;
  });
  return has_changed && version_begins_.empty() ? ReadVersions(view) : absl::OkStatus();
}

absl::Status InlinedTypes::ReadColumns(const ReadView& view, std::vector<Datum> key_prefix) {
  const ScanOptions all_versions{.rows = ScanRows::kAllVersions,
                                 .key_prefix = std::move(key_prefix)};
  return ForEachRow(
      view, kColumn,
      {"table_id", "column_id", "parent_column", "column_order", "column_name", "column_type"},
      all_versions, [&](const RowReader& row) {
        if (row.IsNull(0) || row.IsNull(1) || row.IsNull(4) || row.IsNull(5)) {
          return;
        }
        tables_[row.Int(0)].push_back({.id = row.Int(1),
                                       .parent = row.Int(2, kNoParent),
                                       .order = row.Int(3, 0),
                                       .name = std::string(row.Text(4)),
                                       .type = AsciiStrToLower(row.Text(5)),
                                       .begin = row.begin(),
                                       .end = row.end()});
      });
}

absl::Status InlinedTypes::ReadVersions(const ReadView& view) {
  return ForEachRow(view, kSchemaVersions, {"schema_version"}, {.rows = ScanRows::kAllVersions},
                    [&](const RowReader& row) {
                      if (!row.IsNull(0)) {
                        const auto it = version_begins_.try_emplace(row.Int(0), row.begin()).first;
                        it->second = std::min(it->second, row.begin());
                      }
                    });
}

std::string InlinedTypes::Spell(const Columns& columns, const Column& column, SnapshotId snapshot) {
  if (column.type != "struct" && column.type != "list" && column.type != "map") {
    const auto* const found =
        std::find_if(kSpellings.begin(), kSpellings.end(),
                     [&](const Spelling& spelling) { return spelling.lake == column.type; });
    return found == kSpellings.end() ? absl::AsciiStrToUpper(ToAbsl(column.type))
                                     : std::string(found->duckdb);
  }
  std::vector<const Column*> children;
  for (const Column& child : columns) {
    if (child.parent == column.id && IsVisible(child, snapshot)) {
      children.push_back(&child);
    }
  }
  std::sort(children.begin(), children.end(), [](const Column* a, const Column* b) {
    return std::tie(a->order, a->id) < std::tie(b->order, b->id);
  });
  std::vector<std::string> parts;
  for (const Column* child : children) {
    const std::string type = Spell(columns, *child, snapshot);
    parts.push_back(column.type == "struct" ? StrCat(QuoteSqlName(child->name), " ", type) : type);
  }
  return column.type == "list"
             ? StrCat(StrJoin(parts, ", "), "[]")
             : StrCat(absl::AsciiStrToUpper(ToAbsl(column.type)), "(", StrJoin(parts, ", "), ")");
}

std::string InlinedTypes::TypeOf(int64_t table_id, int64_t schema_version,
                                 std::string_view column) const {
  const auto table = tables_.find(table_id);
  if (table == tables_.end()) {
    return "";
  }
  const auto version = version_begins_.find(schema_version);
  const Column* latest = nullptr;
  for (const Column& candidate : table->second) {
    if (candidate.parent != kNoParent || !EqualsIgnoreCase(candidate.name, column)) {
      continue;
    }
    if (version != version_begins_.end() && IsVisible(candidate, version->second)) {
      return Spell(table->second, candidate, version->second);
    }
    if (latest == nullptr || latest->begin < candidate.begin) {
      latest = &candidate;
    }
  }
  return latest == nullptr ? "" : Spell(table->second, *latest, latest->begin);
}

}  // namespace varve
