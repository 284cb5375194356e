#include "lake/statistics/misread_values.h"

#include <cassert>
#include <cstdint>
#include <regex>
#include <set>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/nested_spelling.h"
#include "lake/statistics/nested_text.h"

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
  if (name == "varchar" || name == "json") {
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

void CollectJsonElements(const ColumnTree& column, std::set<int64_t>* ids) {
  for (const ColumnTree& field : column.fields) {
    if (column.kind == ColumnTree::Kind::kList && field.type == "json") ids->insert(field.id);
    CollectJsonElements(field, ids);
  }
}

// DuckDB reads a JSON[] as one JSON array, so only elements that it writes without quotes survive.
bool HasMisreadJsonList(const ColumnTree& column, std::string_view text) {
  std::set<int64_t> elements;
  CollectJsonElements(column, &elements);
  if (elements.empty()) return false;
  bool is_misread = false;
  ForEachLeafValue(column, text, [&](int64_t leaf, std::optional<std::string_view> value) {
    is_misread |= elements.contains(leaf) && value != "true" && value != "false" &&
                  !ParseNumber<double>(value.value_or("")).has_value();
  });
  return is_misread;
}

// nullopt: DuckDB reads it.
std::optional<MisreadValue> Inspect(const StoredTree& column, std::string_view text,
                                    bool is_inserted) {
  MisreadValue value{.position = column.position};
  if (column.tree.kind == ColumnTree::Kind::kStruct) {
    value.respelled = RespellStruct(text, is_inserted);
  }
  value.cause = value.respelled.has_value() ? "its fields are written as SQL constants"
                                            : WhyCastMisreads(text);
  if (value.cause.empty() && HasMisreadJsonList(column.tree, text)) {
    value.cause = "a JSON[] in it has an element that is neither a number nor a boolean";
  }
  return value.cause.empty() ? std::nullopt : std::optional(std::move(value));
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
    if (std::optional<MisreadValue> value =
            is_nested ? Inspect(column, text, is_inserted) : InspectScalar(column, text)) {
      found.push_back(*std::move(value));
    }
  }
  return found;
}

}  // namespace varve
