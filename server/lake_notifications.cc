// Which notifications the clients of a LakeService get.

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "refs/ref_name.h"
#include "server/lake_service.h"
#include "server/lake_subscription.h"

namespace varve {

std::unique_ptr<SnapshotSubscription> LakeService::SubscribeToSnapshots(
    const LoginRequest& request, const std::string& search_path) {
  TakeInOpenLakes();
  absl::StatusOr<Admission> admission = Admit(request);
  auto subscription = std::make_unique<LakeSubscription>(
      admission.ok() ? std::move(admission->database) : nullptr, search_path, request.user);
  const DatabaseName name = DatabaseName::Split(request.database);
  const std::lock_guard lock(mutex_);
  if (!name.is_main() && news_ != nullptr && subscription->schema().has_value()) {
    subscription->Keep(news_->WatchRef(LakeOf(request), name.ref, *subscription->schema()));
  }
  return subscription;
}

bool LakeService::MayReceive(const LoginRequest& request, const Notification& notification) const {
  if (!IsSameLake(request.database, notification.database) ||
      DatabaseName::Split(request.database).ref != DatabaseName::Split(notification.database).ref) {
    return false;
  }
  const admin::Caller caller = CallerOf(request).value_or(admin::Caller());
  return notification.process == 0 ? caller.RightsIn(notification.schema).anywhere() != 0
                                   : caller.may_connect();
}

}  // namespace varve
