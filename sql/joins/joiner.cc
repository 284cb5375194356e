#include "sql/joins/joiner.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/joins/aggregation.h"
#include "sql/joins/batch_evaluator.h"
#include "sql/joins/join_result.h"
#include "sql/limits/limits.h"

namespace varve::sql {
namespace {

// Row numbers beyond those of one partner for each row.
constexpr size_t kMostExtraNumbers = size_t{4} << 20;
constexpr size_t kLikelyPairs = 16'384;  // of one batch
// A join is streamed only if a row of its first source can give no more rows than this.
constexpr double kMostStreamedFanOut = 32;

class Joiner : public BatchReader {
 public:
  Joiner(std::unique_ptr<JoinRun> run, LoadedSources* loaded)
      : run_(std::move(run)),
        plan_(run_->plan()),
        sources_(std::move(loaded->sources)),
        rest_(std::move(loaded->rest_of_first)),
        merged_(std::move(loaded->merged)),
        evaluator_(plan_, run_->constants(), sources_),
        aggregation_(plan_.aggregates),
        result_(plan_, sources_),
        offset_(CountOf(plan_.offset).value_or(0)),
        limit_(CountOf(plan_.limit).value_or(INT64_MAX)) {
    aggregation_.AddGroup();
    TakeConditions(loaded->pruning);
  }

  absl::Status Start(std::vector<ColumnBatch> batches) {
    if (offset_ < 0 || limit_ < 0) return LeaveToGeneralEngine("a count is negative");
    if (!plan_.order.empty() && !IsInOrder(batches)) ReserveSortKeys();
    if (sources_.empty()) VARVE_RETURN_IF_ERROR(Add({.size = 1}));
    for (ColumnBatch& batch : batches) {
      run_->Release(BytesOfRows(batch));
      VARVE_RETURN_IF_ERROR(AddBatch(std::move(batch)));
    }
    is_streaming_ = merged_ != nullptr || (rest_ != nullptr && MayStream());
    while (rest_ != nullptr && !is_streaming_) VARVE_RETURN_IF_ERROR(AddNextBatch());
    if (!plan_.aggregates.empty()) {
      const ColumnBatch aggregates = aggregation_.Results();
      evaluator_.by_row().SetAggregates(&aggregates);
      const absl::Status added = AddResult({.size = 1});
      evaluator_.by_row().SetAggregates(nullptr);
      VARVE_RETURN_IF_ERROR(added);
    }
    if (!sort_keys_.empty()) result_.Sort(std::exchange(sort_keys_, {}), offset_, limit_);
    return Hold(0);
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    while (result_.empty() && (rest_ != nullptr || merged_ != nullptr) && limit_ > 0) {
      bytes_of_batch_ = 0;
      VARVE_RETURN_IF_ERROR(AddNextBatch());
    }
    return result_.Next(batch);
  }

 private:
  struct Condition {
    const JoinExpression* expression = nullptr;
    bool is_judged = false;  // it is true for all files but the undecided ones
  };

  void TakeConditions(const std::optional<FilePruning>& pruning) {
    if (pruning.has_value()) {
      file_id_ = pruning->file_id;
      undecided_.Add(pruning->undecided);
    }
    for (const JoinExpression& condition : plan_.conditions) {
      const auto is_read = [&](size_t source) { return condition.Reads(source); };
      const bool is_judged =
          pruning.has_value() && std::ranges::any_of(pruning->statistics, is_read);
      if (!is_judged || !undecided_.empty()) conditions_.push_back({&condition, is_judged});
    }
  }

  // Whether the first source comes in the result's order, which joins keep.
  bool IsInOrder(std::span<const ColumnBatch> batches) const {
    const JoinOrder& by = plan_.order.front();
    if (rest_ != nullptr || plan_.order.size() > 1 || by.descending ||
        PhysicalOf(by.expression.type) != PhysicalType::kInt64 ||
        by.expression.kind != JoinExpression::Kind::kColumn || by.expression.column.source != 0) {
      return false;
    }
    const size_t slot = sources_.front().slot_of[by.expression.column.column];
    ColumnVector keys(PhysicalType::kInt64);
    for (const ColumnBatch& batch : batches)
      keys.AppendRange(batch.column(slot), 0, batch.num_rows());
    return !keys.HasNull() && std::ranges::is_sorted(keys.int64s());
  }

