#include "lake/statistics/misread_values.h"

#include <cassert>
#include <regex>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/nested_spelling.h"
#include "lake/codec/nested_text.h"
#include "lake/codec/variant_encoding.h"

namespace varve {
namespace {

// PostgreSQL's types do not check these.
bool IsSuspect(const VisitedRow& row, size_t position) {
  // kText: as imported from a DuckDB file, under the lake's own type.
  const TypeKind stored = row.relation().columns.column(position).type.kind();
  if (stored == TypeKind::kBlob) return !IsValidUtf8(row.Text(position));
  return (stored == TypeKind::kVarchar || stored == TypeKind::kText) &&
         !row.Value(position).is_null();
}

bool HasSuspectValue(const VisitedRow& row) {
  for (size_t position = 0; position < row.relation().columns.num_columns(); ++position) {
    if (IsSuspect(row, position)) return true;
  }
  return false;
}

// DuckDB's casts take more forms than ParseBound does, so this is only what they surely refuse.
bool IsNoValueOf(const Type& type, bool is_number, std::string_view text) {
  std::string scratch;
  Datum value;
  if (ParseBound(type, text, &scratch, &value).ok()) return false;
  constexpr size_t kLongestText = 200;
  if (text.size() > kLongestText) return true;
  const auto matches = [text](const std::regex& form) {
    return std::regex_match(text.begin(), text.end(), form);
  };
  static const std::regex moment(R"(\s*-?(inf(inity)?|epoch|\d+[-/ \\]\d+[-/ \\]\d+.*|\d+:.*)\s*)",
                                 std::regex::icase);
  static const std::regex number(R"(\s*[-+]?([\d_.]+(e[-+]?\d+)?|0[xb][\da-f_]+)\s*)",
                                 std::regex::icase);
  if (!matches(is_number ? number : moment)) return true;
  // A day that the calendar lacks, or a whole number that the type does not hold.
  static const std::regex plain(R"([1-9]\d{3}-\d\d-\d\d( [01]\d:\d\d:\d\d)?|-?[1-9]\d*)");
  return matches(plain);
}

std::optional<MisreadValue> InspectScalar(const StoredTree& column, std::string_view text) {
  MisreadValue value{.position = column.position, .is_nested = false};
  const std::string& name = column.tree.type;
  const bool is_number = name.starts_with("uint") || name == "int128";
  if (IsStringType(name)) {
    if (!IsValidUtf8(text)) value.cause = "it is not UTF-8";
  } else if (name == "date" || name.starts_with("time") || is_number ||
             column.tree.kind != ColumnTree::Kind::kLeaf) {
    value.means_null = text == "NULL";
    if (value.means_null) {
      value.cause = "it is the word NULL";
    } else if (column.tree.kind != ColumnTree::Kind::kLeaf
                   ? text.find_first_of("[{(") == std::string_view::npos
                   : IsNoValueOf(TypeOfColumn(name), is_number, text)) {
      value.cause = "it is no value of the column's type";
    }
  }
  return value.cause.empty() ? std::nullopt : std::optional(std::move(value));
}

// A variant is in a column of text if Varve 0.5 imported its table from a DuckDB file.
std::optional<MisreadValue> InspectVariantAsText(const StoredTree& column, std::string_view text) {
  if (IsEncodedVariant(BytesOfBlobText(text, BlobText::kEscaped).value_or(""))) return std::nullopt;
  MisreadValue value{.position = column.position,
                     .cause = "it is the text of a variant, and not its binary encoding",
                     .is_nested = false};
  // The client takes the column for a bytea, and so it inserts PostgreSQL's text of the bytes.
  if (const auto bytes = BytesOfBlobText(text, BlobText::kHex);
      IsEncodedVariant(bytes.value_or(""))) {
    value.cause = "its bytes are written in PostgreSQL's notation";
    value.respelled = EscapedBlobText(*bytes);
  }
  return value;
}

std::string_view CauseOf(NestedFault fault) {
  switch (fault) {
    case NestedFault::kNone:
    case NestedFault::kUnknownSpelling: return "";
    case NestedFault::kJsonList: return "a JSON[] in it is not written as a JSON array";
    case NestedFault::kBlob: return "a blob in it has a malformed escape";
    case NestedFault::kVariant: return "a variant in it is not in its binary encoding";
  }
  return "";
}

// DuckDB 1.5 prints a map's key that ends in a backslash without quotes, as in {k\='a b'}. Every
// DuckDB then takes the value's opening quote for an escaped one. Returns nullopt if there is none.
std::optional<std::string> QuoteKeysThatEndInBackslash(std::string_view text) {
  if (text.find("\\='") == std::string_view::npos) return std::nullopt;
  std::string quoted;
  bool is_in_quotes = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!is_in_quotes && text.substr(i).starts_with("='") && quoted.ends_with('\\')) {
      const size_t key = quoted.find_first_not_of(' ', quoted.find_last_of("{,") + 1);
      const std::string escaped = absl::StrReplaceAll(quoted.substr(key), {{"\\", "\\\\"}});
      quoted.replace(key, std::string::npos, StrCat("'", escaped, "'"));
    }
    quoted.push_back(text[i]);
    if (text[i] == '\'') is_in_quotes = !is_in_quotes;
    if (is_in_quotes && text[i] == '\\' && i + 1 < text.size()) quoted.push_back(text[++i]);
  }
  return quoted == text ? std::nullopt : std::optional(std::move(quoted));
}

