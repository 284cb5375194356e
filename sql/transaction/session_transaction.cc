#include "sql/transaction/session_transaction.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/scan_path.h"
#include "interchange/tables/source.h"
#include "lake/access/commit_check.h"
#include "lake/client/whole_flush.h"
#include "lake/commit_pipeline.h"
#include "lake/files/storage_access.h"
#include "lake/lost_ids.h"
#include "maintenance/client/commit_files.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/system_tables.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/transaction/dump_session.h"
#include "sql/transaction/second_lake.h"
#include "sql/transaction/serializable_commit.h"
#include "sql/transaction/unique_keys.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Who becomes the committer of the transaction's snapshots. A session that has opened the catalog
// itself has no caller with a name.
std::string CommitterFor(const admin::Caller* caller, const RowTransaction& rows) {
  if (caller != nullptr && !caller->actor.empty()) return caller->actor;
  return rows.row_changes().Find(kSnapshot) == nullptr ? "" : ThisActor();
}

void RenewTurnToCommit(const LakeTransaction& lake) {
  if (lake.turn == nullptr) return;
  const RowChanges& changes = lake.rows.row_changes();
  const RowChanges::OfRelation* const snapshots = changes.Find(kSnapshot);
  lake.turn->Write(snapshots != nullptr && !snapshots->added.empty() ? changes.next_change() : 0);
}

absl::Status CheckMayCreateSchemas(const CallerRef& caller) {
  if (caller == nullptr || caller->may_create_schemas()) return absl::OkStatus();
  return MakeError(sqlstate::kInsufficientPrivilege,
                   "permission denied: CREATE SCHEMA needs CREATE on the database");
}

bool InsertsSnapshot(const PgQuery__Node* statement) {
  return statement != nullptr && statement->node_case == PG_QUERY__NODE__NODE_INSERT_STMT &&
         TextOf(statement->insert_stmt->relation->relname) == "ducklake_snapshot";
}

}  // namespace

SessionTransaction::SessionTransaction(std::shared_ptr<Database> database, const Options& options)
    : database_(std::move(database)),
      options_(options),
      start_time_(absl::ToUnixMicros(absl::Now())) {}

absl::Status SessionTransaction::SetOptions(const Options& options) {
  if (has_begun_ && options.isolation != options_.isolation) {
    return MakeError(sqlstate::kActiveSqlTransaction,
                     "SET TRANSACTION ISOLATION LEVEL must be called before any query");
  }
  if (has_begun_ && options_.read_only && !options.read_only) {
    return MakeError(sqlstate::kActiveSqlTransaction,
                     "transaction read-write mode must be set before any query");
  }
  options_ = options;
  for (const auto& [schema, lake] : lakes_) {
    lake->is_read_only = options.read_only;
    TrackReads(lake.get());
  }
  return absl::OkStatus();
}

void SessionTransaction::TrackReads(LakeTransaction* lake) const {
  if (options_.isolation != Isolation::kSerializable) {
    lake->reads.reset();
  } else if (lake->reads == nullptr) {
    lake->reads = std::make_unique<ReadSet>();
  }
}

bool SessionTransaction::SetCaller(CallerRef caller) {
  caller_ = std::move(caller);
  bool hides = false;
  for (const auto& [schema, lake] : lakes_) {
    const LakeRights rights =
        caller_ == nullptr ? LakeRights::Unlimited() : caller_->RightsIn(schema);
    hides |=
        (!rights.reads_all() || rights.is_confined_to_ref) && rights != lake->permitted.rights();
    lake->permitted.SetRights(rights);
  }
  return hides;
}

absl::Status SessionTransaction::Refresh() {
  const bool rereads = options_.isolation == Isolation::kReadCommitted;
  if (options_.locks != nullptr) options_.locks->set_rereads(rereads);
  if (has_begun_ && !rereads) return absl::OkStatus();
  for (const auto& [schema, lake] : lakes_) {
    VARVE_RETURN_IF_ERROR(WithSqlWords(lake->rows.Refresh(), *lake->lake));
  }
  return absl::OkStatus();
}

void SessionTransaction::NoteReads(const PgQuery__Node* statement) {
  if (!copied_out_.has_value() || options_.read_only) return;
  std::set<std::string> read = RelationsOfQuery(statement);
  if (statement != nullptr && statement->node_case == PG_QUERY__NODE__NODE_COPY_STMT) {
    copied_out_->merge(read);
  } else if (statement == nullptr || std::ranges::any_of(read, [](const std::string& name) {
               return name.starts_with("ducklake_");
             })) {
    copied_out_.reset();
  }
}

