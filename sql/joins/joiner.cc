#include "sql/joins/joiner.h"

#include <algorithm>
#include <cassert>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/joins/aggregation.h"
#include "sql/joins/batch_evaluator.h"
#include "sql/limits/cancellation.h"

namespace varve::sql {
namespace {

constexpr size_t kMostHeldBytes = size_t{64} << 20;
// Row numbers beyond those of one partner for each row.
constexpr size_t kMostExtraNumbers = size_t{4} << 20;
constexpr size_t kJoinedBatchRows = 8192;

// What one batch of the first source adds to the result.
struct ResultPart {
  ColumnBatch first_source;
  JoinedBatch joined;
  std::vector<std::shared_ptr<ColumnVector>> computed;  // by output; null for a stored column
  Selection order;                                      // of the joined rows that are returned
};

bool IsStoredColumn(const JoinExpression& output) {
  return output.kind == JoinExpression::Kind::kColumn;
}

bool SelectsAll(std::span<const uint32_t> rows, size_t count) {
  uint32_t differences = 0;
  for (uint32_t i = 0; i < rows.size(); ++i) differences |= rows[i] ^ i;
  return rows.size() == count && differences == 0;
}

// Equal rows keep their order.
void SortByKey(const JoinPlan::Order& by, const SelectedValues& keys, Selection* order) {
  const auto middle = std::stable_partition(
      order->begin(), order->end(), [&](uint32_t i) { return keys.is_null(i) == by.nulls_first; });
  const std::span<uint32_t> rows =
      by.nulls_first ? std::span(middle, order->end()) : std::span(order->begin(), middle);
  if (keys.column->type() != PhysicalType::kInt64) {
    const ValueOrder precedes = by.descending ? ValueOrder::kGreater : ValueOrder::kLess;
    std::ranges::stable_sort(rows, [&](uint32_t a, uint32_t b) {
      return OrderOfValues(by.expression.type.oid, keys.at(a), keys.at(b)) == precedes;
    });
    return;
  }
  using Keyed = std::pair<int64_t, uint32_t>;
  std::vector<Keyed> keyed;
  keyed.reserve(rows.size());
  for (const uint32_t i : rows)
    keyed.emplace_back(by.descending ? ~keys.int64_at(i) : keys.int64_at(i), i);
  const auto precedes = [](const Keyed& a, const Keyed& b) { return a.first < b.first; };
  if (std::ranges::is_sorted(keyed, precedes)) return;
  std::ranges::stable_sort(keyed, precedes);
  std::ranges::transform(keyed, rows.begin(), &Keyed::second);
}

class JoinedReader : public BatchReader {
 public:
  JoinedReader(const JoinPlan& plan, std::vector<SourceRows> sources, std::deque<ResultPart> parts)
      : sources_(std::move(sources)), parts_(std::move(parts)) {
    for (const JoinExpression& output : plan.outputs) {
      types_.push_back(PhysicalOf(output.type));
      outputs_.push_back(IsStoredColumn(output) ? output.column : JoinColumn{.source = kNoSource});
    }
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    if (parts_.empty()) return false;
    const ResultPart& part = parts_.front();
    const size_t count = std::min(kJoinedBatchRows, part.order.size() - next_);
    const std::span<const uint32_t> rows = std::span(part.order).subspan(next_, count);
    for (size_t source = 0; source < sources_.size(); ++source) Pass(part, source, rows, batch);
    for (size_t i = 0; i < outputs_.size(); ++i) {
      if (part.computed[i] == nullptr) continue;
      if (SelectsAll(rows, part.joined.size)) {
        batch->ShareColumn(i, part.computed[i]);
      } else {
        batch->mutable_column(i).AppendSelected(*part.computed[i], rows);
      }
    }
    batch->SetNumRows(count);
    next_ = (next_ + count) % part.order.size();
    if (next_ == 0) parts_.pop_front();
    return true;
  }

 private:
  // The outputs that are columns of the source.
  void Pass(const ResultPart& part, size_t source, std::span<const uint32_t> rows,
            ColumnBatch* batch) const {
    if (std::ranges::count(outputs_, source, &JoinColumn::source) == 0) return;
    const ColumnBatch& from = source == 0 ? part.first_source : sources_[source].batch;
    SelectedValues values{.rows = Gather(part.joined.rows[source], rows)};
    const bool is_whole = SelectsAll(values.rows, from.num_rows());
    for (size_t i = 0; i < outputs_.size(); ++i) {
      if (outputs_[i].source != source) continue;
      const size_t slot = sources_[source].slot_of[outputs_[i].column];
      if (is_whole && from.shared_column(slot) != nullptr) {
        batch->ShareColumn(i, from.shared_column(slot));
      } else {
        values.column = &from.column(slot);
        values.AppendTo(&batch->mutable_column(i));
      }
    }
  }

