// What this process has done and met while maintaining a lake. Nothing of it is stored.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "catalog/lasting_listener.h"

namespace varve {

enum class MaintenanceAction : uint8_t {
  kExpire,
  kDelete,
  kFold,
  kMoveDeletes,
  kCut,
  kOrphans,
  kUpkeep,
  kNarrow
};
inline constexpr auto kMaintenanceActions = std::to_array<std::string_view>(
    {"expire", "delete", "fold", "move deletes", "cut", "orphans", "upkeep", "narrow bounds"});

// Postponed: a writer came in the way, and the next round tries again.
enum class MaintenanceOutcome : uint8_t { kDone, kPostponed, kFailed };
inline constexpr auto kMaintenanceOutcomes =
    std::to_array<std::string_view>({"done", "postponed", "failed"});

struct MaintenanceEvent {
  absl::Time time;
  absl::Duration took;
  MaintenanceAction action = MaintenanceAction::kFold;
  MaintenanceOutcome outcome = MaintenanceOutcome::kDone;
  std::string table;  // empty: the lake
  int64_t files_removed = 0;
  int64_t files_written = 0;
  int64_t bytes_written = 0;
  std::string detail;

  std::string_view action_name() const { return kMaintenanceActions[static_cast<size_t>(action)]; }
  std::string_view outcome_name() const {
    return kMaintenanceOutcomes[static_cast<size_t>(outcome)];
  }
};

// What is set aside: a data file by its id, an inlined table by its name, or with "" all.
using PostponedWork = std::map<std::string, std::string>;  // the reason
// Stands there for joining a data file with others. Its deletes are still folded.
std::string JoinOf(int64_t data_file);

class MaintenanceJournal : public LastingListener {
 public:
  static constexpr size_t kMostEvents = 1'000;

  // One run at a time. Null: canceled while it waited.
  using Run = std::shared_ptr<const void>;
  Run BeginRun(const std::function<bool()>& is_cancelled);

  void Record(MaintenanceEvent event);
  std::vector<MaintenanceEvent> events() const;  // the newest kMostEvents, oldest first

  // Keeps the schedule from repeating work that has failed.
  void Postpone(int64_t table, std::string what, std::string reason, absl::Time until);
  PostponedWork Postponed(int64_t table, absl::Time now) const;
  // After a job has run out of memory or space: the size of the inputs of later ones.
  void LimitJobBytes(int64_t table, int64_t bytes);
  int64_t MostJobBytes(int64_t table) const;
  // Whether one is set aside as a whole.
  bool HasFailingTable(absl::Time now) const;
  void Forget(int64_t table);

  // Replaces the suspects. Returns since when each has been one.
  std::map<std::string, absl::Time> NoteOrphans(const std::vector<std::string>& paths,
                                                absl::Time now);

  struct Totals {
    std::map<std::pair<MaintenanceAction, MaintenanceOutcome>, int64_t> events;
    int64_t files_deleted = 0;
    int64_t bytes_written = 0;
    int64_t orphans = 0;  // in the last scan
  };
  Totals totals() const;

 private:
  mutable Mutex mutex_;
  bool is_running_ ABSL_GUARDED_BY(mutex_) = false;
  std::deque<MaintenanceEvent> events_ ABSL_GUARDED_BY(mutex_);
  std::map<int64_t, std::map<std::string, std::pair<std::string, absl::Time>>> postponed_
      ABSL_GUARDED_BY(mutex_);
  std::map<int64_t, int64_t> most_job_bytes_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, absl::Time> orphans_ ABSL_GUARDED_BY(mutex_);
  Totals totals_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
