#include "sql/ddl/new_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "sql/ddl/index_statements.h"
#include "sql/ddl/sequences.h"
#include "sql/ddl/table_constraints.h"
#include "sql/dml/column_defaults.h"
#include "sql/query/expression.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/dump_session.h"
#include "sql/transaction/visible_order.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// What serial and its like stand for; nullopt: the type is none of them.
static std::optional<PgType> TypeOfSerial(const PgQuery__TypeName& type) {
  const std::string_view name = LastName(type.n_names, type.names);
  if (name == "serial" || name == "serial4") return PgType{kInt4Oid};
  if (name == "bigserial" || name == "serial8") return PgType{kInt8Oid};
  if (name == "smallserial" || name == "serial2") return PgType{kInt2Oid};
  return std::nullopt;
}

absl::Status CheckColumnNames(const NewTable& table) {
  std::set<std::string_view> names;
  for (const ResultColumn& column : table.columns) {
    VARVE_RETURN_IF_ERROR(CheckColumnName(column.name));
    if (!names.insert(column.name).second) {
      return MakeError(sqlstate::kDuplicateColumn,
                       StrCat("column \"", column.name, "\" specified more than once"));
    }
  }
  for (const std::string& column : table.primary_key) {
    if (names.contains(column)) continue;
    return MakeError(sqlstate::kUndefinedColumn,
                     StrCat("column \"", column, "\" named in key does not exist"));
  }
  return absl::OkStatus();
}

absl::Status CheckHasNoKey(const NewTable& table) {
  return table.primary_key.empty() ? absl::OkStatus() : MultiplePrimaryKeys(table.name);
}

// `columns`: those that it is declared on, unless it lists some.
void AddUniqueConstraint(const PgQuery__Constraint& constraint, std::vector<std::string> columns,
                         NewTable* table) {
  for (const PgQuery__Node* key : ListOf(constraint.n_keys, constraint.keys)) {
    columns.emplace_back(StringOf(key));
  }
  table->indexes.push_back({.kind = UniqueIndexDefinition::Kind::kConstraint,
                            .name = std::string(TextOf(constraint.conname)),
                            .columns = std::move(columns),
                            .nulls_are_distinct = constraint.nulls_not_distinct == 0});
}

// If the new table is one of DuckLake's own, this waits for another transaction that is creating
// it, and fails if that has committed. Of two clients that create a lake at once, the loser can
// attach the winner's lake only if it learns of it before its COMMIT. `locks` may be null.
absl::Status LockNewLakeTable(const LakeTransaction& lake, std::string_view table,
                              SessionLocks* locks) {
  if (locks == nullptr ||
      std::ranges::count(BuiltinRelations(), table, &RelationSchema::name) == 0) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(locks->TakeTable(lake.lake->schema, table, lock_mode::kDefinition));
  Catalog& catalog = *lake.lake->catalog;
  const ReadView written = catalog.Written();
  const auto has_table = [&](const ReadView& view) {
    const RelationRef relation = view.relations().FindByName(table);
    return relation != nullptr && !relation->absent;
  };
  if (has_table(lake.rows.base()) || !has_table(written)) {
    return absl::OkStatus();
  }
  if (locks->rereads()) return locks->Repeat();
  VARVE_RETURN_IF_ERROR(catalog.WaitForPublication(written));  // The client looks for it next.
  return WithSqlWords(DuplicateRelationError(table), *lake.lake);
}

}  // namespace

absl::Status CheckColumnName(std::string_view name) {
  if (name != "ctid") return absl::OkStatus();
  // PostgreSQL says "conflicts", which makes DuckLake retry.
  return MakeError(sqlstate::kDuplicateColumn, "column name \"ctid\" is taken by a system column",
                   "Rename the column. In DuckLake, data_inlining_row_limit = 0 also avoids this.");
}

