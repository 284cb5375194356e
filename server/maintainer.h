// The schedule of `varve serve --maintain`: a thread that maintains the lakes in turn.
//
// Thread-safety: any thread. Ownership: owns its thread; keeps a catalog open only during a round.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/time/time.h"
#include "catalog/catalog.h"

namespace varve {

class Maintainer {
 public:
  struct Options {
    std::string worker_program;
    bool deletes_orphans = false;
    std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs;
  };

  explicit Maintainer(Options options);
  ~Maintainer();
  Maintainer(const Maintainer&) = delete;
  Maintainer& operator=(const Maintainer&) = delete;

 private:
  struct Schedule {
    absl::Time next_round = absl::InfinitePast();
    absl::Time last_expiry = absl::InfinitePast();
    absl::Time next_orphan_scan;
    Csn surveyed = 0;
    absl::Time surveyed_at = absl::InfinitePast();
  };

  void Run();
  void Maintain(Catalog* catalog, Schedule* schedule);

  const Options options_;
  std::atomic<bool> is_stopped_ = false;
  std::map<std::string, Schedule> schedules_;  // by path; of the thread alone
  std::thread thread_;
};

}  // namespace varve
