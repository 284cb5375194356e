#include "sql/ddl/index_statements.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/identifier.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/relation_edits.h"
#include "relations/inlined_names.h"
#include "sql/ddl/table_alteration.h"
#include "sql/ddl/table_constraints.h"
#include "sql/dml/column_defaults.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/definition_text.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/unique_keys.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using IndexKind = UniqueIndexDefinition::Kind;

// The table whose primary key has this name; nullptr: none.
RelationRef TableOfPrimaryKey(const LakeTransaction& lake, std::string_view name) {
  constexpr std::string_view kEnding = "_pkey";
  if (!name.ends_with(kEnding)) return nullptr;
  RelationRef table = lake.rows.FindRelation(name.substr(0, name.size() - kEnding.size()));
  return table != nullptr && table->declared_key ? table : nullptr;
}

bool IsRelationNameTaken(const LakeTransaction& lake, const LakeDefinitions& definitions,
                         std::string_view name) {
  return lake.rows.FindRelation(name) != nullptr || definitions.HasName(name) ||
         TableOfPrimaryKey(lake, name) != nullptr;
}

absl::Status ConstraintNeedsIndex(std::string_view name, std::string_view table) {
  return MakeError(sqlstate::kDependentObjectsStillExist,
                   StrCat("cannot drop index ", name, " because constraint ", name, " on table ",
                          table, " requires it"),
                   "Use ALTER TABLE ... DROP CONSTRAINT.");
}

// "t_a_b_key"
std::string DefaultIndexName(const UniqueIndexDefinition& index, int attempt) {
  const bool is_primary = index.kind == IndexKind::kPrimaryKey;
  std::string label = index.is_constraint() ? "key" : "idx";
  if (is_primary) label = "pkey";
  if (attempt > 0) StrAppend(&label, attempt);
  return DerivedIdentifier(index.table, is_primary ? "" : StrJoin(index.columns, "_"), label);
}

absl::StatusOr<UniqueIndexDefinition> UniqueIndexOf(const PgQuery__IndexStmt& create) {
  if (TextOf(create.access_method) != "btree") {
    return RefuseFeature(StrCat("a unique index USING ", create.access_method), "Use btree.");
  }
  UniqueIndexDefinition index{
      .kind = create.unique != 0 ? IndexKind::kIndex : IndexKind::kNotUnique,
      .name = std::string(TextOf(create.idxname)),
      .nulls_are_distinct = create.nulls_not_distinct == 0};
  for (const PgQuery__Node* node : ListOf(create.n_index_params, create.index_params)) {
    const PgQuery__IndexElem& element = *node->index_elem;
    if (element.expr != nullptr || element.n_collation > 0 || element.n_opclass > 0) {
      return RefuseFeature("an expression, collation or operator class in a unique index",
                           "List plain columns.");
    }
    index.columns.emplace_back(element.name);
    const bool descends = element.ordering == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
    const bool has_nulls_first =
        element.nulls_ordering == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ||
        (descends && element.nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST);
    index.options.push_back((descends ? SystemKey::kDescending : 0) |
                            (has_nulls_first ? SystemKey::kNullsFirst : 0));
  }
  if (create.where_clause != nullptr) {
    VARVE_ASSIGN_OR_RETURN(index.condition, DeparseExpression(*create.where_clause));
  }
  return index;
}

bool MayHaveIndexes(const RelationSchema& relation) {
  return !ParseInlinedName(relation.name).has_value() && relation.name != kDefinitionsTable;
}

// Whether a stored definition says all that the statement does.
bool IsPlainIndex(const PgQuery__IndexStmt& create) {
  return UniqueIndexOf(create).ok() && create.n_index_including_params == 0;
}

// Errors: 42703.
absl::Status CheckIndexedColumns(const UniqueIndexDefinition& index,
                                 const RelationSchema& relation) {
  for (const std::string& name : index.columns) {
    const std::optional<size_t> column = relation.columns.Find(name);
    if (!column.has_value() || relation.IsAbsentColumn(*column)) {
      return MakeError(sqlstate::kUndefinedColumn, StrCat("column \"", name, "\" does not exist"));
    }
  }
  return IndexCondition::Parse(index.condition, relation).status();
}

}  // namespace

