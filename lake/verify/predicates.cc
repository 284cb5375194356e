#include "lake/verify/predicates.h"

#include <algorithm>
#include <array>
#include <limits>

#include "absl/container/flat_hash_map.h"
#include "base/strings.h"
#include "lake/partition_transform.h"

namespace varve {
namespace {

// Columns a reader cannot do without, beyond those the relation itself requires.
const absl::flat_hash_map<RelationId, std::vector<std::string_view>>& MandatoryColumns() {
  static const auto& columns = *new absl::flat_hash_map<RelationId, std::vector<std::string_view>>{
      {kSnapshot, {"snapshot_time", "schema_version", "next_catalog_id", "next_file_id"}},
      {kSchema, {"schema_name"}},
      {kTable, {"schema_id", "table_name"}},
      {kView, {"schema_id", "view_name", "sql"}},
      {kTag, {"object_id", "key"}},
      {kColumnTag, {"table_id", "column_id", "key"}},
      {kViewColumnTag, {"view_id", "column_name", "key"}},
      {kDataFile, {"table_id", "path", "record_count", "file_size_bytes"}},
      {kFileColumnStats, {"table_id", "column_id", "data_file_id"}},
      {kFileVariantStats, {"table_id", "column_id", "data_file_id", "variant_path"}},
      {kDeleteFile, {"table_id", "data_file_id", "path", "delete_count"}},
      {kColumn, {"table_id", "column_id", "column_order", "column_name", "column_type"}},
      {kTableStats, {"next_row_id"}},
      {kTableColumnStats, {"table_id", "column_id"}},
      {kPartitionInfo, {"table_id"}},
      {kPartitionColumn, {"partition_id", "partition_key_index", "column_id", "transform"}},
      {kFilePartitionValue, {"table_id", "partition_key_index", "data_file_id"}},
      {kFilesScheduledForDeletion, {"path", "schedule_start"}},
      {kInlinedDataTables, {"table_id", "table_name", "schema_version"}},
      {kColumnMapping, {"table_id", "type"}},
      {kNameMapping, {"mapping_id", "column_id", "source_name", "target_field_id"}},
      {kSchemaVersions, {"schema_version"}},
      {kMacro, {"schema_id", "macro_name"}},
      {kMacroImpl, {"macro_id", "impl_id", "sql", "type"}},
      {kMacroParameters, {"macro_id", "impl_id", "column_id", "parameter_name"}},
      {kSortInfo, {"table_id"}},
      {kSortExpression, {"sort_id", "sort_key_index", "expression"}},
  };
  return columns;
}

// Sizes and counters: clients read them without a sign.
constexpr std::array kCounters = {"record_count",   "file_size_bytes",   "footer_size",
                                  "row_id_start",   "delete_count",      "value_count",
                                  "null_count",     "column_size_bytes", "next_row_id",
                                  "schema_version", "next_file_id",      "next_catalog_id"};

// The words of changes_made that DuckLake 1.0 reads; it refuses a catalog with any other.
constexpr std::array kSchemaTokens = {"created_schema", "dropped_schema", "created_table",
                                      "dropped_table",  "altered_table",  "created_view",
                                      "dropped_view",   "altered_view"};
constexpr std::array kMacroTokens = {"created_scalar_macro", "created_table_macro",
                                     "dropped_scalar_macro", "dropped_table_macro"};
constexpr std::array kDataTokens = {"inserted_into_table", "deleted_from_table", "inlined_insert",
                                    "inlined_delete",      "inline_flush",       "flushed_inlined",
                                    "compacted_table",     "merge_adjacent",     "rewrite_delete"};

template <typename Tokens>
bool IsOneOf(std::string_view token, const Tokens& tokens) {
  return std::any_of(tokens.begin(), tokens.end(), [&](std::string_view candidate) {
    return EqualsIgnoreCase(token, candidate);
  });
}

}  // namespace

std::vector<size_t> MandatoryColumnsOf(const RelationSchema& relation) {
  const auto listed = MandatoryColumns().find(relation.id);
  std::vector<size_t> columns;
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const ColumnSchema& column = relation.columns.column(i);
    const bool is_listed =
        listed != MandatoryColumns().end() && std::ranges::count(listed->second, column.name) > 0;
    if (!relation.IsAbsentColumn(i) && (!column.nullable || is_listed)) columns.push_back(i);
  }
  return columns;
}

