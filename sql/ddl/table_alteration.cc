#include "sql/ddl/table_alteration.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/ddl/index_statements.h"
#include "sql/ddl/inlined_column_type.h"
#include "sql/ddl/new_table.h"
#include "sql/ddl/sequences.h"
#include "sql/ddl/table_constraints.h"
#include "sql/ddl/view_definition.h"
#include "sql/dml/column_defaults.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/visible_order.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

absl::StatusOr<RelationRef> SetNullable(RowTransaction* rows, const RelationRef& relation,
                                        std::string_view column, bool nullable) {
  absl::StatusOr<RelationRef> altered = rows->SetNullable(relation, column, nullable);
  if (!absl::IsInvalidArgument(altered.status())) return altered;
  return MakeError(sqlstate::kNotNullViolation, StrCat("column \"", column, "\" of relation \"",
                                                       relation->name, "\" contains null values"));
}

// SET DEFAULT and DROP DEFAULT.
absl::Status ChangeDefault(const LakeTable& table, const PgQuery__AlterTableCmd& command,
                           const DefinitionContext& context) {
  PgQuery__Node name = PG_QUERY__NODE__INIT;
  PgQuery__String text = PG_QUERY__STRING__INIT;
  text.sval = command.name;
  name.node_case = PG_QUERY__NODE__NODE_STRING;
  name.string = &text;
  PgQuery__Node* names[] = {&name};
  VARVE_ASSIGN_OR_RETURN(const std::vector<size_t> columns,
                         TargetColumns(names, table, context.statement));
  std::string expression;
  if (command.def != nullptr) {
    VARVE_ASSIGN_OR_RETURN(
        expression, DefaultTextOf(*command.def, table.columns()[columns[0]], context.statement));
  }
  return KeepDefault(table.transaction(), table.name(), command.name, expression);
}

// ADD GENERATED … AS IDENTITY, which is how a dump declares such a column.
absl::Status AddIdentity(const LakeTable& table, const PgQuery__AlterTableCmd& command) {
  const std::string_view name = TextOf(command.name);
  const auto column = std::ranges::find(table.columns(), name, &ResultColumn::name);
  const std::string named = StrCat("column \"", name, "\" of relation \"", table.name(), "\"");
  if (column == table.columns().end()) {
    return MakeError(sqlstate::kUndefinedColumn, StrCat(named, " does not exist"));
  }
  const Oid type = column->type.oid;
  if (type != kInt2Oid && type != kInt4Oid && type != kInt8Oid) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     "identity column type must be smallint, integer, or bigint");
  }
  const auto place = static_cast<size_t>(column - table.columns().begin());
  VARVE_ASSIGN_OR_RETURN(const std::string present, table.default_expression(place));
  if (!table.is_not_null(place) || !present.empty()) {
    return MakeError(
        sqlstate::kObjectNotInPrerequisiteState,
        StrCat(named, present.empty() ? " must be declared NOT NULL before identity can be added"
                                      : " already has a default value"));
  }
  const PgQuery__Constraint& identity = *command.def->constraint;
  VARVE_ASSIGN_OR_RETURN(SequenceDefinition sequence,
                         SequenceWith(ListOf(identity.n_options, identity.options), type));
  sequence.is_identity = true;
  sequence.is_always = TextOf(identity.generated_when) == "a";
  VARVE_ASSIGN_OR_RETURN(const std::string expression,
                         MakeSequenceOf(table.transaction(), table.name(), name, sequence));
  return KeepDefault(table.transaction(), table.name(), name, expression);
}

// Gives a new column its default in the rows there are.
absl::Status FillColumn(const LakeTransactionRef& lake, const RelationRef& relation,
                        const ResultColumn& added, const DefinitionContext& context) {
  LakeTable table(lake, relation, std::nullopt);
  const auto column = std::find_if(table.columns().begin(), table.columns().end(),
                                   [&](const ResultColumn& c) { return c.name == added.name; }) -
                      table.columns().begin();
  ColumnDefaults defaults(table, context.statement);
  std::vector<int64_t> ctids;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> rows,
                         table.Scan({.columns = {kCtidColumn}}));
  ColumnBatch batch;
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
    if (!has_rows) break;
    const std::span<const int64_t> some = batch.column(0).int64s();
    ctids.insert(ctids.end(), some.begin(), some.end());
  }
  for (const int64_t ctid : ctids) {
    VARVE_ASSIGN_OR_RETURN(std::optional<Row> row, table.Read(ctid));
    VARVE_RETURN_IF_ERROR(defaults.Set(static_cast<size_t>(column), &*row));
    VARVE_RETURN_IF_ERROR(table.Update(ctid, row->values()).status());
  }
  return absl::OkStatus();
}

