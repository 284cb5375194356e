#include "tests/tools/terminal.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>

#include "base/strings.h"
#include "tests/tools/program.h"

namespace varve {
namespace {

// Long enough for a busy machine; only a test that fails waits for it.
constexpr std::chrono::seconds kPatience(120);
constexpr int kPauseMs = 20;
constexpr std::chrono::milliseconds kBetweenInterrupts(300);

}  // namespace

Terminal::Terminal(std::vector<std::string> arguments,
                   const std::vector<std::pair<std::string, std::string>>& environment) {
  arguments.insert(arguments.begin(), VARVE_BINARY_PATH);
  std::vector<std::string> variables = {"TERM=xterm", "AWS_EC2_METADATA_DISABLED=true"};
  for (const char* name :
       {"PATH", "ASAN_OPTIONS", "LSAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS"}) {
    if (const char* const value = std::getenv(name)) variables.push_back(StrCat(name, "=", value));
  }
  for (const auto& [name, value] : environment) {
    variables.push_back(StrCat(name, "=", value));
  }
  const std::vector<char*> argv = Pointers(&arguments);
  const std::vector<char*> envp = Pointers(&variables);
  terminal_ = ::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  EXPECT_TRUE(terminal_ >= 0 && ::grantpt(terminal_) == 0 && ::unlockpt(terminal_) == 0);
  const winsize size{.ws_row = 40, .ws_col = 160};
  ::ioctl(terminal_, TIOCSWINSZ, &size);
  const std::string name = ::ptsname(terminal_);
  program_ = ::fork();
  if (program_ == 0) {
    ::setsid();
    const int ours = ::open(name.c_str(), O_RDWR);  // becomes the terminal of the session
    ::dup2(ours, STDIN_FILENO);
    ::dup2(ours, STDOUT_FILENO);
    ::dup2(ours, STDERR_FILENO);
    ::execve(VARVE_BINARY_PATH, argv.data(), envp.data());
    ::_exit(127);
  }
}

Terminal::~Terminal() {
  if (program_ > 0) {
    ::kill(program_, SIGKILL);
    ::waitpid(program_, nullptr, 0);
  }
  ::close(terminal_);
}

void Terminal::GiveUp(std::string_view missed) {
  if (!has_failed_) {
    ADD_FAILURE() << missed << " did not come; on the screen:\n" << shown_;
  }
  has_failed_ = true;
}

bool Terminal::IsCooked() const {
  // Asked at this end, the settings are those of the program's.
  termios settings{};
  return ::tcgetattr(terminal_, &settings) == 0 && (settings.c_lflag & ICANON) != 0;
}

void Terminal::Type(std::string_view keys) const {
  EXPECT_EQ(::write(terminal_, keys.data(), keys.size()), static_cast<ssize_t>(keys.size()));
}

bool Terminal::Read() {
  pollfd poll{.fd = terminal_, .events = POLLIN};
  if (::poll(&poll, 1, kPauseMs) <= 0) {
    return true;
  }
  char buffer[4096];
  const ssize_t size = ::read(terminal_, buffer, sizeof(buffer));
  if (size <= 0) {
    return size < 0 && errno == EINTR;  // EIO: the program has let go of the terminal
  }
  shown_.append(buffer, static_cast<size_t>(size));
  return true;
}

std::string Terminal::WaitUntil(std::string_view text, bool at_prompt) {
  const Clock::time_point deadline = Clock::now() + kPatience;
  for (bool is_open = true; !has_failed_; is_open = Read()) {
    const size_t at = shown_.find(text);
    if (at != std::string::npos && (!at_prompt || !IsCooked())) {
      std::string seen = shown_.substr(0, at + text.size());
      shown_.erase(0, seen.size());
      return seen;
    }
    if (!is_open || Clock::now() > deadline) {
      GiveUp(StrCat("'", text, "'"));
    }
  }
  return "";
}

std::string Terminal::TypeAt(std::string_view prompt, std::string_view keys) {
  std::string seen = WaitUntil(prompt, /*at_prompt=*/true);
  if (!has_failed_) {
    Type(keys);
  }
  return seen;
}

std::string Terminal::WaitFor(std::string_view text) {
  return WaitUntil(text, /*at_prompt=*/false);
}

void Terminal::InterruptWork() {
  const Clock::time_point deadline = Clock::now() + kPatience;
  bool is_open = true;
  for (bool has_begun = false; !has_failed_ && (!has_begun || IsCooked());) {
    if (!is_open || Clock::now() > deadline) {
      GiveUp("the end of the work");
    } else if (IsCooked()) {
      has_begun = true;
      Type("\x03");
      // Whoever takes the key, the terminal or the line editor, shows it.
      WaitFor("^C");
    }
    const Clock::time_point next_key = Clock::now() + kBetweenInterrupts;
    do {
      is_open = Read();
    } while (is_open && IsCooked() && Clock::now() < next_key);
  }
}

int Terminal::WaitForEnd() {
  const Clock::time_point deadline = Clock::now() + kPatience;
  int status = 0;
  // What is left has to be read, or the program waits for us.
  for (pid_t ended = 0; ended == 0 && !has_failed_; Read()) {
    ended = ::waitpid(program_, &status, WNOHANG);
    if (ended == program_) {
      program_ = -1;
    } else if (Clock::now() > deadline) {
      GiveUp("the end of the program");
    }
  }
  if (program_ != -1) {
    return -1;
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace varve
