#include "lake/pruning/statistics_condition.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <numeric>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/scan_path.h"
#include "lake/pruning/key_order.h"
#include "relations/relation_directory.h"
#include "tiers/bound_texts.h"
#include "tiers/columnar_format.h"
#include "tiers/statistics_keys.h"

namespace varve {
namespace {

using ConditionKind = StatisticsCondition::Kind;

constexpr Outcomes OutcomesIf(bool holds, Outcomes outcomes) {
  return holds ? outcomes : 0;
}

constexpr Outcomes Negation(Outcomes a) {
  using namespace outcome;  // NOLINT(google-build-using-namespace)
  return (a & (kNull | kError)) | OutcomesIf((a & kTrue) != 0, kFalse) |
         OutcomesIf((a & kFalse) != 0, kTrue);
}

constexpr Outcomes Conjunction(Outcomes a, Outcomes b) {
  using namespace outcome;  // NOLINT(google-build-using-namespace)
  const Outcomes after_null = (b & ~kTrue) | OutcomesIf((b & kTrue) != 0, kNull);
  return (a & (kFalse | kError)) | OutcomesIf((a & kTrue) != 0, b) |
         OutcomesIf((a & kNull) != 0, after_null);
}

// The outcomes so far and those of the next operand, combined.
using OutcomeTable = std::array<std::array<Outcomes, outcome::kAny + 1>, outcome::kAny + 1>;

template <typename Combine>
constexpr OutcomeTable Tabulate(Combine combine) {
  OutcomeTable table{};
  for (Outcomes a = 0; a <= outcome::kAny; ++a) {
    for (Outcomes b = 0; b <= outcome::kAny; ++b) table[a][b] = combine(a, b);
  }
  return table;
}

const OutcomeTable& TableOfOperator(ConditionKind kind) {
  static constexpr OutcomeTable kAnd = Tabulate(Conjunction);
  static constexpr OutcomeTable kOr = Tabulate(
      [](Outcomes a, Outcomes b) { return Negation(Conjunction(Negation(a), Negation(b))); });
  static constexpr OutcomeTable kNot = Tabulate([](Outcomes, Outcomes b) { return Negation(b); });
  static constexpr OutcomeTable kIsTrue = Tabulate([](Outcomes, Outcomes b) -> Outcomes {
    return (b & ~outcome::kNull) | OutcomesIf((b & outcome::kNull) != 0, outcome::kFalse);
  });
  switch (kind) {
    case ConditionKind::kAnd: return kAnd;
    case ConditionKind::kOr: return kOr;
    case ConditionKind::kNot: return kNot;
    default: return kIsTrue;
  }
}

// What an operator starts from, before its first operand.
Outcomes NeutralOf(ConditionKind kind) {
  return kind == ConditionKind::kOr ? outcome::kFalse : outcome::kTrue;
}

bool IsLeaf(const StatisticsCondition& condition) {
  return condition.kind == ConditionKind::kIsNull || condition.kind == ConditionKind::kCompare;
}

Outcomes OutcomeOfValue(const StatisticsCondition& leaf, const Datum& value) {
  if (leaf.kind == ConditionKind::kCompare) return OutcomeOf(leaf.order(value), leaf.op);
  return value.is_null() ? outcome::kTrue : outcome::kFalse;
}

// Of `count` texts, by the smallest and the largest. Requires: the comparison keeps their order.
Outcomes OutcomesOfTexts(const StatisticsCondition& comparison, const ColumnVector& texts,
                         size_t first, size_t count) {
  if (std::memchr(texts.nulls().data() + first, 1, count) != nullptr) return outcome::kAny;
  std::string_view low = texts.bytes(first);
  std::string_view high = low;
  for (size_t row = first + 1; row < first + count; ++row) {
    const std::string_view text = texts.bytes(row);
    if (text >= high) {
      high = text;
    } else {
      low = std::min(low, text);
    }
  }
  return OutcomesBetween(comparison.order(Datum::Bytes(low)), comparison.order(Datum::Bytes(high)),
                         comparison.op);
}

void AddColumnsOf(const StatisticsCondition& condition, std::vector<size_t>* columns) {
  if (IsLeaf(condition) && std::ranges::count(*columns, condition.column) == 0) {
    columns->push_back(condition.column);
  }
  for (const StatisticsCondition& operand : condition.operands) AddColumnsOf(operand, columns);
}

// Whether every row has a value between the two bounds.
bool IsClosedRange(const std::optional<PackMinMax>& range) {
  return range.has_value() && !range->has_null && range->has_value && !range->max_is_open;
}

void CompareKeys(std::span<const int128_t> keys, const KeyThresholds thresholds, Comparison op,
                 std::span<Outcomes> outcomes) {
  const std::array by_order = {OutcomeOf(ValueOrder::kLess, op), OutcomeOf(ValueOrder::kEqual, op),
                               OutcomeOf(ValueOrder::kGreater, op)};
  std::ranges::transform(keys, outcomes.begin(), [=](int128_t key) {
    return by_order[static_cast<size_t>(thresholds.OrderOf(key))];
  });
}

// The one value that a column has in all rows of a pack.
std::optional<int64_t> OnlyValueOf(const ColumnarPack& pack, uint32_t column_id) {
  const std::optional<PackMinMax> range = pack.MinMax(column_id);
  if (!IsClosedRange(range) || range->min != range->max) return std::nullopt;
  return range->min.int64_value();
}

// Judges one run of rows after the other. The first column of the request is data_file_id.
class RunJudge {
 public:
  RunJudge(const ScanRequest& request, const StatisticsCondition& condition, FileVerdicts* files)
      : request_(request), condition_(condition), files_(*files) {}

