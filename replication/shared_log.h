// A log of commits in an object store, which one writer at a time extends and any number of
// replicas follow. No locks, no clocks, no leases: only that an object can be created once.
//
//   log/SLOT    an entry: a group of commits, or a takeover
//   base/SLOT-LAST
//               the state of all slots below, for those who begin; written when its parts are
//               there. LAST is the hash of the entry before the slot
//   writer      who writes, where, and that it lives: a hint
//   successor   somebody wants to take over: another (writer_sign.h)
//
// The steps of the protocol, by the names of the code:
//
//   Probe     creates a key twice. A store that lets both succeed has no shared log.
//   CatchUp   applies entries until a slot is missing. Where it reads a takeover, it looks for a
//             base that does not go on from it: the slot had been removed then. The more it has
//             found, the more slots it asks for at once.
//   TakeOver  creates a takeover in that slot, then looks for bases again: one above it, or one of
//             other entries before it, means that a slot had been removed, and all begins anew.
//   Resume    lets a writer that has closed its replica go on in the slot where it stopped.
//   Send      adds what the replica has acknowledged before the log had it.
//   Append    creates the next slot. Whoever finds another's entry there has lost the log.
//   MakeBase  states what all slots so far amount to.
//   CleanUp   removes the data entries below the oldest base that stays (log_retention.h), but for
//             the last of them, and never a takeover. From there on the lake can be had again as it
//             stood after any slot (LoadBaseFor, ApplyUpTo).
//   EndLog    creates a takeover that nobody goes beyond, and removes what lies below it, the bases
//             first. A log that begins at the same place later does so in the next slot
//             (FindStart).
//
// Why it is safe: a writer creates a slot only after it owns the one before. The takeover of its
// successor stands for ever in the first slot that it does not own, so its next Create fails. An
// answer that was lost, or a request that arrives late, is told apart by the bytes in the slot:
// every time of writing has a name of its own. A takeover that arrives in a removed slot would hide
// what was there from those who had not got that far, and one of them could take over after it,
// with an entry that nobody else can follow. But only a base lets a slot be removed, so whoever
// reads the takeover finds a base that says otherwise. The hashes of what came before tell the
// rest. tests/replication/fence.pml is the model, and drop.pml that of a log's end.
//
// Commits may be acknowledged when they are on the writer's own disk, and wait there for the log.
// Then a takeover of another writer fences them, too: whoever finds one where its own commits
// should go, begins anew from a base without them. Its own entries, which it may have forgotten
// that it wrote, it knows by their origin.
//
// Thread-safety: one thread at a time; Exists, Probe, MakeBase, ReadBases, CleanUp,
// ReadBaseThatLeadsTo, is_last_writer, last_takeover and newest_base may run beside it.
// Ownership: borrows store and replica.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/uuid.h"
#include "objects/object_store.h"
#include "objects/together.h"

namespace varve {

namespace proto {
class SharedLogBase;
}  // namespace proto

// Where a replica stands: `slot` is the next one it has not applied.
struct LogPosition {
  uint64_t slot = 0;
  uint64_t last = 0;  // XXH3-64 of the entry before; 0: there is none

  bool operator==(const LogPosition&) const = default;
};

// Commits that a replica has acknowledged, and the log has not got yet. They are counted from 1 for
// each origin, which is one time of writing.
struct WaitingGroup {
  std::string origin;  // empty: none wait
  uint64_t last = 0;   // number of the last of them
  std::string batch;   // of some, the oldest first, up to `last`
};

// What follows the log: a catalog, or a model of one.
class Replica {
 public:
  virtual ~Replica() = default;
  virtual LogPosition position() const = 0;
  // Takes in what an entry holds (empty: nothing), and that it stands at `next` now, both or
  // neither.
  virtual absl::Status Apply(std::string_view batch, const LogPosition& next) = 0;
  // Becomes the state of a base. Commits that wait are not in it, unless the base has them: they
  // are set aside.
  virtual absl::Status Load(std::string_view content, const LogPosition& position) = 0;
  // What Load takes, for the state at `position`, which it reports.
  virtual absl::StatusOr<std::string> MakeBase(LogPosition* position) = 0;