  std::vector<JoinColumn> outputs_;
  std::vector<PhysicalType> types_;
  const std::vector<SourceRows> sources_;
  std::deque<ResultPart> parts_;  // none is empty
  size_t next_ = 0;               // in the first one's order
};

class Joiner {
 public:
  Joiner(const JoinPlan& plan, const Row& constants, std::vector<SourceRows> sources)
      : plan_(plan),
        sources_(std::move(sources)),
        evaluator_(plan, constants, sources_),
        aggregation_(&plan),
        offset_(CountOf(plan.offset).value_or(0)),
        limit_(CountOf(plan.limit).value_or(INT64_MAX)) {}

  absl::StatusOr<std::unique_ptr<BatchReader>> Run(std::vector<ColumnBatch> batches) && {
    assert(plan_.order.empty() || batches.size() <= 1);
    if (offset_ < 0 || limit_ < 0) return LeaveToGeneralEngine("a count is negative");
    if (sources_.empty()) VARVE_RETURN_IF_ERROR(Add({.size = 1}));
    for (ColumnBatch& batch : batches) {
      JoinedBatch joined{.size = batch.num_rows(), .rows = {SelectAll(batch.num_rows())}};
      joined.rows.resize(sources_.size());
      sources_.front().batch = std::move(batch);
      VARVE_RETURN_IF_ERROR(Add(std::move(joined)));
    }
    if (!plan_.aggregates.empty()) {
      const Row aggregates = aggregation_.Results();
      evaluator_.by_row().SetAggregates(&aggregates);
      const absl::Status added = AddResult({.size = 1});
      evaluator_.by_row().SetAggregates(nullptr);
      VARVE_RETURN_IF_ERROR(added);
    }
    VARVE_RETURN_IF_ERROR(Hold(0));
    return std::make_unique<JoinedReader>(plan_, std::move(sources_), std::move(parts_));
  }

 private:
  std::optional<int64_t> CountOf(const std::optional<JoinExpression>& clause) {
    std::string scratch;
    const Datum count =
        clause.has_value() ? evaluator_.by_row().ValueOf(*clause, &scratch) : Datum();
    return count.is_null() ? std::nullopt : std::optional(count.int64_value());
  }

  // Counts the bytes, and tells whether the join can go on.
  absl::Status Hold(size_t bytes) {
    held_bytes_ += bytes;
    if (held_bytes_ > kMostHeldBytes) return LeaveToGeneralEngine("its result is too large");
    if (evaluator_.by_row().has_failed()) return LeaveToGeneralEngine("an expression fails");
    return CheckCancellation();
  }

  Selection Matching(std::span<const JoinExpression> conditions, const JoinedBatch& joined) {
    Selection selection = SelectAll(joined.size);
    for (const JoinExpression& one : conditions) evaluator_.Filter(one, joined, &selection);
    return selection;
  }

  absl::Status Add(JoinedBatch joined) {
    for (size_t source = 1; source < sources_.size(); ++source) {
      if (plan_.sources[source].role == JoinSource::Role::kMember) continue;
      VARVE_RETURN_IF_ERROR(Extend(source, &joined));
    }
    if (!plan_.conditions.empty()) joined = joined.Select(Matching(plan_.conditions, joined));
    if (plan_.aggregates.empty()) return AddResult(std::move(joined));
    return Hold(aggregation_.Add(joined, kMostHeldBytes, &evaluator_));
  }

  absl::Status Extend(size_t source, JoinedBatch* joined) {
    Selection outer;  // with `inner`: the pairs that match
    Selection inner;
    PartnerSearch partners = evaluator_.PartnersIn(source, *joined);
    const size_t most = joined->size + (kMostExtraNumbers - extra_numbers_) / sources_.size();
    for (uint32_t i = 0; i < joined->size; ++i) {
      partners.ForEach(i, [&](uint32_t row) {
        outer.push_back(i);
        inner.push_back(row);
        return true;
      });
      if (outer.size() > most) return LeaveToGeneralEngine("it has too many rows");
    }
    extra_numbers_ += (outer.size() - std::min(outer.size(), joined->size)) * sources_.size();
    const auto pair_up = [&] {
      JoinedBatch pairs = joined->Select(outer);
      pairs.rows[source] = inner;
      return pairs;
    };
    if (const std::vector<JoinExpression>& on = plan_.sources[source].on; !on.empty()) {
      const Selection matching = Matching(on, pair_up());
      outer = Gather(outer, matching);
      inner = Gather(inner, matching);
    }
    if (plan_.sources[source].role == JoinSource::Role::kLeft)
      AddUnmatched(joined->size, &outer, &inner);
    *joined = pair_up();
    return Hold(0);
  }