// Errors: 42809 for a view or a sequence.
absl::Status CheckIsTable(const PgQuery__RangeVar& name, const DefinitionContext& context) {
  const absl::StatusOr<LakeTransactionRef> lake = context.names.FindLake(name);
  if (!lake.ok()) return absl::OkStatus();  // said where the table is looked for
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(*lake));
  if (!definitions->HasName(name.relname)) return absl::OkStatus();
  std::string hint = "Use DROP SEQUENCE to remove a sequence.";
  if (definitions->FindView(name.relname) != nullptr) hint = "Use DROP VIEW to remove a view.";
  if (definitions->FindIndex(name.relname) != nullptr) hint = "Use DROP INDEX to remove an index.";
  return MakeError(sqlstate::kWrongObjectType, StrCat("\"", name.relname, "\" is not a table"),
                   std::move(hint));
}

// Whether it is OWNER TO alone, for a view or a sequence. The session checks the owner.
bool SetsOwnerOfDefinition(const PgQuery__AlterTableStmt& alter, const DefinitionContext& context) {
  if (alter.n_cmds != 1 ||
      alter.cmds[0]->alter_table_cmd->subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_ChangeOwner) {
    return false;
  }
  const absl::Status is_table = CheckIsTable(*alter.relation, context);
  return !is_table.ok() && SqlErrorOf(is_table).state == sqlstate::kWrongObjectType;
}

// The primary key and the unique constraints of `added`.
absl::StatusOr<RelationRef> AddKeys(const LakeTransactionRef& lake, RelationRef relation,
                                    const NewTable& added) {
  if (!added.primary_key.empty()) {
    VARVE_ASSIGN_OR_RETURN(relation, AddPrimaryKey(lake, relation, added.primary_key));
  }
  for (const UniqueIndexDefinition& index : added.indexes) {
    VARVE_ASSIGN_OR_RETURN(relation, AddUniqueIndex(lake, relation, index));
  }
  return relation;
}

}  // namespace

absl::StatusOr<std::shared_ptr<LakeTable>> FindLakeTable(const PgQuery__RangeVar& name,
                                                         bool missing_ok,
                                                         const DefinitionContext& context) {
  VARVE_RETURN_IF_ERROR(CheckIsTable(name, context));
  const absl::StatusOr<std::shared_ptr<WritableTable>> found = context.names.FindWritable(name);
  if (!found.ok()) {
    const std::string state = SqlErrorOf(found.status()).state;
    if (!missing_ok ||
        (state != sqlstate::kUndefinedTable && state != sqlstate::kInvalidSchemaName)) {
      return state == sqlstate::kUndefinedTable && name.location < 0
                 ? MakeError(sqlstate::kUndefinedTable,
                             StrCat("table \"", name.relname, "\" does not exist"))
                 : found.status();
    }
    context.Tell("00000", StrCat("table \"", name.relname, "\" does not exist, skipping"));
    return nullptr;
  }
  auto table = std::dynamic_pointer_cast<LakeTable>(*found);
  if (table == nullptr) return NotSupported("this statement on a temporary table");
  return table;
}