  // All that wait, without their batch.
  virtual WaitingGroup waiting() const { return {}; }
  // The next ones for an entry.
  virtual absl::StatusOr<WaitingGroup> NextWaiting() { return WaitingGroup(); }
  // The log has those up to `last`, and it stands at `next` now, both or neither.
  virtual absl::Status MarkLogged(uint64_t /*last*/, const LogPosition& /*next*/) {
    return absl::OkStatus();
  }
};

// How many slots are read, or removed, at a time.
inline constexpr size_t kSlotsAtOnce = 32;

struct SharedLogOptions {
  std::string catalog;  // uuid of the lake; entries of others are refused
  // How long a request whose answer is unclear is repeated.
  absl::Duration patience = absl::Seconds(30);
  absl::Duration pause = absl::Milliseconds(50);  // between repetitions; doubles up to a second
  // Ends the repetitions of Send, which has no patience to lose, and clean-ups.
  std::function<bool()> gives_up = [] { return false; };
  // The newest so many bases stay, and all entries since the oldest of them.
  size_t bases_kept = 2;
  // So does all that is needed to recover any moment of this period. nullopt: as the newest base
  // says, or else kDefaultLogRetention.
  std::optional<absl::Duration> retention = absl::ZeroDuration();
  // Sends `count` requests that do not depend on each other, in any order; returns the first error.
  std::function<absl::Status(size_t count, const std::function<absl::Status(size_t)>& request)>
      together = [](size_t count, const auto& request) {
        return RunTogether(count, request, kSlotsAtOnce);
      };
  std::function<void()> on_entry = [] {};  // it has added one
  // For tests that prove that these matter.
  bool looks_for_bases_after_takeover = true;
  bool keeps_takeovers = true;
  bool compares_with_waiting = true;
};

// Slots from the first to the last, both included.
struct SlotRange {
  uint64_t first = 0;
  uint64_t last = 0;
};

struct StoredBase {
  uint64_t slot = 0;
  std::string content;  // of Replica::MakeBase
};

class SharedLog {
 public:
  SharedLog(ObjectStore* store, Replica* replica, SharedLogOptions options)
      : store_(store), replica_(replica), options_(std::move(options)) {}

  // Whether there is a log in the store at all.
  absl::StatusOr<bool> Exists();
  // Where a new log begins, in a store that has none. DataLoss: it has the remains of one.
  absl::StatusOr<LogPosition> FindStart();
  // FailedPrecondition: the store ignores the condition.
  absl::Status Probe();

  // Has the replica load the newest base. NotFound: there is no log.
  absl::Status LoadBase();

  // FailedPrecondition: the replica has followed another log, which was here before this one.
  absl::Status CheckPosition();

  // The slots after which the lake can be had again; nullopt: there is no entry yet.
  absl::StatusOr<std::optional<SlotRange>> Retained();
  // DataLoss: there are entries behind a missing one, which somebody has deleted, or has not copied
  // yet. Unless it is a copy, the next thousand slots are enough. Requires: it has caught up.
  absl::Status CheckHasNoGap(bool is_copy);
  // The newest base. DataLoss: there is none, or an entry between it and the slot `end` is missing.
  absl::StatusOr<StoredBase> ReadBaseThatLeadsTo(uint64_t end);
  // Has the replica load the newest base that leads to the state after `slot`. NotFound: that state
  // is gone, or is yet to come; names those there are.
  absl::Status LoadBaseFor(uint64_t slot);
  // Applies the entries up to `slot`, and that one. Requires: it was loaded for it.
  absl::Status ApplyUpTo(uint64_t slot);

  // Applies what there is. Returns how many entries it applied. `looks_for_bases`: also where the
  // slot is missing because it was removed; costs a listing.
  absl::StatusOr<uint64_t> CatchUp(bool looks_for_bases);

  // Becomes the writer, whoever was it, and sends what waits. Errors: Unavailable, and those of the
  // replica.
  // `may_try` is asked before each try, when it has caught up; its error ends them.
  absl::Status TakeOver(const std::function<absl::Status()>& may_try = absl::OkStatus);
  // For a replica that stands where this process has left it, with no commit that waits.
  void Resume(bool writes, uint64_t newest_base);
  bool is_writer() const { return !writer_.empty(); }
  const std::string& writer() const { return writer_; }
  // Whether nobody is known to have taken over since this one did, be it the writer still or not.
  bool is_last_writer() const { return is_last_writer_; }
  // The slot of the last takeover that it has applied or made.
  uint64_t last_takeover() const { return last_takeover_; }

