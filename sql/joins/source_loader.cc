#include "sql/joins/source_loader.h"

#include <algorithm>
#include <cassert>
#include <functional>
#include <numeric>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "relations/relation_directory.h"
#include "sql/joins/file_pruning.h"
#include "sql/limits/cancellation.h"
#include "sql/tables/scan_conditions.h"

namespace varve::sql {
namespace {

// Larger joins run in the general engine, under its memory limit.
constexpr size_t kMostLoadedBytes = size_t{64} << 20;
// Beyond this, the general engine filters and aggregates faster than an interpreter of rows.
constexpr size_t kMostInterpretedRows = 65536;
std::vector<int64_t> DistinctKeysOf(const ColumnVector& column) {
  std::vector<int64_t> values;
  values.reserve(column.size());
  for (size_t row = 0; row < column.size(); ++row) {
    if (!column.is_null(row)) values.push_back(column.int64s()[row]);
  }
  if (!std::ranges::is_sorted(values)) std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
  return values;
}

class SourceLoader {
 public:
  SourceLoader(const JoinPlan& plan, const Row& constants, std::vector<std::string>* explanation)
      : plan_(plan),
        constants_(constants),
        explanation_(explanation),
        scans_(plan.sources.size()),
        states_(plan.sources.size()),
        rows_(plan.sources.size()),
        most_scanned_rows_(plan.sources.size() == 1 || !plan.aggregates.empty() ||
                                   plan.is_distinct || plan.limit.has_value()
                               ? kMostInterpretedRows
                               : SIZE_MAX) {}

  absl::StatusOr<std::vector<SourceRows>> Run(const Row& parameters) && {
    for (size_t i = 0; i < scans_.size(); ++i) {
      SourceScan planned = ScanOfSource(plan_, i, parameters, constants_);
      scans_[i] = std::move(planned.scan);
      states_[i] = {.filters = std::move(planned.filters), .is_empty = planned.is_empty};
    }
    ChooseColumns();
    for (size_t i = 0; i < scans_.size(); ++i) {
      if (MayShowKeeperRows(i)) return LeaveToGeneralEngine("it lists paths at all snapshots");
    }
    if (const std::optional<size_t> files = FindFilteredFiles(plan_)) {
      VARVE_ASSIGN_OR_RETURN(const bool are_few, Load(*files, {}, kFewestPrunedFiles));
      if (!are_few) {
        VARVE_ASSIGN_OR_RETURN(pruning_,
                               PruneJoinedFiles(plan_, constants_, *files, scans_[*files]));
      }
    }
    if (pruning_.has_value()) Explain(pruning_->explanation);
    for (std::optional<size_t> next = FirstSource(); next.has_value(); next = NextSource()) {
      const std::vector<WantedKeys> wanted = WantedKeysOf(*next);
      VARVE_RETURN_IF_ERROR(Load(*next, wanted).status());
      if (!wanted.empty() && NeedsAllRows(*next)) VARVE_RETURN_IF_ERROR(Load(*next, {}).status());
    }
    return std::move(rows_);
  }

 private:
  struct State {
    std::vector<const JoinExpression*> filters;  // that the scan does not apply
    bool is_empty = false;
    bool is_loaded = false;
  };

  // --- What to scan ---

  void Need(JoinColumn place) {
    std::vector<size_t>& columns = scans_[place.source].columns;
    if (std::ranges::count(columns, place.column) > 0) return;
    rows_[place.source].slot_of.resize(plan_.sources[place.source].table.rows->columns().size());
    rows_[place.source].slot_of[place.column] = columns.size();
    columns.push_back(place.column);
  }

  void Need(const JoinExpression& expression) {
    if (expression.kind == JoinExpression::Kind::kColumn) Need(expression.column);
    for (const JoinExpression& operand : expression.operands) Need(operand);
  }

  void ChooseColumns() {
    plan_.ForEachExpression([this](const JoinExpression& expression) { Need(expression); });
    for (size_t i = 0; i < plan_.sources.size(); ++i) {
      for (const JoinKey& key : plan_.sources[i].keys) {
        Need(JoinColumn{i, key.column});
        Need(key.outer);
      }
      for (const JoinExpression* filter : states_[i].filters) Need(*filter);
    }
  }

  // Whether a scan shows keeper rows (lake/protect/keeper_rows.h) depends on the columns and terms
  // it has. They keep files from being deleted, so such queries have one planner only.
  bool MayShowKeeperRows(size_t source) const {
    const JoinTable& table = plan_.sources[source].table;
    const auto is_path = [&](const auto& reference) {
      return table.rows->columns()[reference.second].name == "path";
    };
    const auto reads_path = [&](size_t column) {
      return table.rows->columns()[column].name == "path";
    };
    return table.relation != nullptr && !table.relation->dynamic && !table.Is(kDataFile) &&
           !table.at.has_value() && !scans_[source].visible_at.has_value() &&
           (std::ranges::any_of(scans_[source].columns, reads_path) ||
            std::ranges::any_of(plan_.sources[source].references, is_path));
  }

