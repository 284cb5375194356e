#include "sql/ddl/definition.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/row_delta.h"
#include "sql/ddl/comments.h"
#include "sql/ddl/index_statements.h"
#include "sql/ddl/new_table.h"
#include "sql/ddl/sequences.h"
#include "sql/ddl/table_alteration.h"
#include "sql/ddl/view_definition.h"
#include "sql/names/triggers.h"
#include "sql/settings/clause_check.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/dump_session.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

using NodeList = std::span<PgQuery__Node* const>;

TemporaryTable::OnCommit OnCommitOf(PgQuery__OnCommitAction action) {
  switch (action) {
    case PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_DELETE_ROWS:
      return TemporaryTable::OnCommit::kDeleteRows;
    case PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_DROP: return TemporaryTable::OnCommit::kDrop;
    default: return TemporaryTable::OnCommit::kPreserveRows;
  }
}

class Definer {
 public:
  explicit Definer(const DefinitionContext& context) : context_(context) {}

  absl::StatusOr<std::string> CreateTable(const PgQuery__CreateStmt& create) {
    if (create.n_inh_relations > 0 || create.partspec != nullptr || create.of_typename != nullptr) {
      return NotSupported("CREATE TABLE with INHERITS, PARTITION BY or OF");
    }
    NewTable table{.name = create.relation->relname, .on_commit = OnCommitOf(create.oncommit)};
    for (const PgQuery__Node* element : ListOf(create.n_table_elts, create.table_elts)) {
      if (element->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
        VARVE_RETURN_IF_ERROR(AddColumn(*element->column_def, context_.statement, &table));
      } else if (element->node_case == PG_QUERY__NODE__NODE_CONSTRAINT) {
        VARVE_RETURN_IF_ERROR(AddConstraint(*element->constraint, &table));
      } else {
        VARVE_RETURN_IF_ERROR(AddColumnsLike(*element->table_like_clause, context_, &table));
      }
    }
    VARVE_RETURN_IF_ERROR(
        MakeTable(*create.relation, std::move(table), create.if_not_exists, context_).status());
    return std::string("CREATE TABLE");
  }

  // Once a relation is dropped, a second name for it could mean one that it has hidden.
  std::vector<const PgQuery__Node*> DistinctObjectsOf(const PgQuery__DropStmt& drop) const {
    std::set<std::pair<std::string, std::string_view>> seen;
    std::vector<const PgQuery__Node*> objects;
    for (const PgQuery__Node* object : ListOf(drop.n_objects, drop.objects)) {
      if (drop.n_objects > 1 && object->node_case == PG_QUERY__NODE__NODE_LIST) {
        const PgQuery__RangeVar name = RelationNameOf(*object);
        if (!seen.emplace(context_.names.SchemaOf(name), name.relname).second) continue;
      }
      objects.push_back(object);
    }
    return objects;
  }

  absl::StatusOr<std::string> Drop(const PgQuery__DropStmt& drop) {
    if (drop.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION ||
        drop.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER) {
      return DropGuards(drop);
    }
    const bool cascade = drop.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
    for (const PgQuery__Node* object : DistinctObjectsOf(drop)) {
      if (object->node_case == PG_QUERY__NODE__NODE_LIST) {
        VARVE_RETURN_IF_ERROR(
            CheckSameDatabase(ListOf(object->list->n_items, object->list->items), context_));
      }
      const bool is_view_or_sequence = drop.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_VIEW ||
                                       drop.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE;
      if (drop.missing_ok && is_view_or_sequence && SkipsForMissingSchema(*object)) continue;
      switch (drop.remove_type) {
        case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
          VARVE_RETURN_IF_ERROR(DropTable(*object, drop.missing_ok, cascade));
          break;
        case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
          VARVE_RETURN_IF_ERROR(DropSchema(StringOf(object), drop.missing_ok, cascade));
          break;
        case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
          VARVE_RETURN_IF_ERROR(
              DropView(RelationNameOf(*object), drop.missing_ok, cascade, context_));
          break;
        case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
          VARVE_RETURN_IF_ERROR(
              DropSequence(RelationNameOf(*object), drop.missing_ok, cascade, context_));
          break;
        case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
          VARVE_RETURN_IF_ERROR(DropIndex(RelationNameOf(*object), context_));
          break;
        default: return NotSupported("DROP of this kind of object");
      }
    }
    switch (drop.remove_type) {
      case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE: return std::string("DROP TABLE");
      case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA: return std::string("DROP SCHEMA");
      case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX: return std::string("DROP INDEX");
      case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW: return std::string("DROP VIEW");
      default: return std::string("DROP SEQUENCE");
    }
  }

