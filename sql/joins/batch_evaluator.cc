#include "sql/joins/batch_evaluator.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <cstring>
#include <memory>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>

namespace varve::sql {
namespace {

using BatchKind = JoinExpression::Kind;

constexpr Outcomes TruthOf(bool holds) {
  return holds ? outcome::kTrue : outcome::kFalse;
}

template <typename Test>
std::vector<Outcomes> TestEach(size_t rows, const Test& test) {
  std::vector<Outcomes> truths(rows);
  Outcomes* const out = truths.data();
  for (size_t i = 0; i < rows; ++i) out[i] = test(i);
  return truths;
}

// Keeps the i-th row if `keeps(i)`.
template <typename Keeps>
void KeepRows(Selection* rows, const Keeps& keeps) {
  size_t kept = 0;
  for (size_t i = 0, size = rows->size(); i < size; ++i) {
    const bool stays = keeps(i);
    (*rows)[kept] = (*rows)[i];
    kept += stays ? 1 : 0;
  }
  rows->resize(kept);
}

// Without an early exit, so that it is vectorized.
bool LacksPartner(std::span<const uint32_t> rows) {
  uint32_t lacking = 0;
  for (const uint32_t row : rows) lacking |= row == kNoPartner ? 1 : 0;
  return lacking != 0;
}

SelectedValues NewValues(const PgType& type, Selection rows) {
  SelectedValues values{.computed = std::make_unique<ColumnVector>(PhysicalOf(type))};
  values.SetRows(std::move(rows));
  values.column = values.computed.get();
  return values;
}

// Whether all are one text, as the formats of a table's files are. false if it takes long to tell.
bool IsSurelyOneText(const SelectedValues& values) {
  const ColumnVector& texts = *values.column;
  if (texts.size() == 0 || texts.size() > 2 * values.rows.size()) return false;
  const size_t length = texts.ends().front();
  if (!texts.heap().starts_with(texts.heap().substr(length))) return false;
  size_t differences = 0;
  for (size_t expected = 0; const size_t end : texts.ends())
    differences |= end ^ (expected += length);
  return differences == 0 && !LacksPartner(values.rows) && !texts.HasNull();
}

std::vector<Outcomes> CompareValues(Oid type, const SelectedValues& left, Comparison op,
                                    const SelectedValues& right) {
  const auto compare = [&](const auto& order_at) {
    const std::array by_order = {OutcomeOf(ValueOrder::kLess, op),
                                 OutcomeOf(ValueOrder::kEqual, op),
                                 OutcomeOf(ValueOrder::kGreater, op)};
    return TestEach(left.rows.size(), [&](size_t i) {
      if (left.is_null(i) || right.is_null(i)) return outcome::kNull;
      const std::strong_ordering order = order_at(i);
      return by_order[order < 0 ? 0 : order == 0 ? 1 : 2];
    });
  };
  assert(left.column->type() == right.column->type());
  if (left.column->type() == PhysicalType::kInt64) {
    return compare([&](size_t i) { return left.int64_at(i) <=> right.int64_at(i); });
  }
  if (left.column->type() == PhysicalType::kBytes && type != kNumericOid) {
    if (IsSurelyOneText(left) && IsSurelyOneText(right)) {
      return std::vector(left.rows.size(),
                         OutcomeOf(OrderOfValues(kTextOid, left.at(0), right.at(0)), op));
    }
    return compare([&](size_t i) {
      return left.column->bytes(left.rows[i]) <=> right.column->bytes(right.rows[i]);
    });
  }
  return TestEach(left.rows.size(), [&](size_t i) {
    return OutcomeOf(OrderOfValues(type, left.at(i), right.at(i)), op);
  });
}

// Sets the first partner of the sorted keys that have one, in runs that both sides have.
void MergeWithIndex(std::span<const int64_t> keys, const KeyIndex& index,
                    std::span<uint32_t> partners) {
  assert(keys.size() == partners.size());
  SortedSearch<int64_t> search(index.hashes());
  for (auto key = keys.begin(); key != keys.end();) {
    const std::span<const int64_t> hashes = search.From(*key);
    if (hashes.empty()) return;
    while (key != keys.end() && *key < hashes.front()) ++key;
    for (auto hash = hashes.begin(); key != keys.end() && hash != hashes.end() && *key == *hash;)
      partners[key++ - keys.begin()] = index.RowOf(std::to_address(hash++));
  }
}

}  // namespace

Selection SelectAll(size_t rows) {
  Selection all(rows);
  std::iota(all.begin(), all.end(), 0);
  return all;
}

bool SelectsAll(std::span<const uint32_t> rows, size_t count) {
  uint32_t differences = 0;
  for (size_t i = 0; i < rows.size(); ++i) differences |= rows[i] ^ static_cast<uint32_t>(i);
  return rows.size() == count && differences == 0;
}

Selection Gather(std::span<const uint32_t> values, std::span<const uint32_t> selection) {
  Selection gathered(selection.size());
  std::ranges::transform(selection, gathered.begin(), [values](uint32_t i) { return values[i]; });
  return gathered;
}

JoinedBatch JoinedBatch::Select(std::span<const uint32_t> selection) const {
  JoinedBatch selected{.size = selection.size()};
  for (const Selection& of_source : rows)
    selected.rows.push_back(of_source.empty() ? Selection() : Gather(of_source, selection));
  return selected;
}

bool IsSurelyAllNull(const ColumnVector& column, size_t rows) {
  constexpr size_t kMarksPerCopiedRow = 128;
  return column.size() > 0 && column.size() <= rows * kMarksPerCopiedRow &&
         std::memchr(column.nulls().data(), 0, column.size()) == nullptr;
}

void AppendRows(const ColumnVector& column, std::span<const uint32_t> rows, ColumnVector* values) {
  const size_t count = rows.size();
  const bool has_values = !IsSurelyAllNull(column, count);
  if (has_values && !LacksPartner(rows)) return values->AppendSelected(column, rows);
  Selection matched = SelectAll(has_values ? count : 0);
  KeepRows(&matched, [&](size_t i) { return rows[i] != kNoPartner; });
  const auto copy = [&](auto to, const auto& read) {
    for (const uint32_t i : matched) to[i] = read(rows[i]);
  };
  switch (values->type()) {
    case PhysicalType::kBool:
      copy(values->GrowBools(count), [&](uint32_t row) { return column.bools()[row]; });
      break;
    case PhysicalType::kInt64:
      copy(values->GrowInt64s(count), [&](uint32_t row) { return column.int64s()[row]; });
      break;
    case PhysicalType::kInt128:
      copy(values->GrowInt128s(count), [&](uint32_t row) { return column.int128s()[row]; });
      break;
    case PhysicalType::kFloat64:
      copy(values->GrowFloat64s(count), [&](uint32_t row) { return column.float64s()[row]; });
      break;
    case PhysicalType::kBytes: {
      size_t bytes = 0;
      for (const uint32_t i : matched) bytes += column.bytes(rows[i]).size();
      const ColumnVector::GrownBytes grown = values->GrowBytes(count, bytes);
      bytes = 0;
      auto end = grown.ends.begin();
      for (const uint32_t i : matched) {
        std::fill(end, grown.ends.begin() + i, grown.heap_start + bytes);
        end = grown.ends.begin() + i;
        bytes += column.bytes(rows[i]).copy(grown.heap.data() + bytes, std::string_view::npos);
      }
      std::fill(end, grown.ends.end(), grown.heap_start + bytes);
    }
  }
  const std::span<uint8_t> nulls = values->mutable_nulls().last(count);
  std::ranges::fill(nulls, uint8_t{1});
  copy(nulls, [&](uint32_t row) { return column.nulls()[row]; });
}

PartnerSearch::PartnerSearch(const JoinSource& source, const SourceRows& rows,
                             std::vector<SelectedValues> keys)
    : keys_(std::move(keys)), index_(rows.index), hashes_(index_.hashes()) {
  assert(keys_.size() == source.keys.size());
  for (const JoinKey& key : source.keys) columns_.push_back(&rows.column(key.column));
}

void PartnerSearch::FindFirst(std::span<uint32_t> partners) {
  assert(partners.size() == keys_.front().rows.size() && index_.most_partners() <= 1);
  if (keys_.size() > 1) {
    for (size_t i = 0; i < partners.size(); ++i) {
      ForEach(i, [&](uint32_t row) {
        partners[i] = row;
        return false;
      });
    }
    return;
  }
  const SelectedValues& keys = keys_.front();
  if (SelectsAll(keys.rows, keys.column->size()) && !keys.column->HasNull() &&
      std::ranges::is_sorted(keys.column->int64s())) {
    return MergeWithIndex(keys.column->int64s(), index_, partners);
  }
  auto hashes = hashes_;  // in registers
  for (size_t i = 0; i < partners.size(); ++i) {
    if (keys.is_null(i)) continue;
    const int64_t hash = HashWithKey(0, keys.int64_at(i));
    const std::span<const int64_t> found = hashes.From(hash);
    if (!found.empty() && found.front() == hash) partners[i] = index_.RowOf(found.data());
  }
}

bool PartnerSearch::HasKeys(uint32_t row, size_t i) const {
  return std::ranges::equal(columns_, keys_, [&](const ColumnVector* own, const auto& key) {
    return own->int64s()[row] == key.int64_at(i);
  });
}

PartnerSearch BatchEvaluator::PartnersIn(size_t source, const JoinedBatch& batch) const {
  std::vector<SelectedValues> keys;
  for (const JoinKey& key : plan_.sources[source].keys) keys.push_back(ValuesOf(key.outer, batch));
  return {plan_.sources[source], sources_[source], std::move(keys)};
}

// --- Values ---

SelectedValues BatchEvaluator::ValuesOf(JoinColumn column, const JoinedBatch& batch) const {
  assert(batch.rows[column.source].size() == batch.size);
  return {.column = &sources_[column.source].column(column.column),
          .rows = batch.rows[column.source]};
}

SelectedValues BatchEvaluator::ValuesOf(const JoinExpression& expression,
                                        const JoinedBatch& batch) {
  switch (expression.kind) {
    case BatchKind::kColumn: return ValuesOf(expression.column, batch);
    case BatchKind::kCase: return ValuesOfCase(expression, batch);
    case BatchKind::kComputed: return ValuesOfComputed(expression, batch);
    case BatchKind::kCast:
      if (ReadsInteger(expression)) return ValuesOfIntegerCast(expression, batch);
      break;
    default: break;
  }
  if (batch.size == 0 || expression.DependsOnRow()) return ValuesByRow(expression, batch);
  SelectedValues constant = ValuesByRow(expression, {.size = 1});
  constant.SetRows(Selection(batch.size, constant.is_null(0) ? kNoPartner : 0));
  return constant;
}

SelectedValues BatchEvaluator::ValuesByRow(const JoinExpression& expression,
                                           const JoinedBatch& batch) {
  SelectedValues values = NewValues(expression.type, SelectAll(batch.size));
  std::string scratch;
  for (size_t i = 0; i < batch.size; ++i) {
    for (size_t source = 0; source < batch.rows.size(); ++source) {
      if (!batch.rows[source].empty()) by_row_.current()[source] = batch.rows[source][i];
    }
    values.computed->Append(by_row_.ValueOf(expression, &scratch));
  }
  return values;
}

SelectedValues BatchEvaluator::ValuesOfIntegerCast(const JoinExpression& cast,
                                                   const JoinedBatch& batch) {
  const SelectedValues texts = ValuesOf(cast.operands.front(), batch);
  SelectedValues values = NewValues(cast.type, SelectAll(batch.size));
  const std::span<int64_t> numbers = values.computed->GrowInt64s(batch.size);
  for (size_t i = 0; i < batch.size; ++i) {
    if (texts.is_null(i)) {
      values.own_rows[i] = kNoPartner;
      continue;
    }
    const auto number = ReadPlainInteger(texts.column->bytes(texts.rows[i]), cast.type.oid);
    if (!number.has_value()) return ValuesByRow(cast, batch);
    numbers[i] = *number;
  }
  return values;
}

SelectedValues BatchEvaluator::ValuesOfCase(const JoinExpression& choice,
                                            const JoinedBatch& batch) {
  SelectedValues values = NewValues(choice.type, Selection(batch.size));
  Selection open = SelectAll(batch.size);
  for (size_t arm = 0; !open.empty(); arm += 2) {
    const bool is_else = arm + 1 == choice.operands.size();
    const JoinExpression& result = choice.operands[is_else ? arm : arm + 1];
    Selection taken = open;
    if (!is_else) Filter(choice.operands[arm], batch, &taken);
    if (taken.size() == batch.size) return ValuesOf(result, batch);
    if (taken.empty()) continue;
    auto next = static_cast<uint32_t>(values.computed->size());
    for (const uint32_t row : taken) values.own_rows[row] = next++;
    ValuesOf(result, batch.Select(taken)).AppendTo(values.computed.get());
    SortedSearch<uint32_t> search(taken);
    std::erase_if(open, [&](uint32_t row) { return search.Contains(row); });
  }
  return values;
}

SelectedValues BatchEvaluator::ValuesOfComputed(const JoinExpression& computed,
                                                const JoinedBatch& batch) {
  const size_t source = computed.source();
  if (source == kNoSource || !LacksPartner(batch.rows[source])) {
    return ValuesOf(computed.operands.front(), batch);
  }
  Selection matched = SelectAll(batch.size);
  std::erase_if(matched, [&](uint32_t i) { return batch.rows[source][i] == kNoPartner; });
  const JoinedBatch with_partners = batch.Select(matched);
  SelectedValues values = ValuesOf(computed.operands.front(), with_partners);
  Selection rows(batch.size, kNoPartner);
  for (size_t i = 0; i < matched.size(); ++i) rows[matched[i]] = values.rows[i];
  values.SetRows(std::move(rows));
  return values;
}

// --- Conditions ---

void BatchEvaluator::Filter(const JoinExpression& condition, const JoinedBatch& batch,
                            Selection* selection) {
  const Truths truths = Test(condition, batch, *selection);
  KeepRows(selection, [&](size_t i) { return truths[i] == outcome::kTrue; });
}

BatchEvaluator::Truths BatchEvaluator::Test(const JoinExpression& condition,
                                            const JoinedBatch& batch, const Selection& rows) {
  if (rows.empty()) return {};
  return rows.size() == batch.size ? Test(condition, batch) : Test(condition, batch.Select(rows));
}

BatchEvaluator::Truths BatchEvaluator::Test(const JoinExpression& condition,
                                            const JoinedBatch& batch) {
  const std::vector<JoinExpression>& operands = condition.operands;
  switch (condition.kind) {
    case BatchKind::kCompare:
      return CompareValues(operands[0].type.oid, ValuesOf(operands[0], batch), condition.op,
                           ValuesOf(operands[1], batch));
    case BatchKind::kAnd:
    case BatchKind::kOr: return TestConnective(condition, batch);
    case BatchKind::kMember: return TestMembers(condition.column.source, batch);
    case BatchKind::kAnyBetween: return TestAnyBetween(condition, batch);
    case BatchKind::kNot: {
      Truths truths = Test(operands[0], batch);
      for (Outcomes& truth : truths)
        truth = truth == outcome::kNull ? truth : TruthOf(truth == outcome::kFalse);
      return truths;
    }
    case BatchKind::kIsTrue: {
      Truths truths = Test(operands[0], batch);
      std::ranges::replace(truths, outcome::kNull, outcome::kFalse);
      return truths;
    }
    case BatchKind::kIsNull: {
      const SelectedValues values = ValuesOf(operands[0], batch);
      return TestEach(batch.size, [&](size_t i) { return TruthOf(values.is_null(i)); });
    }
    default: {
      const SelectedValues values = ValuesOf(condition, batch);
      return TestEach(batch.size, [&](size_t i) {
        return values.is_null(i) ? outcome::kNull : TruthOf(values.at(i).bool_value());
      });
    }
  }
}

BatchEvaluator::Truths BatchEvaluator::TestConnective(const JoinExpression& condition,
                                                      const JoinedBatch& batch) {
  const Outcomes deciding = TruthOf(condition.kind == BatchKind::kOr);
  const Outcomes neutral = TruthOf(condition.kind == BatchKind::kAnd);
  Truths truths(batch.size, neutral);
  Selection open = SelectAll(batch.size);
  for (const JoinExpression& operand : condition.operands) {
    Truths next = Test(operand, batch, open);
    // Mostly all rows agree.
    if (next == Truths(next.size(), neutral)) continue;
    if (next == Truths(batch.size, deciding)) return next;
    KeepRows(&open, [&](size_t i) {
      if (next[i] != neutral) truths[open[i]] = next[i];
      return next[i] != deciding;
    });
  }
  return truths;
}

BatchEvaluator::Truths BatchEvaluator::TestMembers(size_t source, const JoinedBatch& batch) {
  PartnerSearch partners = PartnersIn(source, batch);
  const SelectedValues probes = ValuesOf(plan_.sources[source].keys.front().outer, batch);
  const Outcomes of_value = by_row_.OutcomeOfNonMember(source, /*is_null=*/false);
  const Outcomes of_null = by_row_.OutcomeOfNonMember(source, /*is_null=*/true);
  return TestEach(batch.size, [&](size_t i) {
    Outcomes truth = probes.is_null(i) ? of_null : of_value;
    partners.ForEach(i, [&](uint32_t /*row*/) {
      truth = outcome::kTrue;
      return false;
    });
    return truth;
  });
}

BatchEvaluator::Truths BatchEvaluator::TestAnyBetween(const JoinExpression& condition,
                                                      const JoinedBatch& batch) {
  const auto [entry, is_new] = sorted_lists_.try_emplace(&condition);
  if (is_new) entry->second = by_row_.SortedListOf(condition);
  const std::vector<const JoinExpression*>& list = entry->second;
  const bool lists_null = list.size() < condition.listed().size();
  const SelectedValues lows = ValuesOf(condition.operands[0], batch);
  const SelectedValues highs = ValuesOf(condition.operands[1], batch);
  const auto order = [&](const JoinExpression* listed, const Datum& bound) {
    return OrderOfValues(listed->type.oid, by_row_.ValueOfConstant(*listed), bound);
  };
  return TestEach(batch.size, [&](size_t i) {
    const auto first = std::partition_point(list.begin(), list.end(), [&](const auto* listed) {
      return order(listed, lows.at(i)) == ValueOrder::kLess;
    });
    if (first == list.end() || order(*first, highs.at(i)) == ValueOrder::kGreater)
      return lists_null ? outcome::kNull : outcome::kFalse;
    return lows.is_null(i) || highs.is_null(i) ? outcome::kNull : outcome::kTrue;
  });
}

}  // namespace varve::sql
