#include "sql/joins/source_loader.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/protect/keeper_rows.h"
#include "relations/relation_directory.h"
#include "sql/joins/batch_evaluator.h"
#include "sql/joins/file_pruning.h"
#include "sql/joins/sorted_search.h"
#include "sql/limits/cancellation.h"
#include "sql/tables/scan_conditions.h"

namespace varve::sql {
namespace {

// Larger joins run in the general engine, under its memory limit.
constexpr size_t kMostLoadedBytes = size_t{64} << 20;
// Columns that are shared with the pack cache count so many times less.
constexpr size_t kDiscountOfSharedColumns = 6;

std::vector<int64_t> DistinctKeysOf(std::span<const ColumnVector* const> parts) {
  size_t count = 0;
  for (const ColumnVector* part : parts) count += part->size();
  std::vector<int64_t> values(count);
  count = 0;
  for (const ColumnVector* part : parts) {
    for (size_t row = 0; row < part->size(); ++row) {
      if (!part->is_null(row)) values[count++] = part->int64s()[row];
    }
  }
  values.resize(count);
  if (!std::ranges::is_sorted(values)) std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
  return values;
}

ColumnBatch Concatenate(std::span<const PhysicalType> types, std::vector<ColumnBatch> batches) {
  if (batches.size() == 1) return std::move(batches.front());
  ColumnBatch all(types);
  for (ColumnBatch& batch : batches) {
    for (size_t i = 0; i < types.size(); ++i)
      all.mutable_column(i).AppendRange(batch.column(i), 0, batch.num_rows());
    all.SetNumRows(all.num_rows() + batch.num_rows());
    batch = ColumnBatch();
  }
  return all;
}

class SourceLoader {
 public:
  SourceLoader(const JoinPlan& plan, const Row& constants, std::vector<std::string>* explanation)
      : plan_(plan),
        constants_(constants),
        explanation_(explanation),
        scans_(plan.sources.size()),
        states_(plan.sources.size()),
        rows_(plan.sources.size()) {}

  absl::StatusOr<LoadedSources> Run(const Row& parameters) && {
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
    return LoadedSources{.sources = std::move(rows_), .first_source = std::move(first_source_)};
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
    const auto is_of_real_table = [&](const Term& term) {
      return table.rows->columns()[term.column].name == "table_id" &&
             !Predicate::TermMatches(term, Datum::Int64(kKeeperId));
    };
    return table.relation != nullptr && !table.relation->dynamic && !table.Is(kDataFile) &&
           std::ranges::none_of(scans_[source].terms, is_of_real_table) && !table.at.has_value() &&
           !scans_[source].visible_at.has_value() &&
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

  std::vector<const ColumnVector*> PartsOf(JoinColumn loaded) const {
    if (loaded.source != 0) return {&rows_[loaded.source].column(loaded.column)};
    std::vector<const ColumnVector*> parts;
    parts.reserve(first_source_.size());
    for (const ColumnBatch& batch : first_source_)
      parts.push_back(&batch.column(rows_.front().slot_of[loaded.column]));
    return parts;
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
      wanted.push_back({link.column, DistinctKeysOf(PartsOf(link.outer))});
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
    const std::vector<const ColumnVector*> probes = PartsOf(key.outer);
    const auto has_null = [](const ColumnVector* part) {
      return std::ranges::count(part->nulls(), 1) > 0;
    };
    return plan_.sources[key.outer.source].role == JoinSource::Role::kLeft ||
           std::ranges::any_of(probes, has_null) ||
           !std::ranges::includes(DistinctKeysOf(PartsOf({source, key.column})),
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
    std::vector<ColumnBatch> kept;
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
    if (source != 0) {
      rows_[source].batch = Concatenate(types, std::move(kept));
      rows_[source].BuildIndex(plan_.sources[source].keys);
    } else if (IsKeptInBatches(source)) {
      first_source_ = std::move(kept);
    } else {
      first_source_.push_back(Concatenate(types, std::move(kept)));
    }
    states_[source].is_loaded = true;
    return true;
  }

  bool IsKeptInBatches(size_t source) const { return source == 0 && plan_.order.empty(); }

  // Applies to the source's batch what its scan has not.
  void Filter(size_t source, std::span<const WantedKeys> wanted, BatchEvaluator* evaluator) {
    ColumnBatch& batch = rows_[source].batch;
    JoinedBatch rows{.size = batch.num_rows(), .rows = std::vector<Selection>(source + 1)};
    Selection selection = rows.rows[source] = SelectAll(rows.size);
    for (const WantedKeys& keys : wanted) {
      if (keys.values.size() <= kMostListedKeys) continue;
      const std::span<const int64_t> values = rows_[source].column(keys.column).int64s();
      SortedSearch<int64_t> search(keys.values);
      std::erase_if(selection, [&](uint32_t row) { return !search.Contains(values[row]); });
    }
    for (const JoinExpression* filter : states_[source].filters)
      evaluator->Filter(*filter, rows, &selection);
    if (selection.size() < rows.size) batch.Select(selection);
  }

  absl::StatusOr<bool> ReadMatching(size_t source, std::span<const WantedKeys> wanted,
                                    std::optional<size_t> limit, BatchReader* reader,
                                    std::vector<ColumnBatch>* kept) {
    BatchEvaluator evaluator(plan_, constants_, rows_);
    ColumnBatch& batch = rows_[source].batch;
    for (size_t scanned = 0;;) {
      VARVE_RETURN_IF_ERROR(CheckCancellation());
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, reader->Next(&batch));
      if (!has_rows) return true;
      scanned += batch.num_rows();
      if (limit.has_value() && scanned >= *limit) return false;
      Filter(source, wanted, &evaluator);
      if (evaluator.by_row().has_failed()) return LeaveToGeneralEngine("a cast fails");
      if (batch.num_rows() == 0) continue;
      loaded_bytes_ += batch.num_rows() * (source == 0 ? 1 : sizeof(SourceRows::Entry));
      for (size_t i = 0; i < batch.num_columns(); ++i) {
        const bool is_shared = IsKeptInBatches(source) && batch.shared_column(i) != nullptr;
        loaded_bytes_ +=
            BytesOfColumn(batch.column(i)) / (is_shared ? kDiscountOfSharedColumns : 1);
      }
      if (loaded_bytes_ > kMostLoadedBytes) return LeaveToGeneralEngine("it reads too much");
      kept->push_back(batch);  // a copy has no spare capacity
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
  std::vector<ColumnBatch> first_source_;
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

absl::StatusOr<LoadedSources> LoadSources(const JoinPlan& plan, const Row& parameters,
                                          const Row& constants,
                                          std::vector<std::string>* explanation) {
  return SourceLoader(plan, constants, explanation).Run(parameters);
}

}  // namespace varve::sql