  const JudgedStatistics& counters() const { return counters_; }

  // false: the condition may raise an error.
  absl::StatusOr<bool> Judge(const VersionMerger::Run& run) {
    run_ = run;
    Outcomes all = outcome::kAny;
    const auto matches_none = [&] { return (all & (outcome::kTrue | outcome::kError)) == 0; };
    // Rows of statistics neither begin nor end, and L2 has no markers: all but hidden rows count.
    if (run.pack != nullptr) {
      VARVE_ASSIGN_OR_RETURN(const ColumnarPack::Rows rows, run.pack->RowsInRange());
      run_.from = run.rows.has_value() ? run.rows->front() : rows.from;
      run_.to = run.rows.has_value() ? run.rows->back() + 1 : rows.to;
      all = OfPack(condition_);
      const bool is_excluded = matches_none() && TryExcludePack();
      VARVE_ASSIGN_OR_RETURN(const bool is_needed, is_excluded ? false : MayDescribeFile());
      if (!is_needed && (all & outcome::kError) == 0) {
        ++counters_.packs_skipped;
        return true;
      }
    }
    const bool is_decided = all == outcome::kTrue || matches_none();
    if (run.pack != nullptr) ++(is_decided ? counters_.packs_skipped : counters_.packs_read);
    verdicts_.assign(run_.to - run_.from, all == outcome::kTrue ? kPasses : kNoMatch);
    if (!is_decided) {
      VARVE_ASSIGN_OR_RETURN(const std::vector<Outcomes> outcomes, OfRows(condition_));
      for (size_t i = 0; i < outcomes.size(); ++i) {
        if ((outcomes[i] & outcome::kError) != 0 && !IsErased(run_.from + i)) return false;
        if ((outcomes[i] & outcome::kTrue) != 0)
          verdicts_[i] = outcomes[i] == outcome::kTrue ? kPasses : kMayMatch;
      }
    }
    VARVE_RETURN_IF_ERROR(AddVerdicts());
    return true;
  }

 private:
  bool IsErased(size_t row) const {
    return run_.pack == nullptr ? run_.block->is_erased(row)
                                : std::ranges::binary_search(run_.pack->hidden_rows(), row);
  }