bool SessionTransaction::BeginsPreparedCommit(const PgQuery__Node* statement) const {
  if (!lakes_.empty() || statement == nullptr || options_.read_only ||
      options_.isolation == Isolation::kReadCommitted)
    return false;
  // Before it inlines rows, ducklake-sdk looks up where.
  if (statement->node_case == PG_QUERY__NODE__NODE_SELECT_STMT) {
    return RelationsOfQuery(statement) == std::set<std::string>{"ducklake_inlined_data_tables"};
  }
  const PgQuery__RangeVar* const target =
      statement->node_case == PG_QUERY__NODE__NODE_INSERT_STMT   ? statement->insert_stmt->relation
      : statement->node_case == PG_QUERY__NODE__NODE_UPDATE_STMT ? statement->update_stmt->relation
                                                                 : nullptr;
  return target != nullptr && TextOf(target->relname).starts_with("ducklake_") &&
         !InsertsSnapshot(statement);
}

absl::Status SessionTransaction::Admit(const PgQuery__Node* statement, bool is_in_block) {
  is_prepared_commit_ = BeginsPreparedCommit(statement);
  // DuckDB scans by COPY, however it has begun the transaction.
  if (statement != nullptr && statement->node_case == PG_QUERY__NODE__NODE_COPY_STMT &&
      !std::exchange(options_.is_duckdb, true)) {
    for (const auto& [schema, lake] : lakes_) lake->protected_rows.set_is_duckdb(true);
  }
  NoteReads(statement);
  // So that a statement which computes the next id itself need not lose a race first.
  if (!options_.read_only && InsertsSnapshot(statement)) {
    for (const LakeRef& lake : database_->lakes()) {
      VARVE_RETURN_IF_ERROR(SkipLostIds(lake->catalog.get()));
    }
  }
  if (lakes_.empty() && is_in_block && options_.is_retry &&
      options_.isolation != Isolation::kReadCommitted && EarlyReads::BeginsRetry(statement)) {
    early_reads_.emplace();
  }
  if (!early_reads_.has_value() || early_reads_->Allows(statement)) return absl::OkStatus();
  for (const auto& [schema, lake] : lakes_) {
    VARVE_RETURN_IF_ERROR(lake->lake->catalog->WaitForPublication(lake->rows.base()));
  }
  early_reads_.reset();
  return absl::OkStatus();
}

absl::Status SessionTransaction::BeginStatement() {
  const bool fixes =
      !has_begun_ && !lakes_.empty() && options_.isolation != Isolation::kReadCommitted;
  VARVE_RETURN_IF_ERROR(fixes ? FixUnreadLakes("", [this] { return Refresh(); }) : Refresh());
  has_begun_ = true;
  return absl::OkStatus();
}

absl::Status SessionTransaction::FixUnreadLakes(std::string_view except,
                                                absl::FunctionRef<absl::Status()> read) {
  const auto is_current = [](const auto& entry) {
    return entry.second.base.csn() == entry.second.lake->catalog->LatestState()->csn;
  };
  do {
    unread_.emplace();
    for (const LakeRef& lake : database_->lakes()) {
      if (lake->schema == except || lakes_.contains(lake->schema)) continue;
      lake->catalog->Refresh().IgnoreError();  // BeginIn reports it, if the lake is ever read
      unread_->lakes.insert({lake->schema, {lake, lake->catalog->Current()}});
    }
    VARVE_RETURN_IF_ERROR(read());
  } while (!std::ranges::all_of(unread_->lakes, is_current));
  return absl::OkStatus();
}

absl::StatusOr<std::string> SessionTransaction::ExportSnapshot() {
  auto snapshot = std::make_shared<ExportedSnapshot>();
  snapshot->database = database_.get();
  for (const LakeRef& known : database_->lakes()) {
    VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, InLake(known->schema));
    if (lake != nullptr) snapshot->lakes.insert({known->schema, {lake->lake, lake->rows.base()}});
  }
  return RegisterSnapshot(exported_.emplace_back(std::move(snapshot)));
}

