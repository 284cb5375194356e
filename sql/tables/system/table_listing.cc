#include "sql/tables/system/table_listing.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/identifier.h"
#include "sql/limits/limits.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

// A row of `table` belongs to one relation if its `column` equals `parent_column` of `parent`.
struct CatalogLink {
  std::string_view table;
  std::string_view column;
  std::string_view parent;
  std::string_view parent_column;
};
constexpr auto kCatalogLinks = std::to_array<CatalogLink>({
    {"pg_attribute", "attrelid", "pg_class", "oid"},
    {"pg_attrdef", "adrelid", "pg_class", "oid"},
    {"pg_constraint", "conrelid", "pg_class", "oid"},
    {"pg_description", "objoid", "pg_class", "oid"},
    {"pg_type", "oid", "pg_attribute", "atttypid"},
});

using Conjuncts = std::vector<const PgQuery__Node*>;

// Empty unless the node is a string literal.
std::string_view LiteralText(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_A_CONST &&
                 node.a_const->val_case == PG_QUERY__A__CONST__VAL_SVAL
             ? TextOf(node.a_const->sval->sval)
             : std::string_view();
}

// One SELECT, whose FROM begins with pg_class.
class ListingArm {
 public:
  explicit ListingArm(const PgQuery__SelectStmt& select)
      : conditions_(ConjunctsOf(select.where_clause)) {
    is_known_ = select.n_from_clause == 1 && Add(*select.from_clause[0]);
  }

  std::string_view OnlyName() const {
    if (!is_known_ || TextOf(tables_.front().name->relname) != "pg_class" ||
        !std::all_of(tables_.begin() + 1, tables_.end(),
                     [&](const Item& item) { return IsLinked(item); }) ||
        std::ranges::none_of(conditions_, [&](const PgQuery__Node* condition) {
          return AsksForTablesAndViews(*condition);
        })) {
      return {};
    }
    for (const PgQuery__Node* condition : conditions_) {
      for (const auto& [one, other] : SidesOf(*condition)) {
        const std::string_view name = LiteralText(*other);
        if (Is(*one, *tables_.front().name, "relname") && name == TruncateIdentifier(name))
          return name;
      }
    }
    return {};
  }

 private:
  struct Item {
    const PgQuery__RangeVar* name = nullptr;
    Conjuncts on;
  };

  bool Add(const PgQuery__Node& item) {
    if (item.node_case == PG_QUERY__NODE__NODE_RANGE_VAR) {
      const PgQuery__RangeVar& name = *item.range_var;
      tables_.push_back({.name = &name});
      return (TextOf(name.schemaname).empty() || TextOf(name.schemaname) == "pg_catalog") &&
             (name.alias == nullptr || name.alias->n_colnames == 0);
    }
    if (item.node_case != PG_QUERY__NODE__NODE_JOIN_EXPR || !CheckStack().ok()) return false;
    const PgQuery__JoinExpr& join = *item.join_expr;
    if ((join.jointype != PG_QUERY__JOIN_TYPE__JOIN_INNER &&
         join.jointype != PG_QUERY__JOIN_TYPE__JOIN_LEFT) ||
        join.alias != nullptr || join.rarg->node_case != PG_QUERY__NODE__NODE_RANGE_VAR ||
        !Add(*join.larg) || !Add(*join.rarg)) {
      return false;
    }
    tables_.back().on = ConjunctsOf(join.quals);
    return true;
  }

  // The operands of an equality, both ways round.
  static std::vector<std::pair<const PgQuery__Node*, const PgQuery__Node*>> SidesOf(
      const PgQuery__Node& node) {
    if (node.node_case != PG_QUERY__NODE__NODE_A_EXPR ||
        node.a_expr->kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP || OperatorOf(*node.a_expr) != "=" ||
        node.a_expr->lexpr == nullptr) {
      return {};
    }
    return {{node.a_expr->lexpr, node.a_expr->rexpr}, {node.a_expr->rexpr, node.a_expr->lexpr}};
  }