  // Valid until the next run.
  absl::StatusOr<const ColumnVector*> ColumnAt(size_t slot) const {
    if (run_.pack == nullptr) return &run_.block->columns.column(slot);
    VARVE_ASSIGN_OR_RETURN(const auto column, run_.pack->ReadWholeColumn(slot));
    return column.get();
  }

  // Another column may have ruled out all files of the run.
  absl::StatusOr<bool> MayDescribeFile() {
    if (run_.from == run_.to) return false;
    VARVE_ASSIGN_OR_RETURN(const ColumnVector* const ids, ColumnAt(0));
    const size_t last = run_.to - 1;
    return ids->is_null(run_.from) || ids->is_null(last) ||
           files_.HasFileIn(ids->int64s()[run_.from], ids->int64s()[last]);
  }

  // For a pack without a match. false: its rows must be added one by one.
  bool TryExcludePack() {
    ColumnarPack& pack = *run_.pack;
    if (run_.to - run_.from != pack.bounds().rows || !pack.hidden_rows().empty()) return false;
    const std::optional<PackMinMax> range =
        pack.MinMax(SlotOfColumn(*request_.relation, request_.columns.front()).column_id());
    if (!IsClosedRange(range)) return false;
    const IdPack ids{.identity = pack.identity(),
                     .first = range->min.int64_value(),
                     .last = range->max.int64_value(),
                     .read = [&] { return pack.ReadWholeColumn(0).value_or(nullptr); }};
    if (last_file_ == ids.first || !files_.TryExclude(ids)) return false;
    last_file_ = ids.last;
    return true;
  }

  absl::Status AddVerdicts() {
    VARVE_ASSIGN_OR_RETURN(const ColumnVector* const column, ColumnAt(0));
    const std::span<const int64_t> ids = column->int64s().subspan(run_.from, verdicts_.size());
    const std::span<const uint8_t> nulls = column->nulls().subspan(run_.from, verdicts_.size());
    const bool has_erased = run_.pack == nullptr;
    if (run_.pack != nullptr) {
      for (const uint32_t row : run_.pack->hidden_rows()) {
        if (row >= run_.from && row < run_.to) verdicts_[row - run_.from] = kSaysNothing;
      }
    }
    // In most packs each row is of another file, which is quicker to check than to act on.
    const bool is_regular = !has_erased && !ids.empty() && run_.pack->hidden_rows().empty() &&
                            std::memchr(nulls.data(), 1, nulls.size()) == nullptr &&
                            last_file_ != ids.front() &&
                            std::ranges::adjacent_find(ids) == ids.end();
    std::optional<int64_t> last = is_regular ? ids.back() : last_file_;
    for (size_t i = 0; i < ids.size() && !is_regular; ++i) {
      if (nulls[i] != 0 || verdicts_[i] == kSaysNothing ||
          (has_erased && IsErased(run_.from + i))) {
        verdicts_[i] = kSaysNothing;
        continue;
      }
      // A query may combine two rows of a file, and the condition speaks of one.
      if (last == ids[i]) verdicts_[i] = kRepeated;
      last = ids[i];
    }
    last_file_ = last;
    files_.Add(ids, verdicts_);
    return absl::OkStatus();
  }

  // --- A whole pack, by its smallest and largest values ---

  Outcomes OfPack(const StatisticsCondition& condition) {
    if (condition.kind == ConditionKind::kConstant) return condition.outcomes;
    if (IsLeaf(condition)) {
      const std::optional<BoundSide> side = BoundSideOf(*request_.relation, condition.column);
      return side.has_value() ? OfPackOfBounds(condition, *side) : OfPackOfValues(condition);
    }
    Outcomes outcomes = NeutralOf(condition.kind);
    for (const StatisticsCondition& operand : condition.operands) {
      outcomes = TableOfOperator(condition.kind)[outcomes][OfPack(operand)];
    }
    return outcomes;
  }