  absl::StatusOr<std::string> CreateSchema(const PgQuery__CreateSchemaStmt& create) {
    if (create.n_schema_elts > 0) return NotSupported("CREATE SCHEMA with tables in it");
    const absl::Status status = context_.transaction->CreateSchema(TextOf(create.schemaname));
    if (!status.ok() && create.if_not_exists &&
        SqlErrorOf(status).state == sqlstate::kDuplicateSchema) {
      context_.Tell(sqlstate::kDuplicateSchema, StrCat(MessageOf(status), ", skipping"));
      return std::string("CREATE SCHEMA");
    }
    VARVE_RETURN_IF_ERROR(status);
    return std::string("CREATE SCHEMA");
  }

  absl::StatusOr<std::string> Truncate(const PgQuery__TruncateStmt& truncate) {
    for (const PgQuery__Node* node : ListOf(truncate.n_relations, truncate.relations)) {
      VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<WritableTable> table,
                             context_.names.FindWritable(*node->range_var));
      VARVE_RETURN_IF_ERROR(table->Truncate());
      const auto* const stored = dynamic_cast<const LakeTable*>(table.get());
      if (truncate.restart_seqs && stored != nullptr) {
        VARVE_RETURN_IF_ERROR(RestartSequencesOf(stored->transaction(), stored->name()));
      }
    }
    return std::string("TRUNCATE TABLE");
  }

 private:
  bool SkipsForMissingSchema(const PgQuery__Node& object) const {
    const PgQuery__RangeVar name = RelationNameOf(object);
    const absl::Status missing = context_.names.FindLake(name).status();
    // Temporary and system relations are in no lake.
    if (missing.ok() || SqlErrorOf(missing).state != sqlstate::kInvalidSchemaName ||
        context_.names.FindWithoutLock(name).ok()) {
      return false;
    }
    context_.Tell("00000", StrCat(SqlErrorOf(missing).message, ", skipping"));
    return true;
  }

  absl::Status DropTable(const PgQuery__Node& object, bool missing_ok, bool cascade) {
    const PgQuery__RangeVar name = RelationNameOf(object);
    if (context_.names.MeansTemporaryTable(name)) {
      context_.temporary->erase(name.relname);
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<LakeTable> table,
                           FindLakeTable(name, missing_ok, context_));
    if (table == nullptr) return absl::OkStatus();
    VARVE_RETURN_IF_ERROR(CheckWritable(*table->transaction()));
    if (context_.names.is_dump_session() && IsLakeRelation(*table->relation())) {
      VARVE_RETURN_IF_ERROR(CheckMayReplaceLake(*table->transaction()));
    }
    VARVE_RETURN_IF_ERROR(
        DropViewsOf(table->transaction(), "table", table->relation()->name, cascade, context_));
    VARVE_RETURN_IF_ERROR(RenameOwner(table->transaction(), table->relation()->name, ""));
    return table->transaction()->rows.DropRelation(table->relation());
  }

  absl::Status DropSchema(std::string_view name, bool missing_ok, bool cascade) {
    VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, context_.transaction->InLake(name));
    if ((lake == nullptr || lake->is_dropped) && missing_ok) {
      context_.Tell(sqlstate::kInvalidSchemaName,
                    StrCat("schema \"", name, "\" does not exist, skipping"));
      return absl::OkStatus();
    }
    if (lake != nullptr && !cascade) {
      VARVE_RETURN_IF_ERROR(KeepComment(lake, "", "", ""));  // its own comment is no dependent
      const std::vector<RelationRef>& relations = lake->rows.directory()->relations();
      if (std::any_of(relations.begin(), relations.end(),
                      [](const RelationRef& relation) { return !relation->absent; })) {
        return MakeError(sqlstate::kDependentObjectsStillExist,
                         StrCat("cannot drop schema ", name, " because other objects depend on it"),
                         "Use DROP ... CASCADE to drop the dependent objects too.");
      }
    }
    if (lake != nullptr) VARVE_RETURN_IF_ERROR(CheckWritable(*lake));
    return context_.transaction->DropSchema(name);
  }

  const DefinitionContext& context_;
};

}  // namespace

absl::Status NotSupported(std::string_view what) {
  return RefuseFeature(what, "docs/sql.md lists what differs from PostgreSQL.");
}

absl::Status CheckSameDatabase(NodeList parts, const DefinitionContext& context) {
  return parts.size() < 3 ? absl::OkStatus()
                          : CheckDatabaseName(StringOf(parts[0]), context.names.System()->database);
}

PgQuery__RangeVar RelationNameOf(const PgQuery__Node& list) {
  return RelationNameOf(ListOf(list.list->n_items, list.list->items));
}

PgQuery__RangeVar RelationNameOf(NodeList parts) {
  PgQuery__RangeVar name = PG_QUERY__RANGE_VAR__INIT;
  name.relname = parts.back()->string->sval;
  if (parts.size() > 1) name.schemaname = parts[parts.size() - 2]->string->sval;
  name.location = -1;
  return name;
}