  void ReserveSortKeys() {
    size_t likely_rows = 0;
    for (const SourceRows& rows : sources_) likely_rows = std::max(likely_rows, rows.index.size());
    for (const JoinOrder& by : plan_.order)
      sort_keys_.emplace_back(PhysicalOf(by.expression.type)).Reserve(likely_rows, 0);
  }

  bool MayStream() const {
    bool may_raise = std::ranges::any_of(plan_.sources.front().filters, &JoinExpression::MayRaise,
                                         &JoinSource::Filter::expression);
    for (const Condition& condition : conditions_) may_raise |= condition.expression->MayRaise();
    double fan_out = 1;
    for (const SourceRows& rows : sources_)
      fan_out *= std::max(static_cast<double>(rows.index.most_partners()), 1.0);
    return !may_raise && fan_out <= kMostStreamedFanOut && plan_.order.empty() && plan_.MayStream();
  }

  absl::Status AddNextBatch() {
    ColumnBatch batch;
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, merged_ != nullptr
                                                    ? merged_->Next(&batch, &sources_.back())
                                                    : rest_->Next());
    if (has_rows)
      return merged_ != nullptr ? AddBatch(std::move(batch)) : AddBatch(rest_->current().batch);
    rest_.reset();
    merged_.reset();
    return absl::OkStatus();
  }

  absl::Status AddBatch(ColumnBatch batch) {
    JoinedBatch joined{.size = batch.num_rows(), .rows = std::vector<Selection>(sources_.size())};
    joined.rows.front() = SelectAll(joined.size);
    sources_.front().batch = std::move(batch);
    return Add(std::move(joined));
  }

  std::optional<int64_t> CountOf(const std::optional<JoinExpression>& clause) {
    std::string scratch;
    const Datum count =
        clause.has_value() ? evaluator_.by_row().ValueOf(*clause, &scratch) : Datum();
    return count.is_null() ? std::nullopt : std::optional(count.int64_value());
  }

  // Counts the bytes, and tells whether the join can go on.
  absl::Status Hold(size_t bytes) {
    if (is_streaming_) {
      assert(!evaluator_.by_row().has_failed());
      bytes_of_batch_ += bytes;
      return bytes_of_batch_ <= std::max<size_t>(QueryMemoryLimit(), kOwnJoinBytes)
                 ? absl::OkStatus()
                 : absl::ResourceExhaustedError(
                       "out of memory: the rows of the result are too long");
    }
    if (evaluator_.by_row().has_failed()) return LeaveToGeneralEngine("an expression fails");
    return run_->Hold(bytes);
  }

  void ApplyConditions(JoinedBatch* joined) {
    Selection selection = SelectAll(joined->size);
    for (const auto& [condition, is_judged] : conditions_) {
      if (!is_judged) {
        evaluator_.Filter(*condition, *joined, &selection);
        continue;
      }
      const std::span<const int64_t> ids =
          sources_[file_id_.source].column(file_id_.column).int64s();
      Selection open;
      Selection decided;
      for (const uint32_t i : selection)
        (undecided_.Contains(ids[joined->rows[file_id_.source][i]]) ? open : decided).push_back(i);
      evaluator_.Filter(*condition, *joined, &open);
      selection.erase(std::ranges::merge(open, decided, selection.begin()).out, selection.end());
    }
    if (selection.size() < joined->size) *joined = joined->Select(selection);
  }

  Selection Matching(std::span<const JoinExpression> conditions, const JoinedBatch& joined) {
    Selection selection = SelectAll(joined.size);
    for (const JoinExpression& one : conditions) evaluator_.Filter(one, joined, &selection);
    return selection;
  }