  Outcomes OfPackOfValues(const StatisticsCondition& leaf) const {
    const RelationSchema& relation = *request_.relation;
    const std::optional<PackMinMax> range =
        run_.pack->MinMax(SlotOfColumn(relation, leaf.column).column_id());
    if (!range.has_value() || range->max_is_open) return outcome::kAny;
    const Outcomes of_nulls = range->has_null ? OutcomeOfValue(leaf, Datum()) : 0;
    if (!range->has_value) return of_nulls;
    if (leaf.kind == ConditionKind::kIsNull) return of_nulls | outcome::kFalse;
    if (!leaf.keeps_order(relation.columns.column(leaf.column).type)) return outcome::kAny;
    return of_nulls | OutcomesBetween(leaf.order(range->min), leaf.order(range->max), leaf.op);
  }

  Outcomes OfPackOfBounds(const StatisticsCondition& leaf, BoundSide side) {
    const std::optional<PackMinMax> keys = run_.pack->MinMax(KeyColumnOf(side));
    if (!IsClosedRange(keys)) return outcome::kAny;
    if (leaf.kind == ConditionKind::kIsNull) return outcome::kFalse;  // a key is made of a text
    const std::optional<Type> type = TypeOfAllKeys(side);
    if (!type.has_value()) return outcome::kAny;
    return key_outcomes_.try_emplace(&leaf, &leaf)
        .first->second.Of(*type, keys->min.int128_value(), keys->max.int128_value());
  }

  // nullopt unless all texts of the pack are kept as keys of one type.
  std::optional<Type> TypeOfAllKeys(BoundSide side) const {
    const int64_t marks = OnlyValueOf(*run_.pack, kKeyTextsColumn).value_or(0);
    if ((marks & KeyTextMark(side)) == 0) return std::nullopt;
    return TypeOfKeys(OnlyValueOf(*run_.pack, kKeyTypeColumn).value_or(-1));
  }

  // --- Row by row ---

  absl::StatusOr<std::vector<Outcomes>> OfRows(const StatisticsCondition& condition) {
    const size_t count = run_.to - run_.from;
    if (condition.kind == ConditionKind::kConstant) return std::vector(count, condition.outcomes);
    if (run_.pack != nullptr) {
      const Outcomes all = OfPack(condition);
      if (std::has_single_bit(all)) return std::vector(count, all);
    }
    if (IsLeaf(condition)) {
      const std::optional<BoundSide> side = BoundSideOf(*request_.relation, condition.column);
      return side.has_value() && run_.pack != nullptr ? OfRowsOfBounds(condition, *side)
                                                      : OfRowsOfValues(condition);
    }
    const Outcomes neutral = NeutralOf(condition.kind);
    const bool connects =
        condition.kind == ConditionKind::kAnd || condition.kind == ConditionKind::kOr;
    const OutcomeTable& table = TableOfOperator(condition.kind);
    std::vector<Outcomes> outcomes;  // empty: all neutral
    for (const StatisticsCondition& operand : condition.operands) {
      if (connects && run_.pack != nullptr && OfPack(operand) == neutral) continue;
      VARVE_ASSIGN_OR_RETURN(std::vector<Outcomes> next, OfRows(operand));
      if (connects && outcomes.empty()) {
        outcomes = std::move(next);
        continue;
      }
      outcomes.resize(count, neutral);
      std::ranges::transform(outcomes, next, outcomes.begin(),
                             [&table](Outcomes a, Outcomes b) { return table[a][b]; });
    }
    outcomes.resize(count, neutral);
    return outcomes;
  }

