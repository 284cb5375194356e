// Turns WITH, FROM and WHERE into the sources and conditions of a plan.
//
// A *selection* is a subquery or CTE without grouping, order or limit. It becomes part of the query
// around it: its tables are sources, and its columns are expressions. What is not understood makes
// the plan incomplete, and the rest is still planned.
//
// Thread-safety: one thread. Ownership: borrows the plan.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "sql/joins/expression_binder.h"
#include "sql/joins/join_plan.h"
#include "sql/joins/join_scope.h"

namespace varve::sql {

class SourcePlanner {
 public:
  // `wants_complete_plan`: no table is looked up once the plan is incomplete.
  SourcePlanner(JoinPlan* plan, bool wants_complete_plan);

  // Those of outer queries first.
  void AddWith(const PgQuery__WithClause& with);
  // Plans its FROM and WHERE, and returns the names that they offer.
  JoinScope AddQuery(const PgQuery__SelectStmt& select);
  // Those that are not understood are opaque.
  JoinScope TargetsOf(const PgQuery__SelectStmt& select, const JoinScope& scope);

  ExpressionBinder& binder() { return binder_; }
  bool uses_all_ctes() const;
  // Of finding and locking tables.
  const absl::Status& status() const { return status_; }

 private:
  using Role = JoinSource::Role;
  struct Cte {
    const PgQuery__CommonTableExpr* definition = nullptr;
    bool is_recursive = false;
    bool is_used = false;
    bool is_visible = true;
  };

  // With any role but kInner, the item has one source or is unknown.
  JoinScope AddItem(const PgQuery__Node& node, Role role);
  JoinScope AddNamed(const PgQuery__RangeVar& name, Role role);
  JoinScope AddSelection(const PgQuery__Node& query, Role role);
  JoinScope AddJoin(const PgQuery__JoinExpr& join);
  JoinScope AddUnknownJoin(const PgQuery__JoinExpr& join);
  std::optional<size_t> AddMember(const PgQuery__SubLink& link, const JoinScope& outer,
                                  bool tells_null);
  JoinScope AddSource(JoinSource source);
  // An item that is joined with `left` by an inner join.
  JoinScope AddBeside(const PgQuery__Node& item, const JoinScope& left);
  JoinScope Unknown();
  // `alias` may be null.
  JoinScope WithAlias(JoinScope scope, const PgQuery__Alias* alias, std::string_view name = "");
  static JoinExpression AsComputed(const JoinExpression& value, size_t source);
  static bool IsStarTarget(const PgQuery__Node& value);
  JoinScope Renamed(JoinScope scope, std::span<PgQuery__Node* const> names);
  JoinScope Joined(JoinScope left, JoinScope right);
  // Merges the columns of USING, and returns the conditions that they stand for.
  std::vector<JoinExpression> MergeColumns(const PgQuery__JoinExpr& join, JoinScope* left,
                                           JoinScope* right);
  std::optional<size_t> FindCte(const PgQuery__RangeVar& name) const;

  // In subquery_planner.cc. nullopt: it has another form, and nothing was added.
  // LATERAL (SELECT aggregates FROM table WHERE key = outer key)
  std::optional<JoinScope> TryAddGroups(const PgQuery__Node& item, const JoinScope& left);
  // LEFT JOIN [LATERAL] (SELECT DISTINCT ON (key) columns FROM table ORDER BY key, …) USING (key)
  std::optional<JoinScope> TryAddFirstPartners(const PgQuery__JoinExpr& join,
                                               const JoinScope& left);
  // SELECT *, … FROM (a union)
  std::optional<JoinScope> TryAddUnion(const PgQuery__Node& query);
  // The table and the WHERE clause of the first two.
  JoinScope AddPartners(const PgQuery__RangeSubselect& item, const JoinScope& left);

  // A condition on the joined rows of the sources from `first` on.
  void Place(JoinExpression condition, const PgQuery__Node* node, size_t first);
  // A condition that chooses the rows of one source, or its partners.
  void PlaceAt(JoinExpression condition, const PgQuery__Node* node, size_t source);
  // As a filter or as a key.
  bool TakeForSource(JoinExpression* condition, const PgQuery__Node* node, size_t source);

  JoinPlan& plan_;
  const bool wants_complete_plan_;
  ExpressionBinder binder_;
  std::vector<Cte> ctes_;
  size_t items_ = 0;
  bool is_in_member_ = false;
  absl::Status status_;
};

}  // namespace varve::sql
