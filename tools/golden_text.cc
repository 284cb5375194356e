#include "tools/golden_text.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/one_line.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/inspect/listing.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

using FactsByObject = std::map<std::string, std::vector<std::string>>;

// Quoted, unless it has only letters, digits and characters of `plain`.
std::string GoldenWord(std::string_view text, std::string_view plain = "_") {
  const bool is_plain = !text.empty() && std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           plain.find(c) != std::string_view::npos;
  });
  return is_plain ? std::string(text) : QuoteOnOneLine(text);
}

std::string GoldenName(std::string_view schema, std::string_view name) {
  return StrCat(GoldenWord(schema), ".", GoldenWord(name));
}

absl::Status AddRowCounts(const ReadView& view, FactsByObject* facts) {
  VARVE_ASSIGN_OR_RETURN(const auto tables, ListTables(view, ""));
  for (const TableListing& table : tables) {
    const std::string name = GoldenName(table.schema, table.name);
    if (table.maybe_later_rows != 0 || table.maybe_later_deletes != 0) {
      return absl::FailedPreconditionError(
          StrCat("the row count of ", name,
                 " is not known at this snapshot: its files also hold later changes; create a tag "
                 "at it, and use that"));
    }
    (*facts)[name].push_back(StrCat(table.rows, " rows"));
  }
  return absl::OkStatus();
}

// The lists of each table in which the order matters.
absl::Status AddOrderedLists(const ReadView& view, FactsByObject* facts) {
  using ListsByTable = std::map<int64_t, std::map<int64_t, std::string>>;
  ListsByTable names;  // by column id
  ListsByTable columns;
  ListsByTable partition_keys;
  ListsByTable sort_keys;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kColumn, {"table_id", "column_id", "column_order", "column_name", "parent_column"}, {},
      [&](const RowReader& row) {
        const std::string name = GoldenWord(row.Text(3));
        names[row.Int(0)][row.Int(1)] = name;
        if (row.IsNull(4)) columns[row.Int(0)][row.Int(2)] = name;
      }));
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kPartitionColumn, {"table_id", "partition_key_index", "transform", "column_id"}, {},
      [&](const RowReader& row) {
        partition_keys[row.Int(0)][row.Int(1)] =
            StrCat(GoldenWord(row.Text(2), "_()"), " of ", names[row.Int(0)][row.Int(3)]);
      }));
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kSortExpression,
      {"table_id", "sort_key_index", "expression", "sort_direction", "null_order"}, {},
      [&](const RowReader& row) {
        sort_keys[row.Int(0)][row.Int(1)] = StrCat(
            GoldenWord(row.Text(2)), " ", GoldenWord(row.Text(3)), " ", GoldenWord(row.Text(4)));
      }));
  VARVE_ASSIGN_OR_RETURN(const auto index, NameIndex::Load(view));
  for (const TableName& table : index->Tables()) {
    for (const auto& [title, lists] : {std::pair("table", &columns),
                                       {"partitioned by", &partition_keys},
                                       {"sorted by", &sort_keys}}) {
      std::vector<std::string> list;
      for (const auto& [position, item] : (*lists)[table.id]) list.push_back(item);
      if (list.empty()) continue;
      (*facts)[GoldenName(table.schema, table.name)].push_back(
          StrCat(title, " (", StrJoin(list, ", "), ")"));
    }
  }
  return absl::OkStatus();
}

