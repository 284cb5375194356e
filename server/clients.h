// Who is connected: to cancel statements, tell news, keep limits on time, and end.
//
// Thread-safety: any thread. Ownership: a client registers itself and is held weakly.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "server/activity.h"
#include "server/conversation.h"
#include "server/notifications.h"
#include "sql/tables/system/system_context.h"

namespace varve {

// A connection as others see it. Thread-safety: any thread.
class Client {
 public:
  virtual ~Client() = default;
  virtual void Deliver(const Notification& notification) = 0;
  virtual void Cancel(Conversation::CancelReason reason) = 0;
  // Tells the client why and closes, as soon as no statement runs.
  virtual void Close(std::string_view state, std::string_view message) = 0;
  // Closes without a word, also while the client neither reads nor writes.
  virtual void Abort() = 0;
  // Closes as soon as the client is in no transaction.
  virtual void CloseWhenIdle() = 0;

  virtual const Activity& activity() const = 0;
  struct Timeouts {  // zero: none
    absl::Duration statement;
    absl::Duration idle_in_transaction;
    absl::Duration idle;
  };
  // Those in force: the client's own, within its limits.
  virtual Timeouts timeouts() const = 0;
  // For pg_stat_activity.
  virtual sql::SystemSession Describe() const = 0;

  // True only the first time. Closing may take longer than the next look at the timeouts.
  bool MarkTimedOut() { return !timed_out_.exchange(true); }
  void MarkTerminated() { is_terminated_ = true; }
  bool is_terminated() const { return is_terminated_; }

 private:
  std::atomic<bool> timed_out_ = false;
  std::atomic<bool> is_terminated_ = false;
};

class Clients {
 public:
  struct Limits {
    absl::Duration login = absl::Seconds(30);
    Client::Timeouts timeouts;  // for users without limits of their own
  };
  explicit Clients(const Limits& limits) : limits_(limits) {}
  const Limits& limits() const { return limits_; }

  // Numbers a client: what it is known by to others. Positive, and not in use.
  int32_t NextProcess();
  void Add(int32_t process, int32_t key, std::weak_ptr<Client> client);
  void Remove(int32_t process);
  size_t size() const;

  // Counts the clients that have run LISTEN.
  void AddListener() { ++listeners_; }
  void RemoveListener() { --listeners_; }
  bool has_listeners() const { return listeners_ > 0; }

  // Nothing happens unless process and key belong together.
  void Cancel(int32_t process, int32_t key);
  // pg_cancel_backend and pg_terminate_backend, once they are authorized.
  void Signal(int32_t process, sql::BackendSignal signal) const;
  // To everyone who listens.
  void Tell(const Notification& notification);
  // Ends what takes longer than it may. Call often.
  void EnforceLimits();
  void ForEach(const std::function<void(Client&)>& visit) const;
  std::vector<sql::SystemSession> Describe() const;

 private:
  struct Entry {
    int32_t key;
    std::weak_ptr<Client> client;
  };
  std::vector<std::shared_ptr<Client>> All() const;

  const Limits limits_;
  std::atomic<size_t> listeners_ = 0;
  mutable std::mutex mutex_;
  absl::flat_hash_map<int32_t, Entry> entries_;
  int32_t last_process_ = 0;
};

}  // namespace varve