absl::Status CreateIndex(const PgQuery__IndexStmt& create, const DefinitionContext& context) {
  VARVE_ASSIGN_OR_RETURN(const TableRef found, context.names.FindTable(*create.relation));
  const auto* const stored = dynamic_cast<const LakeTable*>(found.get());
  if (stored != nullptr && create.if_not_exists != 0) {
    VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(stored->transaction()));
    if (IsRelationNameTaken(*stored->transaction(), *definitions, create.idxname)) {
      context.Tell(sqlstate::kDuplicateTable,
                   StrCat("relation \"", create.idxname, "\" already exists, skipping"));
      return absl::OkStatus();
    }
  }
  if (create.unique == 0 &&
      (stored == nullptr || !MayHaveIndexes(*stored->relation()) || !IsPlainIndex(create))) {
    context.Tell("00000", "the definition of this index is not stored; scans need no index");
    return CheckMayIgnore("CREATE INDEX");
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<LakeTable> table,
                         FindLakeTable(*create.relation, /*missing_ok=*/false, context));
  VARVE_ASSIGN_OR_RETURN(UniqueIndexDefinition index, UniqueIndexOf(create));
  return AddUniqueIndex(table->transaction(), table->relation(), std::move(index)).status();
}

absl::Status DropIndex(const PgQuery__RangeVar& name, const DefinitionContext& context) {
  const absl::StatusOr<LakeTransactionRef> lake = context.names.FindLake(name);
  if (!lake.ok()) return CheckMayIgnore("DROP INDEX");
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(*lake));
  const UniqueIndexDefinition* const index = definitions->FindIndex(name.relname);
  if (index != nullptr) {
    return index->is_constraint() ? ConstraintNeedsIndex(index->name, index->table)
                                  : ForgetUniqueIndex(*lake, index->name);
  }
  if (const RelationRef keyed = TableOfPrimaryKey(**lake, name.relname)) {
    return ConstraintNeedsIndex(name.relname, keyed->name);
  }
  if (IsRelationNameTaken(**lake, *definitions, name.relname)) {
    return MakeError(sqlstate::kWrongObjectType, StrCat("\"", name.relname, "\" is not an index"));
  }
  return CheckMayIgnore("DROP INDEX");
}

absl::StatusOr<RelationRef> AddUniqueIndex(const LakeTransactionRef& lake,
                                           const RelationRef& relation,
                                           UniqueIndexDefinition index) {
  VARVE_RETURN_IF_ERROR(CheckWritable(*lake));
  VARVE_RETURN_IF_ERROR(lake->permitted.CheckReadsAll("an index"));
  if (!MayHaveIndexes(*relation)) {
    return RefuseFeature(StrCat("a unique index on ", relation->name),
                         "DuckLake and Varve create and drop this table by themselves.");
  }
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  index.table = relation->name;
  for (int attempt = 0; index.name.empty(); ++attempt) {
    const std::string name = DefaultIndexName(index, attempt);
    if (!IsRelationNameTaken(*lake, *definitions, name)) index.name = name;
  }
  if (IsRelationNameTaken(*lake, *definitions, index.name)) {
    return MakeError(sqlstate::kDuplicateTable,
                     StrCat("relation \"", index.name, "\" already exists"));
  }
  if (index.kind == IndexKind::kNotUnique) {
    VARVE_RETURN_IF_ERROR(CheckIndexedColumns(index, *relation));
    VARVE_RETURN_IF_ERROR(KeepUniqueIndex(lake, index));
    return relation;
  }
  // So that a NULL in it is seen, and refused.
  if (index.kind == IndexKind::kPrimaryKey) index.nulls_are_distinct = false;
  VARVE_ASSIGN_OR_RETURN(const UniqueIndex bound, UniqueIndex::Bind(index, relation));
  VARVE_RETURN_IF_ERROR(CheckExistingRows(lake->rows, bound));
  RelationRef indexed = relation;
  // See CheckUniqueKeysAtCommit.
  if (relation->dynamic && relation->id < kFirstProvisionalRelation) {
    VARVE_ASSIGN_OR_RETURN(indexed, RewriteWithKey(lake, relation, DeclaredKeyOf(*relation)));
  }
  VARVE_RETURN_IF_ERROR(KeepUniqueIndex(lake, index));
  return indexed;
}

absl::Status RenameIndexedColumn(const LakeTransactionRef& lake, const RelationSchema& relation,
                                 std::string_view column, std::string_view new_name) {
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  for (UniqueIndexDefinition index : definitions->indexes()) {
    if (index.table != relation.name) continue;
    bool is_used = std::ranges::count(index.columns, column) > 0;
    std::ranges::replace(index.columns, std::string(column), std::string(new_name));
    VARVE_ASSIGN_OR_RETURN(const IndexCondition condition,
                           IndexCondition::Parse(index.condition, relation));
    for (auto it = condition.references.rbegin(); it != condition.references.rend(); ++it) {
      if (it->second != column) continue;
      is_used = true;
      const size_t length =
          SqlLexer(std::string_view(index.condition).substr(it->first)).Next().end;
      index.condition.replace(it->first, length, QuoteName(new_name));
    }
    if (!is_used) continue;
    VARVE_RETURN_IF_ERROR(new_name.empty() ? ForgetUniqueIndex(lake, index.name)
                                           : KeepUniqueIndex(lake, index));
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