absl::Status SessionTransaction::ImportSnapshot(std::string_view id) {
  if (has_begun_ || !savepoints_.empty()) {
    return MakeError(sqlstate::kActiveSqlTransaction,
                     "SET TRANSACTION SNAPSHOT must be called before any query");
  }
  if (options_.isolation == Isolation::kReadCommitted) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     "a snapshot-importing transaction must have isolation level SERIALIZABLE or "
                     "REPEATABLE READ",
                     "Begin it with ISOLATION LEVEL REPEATABLE READ.");
  }
  VARVE_ASSIGN_OR_RETURN(imported_, FindExportedSnapshot(id, *database_));
  lakes_.clear();  // it has only locked or described their tables
  has_begun_ = true;
  return absl::OkStatus();
}

absl::StatusOr<LakeTransactionRef> SessionTransaction::BeginIn(std::string_view schema) {
  if (imported_.has_value() && std::ranges::count(created_schemas_, schema) == 0) {
    const auto found = imported_->lakes.find(schema);
    if (found == imported_->lakes.end()) return nullptr;
    return std::make_shared<LakeTransaction>(found->second.lake, options_.read_only,
                                             found->second.base);
  }
  const LakeRef lake = database_->FindLake(schema);
  if (lake == nullptr) return nullptr;
  // Just after a start, the row store would take far longer to scan a large lake.
  if (const auto state = lake->catalog->LatestState();
      state->memory == nullptr && IsMemoryWorthRebuilding(*state)) {
    lake->catalog->WaitForMemory().IgnoreError();  // without it the row store answers
  }
  Catalog& catalog = *lake->catalog;
  // It could not commit after a later skip, because its state is fixed from now on.
  if (!options_.read_only && options_.isolation != Isolation::kReadCommitted) {
    SkipLostIds(&catalog).IgnoreError();  // it can still read
  }
  // DuckDB's transactions, also those that read; not those that load a dump.
  if (const auto retired = database_->retired_ids();
      retired != nullptr && options_.isolation != Isolation::kReadCommitted) {
    SkipRetiredIds(*retired, &catalog).IgnoreError();
  }
  CommitTurn::Token turn;
  if (options_.reading_turn > absl::ZeroDuration() && TakesTurnToRead(catalog, options_.is_retry)) {
    VARVE_ASSIGN_OR_RETURN(turn, options_.take_turn(lake, options_.reading_turn));
  } else if (is_prepared_commit_ && options_.take_turn != nullptr) {
    VARVE_ASSIGN_OR_RETURN(turn, options_.take_turn(lake, CommitTurn::kLongestReading));
  }
  // Beside another process that writes, the latest state has to be asked for.
  VARVE_RETURN_IF_ERROR(catalog.Refresh());
  const bool reads_early = turn != nullptr && early_reads_.has_value();
  if (turn != nullptr && !reads_early) {
    catalog.WaitForPublication(catalog.Written()).IgnoreError();  // what has failed is not read
  }
  std::optional<ReadView> base;
  const auto read = [&] {
    base = reads_early ? catalog.Written() : catalog.Current();
    return absl::OkStatus();
  };
  // With the turn it needs the latest state. The snapshot can move on if nothing read has changed.
  const bool moves_on =
      turn != nullptr && std::ranges::all_of(lakes_, [](const auto& entry) {
        return entry.second->rows.base().csn() == entry.second->lake->catalog->LatestState()->csn;
      });
  if (unread_.has_value() && !moves_on) {
    const auto fixed = unread_->lakes.extract(std::string(schema));
    if (fixed && fixed.mapped().lake == lake) base = fixed.mapped().base;
  } else if (has_begun_ && options_.isolation != Isolation::kReadCommitted) {
    VARVE_RETURN_IF_ERROR(FixUnreadLakes(schema, read));
  }
  if (!base.has_value()) VARVE_RETURN_IF_ERROR(read());
  return std::make_shared<LakeTransaction>(lake, options_.read_only, *std::move(base),
                                           std::move(turn));
}

