#include "sql/joins/alternatives.h"

#include <algorithm>
#include <span>
#include <utility>

#include "relations/comparison.h"
#include "relations/relation_directory.h"
#include "sql/general/expression.h"

namespace varve::sql {
namespace {

constexpr size_t kMostAlternatives = 8;

using Alternatives = std::vector<Alternative>;

Alternatives AnyRow() {
  return Alternatives(1);
}

Comparison Opposite(Comparison op) {
  switch (op) {
    case Comparison::kEqual: return Comparison::kNotEqual;
    case Comparison::kNotEqual: return Comparison::kEqual;
    case Comparison::kLess: return Comparison::kGreaterOrEqual;
    case Comparison::kLessOrEqual: return Comparison::kGreater;
    case Comparison::kGreater: return Comparison::kLessOrEqual;
    default: return Comparison::kLess;
  }
}

bool AllowsAnyRow(const Alternatives& all) {
  return std::ranges::any_of(
      all, [](const Alternative& one) { return one.terms.empty() && !one.member.has_value(); });
}

Alternatives EitherOf(Alternatives a, const Alternatives& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a.size() > kMostAlternatives || AllowsAnyRow(a) ? AnyRow() : a;
}

Alternatives BothOf(const Alternatives& a, const Alternatives& b) {
  if (a.size() * b.size() > kMostAlternatives) return a;
  Alternatives both;
  for (const Alternative& left : a) {
    for (const Alternative& right : b) {
      Alternative& one = both.emplace_back(left);
      one.terms.insert(one.terms.end(), right.terms.begin(), right.terms.end());
      if (!one.member.has_value()) one.member = right.member;
    }
  }
  return both;
}

class AlternativeFinder {
 public:
  AlternativeFinder(const JoinRun* run, JoinColumn id) : run_(*run), id_(id) {}

  // For the rows where the condition has this value, which is not NULL.
  Alternatives Where(const JoinExpression& condition, bool value) const {
    const std::vector<JoinExpression>& operands = condition.operands;
    switch (condition.kind) {
      case Kind::kNot: return Where(operands[0], !value);
      case Kind::kAnd:
      case Kind::kOr: {
        const bool needs_all = (condition.kind == Kind::kAnd) == value;
        Alternatives result = needs_all ? AnyRow() : Alternatives();
        for (const JoinExpression& operand : operands) {
          const Alternatives next = Where(operand, value);
          result = needs_all ? BothOf(result, next) : EitherOf(result, next);
        }
        return result;
      }
      case Kind::kIsTrue: {
        if (value) return Where(operands[0], true);
        const std::optional<Term> term = TermOf(operands[0]);
        return term.has_value() ? EitherOf(Where(operands[0], false), WhereNull(term->column))
                                : AnyRow();
      }
      case Kind::kIsNull:
        return value && IsOwnInteger(operands[0]) ? WhereNull(operands[0].column.column) : AnyRow();
      case Kind::kMember: return value ? WhereMember(condition.source()) : AnyRow();
      default: break;
    }
    std::optional<Term> term = TermOf(condition);
    if (!term.has_value()) return AnyRow();
    if (!value) term->op = Opposite(term->op);
    return {{.terms = {*std::move(term)}}};
  }

 private:
  using Kind = JoinExpression::Kind;

  bool IsOwnInteger(const JoinExpression& value) const {
    return value.kind == Kind::kColumn && value.source() == id_.source &&
           value.type.oid == kInt8Oid;
  }

  std::optional<Term> TermOf(const JoinExpression& condition) const {
    for (size_t side = 0; side < 2 && condition.kind == Kind::kCompare; ++side) {
      const JoinExpression& column = condition.operands[side];
      const JoinExpression& other = condition.operands[1 - side];
      if (!IsOwnInteger(column) || other.kind != Kind::kConstant ||
          run_.constants()[other.index].is_null())
        continue;
      return Term{.column = column.column.column,
                  .op = side == 0 ? condition.op : Mirrored(condition.op),
                  .constants = Row(run_.constants().values().subspan(other.index, 1))};
    }
    return std::nullopt;
  }

  Alternatives WhereNull(size_t column) const {
    // Most files are live.
    if (run_.plan().ColumnAt({id_.source, column}).name == "end_snapshot") return AnyRow();
    return {{.terms = {{.column = column, .op = Comparison::kIsNull}}}};
  }

  // Statistics are left to file_pruning.h, which need not read their texts.
  Alternatives WhereMember(size_t source) const {
    const JoinSource& member = run_.plan().sources[source];
    const bool lists_ids = member.keys.size() == 1 && member.keys.front().outer == id_ &&
                           !member.filters.empty() && !member.table.Is(kFileColumnStats);
    return lists_ids ? Alternatives{{.member = source}} : AnyRow();
  }

  const JoinRun& run_;
  const JoinColumn id_;
};

}  // namespace

std::vector<Alternative> FindAlternatives(const JoinRun& run, const JoinExpression& condition,
                                          JoinColumn id) {
  Alternatives found = AlternativeFinder(&run, id).Where(condition, true);
  const bool is_plain_scan = found.size() == 1 && !found.front().member.has_value();
  if (is_plain_scan || AllowsAnyRow(found)) found.clear();
  return found;
}

}  // namespace varve::sql
