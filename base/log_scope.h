// The lake and the user that this thread's log lines are about, for a structured log.
//
// Thread-safety: each thread has its own. Ownership: borrows the strings.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace varve {

class LogScope {
 public:
  explicit LogScope(const std::string* lake, const std::string* user = nullptr)
      : lake_(lake), user_(user), outer_(std::exchange(Innermost(), this)) {}
  ~LogScope() { Innermost() = outer_; }
  LogScope(const LogScope&) = delete;
  LogScope& operator=(const LogScope&) = delete;

  // Empty: none.
  static std::string_view Lake() {
    return Innermost() == nullptr ? "" : TextOf(Innermost()->lake_);
  }
  static std::string_view User() {
    return Innermost() == nullptr ? "" : TextOf(Innermost()->user_);
  }

 private:
  static const LogScope*& Innermost() {
    static thread_local const LogScope* scope = nullptr;
    return scope;
  }
  static std::string_view TextOf(const std::string* text) {
    return text == nullptr ? std::string_view() : *text;
  }

  const std::string* const lake_;
  const std::string* const user_;
  const LogScope* const outer_;
};

}  // namespace varve