  absl::StatusOr<std::vector<Outcomes>> OfRowsOfValues(const StatisticsCondition& leaf) {
    VARVE_ASSIGN_OR_RETURN(const ColumnVector* const values,
                           ColumnAt(request_.slot_of[leaf.column]));
    std::vector<Outcomes> outcomes(run_.to - run_.from);
    const bool compares_texts =
        leaf.kind == ConditionKind::kCompare && values->type() == PhysicalType::kBytes;
    const bool is_ordered = compares_texts && leaf.keeps_order(Type(TypeKind::kVarchar));
    constexpr size_t kBlockRows = 64;
    for (size_t first = 0; first < outcomes.size(); first += kBlockRows) {
      const size_t count = std::min(kBlockRows, outcomes.size() - first);
      const Outcomes all =
          is_ordered ? OutcomesOfTexts(leaf, *values, run_.from + first, count) : outcome::kAny;
      for (size_t i = first; i < first + count; ++i) {
        outcomes[i] =
            std::has_single_bit(all) ? all : OutcomeOfValue(leaf, values->at(run_.from + i));
      }
    }
    if (compares_texts) counters_.rows_by_text += outcomes.size();
    return outcomes;
  }

  absl::StatusOr<std::vector<Outcomes>> OfRowsOfBounds(const StatisticsCondition& leaf,
                                                       BoundSide side) {
    std::vector<Outcomes> outcomes(run_.to - run_.from);
    VARVE_RETURN_IF_ERROR(DecideByKeys(leaf, side, outcomes));
    if (outcomes.empty() || std::memchr(outcomes.data(), 0, outcomes.size()) == nullptr)
      return outcomes;
    std::vector<uint32_t> undecided;
    for (size_t i = 0; i < outcomes.size(); ++i) {
      if (outcomes[i] == 0) undecided.push_back(static_cast<uint32_t>(run_.from + i));
    }
    // Whole columns are cached, so they are cheaper where most rows are needed.
    if (undecided.size() * 2 > outcomes.size()) return OfRowsOfValues(leaf);
    ColumnVector texts(PhysicalType::kBytes);
    VARVE_RETURN_IF_ERROR(run_.pack->ReadColumn(request_.slot_of[leaf.column], undecided, &texts));
    for (size_t i = 0; i < undecided.size(); ++i) {
      outcomes[undecided[i] - run_.from] = OutcomeOfValue(leaf, texts.at(i));
    }
    if (leaf.kind == ConditionKind::kCompare) counters_.rows_by_text += undecided.size();
    return outcomes;
  }

  // Leaves the outcomes of rows alone that their keys do not decide.
  absl::Status DecideByKeys(const StatisticsCondition& leaf, BoundSide side,
                            std::span<Outcomes> outcomes) const {
    ColumnarPack& pack = *run_.pack;
    VARVE_ASSIGN_OR_RETURN(const auto keys,
                           pack.ReadDerived(KeyColumnOf(side), PhysicalType::kInt128));
    if (leaf.kind == ConditionKind::kIsNull) {
      std::ranges::transform(
          keys->nulls().subspan(run_.from, outcomes.size()), outcomes.begin(),
          [](uint8_t is_null) { return OutcomesIf(is_null == 0, outcome::kFalse); });
      return absl::OkStatus();
    }
    const std::optional<PackMinMax> range = pack.MinMax(KeyColumnOf(side));
    if (const std::optional<Type> type = TypeOfAllKeys(side);
        type.has_value() && IsClosedRange(range)) {
      const auto thresholds =
          FindThresholds(leaf, *type, range->min.int128_value(), range->max.int128_value());
      if (thresholds.has_value()) {
        CompareKeys(keys->int128s().subspan(run_.from, outcomes.size()), *thresholds, leaf.op,
                    outcomes);
        return absl::OkStatus();
      }
    }
    VARVE_ASSIGN_OR_RETURN(const auto types,
                           pack.ReadDerived(kKeyTypeColumn, PhysicalType::kInt64));
    VARVE_ASSIGN_OR_RETURN(const auto marks,
                           pack.ReadDerived(kKeyTextsColumn, PhysicalType::kInt64));
    std::vector<uint32_t> rows;  // whose texts are kept as keys of one type
    rows.reserve(outcomes.size());
    int128_t low = kInt128Max;
    int128_t high = kInt128Min;
    for (size_t row = run_.from; row < run_.to; ++row) {
      if (keys->is_null(row) || (marks->int64s()[row] & KeyTextMark(side)) == 0 ||
          (!rows.empty() && types->int64s()[row] != types->int64s()[rows.front()])) {
        continue;
      }
      rows.push_back(static_cast<uint32_t>(row));
      low = std::min(low, keys->int128s()[row]);
      high = std::max(high, keys->int128s()[row]);
    }
    const std::optional<Type> type = TypeOfKeys(rows.empty() ? -1 : types->int64s()[rows.front()]);
    if (!type.has_value()) return absl::OkStatus();
    const std::optional<KeyThresholds> thresholds = FindThresholds(leaf, *type, low, high);
    if (!thresholds.has_value()) return absl::OkStatus();
    for (const uint32_t row : rows) {
      outcomes[row - run_.from] = OutcomeOf(thresholds->OrderOf(keys->int128s()[row]), leaf.op);
    }
    return absl::OkStatus();
  }

