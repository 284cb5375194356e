// A catalog whose commits go to a log in an object store, and come from there.
//
// Every process that opens the store has a whole catalog in a directory of its own, which is a
// beginning of the one log (shared_log.h). One of them writes: a commit is acknowledged when its
// entry is in the store. The others follow, and any of them becomes the writer when told to, or
// when the writer gives no sign of life or resigns; who was it before finds out with its next
// commit, and follows. One that lost the store for a while writes on when it is back, unless
// another does by then. The directory may be lost: it is made anew from the store.
//
// With `commit_lag` a commit is acknowledged when it is on the writer's own disk, and its entry
// goes to the store behind it, in order. What had not got there when another process took over, is
// in the log of none: the directory is set aside as it is, and made anew (waiting_commits.h).
//
// What is in the store beside the log: file/… are the files of bases and columnar files, each
// stored once. A columnar file is there before the entry that names it; others read it there by
// ranges (columnar_objects.h), and the row store where they cannot.
//
// Thread-safety: any thread. Ownership: keeps the catalog open; owns its threads.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/periodic_task.h"
#include "catalog/catalog.h"
#include "objects/object_cache.h"
#include "replication/log_group.h"
#include "replication/shared_catalog_options.h"
#include "replication/standby_list.h"

namespace varve {

class CatalogCopy;

class SharedCatalog : public ReplicatedLog {
 public:
  // `on_change` is called, by any thread, when it ceases to write, and after each look at the
  // store. It should only pass that on.
  // Errors: those of OpenObjectStore, Probe and Catalog::Open; FailedPrecondition (the directory
  // has another lake, or commits that are not in the log); NotFound (a follower of an empty store).
  static absl::StatusOr<std::unique_ptr<SharedCatalog>> Open(
      SharedCatalogOptions options, std::function<void()> on_change = [] {});
  // Whether there is a lake in the store.
  static absl::StatusOr<bool> Exists(const std::string& url);
  static absl::StatusOr<bool> Exists(const SharedCatalogOptions& options);
  // Only the catalog, caught up, for one piece of work: nothing follows the log any more. Errors:
  // as above, and Unavailable (it was to write, and another process does).
  static absl::StatusOr<std::shared_ptr<Catalog>> OpenOnce(const SharedCatalogOptions& options);
  // The catalog as it stood after a slot of the log, made in the directory, which goes with its
  // last holder. Errors: AlreadyExists; NotFound (the slot is gone: names those that are there).
  static absl::StatusOr<std::shared_ptr<Catalog>> OpenAt(const SharedCatalogOptions& options,
                                                         uint64_t slot);
  ~SharedCatalog() override;
  SharedCatalog(const SharedCatalog&) = delete;
  SharedCatalog& operator=(const SharedCatalog&) = delete;

  // Another one after each time of writing; the one before stays as it is, and takes no commits.
  std::shared_ptr<Catalog> catalog() const;
  bool is_writer() const override;
  // Whether nobody is known to have taken over from it, be it able to write just now or not.
  bool is_last_writer() const;
  // Unavailable: another process writes, which the message names.
  absl::Status CheckIsWriter() const;

  // Becomes the writer. Errors: those of SharedLog::TakeOver.
  absl::Status Promote();
  absl::Status TakeOver() override { return Promote(); }
  absl::Status AwaitFlushCleanup() override;
  absl::Status CatchUp() override;
  bool Resign(bool hands_over) override;
  // Resigns, and adds what opens it again without the store.
  void Close(ClosedLogs* closed);
  // Has it look at the store as soon as it can. One that is led does not by itself, once its log is
  // idle.
  void LookSoon();
  bool owes_look() const { return looks_done_ < looks_asked_; }
  // Has a writer check, as soon as it can, that the store has all of a log that has grown. Returns
  // whether that is still to be tried.
  bool ScrubSoon();
  // Until all that the log has now is here, and a snapshot and a csn of the writer: so whoever has
  // written there reads it here. DeadlineExceeded: they did not come in time.
  struct Awaited {
    SnapshotId snapshot = 0;
    Csn csn = 0;
  };
  absl::Status WaitFor(const Awaited& awaited, absl::Duration longest);

