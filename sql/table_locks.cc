#include "sql/table_locks.h"

#include <memory>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/job_holds.h"
#include "relations/inlined_names.h"
#include "sql/ddl/definition.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/dump_session.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Plain writers release their locks before their commits are published.
absl::Status AwaitEarlierWriters(const LakeTransaction& lake) {
  Catalog& catalog = *lake.lake->catalog;
  return catalog.WaitForPublication(catalog.Written());
}

// As in PostgreSQL 15. A lock concerns all rows, so a right on some of the lake's tables is enough
// only for the modes that their statements take anyway.
bool MayLockTable(const LakeTransaction& lake, LockModes mode) {
  const LakeRights& rights = lake.permitted.rights();
  if (mode == lock_mode::kAccessShare) return rights.reads_all();
  const Privileges changing = privilege::kUpdate | privilege::kDelete;
  return mode == lock_mode::kRowExclusive
             ? (rights.anywhere() & (changing | privilege::kInsert)) != 0
             : (rights.everywhere & changing) != 0;
}

absl::Status LockNamedTable(const PgQuery__RangeVar& name, const SessionNames& names,
                            LockModes mode, IfLocked if_locked);

absl::Status LockTablesOfView(const ViewQuery& view, LockModes mode, IfLocked if_locked) {
  PgQuery__SelectStmt select = *view.select;
  PgQuery__Node query = PG_QUERY__NODE__INIT;
  query.node_case = PG_QUERY__NODE__NODE_SELECT_STMT;
  query.select_stmt = &select;
  for (const PgQuery__RangeVar* name : TableNamesIn(query)) {
    const absl::Status status =
        LockNamedTable(*name, dynamic_cast<const SessionNames&>(*view.names), mode, if_locked);
    // Names that WITH gives are among them.
    if (!status.ok() && SqlErrorOf(status).state != sqlstate::kUndefinedTable) return status;
  }
  return absl::OkStatus();
}

absl::Status LockNamedTable(const PgQuery__RangeVar& name, const SessionNames& names,
                            LockModes mode, IfLocked if_locked) {
  if (names.is_dump_session() && TextOf(name.relname) == BuiltinRelationById(kSnapshot)->name) {
    VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, names.FindLake(name));
    if (lake != nullptr) VARVE_RETURN_IF_ERROR(CheckMayDumpLake(*lake));
  }
  VARVE_ASSIGN_OR_RETURN(const TableRef found, names.FindWithoutLock(name));
  if (found->view() != nullptr) return LockTablesOfView(*found->view(), mode, if_locked);
  const auto* const table = dynamic_cast<const LakeTable*>(found.get());
  if (table == nullptr) {
    // Nobody else sees a temporary table, and nobody can alter or drop a system table.
    const bool is_temporary = dynamic_cast<const WritableTable*>(found.get()) != nullptr;
    return is_temporary || mode == lock_mode::kAccessShare
               ? absl::OkStatus()
               : RefuseFeature(StrCat("locking \"", TextOf(name.relname), "\""),
                               "It shows what Varve knows and has no rows of its own.");
  }
  if (!MayLockTable(*table->transaction(), mode)) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     StrCat("permission denied for table ", table->name()));
  }
  VARVE_RETURN_IF_ERROR(names.Lock(*table, mode, if_locked));
  const LakeTransaction& lake = *table->transaction();
  // Folds add snapshots too, but take no table locks.
  if (table->relation()->id == kSnapshot && (ConflictsOf(mode) & lock_mode::kRowExclusive) != 0 &&
      names.locks() != nullptr) {
    names.locks()->KeepJobHold(lake.lake->catalog->listener<JobHolds>().Add());
  }
  return AwaitEarlierWriters(lake);
}

// Rights to alter a table are checked at the commit. Who cannot have them must not hold others up.
bool MayRedefine(const LakeTransaction& lake, const RelationSchema& relation) {
  return CheckWritable(lake).ok() &&
         ((lake.permitted.rights().everywhere & privilege::kWriting) != 0 ||
          ParseInlinedName(relation.name).has_value());
}

