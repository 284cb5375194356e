// The lake that a LISTEN on kSnapshotChannel has chosen. It stays the same when others are created,
// because a notification has only the snapshot's id.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "server/notifications.h"
#include "sql/transaction/database.h"

namespace varve {

class LakeSubscription final : public SnapshotSubscription {
 public:
  // Without a database it covers nothing.
  LakeSubscription(std::shared_ptr<const sql::Database> database, std::string search_path,
                   std::string user);

  bool Covers(const Notification& snapshot) override;

  // nullopt: the database has had no lake yet.
  const std::optional<std::string>& schema() const { return schema_; }
  // For the result of SnapshotNews::WatchRef.
  void Keep(std::shared_ptr<void> watch) { watch_ = std::move(watch); }

 private:
  // That of the search path, else the default one. nullopt: there is none, or no rule picks one.
  std::optional<std::string> FindLake() const;

  const std::shared_ptr<const sql::Database> database_;
  const std::string search_path_;
  const std::string user_;
  std::optional<std::string> schema_;
  // A new schema is announced from its start, also the snapshots that precede the LISTEN.
  std::weak_ptr<Catalog> first_catalog_;
  SnapshotId last_before_ = 0;
  std::shared_ptr<void> watch_;
};

}  // namespace varve