absl::StatusOr<LakeTransactionRef> SessionTransaction::InLake(std::string_view schema) {
  const auto found = lakes_.find(schema);
  if (found != lakes_.end()) return found->second;
  VARVE_ASSIGN_OR_RETURN(LakeTransactionRef transaction, BeginIn(schema));
  if (transaction == nullptr) return nullptr;
  transaction->row_locks.Enable(options_.locks, kDefinitionsTable);
  transaction->is_dropped = transaction->was_dropped =
      *transaction->lake->is_dropped &&
      std::ranges::all_of(transaction->rows.directory()->relations(), &RelationSchema::absent);
  transaction->is_duckdb = options_.is_duckdb;
  transaction->take_turn = options_.take_turn;
  if (caller_ != nullptr) transaction->permitted.SetRights(caller_->RightsIn(schema));
  transaction->protected_rows.set_is_duckdb(options_.is_duckdb);
  transaction->protected_rows.set_uses_storage(!options_.worker_program.empty());
  transaction->protected_rows.SetNeighborCheck([database = database_, lake = transaction->lake] {
    return CheckSharesNoDataPath(*database, *lake);
  });
  transaction->warn = options_.warn;
  transaction->start_time = start_time_;
  if (options_.data_path_reads != nullptr) {
    transaction->protected_rows.TrackDataPath(
        &options_.data_path_reads->try_emplace(std::string(schema), transaction->first_base)
             .first->second);
  }
  TrackReads(transaction.get());
  if (const auto retried = options_.retried.find(schema); retried != options_.retried.end()) {
    transaction->rows.AssumeRetryOf(retried->second);
  }
  lakes_.emplace(schema, transaction);
  return transaction;
}

SessionTransaction::ClientBases SessionTransaction::client_bases() const {
  ClientBases bases;
  for (const auto& [schema, lake] : lakes_) {
    const auto retried = options_.retried.find(schema);
    bases[schema] = retried != options_.retried.end() ? retried->second : lake->first_snapshot;
  }
  return bases;
}

bool SessionTransaction::has_changes() const {
  return std::any_of(lakes_.begin(), lakes_.end(),
                     [](const auto& entry) { return entry.second->rows.has_changes(); });
}

absl::Status SessionTransaction::CreateSchema(std::string_view schema) {
  if (options_.read_only) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     "cannot execute CREATE SCHEMA in a read-only transaction");
  }
  // Another transaction that is creating the schema may still roll back.
  const LockRequest creation = {.name = {.schema = schema}, .modes = lock_mode::kDefinition};
  if (options_.locks != nullptr && std::ranges::count(created_schemas_, schema) == 0) {
    VARVE_RETURN_IF_ERROR(options_.locks->Take(creation, /*waits=*/true).status());
  }
  const absl::Cleanup unlock = [&] {
    if (options_.locks != nullptr && std::ranges::count(created_schemas_, schema) == 0) {
      options_.locks->owner().Release(creation);
    }
  };
  const LakeRef lake = database_->FindLake(schema);
  if (lake != nullptr) {
    VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef transaction, InLake(schema));
    // One that was dropped, or has nothing in it, can be made again.
    if (transaction != nullptr &&
        (transaction->is_dropped ||
         (schema == kPublicSchema && !transaction->rows.last_snapshot().has_value()))) {
      if (transaction->was_dropped) VARVE_RETURN_IF_ERROR(CheckMayCreateSchemas(caller_));
      transaction->is_dropped = false;
      return absl::OkStatus();
    }
  }
  if (lake != nullptr || schema == kPgCatalog || schema == kInformationSchema) {
    return MakeError(sqlstate::kDuplicateSchema, StrCat("schema \"", schema, "\" already exists"));
  }
  if (schema == kVarveSchema || schema == kCurrentSchema) {
    constexpr std::string_view kReservedName = "42939";
    return MakeError(kReservedName,
                     StrCat("schema name \"", schema, "\" is reserved for the views of a lake"));
  }
  VARVE_RETURN_IF_ERROR(CheckMayCreateSchemas(caller_));
  VARVE_RETURN_IF_ERROR(database_->CreateLake(schema).status());
  created_schemas_.emplace_back(schema);
  // The transaction may have listed a schema of this name whose creation was then rolled back.
  std::erase_if(lakes_, [&](const auto& entry) {
    return entry.first == schema && !entry.second->rows.has_changes();
  });
  return absl::OkStatus();
}

absl::Status SessionTransaction::DropSchema(std::string_view schema) {
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef transaction, InLake(schema));
  if (transaction == nullptr || transaction->is_dropped) {
    return MakeError(sqlstate::kInvalidSchemaName,
                     StrCat("schema \"", schema, "\" does not exist"));
  }
  if (!transaction->permitted.rights().writes_all()) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     StrCat("permission denied for schema ", schema));
  }
  VARVE_RETURN_IF_ERROR(transaction->rows.DropAllRelations());
  transaction->is_dropped = true;
  return absl::OkStatus();
}

SessionTransaction::Savepoint SessionTransaction::Mark(std::string name) const {
  Savepoint savepoint{.name = std::move(name),
                      .num_user_edits = user_edits_.size(),
                      .num_created_schemas = created_schemas_.size()};
  for (const auto& [schema, lake] : lakes_) {
    savepoint.lakes[schema] = lake->rows.Savepoint();
    if (lake->is_dropped) savepoint.dropped_schemas.push_back(schema);
  }
  return savepoint;
}

