#include "lake/client/widenings.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "base/number_text.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/altered_columns.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/nested_text.h"
#include "lake/guard/commit_effects.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

using Side = CommitView::Side;

struct Widening {
  int64_t table = 0;
  int64_t column = 0;
  bool has_initial_default = false;
  bool is_float_to_double = false;

  std::string name() const { return StrCat("column ", column, " of table ", table); }
};

absl::StatusOr<std::vector<Widening>> FindWidenings(const CommitView& commit) {
  std::vector<Widening> found;
  if (!commit.adds_one_snapshot()) return found;
  VARVE_RETURN_IF_ERROR(
      ForEachAlteredColumn(commit, [&](const VisitedRow& before, const VisitedRow& after) {
        if (before.Text("column_type") == after.Text("column_type")) return;
        const std::string_view initial = before.Text("initial_default");
        found.push_back(
            {.table = after.Key(0),
             .column = after.Key(1),
             .has_initial_default = !before.Value("initial_default").is_null() && initial != "NULL",
             .is_float_to_double = before.Text("column_type") == "float32" &&
                                   after.Text("column_type") == "float64"});
      }));
  return found;
}

absl::StatusOr<bool> HasFileOfDecimals(const CommitView& commit, const Widening& widening) {
  std::vector<SnapshotInterval> as_decimal;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachRow(Side::kBefore, kColumn, {widening.table, widening.column},
                        VersionSet::kEnded, [&](const VisitedRow& version) {
                          if (version.Text("column_type").starts_with("decimal"))
                            as_decimal.push_back({version.begin(), version.end()});
                          return absl::OkStatus();
                        }));
  if (as_decimal.empty()) return false;
  const auto holds_decimals = [&](const VisitedRow& file) {
    return std::ranges::any_of(
        as_decimal, [&](SnapshotInterval interval) { return IsVisible(interval, file.begin()); });
  };
  return commit.AnyRow(Side::kAfter, kDataFile, {widening.table}, VersionSet::kLive,
                       holds_decimals);
}

// The shortest text of the float 0.3 reads as the double 0.3, which is another number. No float has
// the text 0.1234567890123, so that was inserted as a double.
bool MayBeTextOfOtherFloat(double value) {
  const double rounded = static_cast<float>(value);
  std::string text;
  AppendFloat32(rounded, &text);
  double reread = 0;
  return absl::SimpleAtod(text, &reread) && reread == value && rounded != value;
}

absl::StatusOr<bool> InlinesOtherThanFloats(const CommitView& commit, const Widening& widening) {
  bool has_other = false;
  const auto judge = [&](int64_t leaf, std::optional<std::string_view> text) {
    double value = 0;
    if (leaf == widening.column && text.has_value() && absl::SimpleAtod(ToAbsl(*text), &value)) {
      has_other |= MayBeTextOfOtherFloat(value);
    }
  };
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!IsInlinedRowsRelation(*relation) ||
        ParseInlinedName(relation->name)->table_id != widening.table) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const std::vector<StoredTree> columns,
                           StoredColumnsOf(commit, *relation));
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation->id, [&](const VisitedRow& row) {
      if (row.begin() <= commit.last_snapshot(Side::kBefore)) return absl::OkStatus();
      for (const StoredTree& column : columns) {
        const Datum& value = row.Value(column.position);
        if (value.is_null() || !column.tree.Contains("float64")) continue;
        const Type& stored = relation->columns.column(column.position).type;
        ForEachLeafValue(column.tree, TextOfInlined(stored, value), judge);
      }
      return absl::OkStatus();
    }));
  }
  return has_other;
}

absl::StatusOr<bool> UpdatesRows(const CommitView& commit, int64_t table) {
  VARVE_ASSIGN_OR_RETURN(const CommitEffects effects, EffectsOf(commit));
  const ObjectEffect of_table = effects.Of(table);
  return of_table.gains_rows && (of_table.loses_inlined_rows ||
                                 std::ranges::count(effects.file_actions, table, &Action::id) > 0);
}

}  // namespace

absl::Status CheckWideningKeepsDefaults(const CommitView& commit) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<Widening> widenings, FindWidenings(commit));
  for (const Widening& widening : widenings) {
    if (!widening.has_initial_default) continue;
    VARVE_ASSIGN_OR_RETURN(const bool updates, UpdatesRows(commit, widening.table));
    if (!updates) continue;
    return InvalidCommit(kLostDefaultRule,
                         StrCat("the transaction widens ", widening.name(),
                                " and updates rows, which would get NULL in place of its default"),
                         "commit the ALTER first");
  }
  return absl::OkStatus();
}

absl::Status CheckWideningKeepsFloats(const CommitView& commit) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<Widening> widenings, FindWidenings(commit));
  for (const Widening& widening : widenings) {
    if (!widening.is_float_to_double) continue;
    VARVE_ASSIGN_OR_RETURN(const bool inlines, InlinesOtherThanFloats(commit, widening));
    if (inlines) {
      return InvalidCommit(
          kWidenedFloatRule,
          StrCat("the transaction widens ", widening.name(),
                 " and inlines values of it, which may not be the inserted floats"),
          "run the ALTER in a transaction of its own");
    }
    VARVE_ASSIGN_OR_RETURN(const bool has_decimals, HasFileOfDecimals(commit, widening));
    if (has_decimals) {
      return InvalidCommit(kWidenedFloatRule,
                           StrCat("files still hold ", widening.name(),
                                  " as decimals, which would lose the rounding that they now have"),
                           "first write the rows again, by an UPDATE that sets a column to itself");
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
