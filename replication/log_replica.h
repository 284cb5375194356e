// A catalog as a replica of a shared log: how entries become batches of its row store, and bases
// its checkpoints.
//
// Thread-safety: one thread at a time; position, is_left_behind, waiting, waiting_commits,
// KeepColumnar, MakeBase and RemoveUnused may be called beside it. Ownership: borrows store and
// catalog. Private to replication/.
#pragma once

#include <rocksdb/write_batch.h>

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
#include "objects/object_store.h"
#include "replication/columnar_objects.h"
#include "replication/shared_log.h"
#include "replication/waiting_commits.h"
#include "store/row_store.h"

namespace varve {

namespace proto {
class BaseFiles;
class CommittedBatch;
}  // namespace proto

// The URL of the log whose entries a catalog has; empty: of none.
absl::StatusOr<std::string> LogFollowedBy(const std::shared_ptr<RowStore>& row_store);
// For a catalog that was opened for writing without a store. FailedPrecondition: it has followed a
// log, which its commits would never reach. A backup that has just been restored passes.
absl::Status CheckFollowsNoLog(const Catalog& catalog);
// Makes such a catalog one of its own, which can never rejoin the log.
absl::Status DetachFromLog(Catalog* catalog);

// The slot after them.
absl::StatusOr<uint64_t> SlotReachedBy(const std::shared_ptr<RowStore>& row_store);

class LogReplica : public Replica {
 public:
  // `objects`: the catalog's columnar files stay there; null: they are copied whole.
  LogReplica(ObjectStore* store, std::string directory, std::shared_ptr<ColumnarObjects> objects)
      : store_(store), directory_(std::move(directory)), objects_(std::move(objects)) {}

  // `catalog`: the one in the directory, while it is open.
  void Attach(Catalog* catalog);

  // What an entry holds for the batch. Files that its manifest names are in the store then.
  absl::StatusOr<std::string> Wrap(std::string batch);
  // Puts a columnar file into the store, unless it is there; returns its object. NotFound: there is
  // no such file any more.
  absl::StatusOr<std::string> KeepColumnar(uint64_t number, uint64_t size);
  void AddPosition(const RowStore& row_store, const LogPosition& next,
                   rocksdb::WriteBatch* batch) const;
  void SetPosition(const LogPosition& position);
  // This process writes, by a takeover before this slot. What it puts into the store lies under
  // that number: an earlier writer that has not noticed yet removes none of it.
  void SetEpoch(uint64_t slot);
  // Takes the position from the row store, and what waits there for the log. FailedPrecondition: it
  // has left the log, or follows another.
  absl::Status ReadPosition(const std::shared_ptr<RowStore>& row_store);

  LogPosition position() const override;
  absl::Status Apply(std::string_view batch, const LogPosition& next) override;
  // Makes the directory, if the catalog is not open; else it is left behind from now on.
  // AlreadyExists: something is there.
  absl::Status Load(std::string_view content, const LogPosition& position) override;
  absl::StatusOr<std::string> MakeBase(LogPosition* position) override;

  // Copies the columnar files that were left in the store before, unless they are to stay there.
  // Requires: the catalog is not open.
  void CopyWhole();
  // Tries once more to open columnar files that could not be had.
  absl::Status OpenMissing();
  WaitingGroup waiting() const override { return waiting_.All(); }
  absl::StatusOr<WaitingGroup> NextWaiting() override;
  absl::Status MarkLogged(uint64_t last, const LogPosition& next) override;
  WaitingCommits& waiting_commits() { return waiting_; }

  bool is_left_behind() const { return is_left_behind_; }
  // Whether it has loaded a base that was made for another URL: the store is a copy.
  bool is_of_copied_store() const { return is_of_copied_store_; }
  void NoteCopiedStore() { is_of_copied_store_ = true; }

  // Removes files that neither the bases in the store name, the oldest first, nor an entry since
  // the last but one of them. Who applies earlier entries uses the row store instead of their
  // columnar files. Not beside MakeBase.
  absl::Status RemoveUnused(const std::vector<StoredBase>& bases);
  // DataLoss: the store lacks a file of the base's row store.
  absl::Status CheckHasRowsOf(const StoredBase& base) const;
  // The next base uploads all its files, also those that earlier ones have.
  void ForgetUploads();

 private:
  static std::string FolderOf(uint64_t epoch) { return SlotName(kFilesFolder, epoch) + "/"; }
  // Puts a file with this XXH3-64 into the store, unless it is there; returns its object.
  absl::StatusOr<std::string> Keep(const std::string& path, uint64_t size, uint64_t checksum);
  absl::Status WithNoneWaiting(const std::function<absl::Status()>& work);
  void Fetch(const proto::CommittedBatch& committed);
  // Has all files of a base but the columnar ones at `copy`, checked.
  absl::Status TakeRows(const proto::BaseFiles& files, const std::string& copy);
  // Makes the catalog at `copy` one that follows this store.
  absl::Status Adopt(const std::string& copy, const LogPosition& position);
  // Has the file of this path, which is the object.
  absl::Status Take(const std::string& path, const std::string& object);
  // The object of a columnar file; empty: it is not in the store yet, as far as is known.
  std::string KnownObjectOf(uint64_t number) const;

  ObjectStore* const store_;
  const std::string directory_;
  const std::shared_ptr<ColumnarObjects> objects_;
  Catalog* catalog_ = nullptr;
  std::atomic<bool> is_left_behind_ = false;
  bool is_of_copied_store_ = false;
  WaitingCommits waiting_;

  mutable std::mutex mutex_;  // of what follows
  LogPosition position_;
  std::map<uint64_t, std::string> columnar_;  // objects of columnar files, by number
  std::string folder_ = FolderOf(0);          // for new objects
  struct Kept {
    uint64_t wanted_at = 0;  // the last slot at which it was
    bool is_there = false;
  };
  std::map<std::string, Kept> kept_;  // objects in that folder
};

}  // namespace varve