absl::Status AlterTable(const PgQuery__AlterTableStmt& alter, const DefinitionContext& context) {
  if (SetsOwnerOfDefinition(alter, context)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(auto table, FindLakeTable(*alter.relation, alter.missing_ok, context));
  if (table == nullptr) return absl::OkStatus();
  RelationRef relation = table->relation();
  RowTransaction& rows = table->transaction()->rows;
  for (const PgQuery__Node* node : ListOf(alter.n_cmds, alter.cmds)) {
    const PgQuery__AlterTableCmd& command = *node->alter_table_cmd;
    // A read-only client may repeat ADD COLUMN IF NOT EXISTS of a finished migration.
    if (command.subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn) {
      VARVE_RETURN_IF_ERROR(CheckWritable(*table->transaction()));
    }
    switch (command.subtype) {
      case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn: {
        NewTable added;
        VARVE_RETURN_IF_ERROR(AddColumn(*command.def->column_def, context.statement, &added));
        VARVE_RETURN_IF_ERROR(CheckColumnName(added.columns[0].name));
        if (relation->columns.Find(added.columns[0].name).has_value() &&
            !relation->IsAbsentColumn(*relation->columns.Find(added.columns[0].name))) {
          if (command.missing_ok) break;
          return MakeError(sqlstate::kDuplicateColumn,
                           StrCat("column \"", added.columns[0].name, "\" of relation \"",
                                  relation->name, "\" already exists"));
        }
        VARVE_RETURN_IF_ERROR(CheckWritable(*table->transaction()));
        // Rows get their values before it is asked whether there are any.
        const bool is_not_null = added.not_null[0];
        std::vector<ResultColumn> order =
            LakeTable(table->transaction(), relation, std::nullopt).columns();
        order.push_back(added.columns[0]);
        VARVE_ASSIGN_OR_RETURN(
            relation,
            rows.AddColumn(relation, StoredColumn(added.columns[0],
                                                  is_not_null && !relation->dynamic, context)));
        VARVE_RETURN_IF_ERROR(SetVisibleOrder(table->transaction(), *relation, order));
        if (!added.defaults[0].empty() || added.sequences[0].has_value()) {
          VARVE_RETURN_IF_ERROR(KeepDefaultOf(table->transaction(), relation->name, 0, added));
          VARVE_RETURN_IF_ERROR(
              FillColumn(table->transaction(), relation, added.columns[0], context));
        }
        if (is_not_null && relation->dynamic) {
          VARVE_ASSIGN_OR_RETURN(relation,
                                 SetNullable(&rows, relation, added.columns[0].name, false));
        }
        VARVE_ASSIGN_OR_RETURN(relation, AddKeys(table->transaction(), relation, added));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn: {
        const bool is_there = relation->columns.Find(TextOf(command.name)).has_value();
        if (command.missing_ok && !is_there) break;
        if (command.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE &&
            !DropViewsOf(table->transaction(), "table", relation->name, /*cascade=*/false, context)
                 .ok()) {
          return RefuseFeature("DROP COLUMN ... CASCADE on a table that views read",
                               "Drop the views that read the column, and leave out CASCADE.");
        }
        VARVE_RETURN_IF_ERROR(
            RenameIndexedColumn(table->transaction(), *relation, TextOf(command.name), ""));
        VARVE_ASSIGN_OR_RETURN(relation, rows.DropColumn(relation, TextOf(command.name)));
        VARVE_RETURN_IF_ERROR(
            RenameDefault(table->transaction(), relation->name, TextOf(command.name), ""));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull:
      case PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull: {
        const bool nullable = command.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull;
        VARVE_ASSIGN_OR_RETURN(relation,
                               SetNullable(&rows, relation, TextOf(command.name), nullable));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault: {
        VARVE_RETURN_IF_ERROR(ChangeDefault(LakeTable(table->transaction(), relation, std::nullopt),
                                            command, context));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType: {
        VARVE_ASSIGN_OR_RETURN(relation, AlterInlinedColumnType(LakeTable(table->transaction(),
                                                                          relation, std::nullopt),
                                                                *alter.relation, command, context));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity:
        VARVE_RETURN_IF_ERROR(
            AddIdentity(LakeTable(table->transaction(), relation, std::nullopt), command));
        break;
      case PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint: {
        NewTable added{.name = relation->name};
        VARVE_RETURN_IF_ERROR(AddConstraint(*command.def->constraint, &added));
        VARVE_ASSIGN_OR_RETURN(relation, AddKeys(table->transaction(), relation, added));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint: {
        VARVE_ASSIGN_OR_RETURN(relation,
                               DropConstraint(table->transaction(), relation, command, context));
        break;
      }
      case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStatistics:
        VARVE_RETURN_IF_ERROR(CheckMayIgnore("SET STATISTICS"));
        break;
      case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStorage:
        VARVE_RETURN_IF_ERROR(CheckMayIgnore("SET STORAGE"));
        break;
      case PG_QUERY__ALTER_TABLE_TYPE__AT_ClusterOn:
        VARVE_RETURN_IF_ERROR(CheckMayIgnore("CLUSTER ON"));
        break;
      case PG_QUERY__ALTER_TABLE_TYPE__AT_ChangeOwner: break;
      default: return NotSupported("this form of ALTER TABLE");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Rename(const PgQuery__RenameStmt& rename,
                                   const DefinitionContext& context) {
  if (rename.rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_VIEW) {
    VARVE_RETURN_IF_ERROR(RenameView(rename, context));
    return std::string("ALTER VIEW");
  }
  if (rename.rename_type != PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN &&
      rename.rename_type != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) {
    return NotSupported("RENAME of this kind of object");
  }
  VARVE_ASSIGN_OR_RETURN(const auto table,
                         FindLakeTable(*rename.relation, rename.missing_ok, context));
  if (table == nullptr) return std::string("ALTER TABLE");
  VARVE_RETURN_IF_ERROR(CheckWritable(*table->transaction()));
  RowTransaction& rows = table->transaction()->rows;
  if (rename.rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN) {
    if (!table->relation()->columns.Find(TextOf(rename.subname)).has_value()) {
      return MakeError(sqlstate::kUndefinedColumn,
                       StrCat("column \"", TextOf(rename.subname), "\" does not exist"));
    }
    VARVE_RETURN_IF_ERROR(CheckColumnName(rename.newname));
    VARVE_RETURN_IF_ERROR(
        rows.RenameColumn(table->relation(), TextOf(rename.subname), rename.newname).status());
    VARVE_RETURN_IF_ERROR(RenameIndexedColumn(table->transaction(), *table->relation(),
                                              TextOf(rename.subname), rename.newname));
    VARVE_RETURN_IF_ERROR(RenameDefault(table->transaction(), table->relation()->name,
                                        TextOf(rename.subname), rename.newname));
  } else {
    VARVE_RETURN_IF_ERROR(rows.RenameRelation(table->relation(), rename.newname).status());
    VARVE_RETURN_IF_ERROR(
        RenameOwner(table->transaction(), table->relation()->name, rename.newname));
  }
  return std::string("ALTER TABLE");
}

}  // namespace varve::sql