  absl::Status Add(JoinedBatch joined) {
    for (size_t source = 1; source < sources_.size(); ++source) {
      if (plan_.sources[source].role == JoinSource::Role::kMember) continue;
      if (sources_[source].index.most_partners() <= 1 && plan_.sources[source].on.empty()) {
        LookUp(source, &joined);
      } else {
        VARVE_RETURN_IF_ERROR(Extend(source, &joined));
      }
    }
    if (!conditions_.empty()) ApplyConditions(&joined);
    if (plan_.aggregates.empty()) return AddResult(std::move(joined));
    const Aggregation::Run all{.size = static_cast<uint32_t>(joined.size)};
    return aggregation_.Add(joined, {&all, 1}, &evaluator_, run_.get());
  }

  // As Extend, where no row has a second partner.
  void LookUp(size_t source, JoinedBatch* joined) {
    Selection& rows = joined->rows[source];
    rows.assign(joined->size, kNoPartner);
    if (!sources_[source].index.empty()) evaluator_.PartnersIn(source, *joined).FindFirst(rows);
    if (plan_.sources[source].role == JoinSource::Role::kLeft) return;
    Selection matched = SelectAll(rows.size());
    if (std::erase_if(matched, [&](uint32_t i) { return rows[i] == kNoPartner; }) > 0)
      *joined = joined->Select(matched);
  }

  absl::Status Extend(size_t source, JoinedBatch* joined) {
    Selection outer;  // with `inner`: the pairs that match
    Selection inner;
    inner.reserve(std::max(joined->size, std::min(sources_[source].index.size(), kLikelyPairs)));
    outer.reserve(inner.capacity());
    PartnerSearch partners = evaluator_.PartnersIn(source, *joined);
    const size_t most = is_streaming_
                            ? SIZE_MAX
                            : joined->size + (kMostExtraNumbers - extra_numbers_) / sources_.size();
    for (uint32_t i = 0; i < joined->size; ++i) {
      partners.ForEach(i, [&](uint32_t row) {
        inner.push_back(row);
        return true;
      });
      outer.resize(inner.size(), i);
      if (outer.size() > most) return LeaveToGeneralEngine("it has too many rows");
    }
    extra_numbers_ += (outer.size() - std::min(outer.size(), joined->size)) * sources_.size();
    const auto pair_up = [&](Selection partners_of_outer) {
      JoinedBatch pairs = joined->Select(outer);
      pairs.rows[source] = std::move(partners_of_outer);
      return pairs;
    };
    if (const JoinSource& right = plan_.sources[source];
        !right.on.empty() || !right.preference.empty()) {
      Selection matching = Matching(right.on, pair_up(inner));
      if (!right.preference.empty()) {  // its rows are in that order
        const auto is_same = [&](uint32_t a, uint32_t b) { return outer[a] == outer[b]; };
        matching.erase(std::unique(matching.begin(), matching.end(), is_same), matching.end());
      }
      outer = Gather(outer, matching);
      inner = Gather(inner, matching);
    }
    if (plan_.sources[source].role == JoinSource::Role::kLeft)
      AddUnmatched(joined->size, &outer, &inner);
    *joined = pair_up(std::move(inner));
    return Hold(0);
  }