  // Looks whether another one took over, which a writer learns else by its next Append.
  absl::Status LookForSuccessor();

  // Adds a group of commits; the caller then has its replica apply it, and stand at `next`.
  // Requires: is_writer(). After an error it is the writer no more. Errors: Aborted (another one
  // took over; nothing was added), Unavailable (nobody knows: catching up will tell).
  absl::Status Append(std::string_view batch, LogPosition* next);

  // Adds all commits that wait, however long the store does not answer. Requires: is_writer().
  // After an error it is the writer no more. Errors: those of Append and of the replica.
  absl::Status Send();

  // Requires: is_writer(), or a store without a log. FailedPrecondition: another lake has begun
  // there.
  absl::Status MakeBase();
  // The slot of the newest base that it has seen or made.
  uint64_t newest_base() const { return newest_base_; }
  // All there are, the oldest first.
  absl::StatusOr<std::vector<StoredBase>> ReadBases();
  // Removes what the newest base makes superfluous. Any process may, also several at once. Returns
  // how many entries went.
  absl::StatusOr<uint64_t> CleanUp();
  // That of the options, else that of the newest base.
  absl::StatusOr<absl::Duration> RetentionPeriod();

 private:
  class Reader;
  struct Base {
    LogPosition position;
    std::string name;
  };
  // Whether the base shows that a replica at this position has missed something.
  static bool IsBeyond(const Base& base, const LogPosition& position) {
    return base.position.slot > position.slot ||
           (base.position.slot == position.slot && base.position.last != position.last);
  }
  absl::StatusOr<std::vector<Base>> Bases();  // the oldest first
  absl::StatusOr<std::optional<Base>> NewestBase();
  // The entries from `first` to `last`, and some around them, in order.
  absl::StatusOr<std::vector<std::string>> ListEntries(uint64_t first, uint64_t last);
  absl::Status CheckLake(const std::string& catalog) const;
  absl::StatusOr<proto::SharedLogBase> ReadBase(const Base& base);
  absl::Status Load(const Base& base);
  // Creates an entry, whatever becomes of requests and answers. false: another one's is there.
  absl::StatusOr<bool> CreateEntry(uint64_t slot, std::string_view bytes, absl::Duration patience);
  absl::Status AppendGroup(const WaitingGroup& group, absl::Duration patience, LogPosition* next);

  ObjectStore* const store_;
  Replica* const replica_;
  const SharedLogOptions options_;
  const std::string name_ = RandomUuid();  // the names of its times of writing begin with it
  uint64_t takeovers_ = 0;                 // that it has tried
  std::atomic<bool> is_last_writer_ = false;
  std::atomic<uint64_t> last_takeover_ = 0;
  std::atomic<uint64_t> newest_base_ = 0;
  std::atomic<uint64_t> cleaned_below_ = 0;  // by the last complete clean-up
  std::string writer_;                       // of this time of writing; empty: it is not the writer
  LogPosition end_;                          // of the writer
};

// Removes all that a log has in the store, but for its takeovers: they go on fencing old writers.
absl::Status RemoveLog(ObjectStore* store, uint64_t last_slot = UINT64_MAX);
// Ends the log in the first free slot from this one on, and removes it. Any process may, at any
// time and more than once: a later log at the same place stays whole.
absl::Status EndLog(ObjectStore* store, uint64_t slot);

inline constexpr std::string_view kFilesFolder = "file/";  // of bases, and columnar ones
inline constexpr std::string_view kLogFolder = "log/";
inline constexpr std::string_view kBaseFolder = "base/";
// "log/00000000000000000017"
std::string SlotName(std::string_view folder, uint64_t slot);

// Whether a copy that stands at this slot lacks entries.
absl::StatusOr<bool> HasLogGrown(ObjectStore* store, uint64_t slot);

}  // namespace varve
