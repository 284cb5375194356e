#include "server/clients.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "admin/timeout_limits.h"
#include "base/log.h"
#include "base/strings.h"
#include "server/replies.h"
#include "sql/settings/settings.h"

namespace varve {
namespace {

// A statement that was told to stop, whose client does not read on, is ended after this long.
constexpr absl::Duration kGrace = absl::Seconds(10);

bool IsOver(absl::Duration lasted, absl::Duration limit) {
  return limit > absl::ZeroDuration() && lasted > limit;
}

// The client may be gone before it reads why, so the log says it too.
void LogTimeout(Client* client, std::string_view setting, absl::Duration limit) {
  if (!client->MarkTimedOut()) return;
  const sql::SystemSession session = client->Describe();
  LogWarning(StrCat("client ", session.pid, " (user ", session.user, ", database ",
                    session.database, "): session ended by ", setting, " of ",
                    sql::SettingOfDuration(limit)));
}

void EnforceOn(Client* client, absl::Duration login_timeout) {
  // Its statement was just starting and missed the signal, or the client does not read.
  if (client->is_terminated()) {
    client->Cancel(Conversation::CancelReason::kTerminate);
    return client->Abort();
  }
  const Activity::Moment moment = client->activity().Get();
  const Client::Timeouts timeouts = client->timeouts();
  switch (moment.state) {
    case Activity::State::kLoggingIn:
      if (IsOver(moment.lasted, login_timeout)) {
        client->Abort();
      }
      break;
    case Activity::State::kWorking:
      if (!IsOver(moment.lasted, timeouts.statement)) break;
      client->Cancel(Conversation::CancelReason::kTimeout);
      if (IsOver(moment.lasted, timeouts.statement + kGrace)) {
        LogTimeout(client, kStatementTimeout, timeouts.statement);
        client->Abort();
      }
      break;
    case Activity::State::kIdleInTransaction:
    case Activity::State::kIdleAfterError:
      if (IsOver(moment.lasted, timeouts.idle_in_transaction)) {
        LogTimeout(client, kIdleInTransactionTimeout, timeouts.idle_in_transaction);
        client->Close(protocol_state::kIdleInTransactionTimeout,
                      "terminating connection due to idle-in-transaction timeout");
      }
      break;
    case Activity::State::kIdle:
      if (IsOver(moment.lasted, timeouts.idle)) {
        LogTimeout(client, kIdleSessionTimeout, timeouts.idle);
        client->Close(protocol_state::kIdleSessionTimeout,
                      "terminating connection due to idle-session timeout");
      }
      break;
  }
}

}  // namespace

int32_t Clients::NextProcess() {
  const std::lock_guard lock(mutex_);
  do {
    last_process_ = last_process_ == std::numeric_limits<int32_t>::max() ? 1 : last_process_ + 1;
  } while (entries_.contains(last_process_));
  return last_process_;
}

void Clients::Add(int32_t process, int32_t key, std::weak_ptr<Client> client) {
  const std::lock_guard lock(mutex_);
  entries_.insert_or_assign(process, Entry{.key = key, .client = std::move(client)});
}

void Clients::Remove(int32_t process) {
  const std::lock_guard lock(mutex_);
  entries_.erase(process);
}

size_t Clients::size() const {
  const std::lock_guard lock(mutex_);
  return entries_.size();
}

void Clients::Cancel(int32_t process, int32_t key) {
  std::shared_ptr<Client> client;
  {
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(process);
    if (found != entries_.end() && found->second.key == key) {
      client = found->second.client.lock();
    }
  }
  if (client != nullptr) {
    client->Cancel(Conversation::CancelReason::kUser);
  }
}

std::vector<std::shared_ptr<Client>> Clients::All() const {
  std::vector<std::shared_ptr<Client>> clients;
  const std::lock_guard lock(mutex_);
  clients.reserve(entries_.size());
  for (const auto& [process, entry] : entries_) {
    if (std::shared_ptr<Client> client = entry.client.lock(); client != nullptr) {
      clients.push_back(std::move(client));
    }
  }
  return clients;
}

void Clients::ForEach(const std::function<void(Client&)>& visit) const {
  for (const std::shared_ptr<Client>& client : All()) {
    visit(*client);
  }
}

void Clients::Signal(int32_t process, sql::BackendSignal signal) const {
  std::unique_lock lock(mutex_);
  const auto found = entries_.find(process);
  const std::shared_ptr<Client> client =
      found == entries_.end() ? nullptr : found->second.client.lock();
  lock.unlock();
  if (client == nullptr) return;
  if (signal != sql::BackendSignal::kTerminate) {
    return client->Cancel(Conversation::CancelReason::kUser);
  }
  client->Cancel(Conversation::CancelReason::kTerminate);
  client->Close(protocol_state::kAdminShutdown, kTerminationMessage);
  client->MarkTerminated();
}

void Clients::Tell(const Notification& notification) {
  ForEach([&](Client& client) { client.Deliver(notification); });
}

void Clients::EnforceLimits() {
  ForEach([&](Client& client) { EnforceOn(&client, limits_.login); });
}

std::vector<sql::SystemSession> Clients::Describe() const {
  std::vector<sql::SystemSession> sessions;
  ForEach([&](Client& client) { sessions.push_back(client.Describe()); });
  std::sort(sessions.begin(), sessions.end(),
            [](const auto& a, const auto& b) { return a.pid < b.pid; });
  return sessions;
}

}  // namespace varve
