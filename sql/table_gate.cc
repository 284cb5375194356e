#include "sql/table_gate.h"

#include <algorithm>
#include <utility>

#include "base/status.h"

namespace varve::sql {
namespace {

constexpr std::chrono::seconds kLongestIdlePass(2);
constexpr std::chrono::milliseconds kGatePollInterval(100);

}  // namespace

TableGate::Pass::Pass(std::shared_ptr<Catalog> catalog, TableAccess access)
    : catalog_(std::move(catalog)),
      gate_(catalog_->listener<TableGate>()),
      access_(std::move(access)) {
  const std::lock_guard lock(gate_.mutex_);
  place_ = gate_.queue_.insert(gate_.queue_.end(), this);
}

TableGate::Pass::~Pass() {
  const std::lock_guard lock(gate_.mutex_);
  gate_.queue_.erase(place_);
  gate_.left_.notify_all();
}

bool TableGate::Pass::Blocks(const TableAccess& other) const {
  if (!access_.is_exclusive && !other.is_exclusive) {
    return false;
  }
  if (idle_since_.has_value() &&
      std::chrono::steady_clock::now() > *idle_since_ + kLongestIdlePass) {
    return false;
  }
  return access_.tables.empty() || other.tables.empty() ||
         std::ranges::find_first_of(access_.tables, other.tables) != access_.tables.end();
}

absl::Status TableGate::Pass::Await(const std::function<absl::Status()>& check_cancelled) const {
  std::unique_lock lock(gate_.mutex_);
  while (std::any_of(gate_.queue_.begin(), place_,
                     [&](const Pass* earlier) { return earlier->Blocks(access_); })) {
    VARVE_RETURN_IF_ERROR(check_cancelled());
    gate_.left_.wait_for(lock, kGatePollInterval);
  }
  return absl::OkStatus();
}

void TableGate::Pass::SetIdle(bool is_idle) {
  const std::lock_guard lock(gate_.mutex_);
  idle_since_ = is_idle ? std::optional(std::chrono::steady_clock::now()) : std::nullopt;
}

}  // namespace varve::sql
