#include "sql/joins/join_query.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/joins/aggregation.h"
#include "sql/joins/join_planner.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/kept_join.h"
#include "sql/joins/source_loader.h"
#include "sql/limits/cancellation.h"

namespace varve::sql {
namespace {

// Row numbers and sort keys that a join may hold, and combinations that it may try.
constexpr size_t kMostHeldValues = size_t{4} << 20;
constexpr size_t kMostCombinations = size_t{4} << 20;
constexpr size_t kCombinationsBetweenChecks = 4096;
constexpr size_t kJoinedBatchRows = 1024;

// The result of a join: for each of its rows a row number of every source, and what is computed.
struct JoinedRows {
  std::vector<SourceRows> sources;
  std::vector<uint32_t> numbers;
  std::vector<ColumnVector> computed;  // by output; empty for a column of a source
  std::vector<uint32_t> order;         // of the result's rows
};

bool IsStoredColumn(const JoinExpression& output) {
  return output.kind == JoinExpression::Kind::kColumn;
}

class Joiner {
 public:
  Joiner(const JoinPlan& plan, const Row& constants, JoinedRows* result)
      : plan_(plan),
        result_(*result),
        evaluator_(plan, constants, result->sources),
        aggregation_(&plan) {
    for (const JoinExpression& output : plan.outputs) {
      if (!IsStoredColumn(output)) computed_outputs_.push_back(result_.computed.size());
      result_.computed.emplace_back(PhysicalOf(output.type));
    }
    for (const JoinPlan::Order& order : plan.order) {
      sort_keys_.emplace_back(PhysicalOf(order.expression.type));
    }
    if (IsInOrderOfFirstSource()) sort_keys_.clear();
  }

  absl::Status Run() && {
    const size_t rows = plan_.sources.empty() ? 0 : result_.sources.front().batch.num_rows();
    for (uint32_t row = 0; row < rows; ++row) {
      evaluator_.current().front() = row;
      VARVE_RETURN_IF_ERROR(Extend(1));
    }
    if (plan_.sources.empty()) VARVE_RETURN_IF_ERROR(Finish());
    if (!plan_.aggregates.empty()) {
      const Row aggregates = aggregation_.Results();
      evaluator_.SetAggregates(&aggregates);
      AddResult();
      evaluator_.SetAggregates(nullptr);
    }
    const int64_t offset = CountOf(plan_.offset).value_or(0);
    const int64_t limit = CountOf(plan_.limit).value_or(INT64_MAX);
    if (evaluator_.has_failed() || offset < 0 || limit < 0) {
      return LeaveToGeneralEngine("an expression fails");
    }
    std::vector<uint32_t>& order = result_.order;
    const auto precedes = [&](uint32_t a, uint32_t b) { return Precedes(a, b); };
    if (!sort_keys_.empty() && !std::ranges::is_sorted(order, precedes)) {
      std::ranges::stable_sort(order, precedes);
    }
    order.erase(order.begin(), order.begin() + std::min<int64_t>(offset, std::ssize(order)));
    order.resize(std::min<int64_t>(limit, std::ssize(order)));
    return absl::OkStatus();
  }

 private:
  // Whether ORDER BY asks for the order in which the rows are made anyway.
  bool IsInOrderOfFirstSource() const {
    if (plan_.order.size() != 1 || plan_.order.front().descending) return false;
    const JoinExpression& by = plan_.order.front().expression;
    if (!IsStoredColumn(by) || by.column.source != 0) return false;
    const ColumnVector& keys = result_.sources.front().column(by.column.column);
    return keys.type() == PhysicalType::kInt64 && std::ranges::count(keys.nulls(), 1) == 0 &&
           std::ranges::is_sorted(keys.int64s());
  }

  bool AllHold(const std::vector<JoinExpression>& conditions) {
    return std::ranges::all_of(
        conditions, [&](const JoinExpression& condition) { return evaluator_.IsTrue(condition); });
  }

  std::optional<int64_t> CountOf(const std::optional<JoinExpression>& clause) {
    const Datum count = clause.has_value() ? evaluator_.ValueOf(*clause, &scratch_) : Datum();
    return count.is_null() ? std::nullopt : std::optional(count.int64_value());
  }

