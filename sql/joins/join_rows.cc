#include "sql/joins/join_rows.h"

#include <algorithm>
#include <cassert>
#include <compare>
#include <tuple>

#include "base/int128.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/general/decimal.h"
#include "sql/general/expression.h"
#include "sql/joins/checked_cast.h"
#include "sql/limits/cancellation.h"
#include "sql/values/literal.h"
#include "tiers/statistics_keys.h"

namespace varve::sql {
namespace {

// Of canonical texts (numeric_text.h).
std::strong_ordering CompareNumericTexts(std::string_view a, std::string_view b) {
  const auto rank = [](std::string_view text) {
    if (text == "NaN") return 3;
    const int magnitude = text.ends_with("Infinity") ? 2 : 1;
    return text.starts_with('-') ? -magnitude : magnitude;
  };
  const auto digits = [](std::string_view text) {
    const size_t point = std::min(text.find('.'), text.size());
    const std::string_view fraction = text.substr(point);
    return std::tuple(point, text.substr(0, point),
                      fraction.substr(0, fraction.find_last_not_of(".0") + 1));
  };
  if (rank(a) != rank(b)) return rank(a) <=> rank(b);
  return rank(a) < 0 ? digits(b) <=> digits(a) : digits(a) <=> digits(b);
}

}  // namespace

void SourceRows::SetColumns(std::span<const size_t> columns) {
  slot_of.assign(columns.empty() ? 0 : std::ranges::max(columns) + 1, 0);
  for (size_t slot = 0; slot < columns.size(); ++slot) slot_of[columns[slot]] = slot;
}

void SourceRows::BuildIndex(std::span<const JoinKey> keys) {
  std::vector<const ColumnVector*> columns;
  for (const JoinKey& key : keys) columns.push_back(&column(key.column));
  index = keys.empty() ? KeyIndex() : KeyIndex(columns);
}

absl::Status LeaveToGeneralEngine(std::string_view reason) {
  return absl::UnimplementedError(StrCat("the join needs the general engine: ", reason));
}

absl::Status ReadOnlyValue(const GeneralQuery& subquery, const Row& parameters,
                           const std::function<bool()>& cancelled, Row* values, size_t place) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> rows,
                         subquery.Open(parameters, cancelled));
  ColumnBatch batch;
  bool has_row = false;
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
    if (!has_rows) return absl::OkStatus();
    if (has_row || batch.num_rows() > 1) {
      return LeaveToGeneralEngine("a subquery has several rows");  // an error only if it is used
    }
    has_row = true;
    values->Set(place, batch.column(0).at(0));
  }
}

absl::StatusOr<Row> EvaluateConstants(const JoinPlan& plan, const Row* parameters) {
  const JoinContext& context = plan.context;
  Row values(plan.constants.size());
  std::string scratch;
  for (size_t i = 0; i < values.size(); ++i) {
    const auto& [node, type, subquery] = plan.constants[i];
    PgType from;
    if (subquery == nullptr) {
      if (!context.evaluate(*node, {plan.parameters, parameters}, &from, &values, i)
               .value_or(false)) {
        return LeaveToGeneralEngine("a parameter is missing or invalid");
      }
    } else if (parameters != nullptr) {
      from = subquery->columns().front().type;
      VARVE_RETURN_IF_ERROR(
          ReadOnlyValue(*subquery, *parameters, CurrentCancellation(), &values, i));
    }
    if (values[i].is_null() || from == type) continue;
    Datum value;
    const absl::Status status =
        from.oid == kUnknownOid
            ? ParseValueText(type, values[i].bytes(), *context.format, &scratch, &value)
            : ConvertValue(from, values[i], type, CastContext::kExplicit, *context.format, &scratch,
                           &value);
    if (!status.ok()) return LeaveToGeneralEngine("a constant is no value of its type");
    values.Set(i, value);
  }
  return values;
}

ValueOrder OrderOfValues(Oid type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return ValueOrder::kNull;
  const std::strong_ordering order =
      type == kNumericOid ? CompareNumericTexts(a.bytes(), b.bytes())
                          : CompareDatums(WithoutNegativeZero(a), WithoutNegativeZero(b));
  if (order == 0) return ValueOrder::kEqual;
  return order < 0 ? ValueOrder::kLess : ValueOrder::kGreater;
}