  static void AddUnmatched(size_t rows, Selection* outer, Selection* inner) {
    uint32_t with_partner = outer->empty() ? 0 : 1;
    for (size_t i = 1; i < outer->size(); ++i)
      with_partner += (*outer)[i] != (*outer)[i - 1] ? 1 : 0;
    if (with_partner == rows) return;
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
  absl::Status Compute(const JoinExpression& expression, const JoinedBatch& joined,
                       ColumnVector* values) {
    constexpr size_t kSliceRows = 8192;  // a pack
    if (joined.size == 0) return absl::OkStatus();
    const bool is_short =
        expression.kind == JoinExpression::Kind::kColumn && values->type() != PhysicalType::kBytes;
    if (is_short || joined.size <= kSliceRows) {
      const size_t before = BytesOfColumn(*values);
      evaluator_.ValuesOf(expression, joined).AppendTo(values);
      return Hold(BytesOfColumn(*values) - before);
    }
    const Selection all = SelectAll(joined.size);
    for (size_t first = 0; first < all.size(); first += kSliceRows) {
      const auto slice = std::span(all).subspan(first, std::min(kSliceRows, all.size() - first));
      VARVE_RETURN_IF_ERROR(Compute(expression, joined.Select(slice), values));
    }
    return absl::OkStatus();
  }

  // Rows before the offset are computed too, since their errors count.
  void ApplyLimit(ResultPart* part) {
    const auto size = static_cast<int64_t>(part->joined.size);
    const int64_t skipped = std::min(offset_, size);
    const int64_t kept = std::min(limit_, size - skipped);
    offset_ -= skipped;
    limit_ -= kept;
    if (kept == size) return;
    const Selection all = SelectAll(size);
    const std::span<const uint32_t> rows = std::span(all).subspan(skipped, kept);
    part->joined = part->joined.Select(rows);
    for (const std::shared_ptr<ColumnVector>& values : part->computed) {
      if (values != nullptr) values->Select(rows);
    }
  }

  absl::Status AddResult(JoinedBatch joined) {
    if (plan_.is_distinct) {
      VARVE_ASSIGN_OR_RETURN(const Selection distinct, FindNewResults(joined));
      joined = joined.Select(distinct);
    }
    ResultPart part{.joined = std::move(joined)};
    for (const JoinExpression& output : plan_.outputs) {
      std::shared_ptr<ColumnVector>& values = part.computed.emplace_back();
      if (output.kind == JoinExpression::Kind::kColumn) continue;
      values = std::make_shared<ColumnVector>(PhysicalOf(output.type));
      VARVE_RETURN_IF_ERROR(Compute(output, part.joined, values.get()));
    }
    for (size_t i = 0; i < sort_keys_.size(); ++i)
      VARVE_RETURN_IF_ERROR(Compute(plan_.order[i].expression, part.joined, &sort_keys_[i]));
    if (sort_keys_.empty()) ApplyLimit(&part);
    if (part.joined.size == 0) return Hold(0);
    if (!sources_.empty()) std::swap(part.first_source, sources_.front().batch);
    constexpr size_t kNumbersToSort = 5;
    const size_t bytes = BytesOfRows(part.first_source) +
                         part.joined.size * (sources_.size() + kNumbersToSort) * sizeof(uint32_t);
    result_.Add(std::move(part));
    return Hold(bytes);
  }

  const std::unique_ptr<JoinRun> run_;
  const JoinPlan& plan_;
  std::vector<SourceRows> sources_;
  std::unique_ptr<FilteredScan> rest_;  // of the first source; null at its end
  std::unique_ptr<MergeInput> merged_;  // in place of both sources; null at its end
  BatchEvaluator evaluator_;
  std::vector<Condition> conditions_;
  JoinColumn file_id_;
  IdSet undecided_;
  Aggregation aggregation_;
  JoinResult result_;
  std::vector<ColumnVector> sort_keys_;
  int64_t offset_;  // what is left of these two
  int64_t limit_;
  absl::flat_hash_set<std::string> distinct_;
  size_t extra_numbers_ = 0;
  bool is_streaming_ = false;
  size_t bytes_of_batch_ = 0;  // while it is
};

}  // namespace

absl::StatusOr<std::unique_ptr<BatchReader>> JoinSources(std::unique_ptr<JoinRun> run,
                                                         LoadedSources loaded) {
  assert(run->plan().is_complete);
  auto joiner = std::make_unique<Joiner>(std::move(run), &loaded);
  VARVE_RETURN_IF_ERROR(joiner->Start(std::move(loaded.first_source)));
  return joiner;
}

}  // namespace varve::sql
