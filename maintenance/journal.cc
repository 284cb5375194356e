#include "maintenance/journal.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "base/strings.h"

namespace varve {

std::string JoinOf(int64_t data_file) {
  return StrCat("join of ", data_file);
}

MaintenanceJournal::Run MaintenanceJournal::BeginRun(const std::function<bool()>& is_cancelled) {
  constexpr absl::Duration kBetweenTries = absl::Milliseconds(20);
  const auto try_to_begin = [this] {
    const MutexLock lock(&mutex_);
    return !std::exchange(is_running_, true);
  };
  while (!try_to_begin()) {
    if (is_cancelled()) return nullptr;
    absl::SleepFor(kBetweenTries);
  }
  return {this, [this](const void*) {
            const MutexLock lock(&mutex_);
            is_running_ = false;
          }};
}

void MaintenanceJournal::Record(MaintenanceEvent event) {
  const MutexLock lock(&mutex_);
  ++totals_.events[{event.action, event.outcome}];
  totals_.bytes_written += event.bytes_written;
  if (event.action == MaintenanceAction::kDelete || event.action == MaintenanceAction::kOrphans) {
    totals_.files_deleted += event.files_removed;
  }
  events_.push_back(std::move(event));
  if (events_.size() > kMostEvents) events_.pop_front();
}

std::vector<MaintenanceEvent> MaintenanceJournal::events() const {
  const MutexLock lock(&mutex_);
  return {events_.begin(), events_.end()};
}

void MaintenanceJournal::Postpone(int64_t table, std::string what, std::string reason,
                                  absl::Time until) {
  const MutexLock lock(&mutex_);
  const absl::Time now = absl::Now();
  std::erase_if(postponed_[table], [&](const auto& entry) { return entry.second.second <= now; });
  postponed_[table][std::move(what)] = {std::move(reason), until};
}

PostponedWork MaintenanceJournal::Postponed(int64_t table, absl::Time now) const {
  const MutexLock lock(&mutex_);
  PostponedWork reasons;
  if (const auto found = postponed_.find(table); found != postponed_.end()) {
    for (const auto& [what, why] : found->second) {
      if (why.second > now) reasons.emplace(what, why.first);
    }
  }
  return reasons;
}

void MaintenanceJournal::LimitJobBytes(int64_t table, int64_t bytes) {
  const MutexLock lock(&mutex_);
  int64_t& most = most_job_bytes_.try_emplace(table, bytes).first->second;
  most = std::min(most, bytes);
}

int64_t MaintenanceJournal::MostJobBytes(int64_t table) const {
  const MutexLock lock(&mutex_);
  const auto found = most_job_bytes_.find(table);
  return found == most_job_bytes_.end() ? INT64_MAX : found->second;
}

bool MaintenanceJournal::HasFailingTable(absl::Time now) const {
  const MutexLock lock(&mutex_);
  for (const auto& [table, work] : postponed_) {
    const auto all = work.find("");
    if (all != work.end() && all->second.second > now) return true;
  }
  return false;
}

void MaintenanceJournal::Forget(int64_t table) {
  const MutexLock lock(&mutex_);
  postponed_.erase(table);
  most_job_bytes_.erase(table);
}

std::map<std::string, absl::Time> MaintenanceJournal::NoteOrphans(
    const std::vector<std::string>& paths, absl::Time now) {
  const MutexLock lock(&mutex_);
  std::map<std::string, absl::Time> suspects;
  for (const std::string& path : paths) {
    const auto known = orphans_.find(path);
    suspects.emplace(path, known == orphans_.end() ? now : known->second);
  }
  orphans_ = suspects;
  totals_.orphans = std::ssize(paths);
  return suspects;
}

MaintenanceJournal::Totals MaintenanceJournal::totals() const {
  const MutexLock lock(&mutex_);
  return totals_;
}

}  // namespace varve
