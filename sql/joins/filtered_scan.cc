#include "sql/joins/filtered_scan.h"

#include <algorithm>
#include <cassert>
#include <functional>
#include <optional>

#include "base/status.h"
#include "sql/limits/cancellation.h"
#include "sql/tables/scan_conditions.h"

namespace varve::sql {

void AddTermsOf(size_t column, std::span<const int64_t> keys, std::vector<Term>* terms) {
  assert(!keys.empty());
  const auto add = [&](Comparison op, std::span<const int64_t> values) {
    Row constants(values.size());
    for (size_t i = 0; i < values.size(); ++i) constants.Set(i, Datum::Int64(values[i]));
    terms->push_back({.column = column, .op = op, .constants = std::move(constants)});
  };
  if (keys.size() <= kMostListedKeys) {
    add(keys.size() == 1 ? Comparison::kEqual : Comparison::kIn, keys);
  } else {
    add(Comparison::kGreaterOrEqual, {&keys.front(), 1});
    add(Comparison::kLessOrEqual, {&keys.back(), 1});
  }
}

std::vector<std::span<const int64_t>> SplitAtGaps(std::span<const int64_t> keys) {
  assert(!keys.empty());
  constexpr size_t kMostGaps = 15;
  constexpr uint64_t kNarrowestGap = 16'384;  // a narrower one may hold no whole pack
  if (keys.size() <= kMostListedKeys) return {keys};
  const auto gap_before = [&](size_t place) {
    return static_cast<uint64_t>(keys[place]) - static_cast<uint64_t>(keys[place - 1]);
  };
  std::vector<size_t> ends;
  for (size_t place = 1; place < keys.size(); ++place) {
    if (gap_before(place) >= kNarrowestGap) ends.push_back(place);
  }
  std::ranges::sort(ends, std::greater(), gap_before);
  ends.resize(std::min(ends.size(), kMostGaps));
  ends.push_back(keys.size());
  std::ranges::sort(ends);
  std::vector<std::span<const int64_t>> parts;
  parts.reserve(ends.size());
  for (size_t begin = 0; const size_t end : ends) {
    parts.push_back(keys.subspan(begin, end - begin));
    begin = end;
  }
  return parts;
}

SourceScan ScanOfSource(const JoinPlan& plan, size_t source, const Row& parameters,
                        const Row& constants) {
  const JoinSource& scanned = plan.sources[source];
  const auto is_offered = [](const JoinSource::Filter& filter) {
    return filter.node != nullptr && !filter.expression.CanFail();
  };
  std::vector<PgQuery__Node*> nodes;
  for (const JoinSource::Filter& filter : scanned.filters) {
    if (is_offered(filter)) nodes.push_back(const_cast<PgQuery__Node*>(filter.node));
  }
  PgQuery__BoolExpr all = PG_QUERY__BOOL_EXPR__INIT;
  all.boolop = PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR;
  all.n_args = nodes.size();
  all.args = nodes.data();
  PgQuery__Node where = PG_QUERY__NODE__INIT;
  where.node_case = PG_QUERY__NODE__NODE_BOOL_EXPR;
  where.bool_expr = &all;
  const auto column_of = [&](const PgQuery__ColumnRef& reference) {
    const auto found = scanned.references.find(&reference);
    return found == scanned.references.end() ? std::nullopt : std::optional(found->second);
  };
  ScanConditions taken =
      TakeScanConditions(&where, *scanned.table.rows, column_of, {plan.parameters, &parameters});
  SourceScan result{.scan = {.terms = std::move(taken.terms), .visible_at = taken.visible_at},
                    .is_empty = taken.never};
  JoinEvaluator evaluator(plan, constants, {});
  for (const JoinSource::Filter& filter : scanned.filters) {
    if (taken.exact && is_offered(filter)) continue;
    result.filters.push_back(&filter.expression);
    // An id may be computed, as by a subquery.
    for (const JoinExpression& operand : filter.expression.operands) {
      if (operand.kind != JoinExpression::Kind::kColumn ||
          std::ranges::count(result.scan.terms, operand.column.column, &Term::column) > 0) {
        continue;
      }
      if (const auto id =
              evaluator.EquatedBy(filter.expression, plan.ColumnAt(operand.column).name)) {
        AddTermsOf(operand.column.column, {&*id, 1}, &result.scan.terms);
      }
    }
  }
  return result;
}

FilteredScan::FilteredScan(const JoinRun& run, size_t source, const SourceScan& planned,
                           std::span<const WantedKeys> wanted,
                           std::deque<std::unique_ptr<BatchReader>> parts)
    : parts_(std::move(parts)),
      filters_(planned.filters),
      sources_(source + 1),
      evaluator_(run.plan(), run.constants(), sources_) {
  assert(!parts_.empty());
  sources_.back().SetColumns(planned.scan.columns);
  for (const WantedKeys& keys : wanted) {
    if (keys.values.size() > kMostListedKeys) unlisted_keys_.emplace_back(keys.column, keys.values);
  }
}

JoinedBatch FilteredScan::AsJoined(Selection rows) const {
  JoinedBatch joined{.size = rows.size(), .rows = std::vector<Selection>(sources_.size())};
  joined.rows.back() = std::move(rows);
  return joined;
}

bool FilteredScan::KeepWantedKeys() {
  ColumnBatch& batch = sources_.back().batch;
  for (const auto& [column, keys] : unlisted_keys_) {
    const ColumnVector& source = batch.source_column(current().slot_of[column]);
    ColumnVector selected(PhysicalType::kInt64);  // column() would copy the other columns too
    selected.AppendSelected(source, batch.selection());
    found_.resize(std::max(found_.size(), batch.num_rows()));
    const size_t count =
        keys.Find((batch.selection().empty() ? source : selected).int64s(), found_);
    if (count == 0) return false;
    if (count < batch.num_rows()) batch.Select(std::span(found_).first(count));
  }
  return true;
}

absl::StatusOr<bool> FilteredScan::Next() {
  ColumnBatch& batch = sources_.back().batch;
  while (!evaluator_.by_row().has_failed()) {
    VARVE_RETURN_IF_ERROR(CheckCancellation());
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, parts_.front()->Next(&batch));
    if (!has_rows && parts_.size() > 1) {
      parts_.pop_front();
      continue;
    }
    scanned_rows_ += batch.num_rows();
    if (!has_rows) return false;
    if (!KeepWantedKeys()) continue;
    if (filters_.empty()) return true;
    Selection selection = SelectAll(batch.num_rows());
    const JoinedBatch all = AsJoined(selection);
    for (const JoinExpression* filter : filters_) evaluator_.Filter(*filter, all, &selection);
    if (selection.empty() || evaluator_.by_row().has_failed()) continue;
    if (selection.size() < batch.num_rows()) batch.Select(selection);
    return true;
  }
  return LeaveToGeneralEngine("an expression fails");
}

}  // namespace varve::sql