void SessionTransaction::Restore(const Savepoint& savepoint) {
  for (const auto& [schema, lake] : lakes_) {
    // A lake that was first touched since has nothing from before: 0 is its beginning.
    const auto marked = savepoint.lakes.find(schema);
    lake->rows.RollbackTo(marked == savepoint.lakes.end() ? 0 : marked->second);
    lake->is_dropped = marked == savepoint.lakes.end()
                           ? lake->was_dropped
                           : std::ranges::count(savepoint.dropped_schemas, schema) > 0;
  }
  user_edits_.resize(savepoint.num_user_edits);
}

void SessionTransaction::AddSavepoint(std::string name) {
  savepoints_.push_back(Mark(std::move(name)));
}

std::vector<SessionTransaction::Savepoint>::iterator SessionTransaction::FindSavepoint(
    std::string_view name) {
  const auto found =
      std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                   [&](const Savepoint& savepoint) { return savepoint.name == name; });
  return found == savepoints_.rend() ? savepoints_.end() : std::prev(found.base());
}

absl::Status SessionTransaction::RollbackTo(std::string_view name) {
  const auto savepoint = FindSavepoint(name);
  if (savepoint == savepoints_.end()) {
    return MakeError(sqlstate::kInvalidSavepoint,
                     StrCat("savepoint \"", name, "\" does not exist"));
  }
  if (created_schemas_.size() > savepoint->num_created_schemas) {
    return MakeError(
        sqlstate::kFeatureNotSupported,
        StrCat("ROLLBACK TO cannot undo the creation of schema \"", created_schemas_.back(), "\""),
        "Roll back the whole transaction, or create the schema before the savepoint.");
  }
  Restore(*savepoint);
  savepoints_.erase(std::next(savepoint), savepoints_.end());
  return absl::OkStatus();
}

absl::Status SessionTransaction::Release(std::string_view name) {
  const auto savepoint = FindSavepoint(name);
  if (savepoint == savepoints_.end()) {
    return MakeError(sqlstate::kInvalidSavepoint,
                     StrCat("savepoint \"", name, "\" does not exist"));
  }
  savepoints_.erase(savepoint, savepoints_.end());
  return absl::OkStatus();
}

absl::Status SessionTransaction::AdmitNewLake(const LakeTransaction& lake) const {
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfNewLake(lake.rows));
  if (data_path.empty()) return absl::OkStatus();
  if (CorrectsCommits(guard_)) {
    VARVE_RETURN_IF_ERROR(CheckIsNoSecondLake(*database_, *lake.lake, data_path));
  }
  if (options_.worker_program.empty()) return absl::OkStatus();
  return PrepareNewDataPath(data_path,
                            options_.is_remote ? MissingFolder::kRefuse : MissingFolder::kCreate);
}

absl::Status SessionTransaction::PrepareToCommit(LakeTransaction* lake,
                                                 ClientFileChecks* files) const {
  PendingCommit pending{.guard = guard_, .statements = &lake->protected_rows, .warn = lake->warn};
  pending.check_constraints = [lake] {
    return CheckUniqueKeysAtCommit(&lake->rows, lake->first_base);
  };
  // A retry has done its reading in an earlier transaction, and other connections use a snapshot.
  if (copied_out_.has_value() && !copied_out_->contains("ducklake_snapshot_changes") &&
      exported_.empty()) {
    pending.read_relations = &*copied_out_;
  }
  pending.client = client_;
  pending.files = files;
  pending.claims_data_path = files != nullptr && !options_.worker_program.empty();
  pending.retired_ids = database_->retired_ids();
  if (is_restoring_) {
    VARVE_ASSIGN_OR_RETURN(const bool is_piece, FillsRestoredLake(*lake));
    if (is_piece) pending.origin = CommitOrigin::kDump;
  } else {
    VARVE_RETURN_IF_ERROR(AdmitNewLake(*lake));
  }
  if (caller_ != nullptr && !caller_->user.empty()) {
    pending.permitted = &lake->permitted;
    pending.actor = caller_->actor;
  }
  return RunCommitPipeline(*lake->lake->catalog, pending, &lake->rows);
}

