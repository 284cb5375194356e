#include "sql/joins/restated_condition.h"

#include <algorithm>
#include <string>
#include <utility>

#include "relations/comparison.h"
#include "relations/relation_directory.h"
#include "sql/general/expression.h"

namespace varve::sql {
namespace {

using Written = JoinExpression::Kind;
using Restated = StatisticsCondition::Kind;

// Each CASE in a test multiplies its variants.
constexpr size_t kMostRewrites = 256;
constexpr size_t kMostRangesOfList = 32;

// Whether a cast of the texts of a type keeps the order of its values.
bool CastKeepsOrder(const Type& type, Oid target) {
  const bool to_any_number = target == kNumericOid || target == kFloat8Oid || target == kFloat4Oid;
  if (type.kind() >= TypeKind::kInt8 && type.kind() <= TypeKind::kUInt128) {
    return to_any_number || IsIntegerType(target);
  }
  switch (type.kind()) {
    case TypeKind::kDecimal:
    case TypeKind::kFloat32: return to_any_number;
    case TypeKind::kFloat64: return target == kFloat8Oid;  // as real, small ones underflow
    case TypeKind::kDate: return target == kDateOid || target == kTimestampOid;
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampS:
    case TypeKind::kTimestampMs: return target == kTimestampOid;
    case TypeKind::kTimestampTz: return target == kTimestampTzOid;
    default: return false;
  }
}

// See StatisticsCondition::keeps_order. `is_bound`: the column has texts of values of the type.
bool ValueKeepsOrder(const JoinExpression& value, const Type& type, bool is_bound) {
  switch (value.kind) {
    case Written::kColumn: return !is_bound || type.kind() == TypeKind::kVarchar;
    case Written::kCoalesce:  // Decompose writes NULL as an empty one
      return !value.operands.empty() && ValueKeepsOrder(value.operands.front(), type, is_bound);
    case Written::kCast:
    case Written::kCheckedCast: {
      const JoinExpression& operand = value.operands.front();
      if (!IsText(operand.type.oid)) return ValueKeepsOrder(operand, type, is_bound);
      return is_bound && operand.kind == Written::kColumn && CastKeepsOrder(type, value.type.oid);
    }
    default: return false;
  }
}

// The one column that an expression depends on; nullopt: there is more, or nothing.
std::optional<JoinColumn> OnlyColumnOf(const JoinExpression& expression) {
  std::optional<JoinColumn> only;
  const bool has_more = expression.Has([&](const JoinExpression& part) {
    if (part.kind != Written::kColumn) {
      return part.source() != kNoSource || part.kind == Written::kOpaque;
    }
    return std::exchange(only, part.column).value_or(part.column) != part.column;
  });
  return has_more ? std::nullopt : only;
}

bool IsCondition(const JoinExpression& expression) {
  constexpr Written kConditions[] = {Written::kCompare, Written::kAnd,       Written::kOr,
                                     Written::kNot,     Written::kIsTrue,    Written::kIsNull,
                                     Written::kMember,  Written::kAnyBetween};
  return std::ranges::count(kConditions, expression.kind) > 0;
}

// The outermost part of a test that Decompose takes apart; null: there is none.
const JoinExpression* FindChoice(const JoinExpression& test, bool is_whole = true) {
  if (test.kind == Written::kCase || test.kind == Written::kComputed ||
      (!is_whole && IsCondition(test) && test.DependsOnRow())) {
    return &test;
  }
  for (const JoinExpression& operand : test.operands) {
    if (const JoinExpression* const found = FindChoice(operand, /*is_whole=*/false)) return found;
  }
  return nullptr;
}

JoinExpression Replaced(const JoinExpression& whole, const JoinExpression& part,
                        const JoinExpression& replacement) {
  if (&whole == &part) return replacement;
  JoinExpression copy = whole;
  for (size_t i = 0; i < whole.operands.size(); ++i) {
    if (whole.operands[i].Has([&](const JoinExpression& other) { return &other == &part; })) {
      copy.operands[i] = Replaced(whole.operands[i], part, replacement);
    }
  }
  return copy;
}

StatisticsCondition Fixed(Outcomes outcomes) {
  return {.outcomes = outcomes};
}

StatisticsCondition Applying(Restated kind, StatisticsCondition operand) {
  return {.kind = kind, .operands = {std::move(operand)}};
}

// CASE WHEN condition THEN then ELSE otherwise END.
StatisticsCondition Choice(StatisticsCondition condition, StatisticsCondition then,
                           StatisticsCondition otherwise) {
  const StatisticsCondition holds = Applying(Restated::kIsTrue, std::move(condition));
  return {.kind = Restated::kOr,
          .operands = {{.kind = Restated::kAnd, .operands = {holds, std::move(then)}},
                       {.kind = Restated::kAnd,
                        .operands = {Applying(Restated::kNot, holds), std::move(otherwise)}}}};
}

// Requires: it has no test of a column.
bool MayRaiseError(const StatisticsCondition& condition) {
  return condition.kind == Restated::kConstant
             ? (condition.outcomes & outcome::kError) != 0
             : std::ranges::any_of(condition.operands, MayRaiseError);
}

}  // namespace

RestatedCondition::RestatedCondition(const JoinPlan* plan, const Row* constants,
                                     const DescribedColumns* described, int64_t column_id)
    : plan_(*plan),
      described_(*described),
      column_id_(column_id),
      evaluator_(*plan, *constants, {}),
      condition_{.kind = Restated::kAnd} {
  for (const auto& [source, column] : described_) {
    if (Describes(source) && plan_.sources[source].role == JoinSource::Role::kInner) {
      condition_.operands.push_back(RestateFilters(source));
    }
  }
  for (const JoinExpression& condition : plan_.conditions) {
    StatisticsCondition restated = Restate(condition);
    const bool is_about_column =
        condition.Has([&](const JoinExpression& part) { return Describes(part.source()); });
    // Another one could only keep it from being known as true.
    if (is_about_column || !condition.DependsOnRow() || MayRaiseError(restated))
      condition_.operands.push_back(std::move(restated));
  }
}

bool RestatedCondition::Describes(size_t source) const {
  const auto found = described_.find(source);
  return found != described_.end() && found->second.column_id == column_id_;
}

StatisticsCondition RestatedCondition::RestateFilters(size_t source) {
  StatisticsCondition all{.kind = Restated::kAnd};
  for (const JoinExpression* filter : described_.at(source).filters) {
    all.operands.push_back(Restate(*filter));
  }
  return Applying(Restated::kIsTrue, std::move(all));
}

StatisticsCondition RestatedCondition::Restate(const JoinExpression& condition) {
  if (!condition.DependsOnRow()) return Fixed(evaluator_.OutcomeOfConstant(condition));
  const auto combined = [&](Restated kind) {
    StatisticsCondition result{.kind = kind};
    for (const JoinExpression& operand : condition.operands) {
      result.operands.push_back(Restate(operand));
    }
    return result;
  };
  switch (condition.kind) {
    case Written::kAnd: return combined(Restated::kAnd);
    case Written::kOr: return combined(Restated::kOr);
    case Written::kNot: return combined(Restated::kNot);
    case Written::kIsTrue: return combined(Restated::kIsTrue);
    case Written::kAnyBetween: return RestateAnyBetween(condition);
    case Written::kMember: return RestateMember(condition.column.source);
    default: break;
  }
  std::optional<StatisticsCondition> decomposed = Decompose(condition);
  return decomposed.has_value() ? *std::move(decomposed) : RestateLeaf(condition);
}

StatisticsCondition RestatedCondition::RestateMember(size_t source) {
  if (!Describes(source)) return Fixed(outcome::kAnyValue);
  StatisticsCondition is_member = RestateFilters(source);
  if (!plan_.sources[source].tells_null) return is_member;
  return {.kind = Restated::kOr,
          .operands = {std::move(is_member), Fixed(outcome::kFalse | outcome::kNull)}};
}

// Neighboring constants are taken as one range, which the bounds must overlap.
StatisticsCondition RestatedCondition::RestateAnyBetween(const JoinExpression& condition) {
  const std::vector<const JoinExpression*> list = evaluator_.SortedListOf(condition);
  if (list.size() < condition.listed().size()) return Unknown(condition);
  const auto compare = [&](size_t constant, Comparison op, size_t bound) {
    return Restate(ends_of_ranges_.emplace_back(
        JoinExpression{.kind = Written::kCompare,
                       .operands = {*list[constant], condition.operands[bound]},
                       .op = op}));
  };
  const size_t step = (list.size() + kMostRangesOfList - 1) / kMostRangesOfList;
  StatisticsCondition any{.kind = Restated::kOr};
  for (size_t first = 0; first < list.size(); first += step) {
    const size_t last = std::min(first + step, list.size()) - 1;
    any.operands.push_back({.kind = Restated::kAnd,
                            .operands = {compare(last, Comparison::kGreaterOrEqual, 0),
                                         compare(first, Comparison::kLessOrEqual, 1)}});
  }
  return {.kind = Restated::kAnd,
          .operands = {std::move(any), Fixed(outcome::kTrue | outcome::kFalse)}};
}

StatisticsCondition RestatedCondition::RestateWith(const JoinExpression& test,
                                                   const JoinExpression& part,
                                                   const JoinExpression& replacement) {
  if (rewritten_.size() >= kMostRewrites) return Unknown(test);
  return Restate(rewritten_.emplace_back(Replaced(test, part, replacement)));
}

std::optional<StatisticsCondition> RestatedCondition::Decompose(const JoinExpression& test) {
  const JoinExpression* const part = FindChoice(test);
  if (part == nullptr) return std::nullopt;
  const std::vector<JoinExpression>& operands = part->operands;
  if (part->kind == Written::kComputed) {
    // The file has its row of statistics, so the left join adds no NULLs.
    const bool has_row = part->source() == kNoSource || Describes(part->source());
    return has_row ? RestateWith(test, *part, operands.front()) : Fixed(outcome::kAnyValue);
  }
  if (part->kind == Written::kCase) {
    StatisticsCondition result = RestateWith(test, *part, operands.back());
    for (size_t end = operands.size() - 1; end > 0; end -= 2) {
      result = Choice(Restate(operands[end - 2]), RestateWith(test, *part, operands[end - 1]),
                      std::move(result));
    }
    return result;
  }
  // An empty AND is true, an empty OR false, and an empty COALESCE is NULL.
  const auto with = [&](Written empty) { return RestateWith(test, *part, {.kind = empty}); };
  const StatisticsCondition value = Restate(*part);
  return Choice(
      value, with(Written::kAnd),
      Choice(Applying(Restated::kNot, value), with(Written::kOr), with(Written::kCoalesce)));
}

StatisticsCondition RestatedCondition::RestateLeaf(const JoinExpression& test) {
  const std::optional<JoinColumn> column = OnlyColumnOf(test);
  if (!column.has_value() || !described_.contains(column->source)) return Unknown(test);
  // Whether it can fail is found out with that other column.
  if (!Describes(column->source)) return Fixed(outcome::kAnyValue);
  const std::string& name = plan_.ColumnAt(*column).name;
  StatisticsCondition leaf{
      .kind = Restated::kCompare,
      .column = *plan_.sources[column->source].table.relation->columns.Find(name)};
  const std::vector<JoinExpression>& operands = test.operands;
  if (test.kind == Written::kIsNull && operands[0].kind == Written::kColumn) {
    leaf.kind = Restated::kIsNull;
  } else if (test.kind == Written::kIsNull) {
    // A value that is not NULL equals itself.
    SetOperands(operands[0], operands[0], name, &leaf);
    return Applying(Restated::kNot, Applying(Restated::kIsTrue, std::move(leaf)));
  } else if (test.kind != Written::kCompare) {
    SetOperands(test, rewritten_.emplace_back(JoinExpression{.kind = Written::kAnd}), name, &leaf);
  } else if (!std::ranges::all_of(operands, &JoinExpression::DependsOnRow)) {
    const bool is_mirrored = !operands[0].DependsOnRow();
    leaf.op = is_mirrored ? Mirrored(test.op) : test.op;
    SetOperands(operands[is_mirrored ? 1 : 0], operands[is_mirrored ? 0 : 1], name, &leaf);
  } else {
    return Unknown(test);
  }
  return leaf;
}

void RestatedCondition::SetOperands(const JoinExpression& value, const JoinExpression& other,
                                    std::string_view column, StatisticsCondition* comparison) {
  comparison->order = [this, &value, &other](const Datum& datum) {
    return evaluator_.OrderFor(datum, value, other);
  };
  // Texts have no keys, so every bound of a pack that may match comes here.
  if (value.kind == Written::kColumn && other.kind == Written::kConstant) {
    std::string unused;
    comparison->order = [type = value.type.oid, constant = evaluator_.ValueOf(other, &unused)](
                            const Datum& datum) { return OrderOfValues(type, datum, constant); };
  }
  const bool is_bound = column == "min_value" || column == "max_value";
  comparison->keeps_order = [&value, is_bound](const Type& type) {
    return ValueKeepsOrder(value, type, is_bound);
  };
}

StatisticsCondition RestatedCondition::Unknown(const JoinExpression& condition) {
  const bool reads_statistics = condition.Has([&](const JoinExpression& part) {
    return part.source() != kNoSource && plan_.sources[part.source()].table.Is(kFileColumnStats);
  });
  has_unknown_part_ |= reads_statistics || condition.Has(Written::kOpaque);
  return Fixed(reads_statistics && condition.CanFail() ? outcome::kAny : outcome::kAnyValue);
}

}  // namespace varve::sql