std::vector<size_t> CounterColumnsOf(const RelationSchema& relation) {
  std::vector<size_t> columns;
  for (size_t i = 0; !relation.dynamic && i < relation.columns.num_columns(); ++i) {
    const ColumnSchema& column = relation.columns.column(i);
    if (column.type.physical() == PhysicalType::kInt64 &&
        std::find(kCounters.begin(), kCounters.end(), column.name) != kCounters.end()) {
      columns.push_back(i);
    }
  }
  return columns;
}

bool IsDirectoryPath(std::string_view path) {
  return path.ends_with('/') || path.ends_with('\\');
}

bool IsSettingScope(std::string_view scope) {
  return scope == "schema" || scope == "table";
}

bool IsKnownFormat(RelationId relation, std::string_view format) {
  return EqualsIgnoreCase(format, "parquet") ||
         (relation == kDeleteFile && EqualsIgnoreCase(format, "puffin"));
}

bool IsKnownTransform(std::string_view text, const RelationDirectory& relations) {
  const auto transform = PartitionTransform::Parse(text);
  return transform.has_value() && (!transform->is_epoch() || relations.has_ducklake_1_1());
}

int64_t RowIdEnd(const RelationSchema& data_files, int64_t row_id_start, int64_t record_count,
                 bool has_partial_max) {
  static const size_t partial_max = *data_files.columns.Find("partial_max");
  const bool has_one_id_a_row = !has_partial_max && !data_files.IsAbsentColumn(partial_max);
  const int64_t ids = has_one_id_a_row ? record_count : std::min<int64_t>(record_count, 1);
  int64_t end = 0;
  return __builtin_add_overflow(row_id_start, ids, &end) ? std::numeric_limits<int64_t>::max()
                                                         : end;
}

bool BeginsAndEndsInside(Lifetime file, const std::vector<Lifetime>& table) {
  const auto is_inside = [&](SnapshotId snapshot) {
    return std::any_of(table.begin(), table.end(), [&](const Lifetime& lifetime) {
      return lifetime.begin <= snapshot && snapshot < lifetime.end;
    });
  };
  return is_inside(file.begin) && is_inside(file.end - 1);
}

bool CameWithTheDrop(SnapshotId begin, const std::vector<Lifetime>& table) {
  return std::ranges::count(table, begin, &Lifetime::end) > 0;
}

std::string SummarizeChanges(std::string_view text, ChangesMade* changes) {
  while (!text.empty()) {
    const size_t colon = text.find(':');
    const std::string_view token = text.substr(0, colon);
    if (colon == std::string_view::npos) {
      return StrCat("'", token, "' has no ':' and value");
    }
    if (IsOneOf(token, kSchemaTokens)) {
      changes->schema = true;
    } else if (IsOneOf(token, kMacroTokens)) {
      changes->macros = true;
    } else if (EqualsIgnoreCase(token, "inlined_insert")) {
      changes->inlined_rows = true;
    } else if (!IsOneOf(token, kDataTokens)) {
      return StrCat("'", token, "' is not a change type of DuckLake 1.0");
    }
    size_t end = colon + 1;
    bool quoted = false;
    while (end < text.size() && (quoted || text[end] != ',')) {
      quoted = quoted != (text[end] == '"');
      ++end;
    }
    if (end == colon + 1) {
      return StrCat("'", token, "' has no value");
    }
    if (quoted) {
      return StrCat("the name after '", token, "' has no closing quote");
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return "";
}

}  // namespace varve
