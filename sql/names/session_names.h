// What the names in a session's statements mean.
//
// A table without a schema is looked for among the session's temporary ones, then in pg_catalog,
// then along search_path. Schemas are the lakes, `current` (the lake as it is visible now),
// `varve`, pg_catalog and information_schema.
//
// Thread-safety: none. Ownership: borrows the state of the session.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/general/general_engine.h"
#include "sql/settings/settings.h"
#include "sql/tables/system/system_context.h"
#include "sql/transaction/database.h"
#include "sql/transaction/session_transaction.h"
#include "sql/transaction/temporary_table.h"

namespace varve::sql {

using TemporaryTables = std::map<std::string, std::shared_ptr<TemporaryTable>, std::less<>>;

// pg_temp, or the name under which pg_namespace lists it.
inline bool IsTemporarySchema(std::string_view schema) {
  return schema.starts_with("pg_temp");
}

class SessionNames : public QueryNames {
 public:
  struct State {
    std::shared_ptr<Database> database;
    const Settings* settings = nullptr;
    const TemporaryTables* temporary = nullptr;
    SequenceValues* sequences = nullptr;
    SessionLocks* locks = nullptr;  // null: nothing is locked
    std::string user;
    std::string database_name;
    int32_t backend_pid = 0;
    std::shared_ptr<const Authority> authority;  // null: all is allowed
    CallerRef caller;                            // its latest answer
    std::function<std::vector<SystemCursor>()> cursors = nullptr;
  };

  // Where names of a view's query are looked for: where they were when it was made.
  struct InView {
    std::string search_path;
    std::optional<SnapshotId> at;  // that of an AT behind the view's name
    int depth = 1;                 // views of views
  };

  // Of one statement, or of a view in it; `tree` is for AT clauses and positions.
  SessionNames(const State* state, SessionTransaction* transaction, const SyntaxTree* tree,
               std::optional<InView> view = std::nullopt)
      : state_(*state), transaction_(transaction), tree_(tree), view_(std::move(view)) {}

  // The same statement's names, as a view with this path finds them.
  SessionNames InViewWith(std::string search_path) const {
    return {&state_, transaction_, tree_, InView{.search_path = std::move(search_path)}};
  }

  // This and FindWritable lock the table for reading or writing. Errors: also those of Lock.
  absl::StatusOr<TableRef> FindTable(const PgQuery__RangeVar& name) const override;
  std::string SchemaOf(const PgQuery__RangeVar& name) const override;
  bool MeansTemporaryTable(const PgQuery__RangeVar& name) const;
  // Whether CREATE TABLE makes a temporary table of a name without a schema.
  bool CreatesTemporaryTables() const;
  absl::Status CheckHasNoAt(const PgQuery__RangeVar& name) const override;
  absl::StatusOr<TableRef> FindTableFunction(std::string_view schema, std::string_view name,
                                             std::span<const std::string> arguments) const override;
  std::optional<Value> SessionFunction(std::string_view name,
                                       std::span<const std::string> arguments) const override;
  SessionLocks* locks() const { return state_.locks; }  // Null means that nothing is locked.
  int64_t TransactionTime() const override { return transaction_->start_time(); }
  int32_t PositionOf(int32_t location) const override { return tree_->PositionOf(location); }

  // For INSERT, UPDATE, DELETE, COPY FROM. Errors: 42809 for what cannot be written.
  absl::StatusOr<std::shared_ptr<WritableTable>> FindWritable(const PgQuery__RangeVar& name) const;
  absl::StatusOr<TableRef> FindWithoutLock(const PgQuery__RangeVar& name) const;
  // Errors: those of SessionLocks::TakeTable.
  absl::Status Lock(const LakeTable& table, LockModes mode,
                    IfLocked if_locked = IfLocked::kWait) const;
  bool is_waiting_for_lock() const { return state_.locks != nullptr && state_.locks->is_queued(); }
  // The schema that a new relation goes to, and what a name in it is looked up in.
  absl::StatusOr<LakeTransactionRef> FindLake(const PgQuery__RangeVar& name) const;

  // The setting, as a view keeps it.
  std::string search_path() const;
  // See dump_session.h.
  bool is_dump_session() const;

  // Whether a table was found that is not the system's: then answers depend on more than its
  // description.
  bool has_found_others() const { return has_found_others_; }
  // For pg_catalog and the functions in it; made once a statement.
  SystemContextRef System() const override;
  FormatSettings Format() const override;

 private:
  // nullptr: there is none.
  absl::StatusOr<std::shared_ptr<LakeTable>> FindInLake(std::string_view schema,
                                                        std::string_view name,
                                                        std::optional<SnapshotId> at) const;
  // nullptr: there is none.
  absl::StatusOr<TableRef> FindView(std::string_view schema, std::string_view name,
                                    std::optional<SnapshotId> at) const;
  absl::StatusOr<std::optional<SnapshotId>> SnapshotOf(const PgQuery__RangeVar& name) const;
  // nullptr: there is none.
  absl::StatusOr<TableRef> FindInSystem(std::string_view schema, std::string_view name) const;
  // A dump must restore where its users do not exist, so it is shown none.
  bool ShowsGrants() const { return state_.authority != nullptr && !is_dump_session(); }
  // As SessionTransaction::InLake; `current` and `varve` are about the chosen lake.
  absl::StatusOr<LakeTransactionRef> InSchema(std::string_view schema) const;
  absl::Status UnknownTable(const PgQuery__RangeVar& name) const;
  // The search path, with the system schemas that may have the table.
  std::vector<std::string> LookupPathOf(std::string_view table) const;
  // The schemas that search_path puts before pg_temp; nullopt: it does not list that.
  std::optional<std::vector<std::string>> PathBeforeTemporary() const;
  // The first of the schemas that has the table; empty if none has.
  std::string FirstSchemaWith(std::string table, std::vector<std::string> schemas) const;
  // The schemas of search_path that there are: the session's, and that which names are looked for
  // in.
  std::vector<std::string> SessionPath() const;
  std::vector<std::string> SearchPath() const;
  std::vector<std::string> SchemasOf(std::string_view search_path) const;
  std::vector<std::string> ExistingSchemas(std::vector<std::string> names) const;

  const State& state_;
  SessionTransaction* transaction_;
  const SyntaxTree* tree_;
  std::optional<InView> view_;  // nullopt: the statement's own names
  mutable SystemContextRef system_;
  mutable bool has_found_others_ = false;
};

}  // namespace varve::sql