absl::Status SessionTransaction::CommitEarly(LakeTransaction* lake) {
  RenewTurnToCommit(*lake);
  VARVE_RETURN_IF_ERROR(PrepareToCommit(lake));
  VARVE_RETURN_IF_ERROR(lake->rows.Commit().status());
  filled_schemas_.push_back(lake->lake->schema);
  lake->turn.reset();
  return absl::OkStatus();
}

absl::Status SessionTransaction::Commit(const std::function<void()>& wake) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_lock<std::mutex> across_lakes, ValidateReads(lakes_));
  LakeTransactionRef changed;
  for (const auto& [schema, lake] : lakes_) {
    if (lake->is_dropped && schema != kPublicSchema) {
      VARVE_RETURN_IF_ERROR(
          CheckHistoryIsKept(*lake->lake->catalog, lake->rows, lake->permitted.rights()));
      VARVE_RETURN_IF_ERROR(WithSqlWords(lake->rows.SealCatalog(), *lake->lake));
      sealed_.push_back(lake);
      continue;
    }
    if (!lake->rows.has_changes()) {
      lake->turn.reset();
      VARVE_RETURN_IF_ERROR(lake->rows.Commit().status());  // waits for what it has read
      continue;
    }
    if (is_restoring_ && std::ranges::count(created_schemas_, schema) > 0) {
      VARVE_RETURN_IF_ERROR(WithSqlWords(CommitEarly(lake.get()), *lake->lake));
      continue;
    }
    if (changed != nullptr) {
      return MakeError(sqlstate::kFeatureNotSupported,
                       StrCat("a transaction cannot change both schema \"", changed->lake->schema,
                              "\" and schema \"", schema, "\""),
                       "Each is a lake of its own: commit one before changing the other.");
    }
    changed = lake;
  }
  if (changed != nullptr) {
    const LakeRef lake = changed->lake;
    RenewTurnToCommit(*changed);
    const bool is_flush = CorrectsCommits(guard_) && WouldRetryPartOfFlush(client_, changed->rows);
    const auto error_of = [&](const absl::Status& failure) {
      return WithSqlWords(is_flush ? ForbidRetryOfFlush(failure) : failure, *lake);
    };
    CommitFiles files(lake->catalog.get(),
                      {.worker_program = options_.worker_program,
                       .writes_delete_files = options_.writes_delete_files,
                       .keep_turn = [&changed] { RenewTurnToCommit(*changed); }});
    if (const absl::Status status = PrepareToCommit(changed.get(), &files); !status.ok()) {
      return error_of(status);
    }
    changed->shown.clear();  // a large commit needs the memory
    // The next one need not wait for the sync.
    SessionLocks* const locks = options_.locks;
    const bool releases_early = locks != nullptr && locks->may_release_early();
    if (wake && releases_early) {
      written_ = Written(new Publication(wake), [lake](Publication* done) { delete done; });
    }
    auto on_written = [locks, releases_early, turn = std::move(changed->turn)]() mutable {
      if (releases_early) locks->owner().EndTransaction();
      turn.reset();
    };
    const std::string committer = CommitterFor(caller_.get(), changed->rows);
    const ActorScope scope(committer);
    const absl::Status status =
        changed->rows.Commit(std::move(on_written), written_.get()).status();
    if (!absl::IsAlreadyExists(status)) files.Keep();  // only that is sure to have written nothing
    if (!status.ok()) return error_of(PreferSerializationFailure(status, *changed));
  }
  created_schemas_.clear();
  lakes_.clear();
  return RemoveSealed();
}

absl::Status SessionTransaction::RemoveSealed() {
  for (; !sealed_.empty(); sealed_.pop_back()) {
    VARVE_RETURN_IF_ERROR(database_->DropLake(sealed_.back()->lake->schema));
  }
  return absl::OkStatus();
}

void SessionTransaction::Rollback() {
  lakes_.clear();
  for (const LakeTransactionRef& lake : std::exchange(sealed_, {})) lake->rows.UnsealCatalog();
  RemoveCreatedSchemas();
}

void SessionTransaction::RemoveCreatedSchemas() {
  for (const std::string& schema : std::exchange(created_schemas_, {})) {
    const LakeRef lake = database_->FindLake(schema);
    if (lake == nullptr) continue;
    RowTransaction empty(lake->catalog.get());
    if (std::ranges::count(filled_schemas_, schema) > 0) empty.DropAllRelations().IgnoreError();
    // An empty schema that stays harms nobody.
    if (empty.SealCatalog().ok() && !database_->DropLake(schema).ok()) empty.UnsealCatalog();
  }
}

}  // namespace varve::sql
