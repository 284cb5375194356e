// BEGIN, COMMIT and what lies between them.
#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/deferred_work.h"
#include "sql/session_state.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/dump_session.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// Whether a concurrent commit has taken a row from one that adds a snapshot. DuckLake then retries,
// as it does when it has lost the snapshot's id.
bool HasLostRow(const SessionTransaction& transaction, const absl::Status& error) {
  return SqlErrorOf(error).state == sqlstate::kSerializationFailure &&
         MessageOf(error).find("concurrent") != std::string_view::npos &&
         std::ranges::any_of(transaction.lakes(), [](const auto& entry) {
           return entry.second->rows.last_snapshot() > entry.second->first_snapshot;
         });
}

// `transaction_isolation` 'repeatable read', `transaction_read_only` 1 and so on, as the grammar
// gives them for BEGIN and SET TRANSACTION.
absl::Status Apply(std::span<PgQuery__Node* const> nodes, SessionTransaction::Options* how) {
  for (const PgQuery__Node* node : nodes) {
    const PgQuery__DefElem& option = *node->def_elem;
    const std::string_view name = TextOf(option.defname);
    if (option.arg == nullptr || option.arg->node_case != PG_QUERY__NODE__NODE_A_CONST) continue;
    const PgQuery__AConst& value = *option.arg->a_const;
    if (name == "transaction_isolation" && value.val_case == PG_QUERY__A__CONST__VAL_SVAL) {
      const std::string_view level = TextOf(value.sval->sval);
      how->isolation = IsolationNamed(level);
    } else if (name == "transaction_read_only" && value.val_case == PG_QUERY__A__CONST__VAL_IVAL) {
      how->read_only = value.ival->ival != 0;
    }
  }
  return absl::OkStatus();
}

// For SHOW, current_setting and pg_settings.
void PublishModes(const SessionTransaction::Options& how, Settings* settings) {
  settings->SetDefault("transaction_isolation", NameOfIsolation(how.isolation));
  settings->SetDefault("transaction_read_only", how.read_only ? "on" : "off");
}

// Checked at each commit, because a login can set it too, and roles change.
absl::StatusOr<GuardMode> GuardModeOf(const SessionState& session) {
  const GuardMode mode = ParseGuardMode(session.settings.Get("varve.guard").value_or(""))
                             .value_or(session.options.guard);
  const CallerRef& caller = session.names.caller;
  if (mode < session.options.guard && caller != nullptr && caller->lake_role != Role::kAdmin) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     "permission denied: only an admin can commit with varve.guard lowered",
                     "RESET varve.guard and run the transaction again.");
  }
  return mode;
}

}  // namespace

SessionTransaction::Options SessionState::DefaultTransaction() const {
  const std::string level = settings.Get("default_transaction_isolation").value_or("");
  return {.isolation = IsolationNamed(level),
          .read_only = options.read_only || settings.Get("default_transaction_read_only") == "on",
          .reading_turn = races.reading_turn(),
          .is_retry = races.is_retrying()};
}

SessionState::SavedTables SessionState::SaveTemporary() const {
  SavedTables saved;
  for (const auto& [name, table] : temporary) saved[name] = {table, table->rows()};
  return saved;
}

void SessionState::RestoreTemporary(const SavedTables& saved_tables) {
  temporary.clear();
  for (const auto& [name, saved] : saved_tables) {
    saved.table->SetRows(saved.rows);
    temporary[name] = saved.table;
  }
}

void SessionState::NoteRole() {
  if (names.database->is_standby() == is_standby) return;
  is_standby = !is_standby;
  const std::string value = is_standby ? "on" : "off";
  settings.SetDefault("in_hot_standby", value);
  if (options.events.parameter_changed) options.events.parameter_changed("in_hot_standby", value);
}

void SessionState::Begin(const SessionTransaction::Options& how) {
  NoteRole();
  SessionTransaction::Options with = how;
  with.read_only = how.read_only || is_standby;
  with.take_turn = [this](const LakeRef& lake, absl::Duration longest) {
    return TakeTurn(lake, longest);
  };
  if (options.events.follow_ups != nullptr) {
    registration = options.events.follow_ups->RegisterTransaction();
  }
  with.warn = [this](std::string_view message) {
    if (options.events.notice) options.events.notice("WARNING", "01000", message);
  };
  with.is_duckdb = receipt.client().is_duckdb();
  with.locks = &*locks;
  with.worker_program = options.worker_program;
  with.writes_delete_files = options.writes_delete_files;
  with.is_remote = options.is_remote;
  with.retried = lost_bases;
  with.data_path_reads = &data_path_reads;
  transaction = std::make_unique<SessionTransaction>(names.database, with);
  transaction->SetCaller(names.caller);
  gates.NoteBegin();
  is_failed = false;
  settings.BeginTransaction();
  PublishModes(with, &settings);
  saved_temporary = SaveTemporary();
  savepoints.clear();
}