Datum JoinEvaluator::ValueOf(const JoinExpression& expression, std::string* scratch) {
  using Kind = JoinExpression::Kind;
  assert(expression.kind != Kind::kOpaque);
  switch (expression.kind) {
    case Kind::kColumn:
      return every_column_ != nullptr ? *every_column_ : ColumnValue(expression.column);
    case Kind::kConstant: return constants_[expression.index];
    case Kind::kAggregate: return aggregates_->column(expression.index).at(0);
    case Kind::kGroupAggregate: {
      const ColumnVector& groups =
          sources_[expression.source()].aggregates.column(expression.index);
      const uint32_t row = current_[expression.source()];
      return groups.at(row == kNoPartner ? groups.size() - 1 : row);
    }
    case Kind::kArithmetic: return Calculate(expression, scratch);
    case Kind::kComputed:
      return expression.source() != kNoSource && current_[expression.source()] == kNoPartner
                 ? Datum()
                 : ValueOf(expression.operands.front(), scratch);
    case Kind::kCase:
      for (size_t i = 0; i + 1 < expression.operands.size(); i += 2) {
        if (IsTrue(expression.operands[i])) return ValueOf(expression.operands[i + 1], scratch);
      }
      return ValueOf(expression.operands.back(), scratch);
    case Kind::kCast:
    case Kind::kCheckedCast: return Cast(expression, scratch);
    case Kind::kCoalesce:
      for (const JoinExpression& operand : expression.operands) {
        const Datum value = ValueOf(operand, scratch);
        if (!value.is_null()) return value;
      }
      return {};
    default: {
      const std::optional<bool> truth = Test(expression);
      return truth.has_value() ? Datum::Bool(*truth) : Datum();
    }
  }
}

Datum JoinEvaluator::Cast(const JoinExpression& cast, std::string* scratch) {
  const JoinExpression& operand = cast.operands.front();
  std::string operand_scratch;
  const Datum value = ValueOf(operand, &operand_scratch);
  if (value.is_null() || (cast.kind == JoinExpression::Kind::kCheckedCast &&
                          !PassesCheck(value.bytes(), cast.type.oid, cast.takes_infinity))) {
    return {};
  }
  if (ReadsInteger(cast)) {
    if (const auto number = ReadPlainInteger(value.bytes(), cast.type.oid))
      return Datum::Int64(*number);
  }
  Datum result;
  if (!ConvertValue(operand.type, value, cast.type, CastContext::kExplicit, *plan_.context.format,
                    scratch, &result)
           .ok()) {
    has_failed_ = true;
    return {};
  }
  if (result.physical() != PhysicalType::kBytes) return result;
  *scratch = std::string(result.bytes());  // it may point into operand_scratch
  return Datum::Bytes(*scratch);
}

Datum JoinEvaluator::Calculate(const JoinExpression& calculation, std::string* scratch) {
  std::string left_scratch;
  std::string right_scratch;
  const Datum left = ValueOf(calculation.operands.front(), &left_scratch);
  const Datum right = ValueOf(calculation.operands.back(), &right_scratch);
  if (left.is_null() || right.is_null()) return {};
  const char op = calculation.arithmetic;
  const Oid type = calculation.type.oid;
  if (type == kNumericOid) {
    const Decimal addend = Decimal::Parse(right.bytes());
    *scratch = Add(Decimal::Parse(left.bytes()), op == '+' ? addend : addend.Negated()).ToText();
    return Datum::Bytes(*scratch);
  }
  const int128_t a = left.int64_value();
  const int128_t b = right.int64_value();
  const int128_t result = op == '+' ? a + b : op == '-' ? a - b : a * b;
  const int128_t most = type == kInt2Oid ? INT16_MAX : type == kInt4Oid ? INT32_MAX : INT64_MAX;
  if (result <= most && result >= -most - 1) return Datum::Int64(static_cast<int64_t>(result));
  has_failed_ = true;
  return {};
}

Outcomes JoinEvaluator::OutcomeOfConstant(const JoinExpression& condition) {
  assert(!condition.DependsOnRow());
  const std::optional<bool> truth = Test(condition);
  if (std::exchange(has_failed_, false)) return outcome::kError;
  return !truth.has_value() ? outcome::kNull : *truth ? outcome::kTrue : outcome::kFalse;
}

std::optional<int64_t> JoinEvaluator::EquatedBy(const JoinExpression& filter,
                                                std::string_view name) {
  using Kind = JoinExpression::Kind;
  if (filter.kind != Kind::kCompare || filter.op != Comparison::kEqual) return std::nullopt;
  for (size_t side = 0; side < 2; ++side) {
    const JoinExpression& column = filter.operands[side];
    const JoinExpression& other = filter.operands[1 - side];
    if (column.kind != Kind::kColumn || !IsIntegerType(column.type.oid) ||
        plan_.ColumnAt(column.column).name != name || other.DependsOnRow()) {
      continue;
    }
    std::string scratch;
    const Datum value = ValueOf(other, &scratch);
    if (!std::exchange(has_failed_, false) && !value.is_null()) return value.int64_value();
  }
  return std::nullopt;
}

ValueOrder JoinEvaluator::Compare(const JoinExpression& left, const JoinExpression& right) {
  std::string left_scratch;
  std::string right_scratch;
  return OrderOfValues(left.type.oid, ValueOf(left, &left_scratch), ValueOf(right, &right_scratch));
}