  // An unqualified name that several tables have makes the query fail anyway.
  static bool Is(const PgQuery__Node& node, const PgQuery__RangeVar& table,
                 std::string_view column) {
    if (node.node_case != PG_QUERY__NODE__NODE_COLUMN_REF) return false;
    const PgQuery__ColumnRef& reference = *node.column_ref;
    return LastName(reference.n_fields, reference.fields) == column &&
           (reference.n_fields == 1 ||
            StringOf(reference.fields[reference.n_fields - 2]) == VisibleNameOf(table));
  }

  // `relkind IN ('r', 'v')`. Indexes and sequences are found only among all relations.
  bool AsksForTablesAndViews(const PgQuery__Node& node) const {
    if (node.node_case != PG_QUERY__NODE__NODE_A_EXPR) return false;
    const PgQuery__AExpr& test = *node.a_expr;
    const auto is_table_or_view = [](const PgQuery__Node* item) {
      const std::string_view kind = LiteralText(*item);
      return kind.size() == 1 && kind.find_first_of("rvmfp") == 0;
    };
    return test.kind == PG_QUERY__A__EXPR__KIND__AEXPR_IN && OperatorOf(test) == "=" &&
           Is(*test.lexpr, *tables_.front().name, "relkind") &&
           test.rexpr->node_case == PG_QUERY__NODE__NODE_LIST &&
           std::ranges::all_of(ListOf(test.rexpr->list->n_items, test.rexpr->list->items),
                               is_table_or_view);
  }

  bool IsLinked(const Item& item) const {
    if (TextOf(item.name->relname) == "pg_namespace") return true;
    const auto* const link =
        std::ranges::find(kCatalogLinks, TextOf(item.name->relname), &CatalogLink::table);
    if (link == kCatalogLinks.end()) return false;
    const auto parent = std::ranges::find(
        tables_, link->parent, [](const Item& other) { return TextOf(other.name->relname); });
    return parent != tables_.end() &&
           std::ranges::any_of(item.on, [&](const PgQuery__Node* condition) {
             return std::ranges::any_of(SidesOf(*condition), [&](const auto& sides) {
               return Is(*sides.first, *item.name, link->column) &&
                      Is(*sides.second, *parent->name, link->parent_column);
             });
           });
  }

  const Conjuncts conditions_;
  std::vector<Item> tables_;
  bool is_known_ = false;
};

std::string_view OnlyNameIn(const PgQuery__SelectStmt& select) {
  if (select.with_clause != nullptr || !CheckStack().ok()) return {};
  if (select.op == PG_QUERY__SET_OPERATION__SETOP_NONE) return ListingArm(select).OnlyName();
  const std::string_view name = OnlyNameIn(*select.larg);
  return name == OnlyNameIn(*select.rarg) ? name : std::string_view();
}

}  // namespace

std::string_view OnlyRelationListedBy(const SyntaxTree& tree) {
  if (tree.statements().size() != 1) return {};
  const PgQuery__Node& statement = *tree.statements().front()->stmt;
  if (statement.node_case != PG_QUERY__NODE__NODE_SELECT_STMT) return {};
  const std::string_view name = OnlyNameIn(*statement.select_stmt);
  // Functions, casts and subqueries can look up other relations.
  const auto may_look_up = [](const PgQuery__Node& node) {
    return node.node_case == PG_QUERY__NODE__NODE_FUNC_CALL ||
           node.node_case == PG_QUERY__NODE__NODE_TYPE_CAST ||
           node.node_case == PG_QUERY__NODE__NODE_SUB_LINK;
  };
  return name.empty() ||
                 AnyMessage<PgQuery__Node>(statement.base, pg_query__node__descriptor, may_look_up)
             ? std::string_view()
             : name;
}

}  // namespace varve::sql
