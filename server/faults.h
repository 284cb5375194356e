// The faults that a running server reports, and its health as all signals show it.
//
// Thread-safety: values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "admin/served_directory.h"

namespace varve {

enum class Fault : uint8_t {
  kDiskFull,
  kWriteFailed,
  kCorruption,
  kStoreUnreachable,
  kNoWriter,
  kBackgroundWork,
  kOpenFailed,
};

struct FaultInfo {
  Fault fault;
  std::string_view name;  // in metrics and findings
  std::string_view remedy;
  bool stops_clients = true;
  bool stops_readers = false;
};
// docs/monitoring.md and deploy/prometheus-alerts.yml list these too.
inline constexpr auto kFaults = std::to_array<FaultInfo>({
    {Fault::kDiskFull, "disk_full", "free disk space; commits then resume without a restart"},
    {Fault::kWriteFailed, "write_failed",
     "check the disk and its permissions; the server reopens the catalog when it can write there"},
    {Fault::kCorruption, "corruption",
     "put the file back, or restore a backup; if a store has the log, move the catalog's directory "
     "away and restart this server",
     true, true},
    {Fault::kStoreUnreachable, "store_unreachable",
     "check the object store, the network and the credentials; replication then resumes without a "
     "restart"},
    {Fault::kNoWriter, "no_writer", "start the writer, or promote a follower with 'varve promote'"},
    {Fault::kBackgroundWork, "background_work",
     "remove the cause; the server retries the job, and serves clients meanwhile", false},
    {Fault::kOpenFailed, "open_failed", "remove the cause; the server tries again within a minute",
     true, true},
});

constexpr const FaultInfo& InfoOf(Fault fault) {
  return *std::ranges::find(kFaults, fault, &FaultInfo::fault);
}

// The cause of each fault that a lake has.
using LakeFaults = std::map<Fault, std::string>;

struct ServerHealth {
  std::map<std::string, LakeFaults> lakes;  // also those without a fault
  bool is_writer = true;

  // To any lake. One broken lake of several must not take the only writer out of a load balancer.
  bool AcceptsCommits() const { return is_writer && HasLakeWithout(&FaultInfo::stops_clients); }
  bool AnswersReads() const { return HasLakeWithout(&FaultInfo::stops_readers); }

 private:
  bool HasLakeWithout(bool FaultInfo::*effect) const {
    size_t stopped = 0;
    for (const auto& [lake, faults] : lakes) {
      if (std::ranges::none_of(faults, [&](const auto& one) { return InfoOf(one.first).*effect; }))
        continue;
      if (lake == admin::kUsersFolder) return false;
      ++stopped;
    }
    return stopped == 0 || stopped < lakes.size() - lakes.count(std::string(admin::kUsersFolder));
  }
};

}  // namespace varve