  // --- In which order ---

  std::optional<size_t> FirstSource() const {
    if (std::ranges::any_of(states_, &State::is_loaded)) return NextSource();
    if (pruning_.has_value()) return pruning_->file_id.source;
    for (size_t i = 0; i < scans_.size(); ++i) {
      const JoinSource& source = plan_.sources[i];
      const bool is_inlined = source.table.relation != nullptr && source.table.relation->dynamic;
      if (source.role == JoinSource::Role::kInner &&
          (is_inlined || std::ranges::count(scans_[i].terms, Comparison::kEqual, &Term::op) > 0)) {
        return i;
      }
    }
    return NextSource();
  }

  std::optional<size_t> NextSource() const {
    std::optional<size_t> unlinked;
    for (size_t i = 0; i < states_.size(); ++i) {
      if (states_[i].is_loaded) continue;
      if (!LinksOf(i).empty()) return i;
      if (!unlinked.has_value()) unlinked = i;
    }
    return unlinked;
  }

  // Columns of the source whose values matter only if a loaded column has them.
  std::vector<JoinKey> LinksOf(size_t source) const {
    std::vector<JoinKey> links;
    for (const JoinKey& key : plan_.sources[source].keys) {
      if (states_[key.outer.source].is_loaded) links.push_back(key);
    }
    if (plan_.sources[source].role != JoinSource::Role::kInner) return links;
    for (size_t later = source + 1; later < states_.size(); ++later) {
      if (!states_[later].is_loaded || plan_.sources[later].role != JoinSource::Role::kInner) {
        continue;
      }
      for (const JoinKey& key : plan_.sources[later].keys) {
        if (key.outer.source == source) links.push_back({key.outer.column, {later, key.column}});
      }
    }
    return links;
  }

  std::vector<WantedKeys> WantedKeysOf(size_t source) const {
    if (pruning_.has_value() && pruning_->file_id.source == source) {
      return {{.column = pruning_->file_id.column, .values = pruning_->files}};
    }
    // A filter fails for a row whether or not that has a partner.
    if (plan_.sources[source].FiltersCanFail() &&
        !(pruning_.has_value() && std::ranges::count(pruning_->statistics, source) > 0)) {
      return {};
    }
    std::vector<WantedKeys> wanted;
    for (const JoinKey& link : LinksOf(source)) {
      if (!MayPassOn(source, link)) continue;
      wanted.push_back(
          {link.column, DistinctKeysOf(rows_[link.outer.source].column(link.outer.column))});
    }
    return wanted;
  }

  bool MayPassOn(size_t source, const JoinKey& link) const {
    // The ids of all tables would rule out nothing, and each would cost a seek.
    if (plan_.sources[link.outer.source].table.Is(kTableStats) &&
        scans_[link.outer.source].terms.empty()) {
      return false;
    }
    // A scan that names a table without SELECT is refused, so it gets only ids that the query
    // names.
    const auto names_ids = [&](const Term& term) {
      return term.column == link.outer.column &&
             (term.op == Comparison::kEqual || term.op == Comparison::kIn);
    };
    return !plan_.sources[source].table.checks_table_ids ||
           plan_.ColumnAt({source, link.column}).name != "table_id" ||
           std::ranges::any_of(scans_[link.outer.source].terms, names_ids);
  }

  // For a value that is not among its rows, NOT IN depends on whether any row has NULL.
  bool NeedsAllRows(size_t source) const {
    if (!plan_.sources[source].tells_null) return false;
    const JoinKey& key = plan_.sources[source].keys.front();
    const ColumnVector& probes = rows_[key.outer.source].column(key.outer.column);
    return plan_.sources[key.outer.source].role == JoinSource::Role::kLeft ||
           std::ranges::count(probes.nulls(), 1) > 0 ||
           !std::ranges::includes(DistinctKeysOf(rows_[source].column(key.column)),
                                  DistinctKeysOf(probes));
  }

  // --- Reading ---

  // false: the scan reaches the limit, and the source is not loaded.
  absl::StatusOr<bool> Load(size_t source, std::span<const WantedKeys> wanted,
                            std::optional<size_t> limit = std::nullopt) {
    const Table& table = *plan_.sources[source].table.rows;
    TableScan scan = scans_[source];
    std::vector<PhysicalType> types;
    for (const size_t column : scan.columns) {
      types.push_back(PhysicalOf(table.columns()[column].type));
    }
    ColumnBatch kept(types);
    const auto has_none = [](const WantedKeys& keys) { return keys.values.empty(); };
    if (states_[source].is_empty || std::ranges::any_of(wanted, has_none)) {
      scan.limit = 0;
    } else {
      for (const WantedKeys& keys : wanted) AddTermsOf(keys, &scan.terms);
      scan.limit = limit;
      VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> reader, table.Scan(scan));
      VARVE_ASSIGN_OR_RETURN(const bool is_whole,
                             ReadMatching(source, wanted, limit, reader.get(), &kept));
      if (!is_whole) return false;
    }
    if (explanation_ != nullptr) {
      VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, table.ExplainScan(scan));
      Explain(lines);
    }
    rows_[source].batch = std::move(kept);
    rows_[source].BuildIndex(plan_.sources[source].keys);
    states_[source].is_loaded = true;
    return true;
  }