absl::Status SessionState::CommitToLakes() {
  if (transaction->has_changes()) VARVE_RETURN_IF_ERROR(RefreshCaller());
  if (transaction->has_changes()) {
    VARVE_ASSIGN_OR_RETURN(const GuardMode guard, GuardModeOf(*this));
    transaction->SetGuard(guard);
    transaction->SetClient(receipt.client().kind());
    for (const auto& [schema, lake] : transaction->lakes()) {
      gates.NoteWrites(*lake->lake->catalog, lake->rows);
      lake->protected_rows.set_is_duckdb(
          receipt.client().is_duckdb());  // known better than at BEGIN
    }
    transaction->SetRestoring(IsDumpSession(settings));
    VARVE_RETURN_IF_ERROR(PassCommitsInDoubt(this, /*refuses=*/guard == GuardMode::kRefuse));
    if (options.events.follow_ups != nullptr) receipt.NoteCommitting(*transaction);
  }
  if (!transaction->user_edits().empty()) return CommitWithUserEdits();
  CommitFollowUps* const follow_ups = options.events.follow_ups;
  if (follow_ups != nullptr && transaction->has_changes()) {
    if (std::ranges::any_of(transaction->lakes(),
                            [](const auto& entry) { return entry.second->flushes_inlined; })) {
      return follow_ups->RunFlush([this] { return transaction->Commit(/*wake=*/nullptr); });
    }
    follow_ups->NoteCommit();
  }
  return transaction->Commit(options.events.wake);
}

absl::Status SessionState::Commit() {
  std::erase_if(cursors, [](const auto& entry) { return !entry.second.is_held(); });
  // What clients say to a connection before they use it again tells nothing.
  const bool was_in_lake = !transaction->lakes().empty();
  const bool is_wanted =
      transaction->has_changes() &&
      std::any_of(transaction->lakes().begin(), transaction->lakes().end(),
                  [](const auto& entry) { return entry.second->lake->turn->IsWanted(); });
  LakeRef expired;
  LakeRef dropped;
  LakeTransactionRef redefined_public;
  for (const auto& [schema, lake] : transaction->lakes()) {
    if (lake->protected_rows.leaves_expired_rows()) expired = lake->lake;
    if (!lake->rows.range_ends().empty()) dropped = lake->lake;
    if (schema == kPublicSchema && lake->is_dropped != lake->was_dropped) redefined_public = lake;
  }
  const absl::Status status = receipt.NoteOutcome(CommitToLakes());
  if (!status.ok()) {
    Note(status);
    is_failed = true;  // the client has not given up, and may retry
    Rollback();
    return status;
  }
  if (redefined_public != nullptr) {
    *redefined_public->lake->is_dropped = redefined_public->is_dropped;
    redefined_public.reset();
  }
  for (auto& [name, cursor] : cursors) cursor.MarkCommitted();
  written = transaction->TakeWritten();
  locks->EndTransaction();
  registration.reset();
  turn_in_hand = {};
  transaction.reset();
  is_block = false;
  if (was_in_lake) {
    races.NoteWon(is_wanted);
    lost_bases.clear();
  }
  if (lost_bases.empty()) flushed_rows.Clear();
  gates.NoteEnd(/*will_retry=*/!lost_bases.empty());
  settings.EndTransaction(/*committed=*/true);
  for (auto it = temporary.begin(); it != temporary.end();) {
    if (it->second->on_commit() == TemporaryTable::OnCommit::kDeleteRows) {
      it->second->Truncate().IgnoreError();  // always works
    }
    it = it->second->on_commit() == TemporaryTable::OnCommit::kDrop ? temporary.erase(it)
                                                                    : std::next(it);
  }
  const auto finish = [&](DeferredWork work, const LakeRef& lake) {
    if (lake == nullptr) return absl::OkStatus();
    return varve::Finish(work, lake->catalog.get(),
                         {.stop = [&] { return !CheckCancelled().ok(); }});
  };
  finish(DeferredWork::kDrops, dropped).IgnoreError();  // a background job resumes and reports it
  // The client's clean-up expects the files in the deletion queue.
  const absl::Status finished = finish(DeferredWork::kExpiry, expired);
  if (!finished.ok() && options.events.notice) {
    options.events.notice("WARNING", "01000",
                          StrCat("the snapshots have expired, and the server will schedule their "
                                 "files for deletion later: ",
                                 MessageOf(finished)));
  }
  return absl::OkStatus();
}

void SessionState::Note(const absl::Status& error) {
  const bool has_lost = SqlErrorOf(error).constraint == "ducklake_snapshot_pkey";
  if (has_lost) races.NoteLost();
  if (transaction != nullptr && !is_failed) {
    const bool will_retry = has_lost || HasLostRow(*transaction, error);
    lost_bases = will_retry ? transaction->client_bases() : SessionTransaction::ClientBases();
  }
  receipt.NoteError(*names.database, SqlErrorOf(error).state == sqlstate::kInsufficientPrivilege);
}

void SessionState::Fail(const absl::Status& error) {
  Note(error);
  locks->EndAttempts();
  if (transaction == nullptr) return;
  is_failed = true;
  if (savepoints.empty()) {
    transaction->RemoveCreatedSchemas();
    locks->EndTransaction();
  } else {
    locks->owner().RollbackTo(savepoints.back().locks);
  }
}