bool IsDefinition(const PgQuery__Node& statement) {
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_STMT:
    case PG_QUERY__NODE__NODE_VIEW_STMT:
    case PG_QUERY__NODE__NODE_CREATE_SEQ_STMT:
    case PG_QUERY__NODE__NODE_ALTER_SEQ_STMT:
    case PG_QUERY__NODE__NODE_DROP_STMT:
    case PG_QUERY__NODE__NODE_CREATE_SCHEMA_STMT:
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
    case PG_QUERY__NODE__NODE_RENAME_STMT:
    case PG_QUERY__NODE__NODE_TRUNCATE_STMT:
    case PG_QUERY__NODE__NODE_INDEX_STMT:
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
    case PG_QUERY__NODE__NODE_REINDEX_STMT:
    case PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT:
    case PG_QUERY__NODE__NODE_CREATE_TRIG_STMT:
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT: return true;
    default: return false;
  }
}

absl::StatusOr<std::string> RunDefinition(const PgQuery__Node& statement,
                                          const DefinitionContext& context) {
  Definer definer(context);
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_STMT: return definer.CreateTable(*statement.create_stmt);
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      VARVE_RETURN_IF_ERROR(CreateView(*statement.view_stmt, context));
      return std::string("CREATE VIEW");
    case PG_QUERY__NODE__NODE_CREATE_SEQ_STMT:
      VARVE_RETURN_IF_ERROR(CreateSequence(*statement.create_seq_stmt, context));
      return std::string("CREATE SEQUENCE");
    case PG_QUERY__NODE__NODE_ALTER_SEQ_STMT:
      VARVE_RETURN_IF_ERROR(AlterSequence(*statement.alter_seq_stmt, context));
      return std::string("ALTER SEQUENCE");
    case PG_QUERY__NODE__NODE_DROP_STMT: return definer.Drop(*statement.drop_stmt);
    case PG_QUERY__NODE__NODE_CREATE_SCHEMA_STMT:
      return definer.CreateSchema(*statement.create_schema_stmt);
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
      VARVE_RETURN_IF_ERROR(AlterTable(*statement.alter_table_stmt, context));
      return std::string("ALTER TABLE");
    case PG_QUERY__NODE__NODE_RENAME_STMT: return Rename(*statement.rename_stmt, context);
    case PG_QUERY__NODE__NODE_TRUNCATE_STMT: return definer.Truncate(*statement.truncate_stmt);
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      VARVE_RETURN_IF_ERROR(CreateIndex(*statement.index_stmt, context));
      return std::string("CREATE INDEX");
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      VARVE_RETURN_IF_ERROR(RunComment(*statement.comment_stmt, context));
      return std::string("COMMENT");
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
      for (const PgQuery__Node* node :
           ListOf(statement.vacuum_stmt->n_rels, statement.vacuum_stmt->rels)) {
        VARVE_RETURN_IF_ERROR(context.names.FindTable(*node->vacuum_relation->relation).status());
      }
      return std::string(statement.vacuum_stmt->is_vacuumcmd ? "VACUUM" : "ANALYZE");
    case PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT:
      VARVE_RETURN_IF_ERROR(CheckIsGuard(*statement.create_function_stmt));
      return std::string("CREATE FUNCTION");
    case PG_QUERY__NODE__NODE_CREATE_TRIG_STMT:
      VARVE_RETURN_IF_ERROR(CheckIsGuard(*statement.create_trig_stmt));
      VARVE_RETURN_IF_ERROR(
          context.names.FindTable(*statement.create_trig_stmt->relation).status());
      return std::string("CREATE TRIGGER");
    case PG_QUERY__NODE__NODE_REINDEX_STMT: return std::string("REINDEX");
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT: return std::string("ALTER TABLE");
    default: return NotSupported("this statement");
  }
}

absl::StatusOr<std::shared_ptr<WritableTable>> CreateTableFor(const PgQuery__IntoClause& into,
                                                              std::span<const ResultColumn> columns,
                                                              bool if_not_exists,
                                                              const DefinitionContext& context) {
  if (into.n_col_names > columns.size()) {
    return MakeError(sqlstate::kSyntaxError, "too many column names were specified");
  }
  NewTable table{.name = into.rel->relname, .on_commit = OnCommitOf(into.on_commit)};
  for (size_t i = 0; i < columns.size(); ++i) {
    table.columns.push_back(
        {.name = i < into.n_col_names ? std::string(StringOf(into.col_names[i])) : columns[i].name,
         .type = columns[i].type});
  }
  table.not_null.resize(columns.size());
  return MakeTable(*into.rel, std::move(table), if_not_exists, context);
}

}  // namespace varve::sql