  absl::Status Count() {
    if (++combinations_ % kCombinationsBetweenChecks != 0) return absl::OkStatus();
    size_t held =
        result_.numbers.size() + (aggregation_.held_bytes() + distinct_bytes_) / sizeof(int64_t);
    for (const std::vector<ColumnVector>* columns : {&sort_keys_, &result_.computed}) {
      for (const ColumnVector& values : *columns) {
        held += values.size() + values.heap_size() / sizeof(int64_t);
      }
    }
    if (combinations_ > kMostCombinations || held > kMostHeldValues) {
      return LeaveToGeneralEngine("it has too many rows");
    }
    return CheckCancellation();
  }

  // Joins the current rows of the sources before this one with all others.
  absl::Status Extend(size_t source) {
    if (source == plan_.sources.size()) return Finish();
    const JoinSource& joined = plan_.sources[source];
    if (joined.role == JoinSource::Role::kMember) return Extend(source + 1);
    bool has_partner = false;
    for (const auto& [hash, row] : evaluator_.CandidatesOf(source)) {
      VARVE_RETURN_IF_ERROR(Count());
      evaluator_.current()[source] = row;
      if (!evaluator_.HasKeys(source, row) || !AllHold(joined.on)) continue;
      has_partner = true;
      VARVE_RETURN_IF_ERROR(Extend(source + 1));
    }
    if (has_partner || joined.role != JoinSource::Role::kLeft) return absl::OkStatus();
    evaluator_.current()[source] = kNoPartner;
    return Extend(source + 1);
  }

  absl::Status Finish() {
    if (!AllHold(plan_.conditions)) return Count();
    if (!plan_.aggregates.empty()) {
      aggregation_.Add(&evaluator_);
    } else if (!plan_.is_distinct || IsNewResult()) {
      AddResult();
    }
    return Count();
  }

  // Requires: the outputs are integers and texts.
  bool IsNewResult() {
    std::string key;
    for (const JoinExpression& output : plan_.outputs) {
      const Datum value = evaluator_.ValueOf(output, &scratch_);
      if (value.is_null()) {
        key += ';';
      } else if (value.physical() == PhysicalType::kBytes) {
        StrAppend(&key, value.bytes().size(), ":", value.bytes());
      } else {
        StrAppend(&key, value.int64_value(), ",");
      }
    }
    const size_t bytes = sizeof(std::string) + key.size();
    const bool is_new = distinct_.insert(std::move(key)).second;
    distinct_bytes_ += is_new ? bytes : 0;
    return is_new;
  }

  void AddResult() {
    const std::vector<uint32_t>& current = evaluator_.current();
    for (const uint32_t number : current) result_.numbers.push_back(number);
    result_.order.push_back(static_cast<uint32_t>(result_.order.size()));
    for (const size_t i : computed_outputs_) {
      result_.computed[i].Append(evaluator_.ValueOf(plan_.outputs[i], &scratch_));
    }
    for (size_t i = 0; i < sort_keys_.size(); ++i) {
      sort_keys_[i].Append(evaluator_.ValueOf(plan_.order[i].expression, &scratch_));
    }
  }

  bool Precedes(uint32_t a, uint32_t b) const {
    for (size_t i = 0; i < sort_keys_.size(); ++i) {
      const ColumnVector& keys = sort_keys_[i];
      const JoinPlan::Order& by = plan_.order[i];
      if (keys.is_null(a) != keys.is_null(b)) return keys.is_null(a) == by.nulls_first;
      const ValueOrder order = OrderOfValues(by.expression.type.oid, keys.at(a), keys.at(b));
      if (order == ValueOrder::kLess || order == ValueOrder::kGreater) {
        return (order == ValueOrder::kLess) != by.descending;
      }
    }
    return false;
  }

