#include "replication/standby_list.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr std::string_view kStandbysObject = "standbys";
constexpr int kRefreshesBetweenResets = 120;
constexpr int kRefreshesToForget = 12;

absl::StatusOr<std::vector<std::string>> ReadStandbys(ObjectStore& store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> lines, store.Get(kStandbysObject));
  return std::vector<std::string>(absl::StrSplit(lines.value_or(""), '\n', absl::SkipEmpty()));
}

}  // namespace

StandbyList::StandbyList(const std::string& address, const std::string& home, absl::Duration period)
    : own_line_(StrCat(address, " ", absl::CEscape(home))), period_(period) {
  assert(!address.empty() && period > absl::ZeroDuration());
}

bool StandbyList::TakeTurn() {
  if (SteadyNow() < next_turn_) return false;
  next_turn_ = SteadyNow() + period_;
  return true;
}

absl::Status StandbyList::Announce(ObjectStore& store) {
  if (!TakeTurn()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(std::vector<std::string> listed, ReadStandbys(store));
  if (std::ranges::find(listed, own_line_) != listed.end()) return absl::OkStatus();
  listed.push_back(own_line_);
  return store.Put(kStandbysObject, absl::StrJoin(listed, "\n"));
}

absl::Status StandbyList::Refresh(ObjectStore& store) {
  if (!TakeTurn()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> listed, ReadStandbys(store));
  ++refreshes_;
  {
    const MutexLock lock(&mutex_);
    for (const std::string& line : listed) {
      if (line != own_line_) last_found_[line.substr(0, line.find(' '))] = refreshes_;
    }
    std::erase_if(last_found_, [&](const auto& standby) {
      return refreshes_ - standby.second > kRefreshesToForget;
    });
  }
  const bool resets = refreshes_ % kRefreshesBetweenResets == 0 && !listed.empty();
  return resets ? store.Delete(kStandbysObject) : absl::OkStatus();
}

std::vector<std::string> StandbyList::addresses() const {
  const MutexLock lock(&mutex_);
  std::vector<std::string> addresses;
  addresses.reserve(last_found_.size());
  for (const auto& [address, refresh] : last_found_) addresses.push_back(address);
  return addresses;
}

}  // namespace varve