absl::Status AddDefinitions(const ReadView& view, FactsByObject* facts) {
  VARVE_ASSIGN_OR_RETURN(const auto schemas, ListSchemas(view, ""));
  for (const SchemaListing& schema : schemas)
    (*facts)[GoldenWord(schema.name)].emplace_back("schema");
  VARVE_ASSIGN_OR_RETURN(const auto columns, ListColumns(view, ""));
  for (const ColumnListing& column : columns) {
    const std::string value = column.default_value.value_or("NULL");  // DuckLake stores both alike
    // DuckDB stores an added field as NOT NULL, and enforces that only of top-level columns.
    const bool is_nullable = column.is_nested || column.nullable.value_or(true);
    const std::string default_value =
        StrCat(" default ", column.has_expression ? "expression " : "", QuoteOnOneLine(value));
    (*facts)[GoldenName(column.schema, column.table)].push_back(
        StrCat("column ", GoldenWord(column.name, "_."), " ", GoldenWord(column.type, "_(), "),
               is_nullable ? "" : " not null", value == "NULL" ? "" : default_value));
  }
  VARVE_ASSIGN_OR_RETURN(const auto views, ListViews(view, ""));
  for (const ViewListing& one : views) {
    const std::string aliases = one.column_aliases.value_or("");
    (*facts)[GoldenName(one.schema, one.name)].push_back(
        StrCat("view ", aliases.empty() ? "" : QuoteOnOneLine(aliases) + " ", "in ",
               GoldenWord(one.dialect), " ", QuoteOnOneLine(one.sql)));
  }
  VARVE_ASSIGN_OR_RETURN(const auto macros, ListMacros(view, ""));
  for (const MacroListing& macro : macros) {
    (*facts)[GoldenName(macro.schema, macro.name)].push_back(
        StrCat(GoldenWord(macro.kind), " macro of ", QuoteOnOneLine(macro.parameters), " in ",
               GoldenWord(macro.dialect), " ", QuoteOnOneLine(macro.sql)));
  }
  VARVE_ASSIGN_OR_RETURN(const auto tags, ListTags(view, ""));
  for (const TagListing& tag : tags) {
    (*facts)[GoldenName(tag.schema, tag.object)].push_back(
        StrCat(GoldenWord(tag.key), tag.column.empty() ? "" : " on " + GoldenWord(tag.column, "_."),
               " ", QuoteOnOneLine(tag.value)));
  }
  return absl::OkStatus();
}

// The text of a macro's default does not tell 2 from '2'.
absl::Status AddTypesOfMacroDefaults(const ReadView& view, FactsByObject* facts) {
  VARVE_ASSIGN_OR_RETURN(const auto index, NameIndex::Load(view));
  std::map<int64_t, std::string> macros;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kMacro, {"macro_id", "schema_id", "macro_name"}, {}, [&](const RowReader& row) {
        macros[row.Int(0)] = GoldenName(PathText(index->PathOf(row.Int(1))), row.Text(2));
      }));
  return ForEachRow(view, kMacroParameters,
                    {"macro_id", "impl_id", "parameter_name", "default_value_type"}, {},
                    [&](const RowReader& row) {
                      if (row.IsNull(3) || row.Text(3) == "unknown") return;
                      (*facts)[macros[row.Int(0)]].push_back(
                          StrCat("default of ", GoldenWord(row.Text(2)), " in overload ",
                                 row.Int(1), " is ", GoldenWord(row.Text(3), "_(), ")));
                    });
}

}  // namespace

absl::StatusOr<std::string> GoldenTextOf(const ReadView& view) {
  FactsByObject facts;
  for (const auto add : {AddOrderedLists, AddRowCounts, AddDefinitions, AddTypesOfMacroDefaults})
    VARVE_RETURN_IF_ERROR(add(view, &facts));
  std::string text;
  for (const auto& [object, lines] : facts) {
    if (!text.empty()) text += '\n';
    for (const std::string& line : lines) StrAppend(&text, object, ": ", line, "\n");
  }
  return text;
}

std::string GoldenDifference(std::string_view expected, std::string_view actual) {
  constexpr absl::string_view kByteOrderMark = "\xEF\xBB\xBF";
  std::map<std::string, int64_t> surplus;
  for (const auto& [text, sign] : {std::pair(expected, -1), {actual, 1}}) {
    for (absl::string_view line :
         absl::StrSplit(absl::StripPrefix(ToAbsl(text), kByteOrderMark), '\n')) {
      line = absl::StripAsciiWhitespace(line);
      if (!line.empty() && line.front() != '#') surplus[std::string(line)] += sign;
    }
  }
  std::string difference;
  for (const auto& [line, count] : surplus) {
    if (count != 0) StrAppend(&difference, count < 0 ? "- " : "+ ", line, "\n");
  }
  return difference;
}

}  // namespace varve