absl::Status AddColumnsLike(const PgQuery__TableLikeClause& like, const DefinitionContext& context,
                            NewTable* table) {
  // Bits of TableLikeClause.options (PostgreSQL 15, parsenodes.h).
  constexpr uint32_t kComments = 1U << 0;
  constexpr uint32_t kDefaults = 1U << 3;
  constexpr uint32_t kIdentity = 1U << 5;
  constexpr uint32_t kIndexes = 1U << 6;
  VARVE_ASSIGN_OR_RETURN(const TableRef found, context.names.FindTable(*like.relation));
  const auto* const other = dynamic_cast<const WritableTable*>(found.get());
  auto definitions = std::make_shared<const LakeDefinitions>();
  if (const auto* const stored = dynamic_cast<const LakeTable*>(other)) {
    VARVE_ASSIGN_OR_RETURN(definitions, LakeDefinitions::Read(stored->transaction()));
  }
  for (size_t i = 0; i < found->columns().size(); ++i) {
    const ResultColumn& column = found->columns()[i];
    table->columns.push_back({.name = column.name, .type = column.type});
    table->not_null.push_back(other != nullptr && other->is_not_null(i));
    table->sequences.emplace_back();
    if ((like.options & kComments) != 0) {
      table->comments[column.name] = definitions->CommentOf(like.relation->relname, column.name);
    }
    const auto* const identity = definitions->IdentityOf(like.relation->relname, column.name);
    if (identity != nullptr && (like.options & kIdentity) != 0) {
      table->sequences.back() = Restarted(*identity);
      table->sequences.back()->name.clear();
    }
    std::string expression;
    if (other != nullptr && (like.options & kDefaults) != 0) {
      VARVE_ASSIGN_OR_RETURN(expression, other->default_expression(i));
    }
    table->defaults.push_back(std::move(expression));
  }
  if (other != nullptr && (like.options & kIndexes) != 0) {
    for (const size_t column : other->primary_key()) {
      table->primary_key.push_back(found->columns()[column].name);
    }
    for (UniqueIndexDefinition index : definitions->indexes()) {
      if (index.table != other->name()) continue;
      index.id = 0;
      index.name.clear();
      table->indexes.push_back(std::move(index));
    }
  }
  return absl::OkStatus();
}

ColumnSchema StoredColumn(const ResultColumn& column, bool not_null,
                          const DefinitionContext& context) {
  const std::string declaration = FormatType(column.type);
  ColumnSchema stored = {.name = column.name,
                         .type = TypeFromDeclaration(declaration),
                         .nullable = !not_null,
                         .declared_type = declaration};
  if (column.type.oid != kVarcharOid && PgTypeOf(stored).oid == kVarcharOid) {
    context.Tell(sqlstate::kFeatureNotSupported,
                 StrCat("column \"", column.name, "\" is a varchar; cast it to ", declaration,
                        " to compare it or to use its operators"));
  }
  return stored;
}

absl::Status KeepDefaultOf(const LakeTransactionRef& lake, std::string_view relation, size_t column,
                           const NewTable& table) {
  std::string expression = table.defaults[column];
  const std::string& name = table.columns[column].name;
  if (table.sequences[column].has_value()) {
    VARVE_ASSIGN_OR_RETURN(expression,
                           MakeSequenceOf(lake, relation, name, *table.sequences[column]));
  }
  return expression.empty() ? absl::OkStatus() : KeepDefault(lake, relation, name, expression);
}

absl::Status AddColumn(const PgQuery__ColumnDef& column, const StatementContext& context,
                       NewTable* table) {
  const std::string name(TextOf(column.colname));
  const std::optional<PgType> serial = TypeOfSerial(*column.type_name);
  PgType type = serial.value_or(PgType());
  if (!serial.has_value()) {
    VARVE_ASSIGN_OR_RETURN(type, ResolveType(*column.type_name, context));
  }
  table->columns.push_back({.name = name, .type = type});
  table->not_null.push_back(column.is_not_null != 0 || serial.has_value());
  table->defaults.emplace_back();
  table->sequences.emplace_back();
  if (serial.has_value()) {
    VARVE_ASSIGN_OR_RETURN(table->sequences.back(), SequenceWith({}, type.oid));
  }
  for (const PgQuery__Node* node : ListOf(column.n_constraints, column.constraints)) {
    switch (node->constraint->contype) {
      case PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL: table->not_null.back() = true; break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
        VARVE_RETURN_IF_ERROR(CheckHasNoKey(*table));
        table->primary_key = {name};
        break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE:
        AddUniqueConstraint(*node->constraint, {name}, table);
        break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_NULL: break;
      case PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT: {
        VARVE_ASSIGN_OR_RETURN(
            table->defaults.back(),
            DefaultTextOf(*node->constraint->raw_expr, table->columns.back(), context));
        break;
      }
      case PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY: {
        table->not_null.back() = true;
        const PgQuery__Constraint& identity = *node->constraint;
        VARVE_ASSIGN_OR_RETURN(
            table->sequences.back(),
            SequenceWith(ListOf(identity.n_options, identity.options), type.oid));
        table->sequences.back()->is_identity = true;
        table->sequences.back()->is_always = TextOf(identity.generated_when) == "a";
        break;
      }
      case PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED: return NotSupported("a generated column");
      default: return NotSupported("this constraint of a column");
    }
  }
  return absl::OkStatus();
}