void SessionState::Rollback() {
  std::erase_if(cursors, [](const auto& entry) { return !entry.second.is_committed(); });
  if (transaction != nullptr) {
    if (!is_failed && !transaction->lakes().empty()) {  // the client gives up
      lost_bases.clear();
      races.NoteGivenUp();
    }
    transaction->Rollback();
    RestoreTemporary(saved_temporary);
  }
  locks->EndTransaction();
  registration.reset();
  turn_in_hand = {};
  transaction.reset();
  is_block = false;
  is_failed = false;
  if (lost_bases.empty()) flushed_rows.Clear();
  gates.NoteEnd(/*will_retry=*/!lost_bases.empty());
  settings.EndTransaction(/*committed=*/false);
}

absl::Status SessionState::SetTransaction(std::span<PgQuery__Node* const> nodes) {
  SessionTransaction::Options how = transaction->options();
  VARVE_RETURN_IF_ERROR(Apply(nodes, &how));
  return SetTransactionOptions(how);
}

absl::Status SessionState::SetTransactionOptions(const SessionTransaction::Options& how) {
  if (is_standby && !how.read_only) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     "cannot set transaction read-write mode: this server is a follower");
  }
  if (options.read_only && !how.read_only) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     "cannot set transaction read-write mode: the catalog is open read-only");
  }
  VARVE_RETURN_IF_ERROR(transaction->SetOptions(how));
  PublishModes(how, &settings);
  return absl::OkStatus();
}

absl::StatusOr<std::string> SessionState::RunTransactionStatement(
    const PgQuery__TransactionStmt& statement) {
  const auto warn = [&](std::string_view state, std::string_view message) {
    if (options.events.notice) options.events.notice("WARNING", state, message);
  };
  if (statement.chain && !is_block) {
    return MakeError(sqlstate::kNoActiveSqlTransaction,
                     "AND CHAIN can only be used in transaction blocks");
  }
  switch (statement.kind) {
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN:
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START: {
      const bool is_start = statement.kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START;
      if (is_block) {
        warn(sqlstate::kActiveSqlTransaction, "there is already a transaction in progress");
      } else {
        // What a message did before its BEGIN belongs to the block.
        if (transaction == nullptr) Begin(DefaultTransaction());
        is_block = true;
      }
      VARVE_RETURN_IF_ERROR(SetTransaction(ListOf(statement.n_options, statement.options)));
      return std::string(is_start ? "START TRANSACTION" : "BEGIN");
    }
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT: {
      if (!is_block) {
        warn(sqlstate::kNoActiveSqlTransaction, "there is no transaction in progress");
        if (transaction != nullptr) VARVE_RETURN_IF_ERROR(Commit());
        return std::string("COMMIT");
      }
      const SessionTransaction::Options how = transaction->options();
      const bool was_failed = is_failed;
      if (was_failed) {
        Rollback();
      } else {
        VARVE_RETURN_IF_ERROR(Commit());
      }
      if (statement.chain) {
        Begin(how);
        is_block = true;
      }
      return std::string(was_failed ? "ROLLBACK" : "COMMIT");
    }
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK: {
      if (!is_block) {
        warn(sqlstate::kNoActiveSqlTransaction, "there is no transaction in progress");
      }
      const SessionTransaction::Options how =
          transaction != nullptr ? transaction->options() : DefaultTransaction();
      Rollback();
      if (statement.chain) {
        Begin(how);
        is_block = true;
      }
      return std::string("ROLLBACK");
    }
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT:
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE:
    case PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO: {
      const bool is_new = statement.kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT;
      const bool is_release = statement.kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE;
      if (!is_block) {
        return MakeError(sqlstate::kNoActiveSqlTransaction,
                         StrCat(is_new       ? "SAVEPOINT"
                                : is_release ? "RELEASE SAVEPOINT"
                                             : "ROLLBACK TO SAVEPOINT",
                                " can only be used in transaction blocks"));
      }
      if (is_new) {
        transaction->AddSavepoint(std::string(TextOf(statement.savepoint_name)));
        savepoints.push_back({settings.Save(), SaveTemporary(), locks->owner().Savepoint()});
        return std::string("SAVEPOINT");
      }
      if (is_release) {
        VARVE_RETURN_IF_ERROR(transaction->Release(TextOf(statement.savepoint_name)));
        savepoints.resize(transaction->num_savepoints());
        return std::string("RELEASE");
      }
      VARVE_RETURN_IF_ERROR(transaction->RollbackTo(TextOf(statement.savepoint_name)));
      savepoints.resize(transaction->num_savepoints());
      settings.RollbackTo(savepoints.back().settings);
      PublishModes(transaction->options(), &settings);
      RestoreTemporary(savepoints.back().temporary);
      locks->owner().RollbackTo(savepoints.back().locks);
      is_failed = false;
      return std::string("ROLLBACK");
    }
    default: return MakeError(sqlstate::kFeatureNotSupported, "two-phase commit is not supported");
  }
}

}  // namespace varve::sql
