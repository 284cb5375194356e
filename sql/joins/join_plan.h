// A query of catalog relations, joined on integer keys, with its names resolved (join_query.h).
//
// Thread-safety: immutable once planned. Ownership: borrows the statement's tree and context.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sql/joins/join_context.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

inline constexpr size_t kNoSource = std::numeric_limits<size_t>::max();

struct JoinColumn {
  size_t source = 0;
  size_t column = 0;  // in the source's table
  friend bool operator==(const JoinColumn&, const JoinColumn&) = default;
};

struct JoinExpression {
  enum class Kind : uint8_t {
    kColumn,
    kConstant,
    kCast,
    kCheckedCast,  // checked_cast.h
    kCoalesce,
    kCase,  // a condition and its value, any number of times, and the value of ELSE
    kArithmetic,
    kCompare,
    kAnyBetween,  // two bounds and a list of constants: `c1 BETWEEN low AND high OR c2 BETWEEN …`
    kAnd,
    kOr,
    kNot,
    kIsTrue,
    kIsNull,
    kMember,  // the source `column.source` has a row with its keys: IN, EXISTS
    // A computed column of a subquery. It is NULL where a left join has no row of `column.source`,
    // which may be kNoSource.
    kComputed,
    kAggregate,       // the result of JoinPlan::aggregates[index]
    kGroupAggregate,  // … of JoinSource::aggregates[index], for the partners in `column.source`
    kOpaque,          // not understood; only in a plan that is not complete
  };
  Kind kind = Kind::kColumn;
  PgType type = {kBoolOid};
  std::vector<JoinExpression> operands;
  JoinColumn column;
  size_t index = 0;  // in JoinPlan::constants or JoinPlan::aggregates
  Comparison op = Comparison::kEqual;
  char arithmetic = '+';
  bool takes_infinity = false;  // kCheckedCast

  bool operator==(const JoinExpression&) const = default;
  // The constants of kAnyBetween.
  std::span<const JoinExpression> listed() const { return std::span(operands).subspan(2); }
  // Whether `test` holds for it or for any expression in it.
  template <typename Test>
  bool Has(const Test& test) const {
    return test(*this) || std::ranges::any_of(operands, [&](const JoinExpression& operand) {
             return operand.Has(test);
           });
  }
  bool Has(Kind wanted) const {
    return Has([&](const JoinExpression& part) { return part.kind == wanted; });
  }
  // Whether it reads a text as another type.
  bool CanFail() const {
    return Has([](const JoinExpression& part) {
      return (part.kind == Kind::kCast || part.kind == Kind::kCheckedCast) &&
             part.operands.front().kind != Kind::kConstant &&
             IsText(part.operands.front().type.oid);
    });
  }
  // Whether it may raise an error of any kind.
  bool MayRaise() const {
    return Has(Kind::kCast) || Has(Kind::kCheckedCast) || Has(Kind::kArithmetic);
  }
  // The source that it reads itself, apart from its operands; kNoSource: none.
  size_t source() const {
    const bool reads = kind == Kind::kColumn || kind == Kind::kMember || kind == Kind::kComputed ||
                       kind == Kind::kGroupAggregate;
    return reads ? column.source : kNoSource;
  }
  bool Reads(size_t wanted) const {
    return Has([&](const JoinExpression& part) { return part.source() == wanted; });
  }
  bool DependsOnRow() const {
    return Has([](const JoinExpression& part) {
      return part.source() != kNoSource || part.kind == Kind::kOpaque;
    });
  }
};

// A column of a source that equals a column of an earlier one.
struct JoinKey {
  size_t column = 0;
  JoinColumn outer;
};

struct JoinAggregate {
  enum class Function : uint8_t { kCount, kMin, kMax, kSum, kStringAgg };
  Function function = Function::kCount;
  std::vector<JoinExpression> arguments;  // none: count(*)
  PgType type;
};

struct JoinOrder {
  JoinExpression expression;
  bool descending = false;
  bool nulls_first = false;
};