absl::Status AddConstraint(const PgQuery__Constraint& constraint, NewTable* table) {
  if (constraint.contype == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE) {
    AddUniqueConstraint(constraint, {}, table);
    return absl::OkStatus();
  }
  if (constraint.contype != PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY) {
    return NotSupported("this constraint of a table");
  }
  VARVE_RETURN_IF_ERROR(CheckHasNoKey(*table));
  for (const PgQuery__Node* key : ListOf(constraint.n_keys, constraint.keys)) {
    table->primary_key.emplace_back(StringOf(key));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<WritableTable>> MakeTable(const PgQuery__RangeVar& name,
                                                         NewTable table, bool if_not_exists,
                                                         const DefinitionContext& context) {
  VARVE_RETURN_IF_ERROR(CheckColumnNames(table));
  const std::string_view schema = TextOf(name.schemaname);
  const bool is_temporary =
      TextOf(name.relpersistence) == "t" ||
      (schema.empty() ? context.names.CreatesTemporaryTables() : IsTemporarySchema(schema));
  const auto exists = [&]() -> absl::Status {
    if (!if_not_exists) {
      return MakeError(sqlstate::kDuplicateTable,
                       StrCat("relation \"", table.name, "\" already exists"));
    }
    context.Tell(sqlstate::kDuplicateTable,
                 StrCat("relation \"", table.name, "\" already exists, skipping"));
    return absl::OkStatus();
  };
  if (is_temporary) {
    if (context.temporary->contains(table.name)) {
      VARVE_RETURN_IF_ERROR(exists());
      return nullptr;
    }
    if (std::any_of(table.sequences.begin(), table.sequences.end(),
                    [](const auto& sequence) { return sequence.has_value(); })) {
      return NotSupported("a serial or identity column of a temporary table");
    }
    if (!table.indexes.empty()) return NotSupported("UNIQUE on a temporary table");
    std::vector<size_t> key;
    for (const std::string& column : table.primary_key) {
      key.push_back(std::find_if(table.columns.begin(), table.columns.end(),
                                 [&](const ResultColumn& c) { return c.name == column; }) -
                    table.columns.begin());
      table.not_null[key.back()] = true;
    }
    auto made = std::make_shared<TemporaryTable>(
        TemporaryTable::Definition{.name = table.name,
                                   .columns = std::move(table.columns),
                                   .not_null = std::move(table.not_null),
                                   .primary_key = std::move(key),
                                   .defaults = std::move(table.defaults),
                                   .on_commit = table.on_commit});
    context.temporary->emplace(table.name, made);
    return std::shared_ptr<WritableTable>(std::move(made));
  }
  if (table.on_commit != TemporaryTable::OnCommit::kPreserveRows) {
    return MakeError("42P16", "ON COMMIT can only be used on temporary tables");
  }
  if (schema.empty() && context.names.SessionFunction("current_schema", {})->is_null) {
    return MakeError(sqlstate::kInvalidSchemaName, "no schema has been selected to create in",
                     "No schema on search_path exists.");
  }
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, context.names.FindLake(name));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(lake));
  if (lake->rows.FindRelation(table.name) != nullptr || definitions->HasName(table.name)) {
    VARVE_RETURN_IF_ERROR(exists());
    return nullptr;
  }
  VARVE_RETURN_IF_ERROR(CheckWritable(*lake));
  VARVE_RETURN_IF_ERROR(LockNewLakeTable(*lake, table.name, context.transaction->options().locks));
  if (context.names.is_dump_session()) {
    VARVE_RETURN_IF_ERROR(DropInlinedTablesOfOldLake(lake.get(), table.name));
  }
  std::vector<ColumnSchema> columns;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const bool is_key = std::find(table.primary_key.begin(), table.primary_key.end(),
                                  table.columns[i].name) != table.primary_key.end();
    columns.push_back(StoredColumn(table.columns[i], table.not_null[i] || is_key, context));
  }
  VARVE_ASSIGN_OR_RETURN(
      const RelationRef relation,
      lake->rows.CreateRelation(table.name, std::move(columns), table.primary_key));
  VARVE_RETURN_IF_ERROR(SetVisibleOrder(lake, *relation, table.columns));
  // A table of DuckLake keeps its own key, beside the one that is declared.
  if (!relation->dynamic && relation->declared_key && !table.primary_key.empty() &&
      table.primary_key != DeclaredKeyOf(*relation)) {
    table.indexes.push_back(
        {.kind = UniqueIndexDefinition::Kind::kConstraint, .columns = table.primary_key});
  }
  for (size_t i = 0; i < table.defaults.size(); ++i) {
    VARVE_RETURN_IF_ERROR(KeepDefaultOf(lake, relation->name, i, table));
  }
  for (const auto& [column, text] : table.comments) {
    VARVE_RETURN_IF_ERROR(KeepComment(lake, relation->name, column, text));
  }
  if (!table.primary_key.empty() && !relation->dynamic && !relation->declared_key) {
    VARVE_RETURN_IF_ERROR(AddPrimaryKey(lake, relation, table.primary_key).status());
  }
  for (UniqueIndexDefinition& index : table.indexes) {
    VARVE_RETURN_IF_ERROR(AddUniqueIndex(lake, relation, std::move(index)).status());
  }
  return std::shared_ptr<WritableTable>(std::make_shared<LakeTable>(lake, relation, std::nullopt));
}

}  // namespace varve::sql