  absl::StatusOr<bool> ReadMatching(size_t source, std::span<const WantedKeys> wanted,
                                    std::optional<size_t> limit, BatchReader* reader,
                                    ColumnBatch* kept) {
    JoinEvaluator evaluator(plan_, constants_, rows_);
    ColumnBatch& batch = rows_[source].batch;
    const auto matches = [&](uint32_t row) {
      evaluator.current()[source] = row;
      const auto is_wanted = [&](const WantedKeys& keys) {
        return keys.values.size() <= kMostListedKeys ||
               std::ranges::binary_search(keys.values,
                                          rows_[source].column(keys.column).int64s()[row]);
      };
      const auto passes = [&](const JoinExpression* filter) { return evaluator.IsTrue(*filter); };
      return std::ranges::all_of(wanted, is_wanted) &&
             std::ranges::all_of(states_[source].filters, passes);
    };
    const bool is_filtered =
        !states_[source].filters.empty() || std::ranges::any_of(wanted, [](const WantedKeys& keys) {
          return keys.values.size() > kMostListedKeys;
        });
    size_t scanned = 0;
    for (std::vector<uint32_t> selection;;) {
      VARVE_RETURN_IF_ERROR(CheckCancellation());
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, reader->Next(&batch));
      if (!has_rows) return true;
      scanned += batch.num_rows();
      if (limit.has_value() && scanned >= *limit) return false;
      if (scanned > most_scanned_rows_) return LeaveToGeneralEngine("it scans too many rows");
      selection.resize(batch.num_rows());
      std::iota(selection.begin(), selection.end(), 0);
      if (is_filtered) std::erase_if(selection, std::not_fn(matches));
      if (evaluator.has_failed()) return LeaveToGeneralEngine("a cast fails");
      loaded_bytes_ += selection.size() * sizeof(SourceRows::Entry);
      for (size_t i = 0; i < kept->num_columns(); ++i) {
        ColumnVector& column = kept->mutable_column(i);
        const size_t heap_before = column.heap_size();
        if (selection.size() == batch.num_rows()) {
          column.AppendRange(batch.column(i), 0, batch.num_rows());
        } else {
          column.AppendSelected(batch.column(i), selection);
        }
        loaded_bytes_ += column.heap_size() - heap_before + selection.size() * sizeof(int64_t);
      }
      kept->SetNumRows(kept->num_rows() + selection.size());
      if (loaded_bytes_ > kMostLoadedBytes) return LeaveToGeneralEngine("it reads too much");
    }
  }

  void Explain(std::span<const std::string> lines) {
    if (explanation_ == nullptr) return;
    for (const std::string& line : lines) explanation_->push_back(StrCat("  ", line));
  }

  const JoinPlan& plan_;
  const Row& constants_;
  std::vector<std::string>* explanation_;
  std::vector<TableScan> scans_;  // these three by source
  std::vector<State> states_;
  std::vector<SourceRows> rows_;
  const size_t most_scanned_rows_;  // of one source
  std::optional<FilePruning> pruning_;
  size_t loaded_bytes_ = 0;
};

}  // namespace

void AddTermsOf(const WantedKeys& keys, std::vector<Term>* terms) {
  assert(!keys.values.empty());
  const auto add = [&](Comparison op, std::span<const int64_t> values) {
    Row constants(values.size());
    for (size_t i = 0; i < values.size(); ++i) constants.Set(i, Datum::Int64(values[i]));
    terms->push_back({.column = keys.column, .op = op, .constants = std::move(constants)});
  };
  if (keys.values.size() <= kMostListedKeys) {
    add(keys.values.size() == 1 ? Comparison::kEqual : Comparison::kIn, keys.values);
  } else {
    add(Comparison::kGreaterOrEqual, {&keys.values.front(), 1});
    add(Comparison::kLessOrEqual, {&keys.values.back(), 1});
  }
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
        AddTermsOf({.column = operand.column.column, .values = {*id}}, &result.scan.terms);
      }
    }
  }
  return result;
}

absl::StatusOr<std::vector<SourceRows>> LoadSources(const JoinPlan& plan, const Row& parameters,
                                                    const Row& constants,
                                                    std::vector<std::string>* explanation) {
  return SourceLoader(plan, constants, explanation).Run(parameters);
}

}  // namespace varve::sql
