// The violations that the commit guard has found since a catalog was opened, by rule.
//
// Thread-safety: any thread. Ownership: the catalog's (Catalog::listener).
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/time/clock.h"
#include "catalog/lasting_listener.h"

namespace varve {

class ViolationCounts : public LastingListener {
 public:
  struct OfRule {
    int64_t refused = 0;
    int64_t allowed = 0;  // only logged
    absl::Time last_time;
    std::string last_message;
  };

  void Add(std::string_view rule, bool is_refused, std::string_view message) {
    const std::lock_guard lock(mutex_);
    OfRule& counts = by_rule_[std::string(rule)];
    ++(is_refused ? counts.refused : counts.allowed);
    counts.last_time = absl::Now();
    counts.last_message = message;
  }

  std::map<std::string, OfRule> ByRule() const {
    const std::lock_guard lock(mutex_);
    return by_rule_;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, OfRule> by_rule_;
};

}  // namespace varve