  const ScanRequest& request_;
  const StatisticsCondition& condition_;
  FileVerdicts& files_;
  VersionMerger::Run run_;
  std::vector<uint8_t> verdicts_;  // of the rows of the run
  std::optional<int64_t> last_file_;
  absl::flat_hash_map<const StatisticsCondition*, KeyOutcomesCache> key_outcomes_;
  JudgedStatistics counters_;
};

}  // namespace

Outcomes OutcomeOf(ValueOrder order, Comparison op) {
  bool holds = false;
  switch (order) {
    case ValueOrder::kNull: return outcome::kNull;
    case ValueOrder::kError: return outcome::kError;
    case ValueOrder::kLess:
      holds =
          op == Comparison::kLess || op == Comparison::kLessOrEqual || op == Comparison::kNotEqual;
      break;
    case ValueOrder::kEqual:
      holds = op == Comparison::kEqual || op == Comparison::kLessOrEqual ||
              op == Comparison::kGreaterOrEqual;
      break;
    case ValueOrder::kGreater:
      holds = op == Comparison::kGreater || op == Comparison::kGreaterOrEqual ||
              op == Comparison::kNotEqual;
      break;
  }
  return holds ? outcome::kTrue : outcome::kFalse;
}

// A failure to read is not reported here: the scan that the caller falls back to meets it too, and
// answers around damage.
std::optional<JudgedStatistics> JudgeStatistics(const ReadView& view, int64_t table_id,
                                                int64_t column_id,
                                                const StatisticsCondition& condition,
                                                FileVerdicts* files, bool* may_fail) {
  const RelationRef relation = view.relations().FindById(kFileColumnStats);
  std::vector<size_t> columns = {*relation->columns.Find("data_file_id")};
  AddColumnsOf(condition, &columns);
  ScanOptions options;
  options.columns = std::move(columns);
  options.key_prefix = {Datum::Int64(table_id), Datum::Int64(column_id)};
  options.with_intervals = false;
  absl::StatusOr<ScanRequest> request = ResolveScan(relation, std::move(options), view.snapshot());
  if (!request.ok()) return std::nullopt;
  request->read_ahead = false;
  if (!IsAnsweredByTiers(*view.state(), *request).value_or(false)) {
    // Part of a pack, maybe: have it decoded next time, as after a long scan of the row store.
    NoteScanOfStore(*view.state(), *request, files->num_files());
    return std::nullopt;
  }
  const std::unique_ptr<VersionMerger> merger = MergeTiers(*view.state(), *request);
  merger->CutPacksAtNewerRows();
  RunJudge judge(*request, condition, files);
  for (VersionMerger::Run run;;) {
    const absl::StatusOr<bool> has_run = merger->Next(&run);
    if (!has_run.ok()) return std::nullopt;
    if (!*has_run) return judge.counters();
    const absl::StatusOr<bool> is_safe = judge.Judge(run);
    if (is_safe.value_or(false)) continue;
    if (may_fail != nullptr) *may_fail = is_safe.ok();
    return std::nullopt;
  }
}

}  // namespace varve
