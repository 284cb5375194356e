#include "lake/guard/nested_values.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr std::string_view kNestedValueRule = "nested-value-unreadable";
constexpr std::string_view kOpening = "[{(";
constexpr std::string_view kClosing = "]})";
constexpr size_t kMostLevels = 100;  // bounds the work for a text that is no nested value

// The cast finds the end of an inner value by its brackets, also those inside strings. Where it
// believes to be past that end, it removes quotes.
class BracketCounter {
 public:
  // false: the character would be removed.
  bool Take(char next) {
    if (!awaited_.empty() && next == awaited_.back()) {
      awaited_.pop_back();
    } else if (const size_t kind = kOpening.find(next); kind != std::string_view::npos) {
      awaited_.push_back(kClosing[kind]);
    }
    return !awaited_.empty() || (next != '\'' && next != '"');
  }

 private:
  std::string awaited_;
};

// Empty if the cast reads it.
std::string_view FaultOfText(std::string_view text) {
  std::vector<BracketCounter> inner_values;  // that are open
  char quote = 0;
  bool is_escaped = false;
  for (size_t i = 1; i < text.size() && inner_values.size() < kMostLevels; ++i) {
    const char next = text[i];
    if (quote == 0 && text.substr(i).starts_with("CONCAT(")) return "a NUL character";
    if (quote == 0 && (next == '[' || next == '{')) inner_values.emplace_back();
    if (!std::ranges::all_of(inner_values, [&](auto& value) { return value.Take(next); })) {
      return "an unmatched closing bracket";
    }
    if (quote != 0) {
      if (!is_escaped && next == quote) quote = 0;
      is_escaped = !is_escaped && next == '\\';
    } else if (next == '\'' || next == '"') {
      quote = next;
    } else if ((next == ']' || next == '}') && !inner_values.empty()) {
      inner_values.pop_back();
    }
  }
  return "";
}

absl::StatusOr<bool> IsNestedColumn(const CommitView& commit, int64_t table,
                                    std::string_view name) {
  return commit.AnyRow(CommitView::Side::kAfter, kColumn, {table}, VersionSet::kLive,
                       [&](const VisitedRow& column) {
                         return column.Value("parent_column").is_null() &&
                                IsNestedType(column.Text("column_type")) &&
                                EqualsIgnoreCase(column.Text("column_name"), name);
                       });
}

absl::Status CheckRow(const CommitView& commit, const VisitedRow& row) {
  const RelationSchema& relation = row.relation();
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const ColumnSchema& column = relation.columns.column(i);
    if (column.type.kind() != TypeKind::kVarchar) continue;
    const std::string_view text = row.Text(i);
    if (!text.starts_with('[') && !text.starts_with('{')) continue;
    const std::string_view fault = FaultOfText(text);
    if (fault.empty()) continue;
    const int64_t table = ParseInlinedName(relation.name)->table_id;
    VARVE_ASSIGN_OR_RETURN(const bool is_nested, IsNestedColumn(commit, table, column.name));
    if (!is_nested) continue;
    return InvalidCommit(kNestedValueRule,
                         StrCat("DuckDB could not read an inlined value of table ", table,
                                ", because a string in it has ", fault,
                                "; set the table's data_inlining_row_limit to 0"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckNestedValues(const CommitView& commit) {
  const SnapshotId added = commit.last_snapshot(CommitView::Side::kAfter);
  if (added != commit.last_snapshot(CommitView::Side::kBefore) + 1) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!IsInlinedRowsRelation(*relation)) continue;
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation->id, [&](const VisitedRow& row) {
      return row.begin() == added ? CheckRow(commit, row) : absl::OkStatus();
    }));
  }
  return absl::OkStatus();
}

}  // namespace varve
