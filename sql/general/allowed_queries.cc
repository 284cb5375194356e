#include "sql/general/allowed_queries.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/general/allowed_functions.h"
#include "sql/general/duckdb_error.h"
#include "sql/general/duckdb_values.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using ParseNode = nlohmann::json;

// Null if there is no such member.
const ParseNode& MemberOf(const ParseNode& node, const char* key) {
  static const ParseNode& missing = *new ParseNode;
  const auto found = node.find(key);
  return found == node.end() ? missing : *found;
}

std::string TextMember(const ParseNode& node, const char* key) {
  const ParseNode& member = MemberOf(node, key);
  return member.is_string() ? member.get<std::string>() : std::string();
}

absl::Status NotAllowed(std::string_view kind, std::string_view name) {
  return MakeError(sqlstate::kInsufficientPrivilege,
                   StrCat("permission denied for ", kind, " ", name, " of the embedded DuckDB"),
                   "Queries in DuckDB's dialect can only read this database's tables and call "
                   "functions that compute values.");
}

// Requires: `query` returns one text that is not NULL.
absl::StatusOr<std::string> SelectText(duckdb_connection connection, const std::string& query) {
  const DuckDbLibrary& library = Library();
  duckdb_result result = {};
  duckdb_data_chunk chunk = nullptr;
  const absl::Cleanup destroy = [&] {
    library.destroy_data_chunk(&chunk);
    library.destroy_result(&result);
  };
  if (library.query(connection, query.c_str(), &result) == DuckDBSuccess) {
    chunk = library.fetch_chunk(result);
  }
  if (chunk == nullptr) {
    const char* const error = library.result_error(&result);
    return ErrorOfDuckDb(error == nullptr ? "" : error, nullptr, /*is_own_text=*/true);
  }
  ColumnVector column(PhysicalType::kBytes);
  VARVE_RETURN_IF_ERROR(
      CopyFromDuckDb(library, library.data_chunk_get_vector(chunk, 0), 1, {kTextOid}, &column));
  return std::string(column.at(0).bytes());
}

// One part of a table's qualified name.
absl::Status CheckTableName(duckdb_connection connection, std::string_view part) {
  const std::string name = AsciiStrToLower(part);
  if (name == "information_schema") return NotAllowed("schema", name);
  if (!name.starts_with("duckdb_") && !name.starts_with("pg_") && !name.starts_with("pragma_") &&
      !name.starts_with("sqlite_")) {
    return absl::OkStatus();
  }
  // A table of the lake may have such a prefix, too.
  VARVE_ASSIGN_OR_RETURN(
      const std::string views,
      SelectText(connection,
                 StrCat("SELECT count(*)::VARCHAR FROM duckdb_views() WHERE view_name = ",
                        QuoteSqlString(name))));
  return views == "0" ? absl::OkStatus() : NotAllowed("view", name);
}

// Some table functions take a query or a table's name, which must be a constant to be checked.
absl::Status CheckTableFunction(duckdb_connection connection, const ParseNode& call) {
  const std::string name = AsciiStrToLower(TextMember(call, "function_name"));
  if (IsAllowedTableFunction(name)) return absl::OkStatus();
  const ParseNode& arguments = MemberOf(call, "children");
  if (arguments.empty() || !TextMember(arguments[0], "alias").empty()) {
    return NotAllowed("function", name);
  }
  std::string source = TextMember(MemberOf(arguments[0], "value"), "value");
  if (name == "query" && !source.empty()) return CheckDuckDbQuery(connection, source);
  for (const ParseNode& part : MemberOf(arguments[0], "column_names")) {
    StrAppend(&source, source.empty() ? "" : ".", part.get<std::string>());
  }
  if (name != "query_table" && name != "histogram" && name != "histogram_values") {
    return NotAllowed("function", name);
  }
  for (const std::string& part : SplitSqlNames(source, '.').names) {
    if (QuotedIfNeeded(part) != part) return NotAllowed("this argument to function", name);
    VARVE_RETURN_IF_ERROR(CheckTableName(connection, part));
  }
  return absl::OkStatus();
}

absl::Status CheckParseNode(duckdb_connection connection, const ParseNode& node) {
  if (node.contains("function_name")) {
    const std::string name = TextMember(node, "function_name");
    if (!IsAllowedFunction(name)) return NotAllowed("function", name);
    for (const char* key : {"catalog", "schema"}) {
      if (EqualsIgnoreCase(TextMember(node, key), "system")) return NotAllowed("catalog", "system");
    }
  }
  // The cast from JSON recurses without a limit.
  for (const char* key : {"id", "type_name", "user_type_name"}) {
    if (EqualsIgnoreCase(TextMember(node, key), "variant")) return NotAllowed("type", "VARIANT");
  }
  const std::string type = TextMember(node, "type");
  if (type == "SHOW_REF" && MemberOf(node, "query").is_null()) return NotAllowed("command", "SHOW");
  if (type == "BASE_TABLE") {
    VARVE_RETURN_IF_ERROR(CheckTableName(connection, TextMember(node, "schema_name")));
    return CheckTableName(connection, TextMember(node, "table_name"));
  }
  return absl::OkStatus();
}

absl::Status CheckParseTree(duckdb_connection connection, const ParseNode& root) {
  for (std::vector<const ParseNode*> open = {&root}; !open.empty();) {
    const ParseNode& node = *open.back();
    open.pop_back();
    VARVE_RETURN_IF_ERROR(CheckParseNode(connection, node));
    const bool is_table_function = TextMember(node, "type") == "TABLE_FUNCTION";
    for (const ParseNode& child : node) {
      if (is_table_function && child.contains("function_name")) {
        VARVE_RETURN_IF_ERROR(CheckTableFunction(connection, child));
        for (const ParseNode& part : child) open.push_back(&part);
      } else if (child.is_structured()) {
        open.push_back(&child);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckDuckDbQuery(duckdb_connection connection, const std::string& text) {
  constexpr size_t kMaxTreeBytes = size_t{32} << 20;
  VARVE_RETURN_IF_ERROR(CheckStack());
  // In hexadecimal, because DuckDB rewrites Unicode spaces before it scans quotes.
  VARVE_ASSIGN_OR_RETURN(
      const std::string json,
      SelectText(connection, StrCat("SELECT json_serialize_sql(decode(from_hex('",
                                    BytesToHexString(text), "')), skip_null := true)::VARCHAR")));
  VARVE_RETURN_IF_ERROR(CheckLimit(json.size(), kMaxTreeBytes, "bytes in DuckDB's syntax tree"));
  ParseNode tree;
  // Its destructor allocates, so it must not run under a guard.
  const absl::Cleanup destroy = [&] { Unguarded([&] { tree = nullptr; }); };
  tree = Unguarded([&] { return ParseNode::parse(json, nullptr, /*allow_exceptions=*/false); });
  if (TextMember(tree, "error_type") == "parser") {
    return ErrorOfDuckDb(StrCat("Parser Error: ", TextMember(tree, "error_message")), nullptr,
                         /*is_own_text=*/true);
  }
  if (MemberOf(tree, "statements").size() != 1) {
    return MakeError(sqlstate::kSyntaxError, "DuckDB syntax is supported only for queries");
  }
  return CheckParseTree(connection, tree);
}

}  // namespace varve::sql