// What a statement redefines. Borrows from it.
struct Redefined {
  std::vector<PgQuery__RangeVar> tables;
  std::vector<std::string_view> schemas;
  LockModes mode = lock_mode::kDefinition;

  void Add(const PgQuery__RangeVar* table) {
    if (table != nullptr) tables.push_back(*table);
  }
};

Redefined RedefinedBy(const PgQuery__Node& node) {
  Redefined redefined;
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
      redefined.Add(node.alter_table_stmt->relation);
      break;
    case PG_QUERY__NODE__NODE_RENAME_STMT: redefined.Add(node.rename_stmt->relation); break;
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      if (node.index_stmt->unique != 0) redefined.Add(node.index_stmt->relation);
      redefined.mode = lock_mode::kShare;
      break;
    case PG_QUERY__NODE__NODE_TRUNCATE_STMT:
      for (const PgQuery__Node* table :
           ListOf(node.truncate_stmt->n_relations, node.truncate_stmt->relations)) {
        redefined.Add(table->range_var);
      }
      break;
    case PG_QUERY__NODE__NODE_DROP_STMT:
      for (const PgQuery__Node* object :
           ListOf(node.drop_stmt->n_objects, node.drop_stmt->objects)) {
        if (node.drop_stmt->remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) {
          redefined.tables.push_back(RelationNameOf(*object));
        } else if (node.drop_stmt->remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA &&
                   node.drop_stmt->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE) {
          redefined.schemas.push_back(StringOf(object));
        }
      }
      break;
    default: break;
  }
  return redefined;
}

absl::Status LockWholeLake(const LakeTransaction& lake, SessionLocks* locks) {
  if (!CheckWritable(lake).ok() || !lake.permitted.rights().writes_all()) return absl::OkStatus();
  for (const RelationRef& relation : lake.rows.directory()->relations()) {
    if (relation->absent) continue;
    VARVE_RETURN_IF_ERROR(
        locks->TakeTable(lake.lake->schema, relation->name, lock_mode::kDefinition));
  }
  return AwaitEarlierWriters(lake);
}

}  // namespace

absl::Status RunLockTable(const PgQuery__LockStmt& statement, const SessionNames& names,
                          bool is_standby) {
  const auto mode = static_cast<LockModes>(1 << (statement.mode - 1));
  if (is_standby && mode > lock_mode::kRowExclusive) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     "cannot execute LOCK TABLE in this mode: this server is a follower");
  }
  for (const PgQuery__Node* table : ListOf(statement.n_relations, statement.relations)) {
    VARVE_RETURN_IF_ERROR(LockNamedTable(
        *table->range_var, names, mode, statement.nowait != 0 ? IfLocked::kFail : IfLocked::kWait));
  }
  return absl::OkStatus();
}

absl::Status LockForDefinition(const PgQuery__Node& statement, const SessionNames& names,
                               SessionTransaction* transaction) {
  const Redefined redefined = RedefinedBy(statement);
  if (redefined.tables.empty() && redefined.schemas.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(transaction->Refresh());
  // The statement itself reports what is missing or not allowed.
  for (const PgQuery__RangeVar& name : redefined.tables) {
    const auto table =
        std::dynamic_pointer_cast<const LakeTable>(names.FindWithoutLock(name).value_or(nullptr));
    if (table == nullptr || !MayRedefine(*table->transaction(), *table->relation())) continue;
    VARVE_RETURN_IF_ERROR(names.Lock(*table, redefined.mode));
    VARVE_RETURN_IF_ERROR(AwaitEarlierWriters(*table->transaction()));
  }
  for (const std::string_view schema : redefined.schemas) {
    VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, transaction->InLake(schema));
    if (lake != nullptr) VARVE_RETURN_IF_ERROR(LockWholeLake(*lake, transaction->options().locks));
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