// One scan. A subquery or CTE that selects columns of one table is a source with filters.
struct JoinSource {
  // kUnknown: in a join of another kind; only in a plan that is not complete.
  enum class Role : uint8_t { kInner, kLeft, kMember, kUnknown };
  struct Filter {
    JoinExpression expression;
    const PgQuery__Node* node = nullptr;  // null: it is not written as an expression
  };

  const PgQuery__RangeVar* name = nullptr;  // of the table; null for a union
  std::vector<std::string_view> ctes;       // through which the query reads it
  JoinTable table;
  Role role = Role::kInner;
  std::vector<JoinKey> keys;
  std::vector<Filter> filters;     // conditions on its own columns alone
  std::vector<JoinExpression> on;  // kLeft: what else the ON clause says
  bool tells_null = false;         // kMember: NULL and false have different effects, as in NOT IN
  absl::flat_hash_map<const PgQuery__ColumnRef*, size_t> references;  // to its columns
  // With either of these, a row has at most one partner in this source, which is kLeft: all that
  // have its only key, as one group, or the first in this order.
  std::vector<JoinAggregate> aggregates;
  std::vector<JoinOrder> preference;

  bool FiltersCanFail() const {
    return std::ranges::any_of(filters, [](const Filter& f) { return f.expression.CanFail(); });
  }
};

struct JoinPlan {
  struct Constant {
    const PgQuery__Node* node = nullptr;  // a literal or a parameter, maybe with casts and signs
    PgType type;                          // to convert it to
    std::shared_ptr<const GeneralQuery> subquery;  // whose only value it is, if it has no node
  };
  using Aggregate = JoinAggregate;
  using Order = JoinOrder;

  const PgQuery__SelectStmt* select = nullptr;
  JoinContext context;
  std::vector<JoinSource> sources;         // in the order of the joins
  std::vector<JoinExpression> conditions;  // on joined rows
  std::vector<Constant> constants;
  std::vector<Oid> parameters;
  std::vector<Aggregate> aggregates;  // over all rows; with any, the result is one row
  std::vector<JoinExpression> outputs;
  std::vector<ResultColumn> columns;
  bool is_distinct = false;
  std::vector<Order> order;
  std::optional<JoinExpression> limit;
  std::optional<JoinExpression> offset;
  // False: the query has more than the plan says. Its rows are among those that the plan finds.
  bool is_complete = true;

  bool has_subqueries() const {
    return std::ranges::any_of(constants,
                               [](const Constant& c) { return c.subquery != nullptr; }) ||
           std::ranges::count(sources, nullptr, &JoinSource::name) > 0;
  }

  // Whether rows may be returned before all are found, as far as that does not depend on filters,
  // conditions and order. The general engine cannot take over after the first.
  bool MayStream() const {
    bool may_raise = false;
    ForEachExpressionButConditions(
        [&](const JoinExpression& value) { may_raise |= value.MayRaise(); });
    return !may_raise && !is_distinct && aggregates.empty();
  }

  // Calls `visit` for all expressions but the filters of sources.
  template <typename Visit>
  void ForEachExpression(const Visit& visit) const {
    std::ranges::for_each(conditions, visit);
    ForEachExpressionButConditions(visit);
  }
  template <typename Visit>
  void ForEachExpressionButConditions(const Visit& visit) const {
    const auto visit_parts = [&](std::span<const Aggregate> calls, std::span<const Order> keys) {
      for (const Aggregate& call : calls) std::ranges::for_each(call.arguments, visit);
      for (const Order& by : keys) visit(by.expression);
    };
    std::ranges::for_each(outputs, visit);
    for (const JoinSource& source : sources) {
      std::ranges::for_each(source.on, visit);
      visit_parts(source.aggregates, source.preference);
    }
    visit_parts(aggregates, order);
  }

  const ResultColumn& ColumnAt(JoinColumn place) const {
    return sources[place.source].table.rows->columns()[place.column];
  }
};

}  // namespace varve::sql
