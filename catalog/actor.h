// On whose behalf a thread works: the name that ThisActor (audit.h) gives to audit entries and
// pins.
//
// Thread-safety: a scope belongs to the thread that made it. Catalog::Commit carries it over to the
// thread that prepares the commit.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <utility>

namespace varve {

class ActorScope {
 public:
  // `actor` is borrowed; empty: this process.
  explicit ActorScope(std::string_view actor) : outer_(std::exchange(current_, actor)) {}
  ~ActorScope() { current_ = outer_; }
  ActorScope(const ActorScope&) = delete;
  ActorScope& operator=(const ActorScope&) = delete;

  static std::string_view current() { return current_; }

 private:
  static inline thread_local std::string_view current_;
  const std::string_view outer_;
};

// The login name of a Unix user; empty if it has none.
std::string UnixUserName(uid_t user);

// A process of this machine as an actor: "user@host, process 4711".
std::string ProcessActor(uid_t user, pid_t process);

}  // namespace varve
