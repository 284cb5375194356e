#include "sql/dml/conflict_target.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_table.h"
#include "sql/transaction/temporary_table.h"
#include "sql/transaction/unique_keys.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

struct Arbiters {
  bool has_primary_key = false;
  std::vector<const UniqueIndex*> indexes;
};

// Whether `where` repeats every term of the index's condition.
absl::StatusOr<bool> ImpliesCondition(const PgQuery__Node* where, const UniqueIndex& index) {
  VARVE_ASSIGN_OR_RETURN(const IndexCondition given, IndexCondition::Of(where, *index.relation()));
  const Predicate normalized(given.terms);
  return std::ranges::all_of(index.condition().terms(), [&](const Term& needed) {
    return std::ranges::any_of(normalized.terms(), [&](const Term& term) {
      return term.column == needed.column && term.op == needed.op &&
             term.constants == needed.constants;
    });
  });
}

absl::StatusOr<Arbiters> ArbitersNamed(std::string_view name, const WritableTable& table,
                                       const std::vector<const UniqueIndex*>& indexes) {
  for (const UniqueIndex* index : indexes) {
    if (index->definition().name != name) continue;
    if (index->definition().kind == UniqueIndexDefinition::Kind::kIndex) {
      return MakeError(sqlstate::kUndefinedObject, NoSuchConstraint(name, table.name()));
    }
    return Arbiters{.indexes = {index}};
  }
  if (table.primary_key().empty()) {
    return MakeError(sqlstate::kUndefinedObject, NoSuchConstraint(name, table.name()));
  }
  // The name that a primary key was declared with is not stored.
  VARVE_RETURN_IF_ERROR(CheckMayIgnore("CONSTRAINT name"));
  return Arbiters{.has_primary_key = true};
}

absl::StatusOr<Arbiters> InferArbiters(const PgQuery__InferClause& infer,
                                       const WritableTable& table,
                                       const std::vector<const UniqueIndex*>& indexes) {
  std::set<std::string_view> target;
  for (const PgQuery__Node* node : ListOf(infer.n_index_elems, infer.index_elems)) {
    target.insert(TextOf(node->index_elem->name));
  }
  std::set<std::string_view> key;
  for (const size_t column : table.primary_key()) key.insert(table.columns()[column].name);
  Arbiters arbiters{.has_primary_key = target == key};
  for (const UniqueIndex* index : indexes) {
    const std::vector<std::string>& columns = index->definition().columns;
    if (target != std::set<std::string_view>(columns.begin(), columns.end())) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_implied, ImpliesCondition(infer.where_clause, *index));
    if (is_implied) arbiters.indexes.push_back(index);
  }
  if (arbiters.has_primary_key || !arbiters.indexes.empty()) return arbiters;
  return MakeError(
      "42P10", "there is no unique or exclusion constraint matching the ON CONFLICT specification",
      "Name the columns of the primary key or of a unique index, and repeat its WHERE clause.");
}

absl::StatusOr<std::vector<const UniqueIndex*>> UniqueIndexesOf(WritableTable* table) {
  auto* const stored = dynamic_cast<LakeTable*>(table);
  if (stored == nullptr) return std::vector<const UniqueIndex*>();
  VARVE_ASSIGN_OR_RETURN(const UniqueKeys* const keys, stored->unique_keys());
  return keys->indexes();
}

absl::StatusOr<Arbiters> ArbitersOf(const PgQuery__OnConflictClause& clause, WritableTable* table) {
  if (clause.infer == nullptr) {
    if (!table->primary_key().empty()) return Arbiters{.has_primary_key = true};
    return MakeError(sqlstate::kSyntaxError,
                     "ON CONFLICT DO UPDATE requires inference specification or constraint name");
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<const UniqueIndex*> indexes, UniqueIndexesOf(table));
  const std::string_view name = TextOf(clause.infer->conname);
  // NOLINTBEGIN(clang-analyzer-core.NonNullParamChecker): it takes a failed cast for a null table
  return name.empty() ? InferArbiters(*clause.infer, *table, indexes)
                      : ArbitersNamed(name, *table, indexes);
  // NOLINTEND(clang-analyzer-core.NonNullParamChecker)
}

bool SkipsAnyConflict(const PgQuery__OnConflictClause& clause) {
  return clause.infer == nullptr &&
         clause.action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_NOTHING;
}

}  // namespace

absl::Status CheckConflictTarget(const PgQuery__OnConflictClause& clause, WritableTable* table) {
  return SkipsAnyConflict(clause) ? absl::OkStatus() : ArbitersOf(clause, table).status();
}

absl::StatusOr<std::optional<int64_t>> FindIndexConflict(const PgQuery__OnConflictClause& clause,
                                                         WritableTable* table, const Row& row,
                                                         const absl::Status& violation) {
  if (const auto* const temporary = dynamic_cast<TemporaryTable*>(table)) {
    return temporary->FindKey(row.values());
  }
  auto* const stored = dynamic_cast<LakeTable*>(table);
  if (stored == nullptr || SkipsAnyConflict(clause)) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(Arbiters arbiters, ArbitersOf(clause, table));
  VARVE_ASSIGN_OR_RETURN(UniqueKeys* const keys, stored->unique_keys());
  for (const UniqueIndex* index : keys->indexes()) {
    if (arbiters.has_primary_key && index->definition().id == UniqueIndexDefinition::kImplicit) {
      arbiters.indexes.push_back(index);
    }
  }
  const std::string violated = SqlErrorOf(violation).constraint;
  const bool violates_index = std::ranges::any_of(keys->indexes(), [&](const UniqueIndex* index) {
    return index->definition().name == violated;
  });
  if (arbiters.has_primary_key && !violates_index) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const Row values, stored->Store(row.values()));
  for (const UniqueIndex* index : arbiters.indexes) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<UniqueKeys::Holder> holder,
                           keys->FindHolder(*index, values.values()));
    if (!holder.has_value()) continue;
    if (holder->handle.empty()) return 0;  // ctids begin at (0,1)
    return stored->transaction()->shown[stored->relation()->id].NumberOf(holder->handle,
                                                                         holder->begin);
  }
  return violation;
}

std::string NoSuchConstraint(std::string_view name, std::string_view table) {
  return StrCat("constraint \"", name, "\" of relation \"", table, "\" does not exist");
}

}  // namespace varve::sql