ValueOrder JoinEvaluator::OrderFor(const Datum& value, const JoinExpression& left,
                                   const JoinExpression& right) {
  every_column_ = &value;
  const ValueOrder order = Compare(left, right);
  every_column_ = nullptr;
  return std::exchange(has_failed_, false) ? ValueOrder::kError : order;
}

std::optional<bool> JoinEvaluator::Test(const JoinExpression& condition) {
  using Kind = JoinExpression::Kind;
  const std::vector<JoinExpression>& operands = condition.operands;
  std::string scratch;
  switch (condition.kind) {
    case Kind::kCompare: {
      const ValueOrder order = Compare(operands[0], operands[1]);
      if (order == ValueOrder::kNull) return std::nullopt;
      return OutcomeOf(order, condition.op) == outcome::kTrue;
    }
    case Kind::kAnd:
    case Kind::kOr: {
      const bool deciding = condition.kind == Kind::kOr;
      bool has_null = false;
      for (const JoinExpression& operand : operands) {
        const std::optional<bool> truth = Test(operand);
        if (truth == deciding) return deciding;
        has_null = has_null || !truth.has_value();
      }
      return has_null ? std::nullopt : std::optional(!deciding);
    }
    case Kind::kNot: {
      const std::optional<bool> truth = Test(operands[0]);
      return truth.has_value() ? std::optional(!*truth) : std::nullopt;
    }
    case Kind::kAnyBetween: return TestAnyBetween(condition);
    case Kind::kIsTrue: return IsTrue(operands[0]);
    case Kind::kIsNull: return ValueOf(operands[0], &scratch).is_null();
    case Kind::kMember: return TestMember(condition.column.source);
    default: {
      const Datum value = ValueOf(condition, &scratch);
      return value.is_null() ? std::nullopt : std::optional(value.bool_value());
    }
  }
}

std::optional<bool> JoinEvaluator::TestMember(size_t source) const {
  for (const int64_t& hash : CandidatesOf(source)) {
    if (HasKeys(source, sources_[source].index.RowOf(&hash))) return true;
  }
  const bool is_null = ColumnValue(plan_.sources[source].keys.front().outer).is_null();
  return OutcomeOfNonMember(source, is_null) == outcome::kNull ? std::nullopt
                                                               : std::optional(false);
}

Outcomes JoinEvaluator::OutcomeOfNonMember(size_t source, bool is_null) const {
  const SourceRows& rows = sources_[source];
  if (!plan_.sources[source].tells_null || rows.batch.num_rows() == 0) return outcome::kFalse;
  return is_null || rows.index.size() < rows.batch.num_rows() ? outcome::kNull : outcome::kFalse;
}

std::optional<bool> JoinEvaluator::TestAnyBetween(const JoinExpression& condition) {
  std::string low_scratch;
  std::string high_scratch;
  const Datum low = ValueOf(condition.operands[0], &low_scratch);
  const Datum high = ValueOf(condition.operands[1], &high_scratch);
  std::optional<bool> truth = false;
  for (const JoinExpression& listed : condition.listed()) {
    const ValueOrder to_low = OrderOfValues(listed.type.oid, ValueOfConstant(listed), low);
    const ValueOrder to_high = OrderOfValues(listed.type.oid, ValueOfConstant(listed), high);
    if (to_low == ValueOrder::kLess || to_high == ValueOrder::kGreater) continue;
    if (to_low != ValueOrder::kNull && to_high != ValueOrder::kNull) return true;
    truth.reset();
  }
  return truth;
}

std::vector<const JoinExpression*> JoinEvaluator::SortedListOf(
    const JoinExpression& condition) const {
  assert(condition.kind == JoinExpression::Kind::kAnyBetween);
  std::vector<const JoinExpression*> list;
  for (const JoinExpression& listed : condition.listed()) {
    if (!ValueOfConstant(listed).is_null()) list.push_back(&listed);
  }
  std::ranges::sort(list, [&](const JoinExpression* a, const JoinExpression* b) {
    return OrderOfValues(a->type.oid, ValueOfConstant(*a), ValueOfConstant(*b)) ==
           ValueOrder::kLess;
  });
  return list;
}

std::span<const int64_t> JoinEvaluator::CandidatesOf(size_t source) const {
  int64_t hash = 0;
  for (const JoinKey& key : plan_.sources[source].keys) {
    const Datum value = ColumnValue(key.outer);
    if (value.is_null()) return {};
    hash = HashWithKey(hash, value.int64_value());
  }
  const std::span<const int64_t> hashes = sources_[source].index.hashes();
  const auto [first, end] = std::equal_range(hashes.begin(), hashes.end(), hash);
  return {first, end};
}

bool JoinEvaluator::HasKeys(size_t source, uint32_t row) const {
  if (plan_.sources[source].keys.size() == 1) return true;  // it is its own hash
  return std::ranges::all_of(plan_.sources[source].keys, [&](const JoinKey& key) {
    return sources_[source].at(key.column, row) == ColumnValue(key.outer);
  });
}

}  // namespace varve::sql