  static void AddUnmatched(size_t rows, Selection* outer, Selection* inner) {
    const Selection matched = std::exchange(*outer, Selection(rows + inner->size()));
    const Selection partners = std::exchange(*inner, Selection(outer->size(), kNoPartner));
    size_t size = 0;
    uint32_t next = 0;
    for (size_t i = 0; i < matched.size(); ++i) {
      while (next < matched[i]) (*outer)[size++] = next++;
      (*outer)[size] = matched[i];
      (*inner)[size++] = partners[i];
      next = matched[i] + 1;
    }
    while (next < rows) (*outer)[size++] = next++;
    outer->resize(size);
    inner->resize(size);
  }

  // Requires: the outputs are integers and texts.
  absl::StatusOr<Selection> FindNewResults(const JoinedBatch& joined) {
    std::vector<SelectedValues> outputs;
    outputs.reserve(plan_.outputs.size());
    for (const JoinExpression& output : plan_.outputs)
      outputs.push_back(evaluator_.ValuesOf(output, joined));
    Selection selection;
    for (uint32_t i = 0; i < joined.size; ++i) {
      std::string key;
      for (const SelectedValues& values : outputs) {
        const Datum value = values.at(i);
        if (value.is_null()) {
          key += ';';
        } else if (value.physical() == PhysicalType::kBytes) {
          StrAppend(&key, value.bytes().size(), ":", value.bytes());
        } else {
          StrAppend(&key, value.int64_value(), ",");
        }
      }
      if (!distinct_.insert(key).second) continue;
      VARVE_RETURN_IF_ERROR(Hold(sizeof(std::string) + key.size()));
      selection.push_back(i);
    }
    return selection;
  }

  // In slices, because a long text may be repeated for many rows.
  absl::StatusOr<std::shared_ptr<ColumnVector>> Compute(const JoinExpression& expression,
                                                        const JoinedBatch& joined) {
    constexpr size_t kSliceRows = 4096;
    auto values = std::make_shared<ColumnVector>(PhysicalOf(expression.type));
    const Selection all = SelectAll(joined.size);
    for (size_t first = 0; first < all.size(); first += kSliceRows) {
      const auto slice = std::span(all).subspan(first, std::min(kSliceRows, all.size() - first));
      const size_t before = BytesOfColumn(*values);
      evaluator_.ValuesOf(expression, joined.Select(slice)).AppendTo(values.get());
      VARVE_RETURN_IF_ERROR(Hold(BytesOfColumn(*values) - before));
    }
    return values;
  }

  absl::Status AddResult(JoinedBatch joined) {
    if (plan_.is_distinct) {
      VARVE_ASSIGN_OR_RETURN(const Selection distinct, FindNewResults(joined));
      joined = joined.Select(distinct);
    }
    ResultPart part{.order = SelectAll(joined.size)};
    for (const JoinExpression& output : plan_.outputs) {
      VARVE_ASSIGN_OR_RETURN(part.computed.emplace_back(),
                             IsStoredColumn(output) ? nullptr : Compute(output, joined));
    }
    for (size_t i = plan_.order.size(); i-- > 0;) {
      VARVE_ASSIGN_OR_RETURN(const auto keys, Compute(plan_.order[i].expression, joined));
      SortByKey(plan_.order[i], {.column = keys.get(), .rows = SelectAll(joined.size)},
                &part.order);
    }
    const int64_t skipped = std::min<int64_t>(offset_, std::ssize(part.order));
    part.order.erase(part.order.begin(), part.order.begin() + skipped);
    part.order.resize(std::min<int64_t>(limit_, std::ssize(part.order)));
    offset_ -= skipped;
    limit_ -= std::ssize(part.order);
    if (part.order.empty()) return Hold(0);
    const size_t bytes = joined.size * (sources_.size() + 1) * sizeof(uint32_t);
    part.joined = std::move(joined);
    if (!sources_.empty()) std::swap(part.first_source, sources_.front().batch);
    parts_.push_back(std::move(part));
    return Hold(bytes);
  }

  const JoinPlan& plan_;
  std::vector<SourceRows> sources_;
  BatchEvaluator evaluator_;
  Aggregation aggregation_;
  int64_t offset_;  // what is left of these two
  int64_t limit_;
  std::deque<ResultPart> parts_;
  absl::flat_hash_set<std::string> distinct_;
  size_t held_bytes_ = 0;
  size_t extra_numbers_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<BatchReader>> JoinSources(const JoinPlan& plan, const Row& constants,
                                                         LoadedSources loaded) {
  assert(plan.is_complete);
  return Joiner(plan, constants, std::move(loaded.sources)).Run(std::move(loaded.first_source));
}

}  // namespace varve::sql