  const JoinPlan& plan_;
  JoinedRows& result_;
  JoinEvaluator evaluator_;
  Aggregation aggregation_;
  std::vector<size_t> computed_outputs_;
  std::vector<ColumnVector> sort_keys_;
  absl::flat_hash_set<std::string> distinct_;
  size_t distinct_bytes_ = 0;
  std::string scratch_;
  size_t combinations_ = 0;
};

class JoinedReader : public BatchReader {
 public:
  JoinedReader(const JoinPlan& plan, JoinedRows rows) : rows_(std::move(rows)) {
    for (const JoinExpression& output : plan.outputs) {
      types_.push_back(PhysicalOf(output.type));
      outputs_.push_back(IsStoredColumn(output) ? output.column : JoinColumn{.source = kNoSource});
    }
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    const size_t count = std::min(kJoinedBatchRows, rows_.order.size() - next_);
    const std::span<const uint32_t> rows = std::span(rows_.order).subspan(next_, count);
    size_t numbered_source = kNoSource;  // neighboring columns are mostly of one source
    std::vector<uint32_t> numbers;
    bool has_gaps = false;
    bool is_range = false;
    for (size_t i = 0; i < outputs_.size(); ++i) {
      const auto [source, column] = outputs_[i];
      ColumnVector& values = batch->mutable_column(i);
      if (source == kNoSource) {
        values.AppendSelected(rows_.computed[i], rows);
        continue;
      }
      if (std::exchange(numbered_source, source) != source) {
        numbers.resize(count);
        for (size_t r = 0; r < count; ++r) {
          numbers[r] = rows_.numbers[rows[r] * rows_.sources.size() + source];
        }
        has_gaps = std::ranges::count(numbers, kNoPartner) > 0;
        const auto jumps = [](uint32_t a, uint32_t b) { return b != a + 1; };
        is_range = count > 0 && std::ranges::adjacent_find(numbers, jumps) == numbers.end();
      }
      const SourceRows& from = rows_.sources[source];
      if (has_gaps) {
        for (const uint32_t number : numbers) values.Append(from.at(column, number));
      } else if (is_range) {
        values.AppendRange(from.column(column), numbers.front(), count);
      } else {
        values.AppendSelected(from.column(column), numbers);
      }
    }
    batch->SetNumRows(count);
    next_ += count;
    return count > 0;
  }

 private:
  std::vector<JoinColumn> outputs_;
  std::vector<PhysicalType> types_;
  JoinedRows rows_;
  size_t next_ = 0;
};

class JoinQuery : public GeneralQuery {
 public:
  JoinQuery(JoinPlan plan, std::shared_ptr<KeptJoin> kept)
      : plan_(std::move(plan)), kept_(std::move(kept)) {}
  ~JoinQuery() override {
    if (kept_ != nullptr) kept_->Keep(std::move(plan_));
  }

  std::span<const ResultColumn> columns() const override { return plan_.columns; }
  std::span<const Oid> parameters() const override { return plan_.parameters; }

  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const override {
    const CancellationScope scope(std::move(cancelled));
    VARVE_ASSIGN_OR_RETURN(JoinedRows rows, Run(parameters, nullptr));
    return std::make_unique<JoinedReader>(plan_, std::move(rows));
  }

  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    std::vector<std::string> lines = {"Native join of these scans"};
    VARVE_RETURN_IF_ERROR(Run(parameters, &lines).status());
    for (const JoinPlan::Constant& constant : plan_.constants) {
      if (constant.subquery == nullptr) continue;
      VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> inner,
                             constant.subquery->Explain(parameters));
      lines.emplace_back("Subquery:");
      for (const std::string& line : inner) lines.push_back(StrCat("  ", line));
    }
    return lines;
  }

 private:
  absl::StatusOr<JoinedRows> Run(const Row& parameters,
                                 std::vector<std::string>* explanation) const {
    VARVE_ASSIGN_OR_RETURN(const Row constants, EvaluateConstants(plan_, &parameters));
    JoinedRows rows;
    VARVE_ASSIGN_OR_RETURN(rows.sources, LoadSources(plan_, parameters, constants, explanation));
    VARVE_RETURN_IF_ERROR(Joiner(plan_, constants, &rows).Run());
    return rows;
  }

  JoinPlan plan_;
  std::shared_ptr<KeptJoin> kept_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanJoin(const PgQuery__SelectStmt& select,
                                                       const JoinContext& context,
                                                       std::span<const Oid> parameter_types,
                                                       const std::shared_ptr<KeptJoin>& kept) {
  std::optional<JoinPlan> plan;
  if (kept != nullptr) {
    VARVE_ASSIGN_OR_RETURN(plan, kept->Take(select, context, parameter_types));
  }
  if (!plan.has_value()) {
    VARVE_ASSIGN_OR_RETURN(plan, MakeJoinPlan(select, context, parameter_types));
  }
  if (!plan.has_value()) return nullptr;
  return std::make_unique<JoinQuery>(*std::move(plan), kept);
}

}  // namespace varve::sql
