// What clients connect to: the lakes of one Varve directory, each a schema of its own.
//
// The catalog at the path itself is the lake of schema public. Others, which clients make with
// CREATE SCHEMA (METADATA_SCHEMA of DuckDB's ATTACH), lie below it, in schemas/
// (catalog/catalog_set.h). A lake may be blank: then it has no relations yet, and becomes one when
// a client creates its tables.
//
// Thread-safety: any thread. Ownership: a Database owns the catalogs; who holds a lake keeps it
// open, also after it was dropped.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/catalog_set.h"
#include "sql/tables/system/system_context.h"
#include "sql/transaction/commit_turn.h"
#include "sql/transaction/sequence_numbers.h"
#include "sql/transaction/system_answers.h"

namespace varve {
struct SnapshotCounters;
}  // namespace varve

namespace varve::sql {

class LockTable;  // sql/locks/lock_table.h

struct Lake {
  std::string schema;   // as clients call it
  uint32_t number = 0;  // system_context.h: for oids
  std::shared_ptr<Catalog> catalog;
  std::shared_ptr<CommitTurn> turn{catalog, &catalog->listener<CommitTurn>()};
  std::shared_ptr<SequenceNumbers> sequences = std::make_shared<SequenceNumbers>();
  // The lake of schema public holds the others, so DROP SCHEMA only empties it and sets this.
  std::shared_ptr<std::atomic<bool>> is_dropped = std::make_shared<std::atomic<bool>>(false);
  // What pg_catalog says of it.
  std::shared_ptr<LakeDescriptionCache> description = std::make_shared<LakeDescriptionCache>();
};
using LakeRef = std::shared_ptr<const Lake>;

struct DatabaseOptions {
  CatalogOptions catalog;
  // Makes a blank catalog where there is none.
  bool create_if_missing = false;
};

class Database : public std::enable_shared_from_this<Database> {
 public:
  // Errors: those of Catalog::Open, of the lake at fault.
  static absl::StatusOr<std::shared_ptr<Database>> Open(const std::string& path,
                                                        const DatabaseOptions& options);
  explicit Database(std::shared_ptr<CatalogSet> catalogs);

  // The database LAKE@name (refs/ref_catalog_set.h), which all its sessions share. NotFound.
  absl::StatusOr<std::shared_ptr<Database>> OpenRef(std::string_view name) const;
  // Of such a one, the lake itself; else null.
  const std::shared_ptr<const Database>& main() const { return main_; }

  // Whether another process writes, and this one follows it.
  bool is_standby() const { return catalogs()->is_standby(); }

  // In the order of their numbers.
  std::vector<LakeRef> lakes() const;
  // nullptr: there is none of this name.
  LakeRef FindLake(std::string_view schema) const;
  // That of public; in a ref's database that has none, the first.
  LakeRef DefaultLake() const { return lakes().front(); }
  // A new, blank one. AlreadyExists.
  absl::StatusOr<LakeRef> CreateLake(std::string_view schema);
  // The same lakes, opened anew: for writing, say. As when the set itself opens one anew, what runs
  // goes on with the catalogs it has; sessions use the new ones from their next transaction on.
  void SetCatalogs(std::shared_ptr<CatalogSet> catalogs);
  // Takes it away, with its files. Sessions that use it go on until they let go of it. NotFound.
  absl::Status DropLake(std::string_view schema);

  const std::shared_ptr<LockTable>& locks() const { return locks_; }
  LostRaces& lost_races() { return lost_races_; }
  const std::shared_ptr<SystemAnswers>& system_answers() const { return system_answers_; }

  // Who is connected, for pg_stat_activity and varve.sessions; the server sets it.
  void SetSessions(std::function<std::vector<SystemSession>()> sessions);
  std::vector<SystemSession> Sessions() const;

  // As in PendingCommit; the server sets them.
  void SetRetiredIds(std::shared_ptr<const SnapshotCounters> ids);
  std::shared_ptr<const SnapshotCounters> retired_ids() const;

 private:
  std::shared_ptr<CatalogSet> catalogs() const;
  // One for each member of the set. Requires: `mutex_` is held.
  const std::vector<LakeRef>& LakesNow() const;

  const std::shared_ptr<SystemAnswers> system_answers_ = std::make_shared<SystemAnswers>();
  const std::shared_ptr<LockTable> locks_;
  LostRaces lost_races_;
  std::shared_ptr<const Database> main_;
  mutable std::mutex refs_mutex_;
  mutable std::map<std::string, std::weak_ptr<Database>, std::less<>> refs_;
  std::mutex change_mutex_;   // held while a lake comes or goes, which no reader waits for
  mutable std::mutex mutex_;  // of what follows
  std::shared_ptr<CatalogSet> catalogs_;
  mutable CatalogSet::Members members_;  // that `lakes_` were made of
  mutable std::vector<LakeRef> lakes_;
  std::function<std::vector<SystemSession>()> sessions_;
  std::shared_ptr<const SnapshotCounters> retired_ids_;
};

// Without their quotes.
std::vector<std::string> NamesOnSearchPath(std::string_view search_path);

}  // namespace varve::sql