  // It has to be opened again: the log went on without what this process needs to follow it, or a
  // write to its disk has failed, which has room now, or it has commits that another writer passed
  // over.
  bool has_to_reopen() const;
  // The same, but for the failed write.
  bool is_left_behind() const;

  struct Status {
    bool is_writer = false;
    uint64_t slot = 0;           // the next one of this process
    std::string writer_address;  // as the writer says
    absl::Duration writer_silent_for;
    // Acknowledged, and not in the store yet; since when the oldest is.
    uint64_t waiting_commits = 0;
    absl::Duration lag;
    uint64_t sent_commits = 0;  // that have waited, since the start
    // Requests to the store since the start.
    uint64_t writes = 0;
    uint64_t reads = 0;
    uint64_t lists = 0;
    uint64_t deletes = 0;
    absl::Status store_error;           // see WatchedStore
    bool is_writer_overdue = false;     // of a follower: the writer has missed its heartbeat
    std::vector<std::string> standbys;  // their addresses, as far as the writer knows
    absl::Duration behind_for;  // of a follower: since it has last been sure to have all entries
  };
  Status status() const;
  // What was read of columnar files in the store, and what is kept of it.
  ObjectCache::Counters columnar_cache() const;

 private:
  SharedCatalog(SharedCatalogOptions options, std::unique_ptr<CatalogCopy> copy);
  absl::Status Look();
  void ReportLook(const absl::Status& outcome);
  absl::Status Lead(bool is_asked);
  absl::Status MakeWay(bool has_written);
  absl::Status Follow(bool is_asked);
  // Whether the sign is a new one, and says that the log goes on where this process finds nothing.
  absl::StatusOr<bool> ReadWriter();
  absl::Status FailOver(std::string_view why);
  void NoteSignOfLife();
  // So much of the writer's silence does not count.
  void Excuse(absl::Duration silence);
  // Whether the log has grown since it was last asked, which is a sign of life.
  bool NoteEntries();
  absl::Duration Silence() const;
  absl::Status ScrubIfDue(bool is_asked);
  absl::Status KeepBases();

  const SharedCatalogOptions options_;
  const std::unique_ptr<CatalogCopy> copy_;

  mutable std::mutex mutex_;  // of the next three
  std::string writer_address_;
  absl::Time alive_ = SteadyNow();  // the last sign of life of the writer, be that this process
  absl::Time caught_up_ = SteadyNow();
  std::atomic<uint64_t> looks_asked_ = 0;
  std::atomic<uint64_t> looks_done_ = 0;
  std::atomic<uint64_t> scrub_asked_at_ = 0;  // slots
  std::atomic<uint64_t> scrub_tried_at_ = 0;

  // Of the thread that looks.
  std::optional<StandbyList> standbys_;
  int64_t failed_looks_ = 0;  // in a row
  bool was_writer_ = false;
  bool is_idle_ = options_.is_led;  // it has all of the log until the news say otherwise
  bool has_sign_news_ = false;
  uint64_t slot_ = 0;
  uint64_t beats_ = 0;
  std::string request_;  // for way, the last one
  absl::Time makes_way_until_ = absl::InfinitePast();
  std::string sign_;                          // as it was read last
  uint64_t sign_slot_ = 0;                    // in it
  bool has_writer_left_ = false;              // it has removed that sign, and nobody has taken over
  absl::Time signed_ = absl::InfinitePast();  // when it was read or written last
  absl::Time listed_ = SteadyNow();           // when bases were looked for last

  // Of the thread that makes bases.
  absl::Time next_base_ = absl::InfinitePast();
  bool has_base_failed_ = false;
  uint64_t scrubbed_slot_;
  absl::Time next_scrub_;

  std::once_flag resigned_;
  bool is_all_sent_ = true;  // when it resigned
  bool has_written_to_end_ = false;

  PeriodicTask looks_;
  PeriodicTask bases_;  // apart, since no sign of life may wait for one
  std::thread sender_;  // of commits that wait
};

}  // namespace varve