std::optional<MisreadValue> InspectNested(const StoredTree& column, std::string_view text,
                                          bool is_inserted, bool is_read_by_duckdb_1) {
  const ColumnTree& tree = column.tree;
  const auto misread = [&](std::string_view cause, std::optional<std::string> respelled = {}) {
    return MisreadValue{
        .position = column.position, .cause = cause, .respelled = std::move(respelled)};
  };
  if (tree.kind == ColumnTree::Kind::kStruct) {
    if (std::optional<std::string> respelled = RespellStruct(text, is_inserted)) {
      return misread("its fields are written as SQL constants",
                     QuoteKeysThatEndInBackslash(*respelled).value_or(*respelled));
    }
  }
  if (std::optional<std::string> quoted = QuoteKeysThatEndInBackslash(text)) {
    return misread("a key in it ends in a backslash, and has no quotes", std::move(quoted));
  }
  if (HasConcatenatedString(text)) return misread("a string in it has a NUL character");
  if (is_read_by_duckdb_1 && HasBracketThatDuckDb1Misreads(text)) {
    return misread("a string in it has an unmatched closing bracket, which DuckDB 1.5 misreads");
  }
  // No other value can have a fault that the parser would find.
  if (text.find('\\') == std::string_view::npos && !tree.Contains("json") &&
      !tree.Contains("variant")) {
    return std::nullopt;
  }
  const NestedFault fault = FindFault(tree, text);
  if (fault == NestedFault::kNone) return std::nullopt;
  if (std::optional<std::string> original = UndoDoubledBackslashes(text);
      original.has_value() && FindFault(tree, *original) == NestedFault::kNone) {
    return misread("Varve 0.5 has doubled its backslashes", std::move(original));
  }
  const std::string_view cause = CauseOf(fault);
  return cause.empty() ? std::nullopt : std::optional(misread(cause));
}

}  // namespace

absl::StatusOr<std::vector<MisreadValue>> MisreadValueFinder::In(const VisitedRow& row,
                                                                 bool is_inserted) {
  std::vector<MisreadValue> found;
  if (!columns_.has_value()) {
    if (!HasSuspectValue(row)) return found;
    assert(IsInlinedRowsRelation(row.relation()));
    VARVE_ASSIGN_OR_RETURN(columns_, StoredColumnsOf(lake_, row.relation()));
  }
  for (const StoredTree& column : *columns_) {
    if (!IsSuspect(row, column.position)) continue;
    const std::string_view text = row.Text(column.position);
    const bool is_nested = column.tree.kind != ColumnTree::Kind::kLeaf &&
                           (text.starts_with('[') || text.starts_with('{'));
    std::optional<MisreadValue> value;
    if (is_nested) {
      value = InspectNested(column, text, is_inserted, options_.is_read_by_duckdb_1);
    } else if (column.tree.type != "variant") {
      value = InspectScalar(column, text);
    } else if (row.relation().columns.column(column.position).type.kind() != TypeKind::kBlob) {
      value = InspectVariantAsText(column, text);
    }
    if (value.has_value()) found.push_back(*std::move(value));
  }
  return found;
}

}  // namespace varve
