#include "replication/log_group.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "base/status.h"
#include "objects/together.h"

namespace varve {

absl::Status RunAllAtOnce(size_t count, const std::function<absl::Status(size_t)>& work) {
  std::vector<absl::Status> outcomes(count);
  absl::Status status = RunTogether(count, [&](size_t i) {
    outcomes[i] = work(i);
    return absl::OkStatus();
  });
  for (const absl::Status& outcome : outcomes) status.Update(outcome);
  return status;
}

void LogGroup::Configure(ReplicatedLog* leader, Owner owner) {
  assert(leader_ == nullptr && leader != nullptr);
  leader_ = leader;
  owner_ = std::move(owner);
}

void LogGroup::Start(std::string doing, absl::Duration period, std::function<absl::Status()> work) {
  assert(leader_ != nullptr);
  aligning_.Start(std::move(doing), period, std::move(work));
}

absl::Status LogGroup::Align() {
  const MutexLock lock(&change_mutex_);
  const bool writes = owner_.find_role();
  absl::Status status = owner_.update_members(writes);
  Members in_other_role = owner_.members();
  std::erase_if(in_other_role, [&](const auto& member) { return member->is_writer() == writes; });
  status.Update(RunAllAtOnce(in_other_role.size(),
                             [&](size_t i) { return AlignRole(in_other_role[i].get(), writes); }));
  status.Update(owner_.finish(writes));
  leads_ = writes;
  return status;
}

absl::Status LogGroup::AlignRole(ReplicatedLog* member, bool writes) {
  if (!writes) return member->CatchUp();
  VARVE_RETURN_IF_ERROR(leader_->CatchUp());  // it may be a successor that has the member
  return leader_->is_writer() ? member->TakeOver() : absl::OkStatus();
}

absl::Status LogGroup::AwaitFlushCleanup() {
  absl::Status status = leader_->AwaitFlushCleanup();
  for (const auto& member : owner_.members()) status.Update(member->AwaitFlushCleanup());
  return status;
}

absl::Status LogGroup::TakeOver() {
  // The old writer stops writing to all members when it loses the leader.
  for (const auto& member : owner_.members()) {
    member->AwaitFlushCleanup().IgnoreError();  // Align reports a member that cannot follow
  }
  VARVE_RETURN_IF_ERROR(leader_->TakeOver());
  const absl::Status aligned = Align();
  return std::ranges::all_of(owner_.members(), &ReplicatedLog::is_writer) ? absl::OkStatus()
                                                                          : aligned;
}

bool LogGroup::Resign(bool hands_over) {
  aligning_.Stop();
  if (leader_ == nullptr) return true;  // it failed to open
  const Members members = owner_.members();
  const bool are_complete =
      RunAllAtOnce(members.size(), [&](size_t i) {
        return members[i]->Resign(hands_over) ? absl::OkStatus() : absl::UnavailableError("");
      }).ok();
  return leader_->Resign(hands_over && are_complete) && are_complete;
}

}  // namespace varve
