#include "objects/shell_command.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>  // NOLINT(modernize-deprecated-headers): POSIX has more in it than C++
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "absl/cleanup/cleanup.h"
#include "absl/time/clock.h"
#include "base/spawn.h"
#include "base/steady_time.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr size_t kMostShellOutput = size_t{1} << 20;

// Returns an errno.
int SpawnShell(std::string command, int output, pid_t* process) {
  std::string shell = "/bin/sh";
  std::string flag = "-c";
  const std::array<char*, 4> words = {shell.data(), flag.data(), command.data(), nullptr};
  return SpawnProcess({.program = shell.c_str(),
                       .arguments = words.data(),
                       .environment = environ,
                       .output = output},
                      process);
}

absl::StatusOr<std::string> ReadShellOutput(int pipe, absl::Time until) {
  std::string output;
  std::array<char, 4096> piece{};
  while (output.size() <= kMostShellOutput) {
    const int64_t left = absl::ToInt64Milliseconds(until - SteadyNow());
    if (left <= 0) {
      return absl::DeadlineExceededError("did not finish in time");
    }
    pollfd readable{.fd = pipe, .events = POLLIN};
    if (::poll(&readable, 1, static_cast<int>(left)) <= 0) {
      continue;
    }
    const ssize_t size = ::read(pipe, piece.data(), piece.size());
    if (size == 0) {
      return output;
    }
    output.append(piece.data(), size < 0 ? 0 : static_cast<size_t>(size));
  }
  return absl::ResourceExhaustedError("printed more than a megabyte");
}

// Returns the status of waitpid.
int ReapShell(pid_t process, absl::Time until) {
  int status = 0;
  while (::waitpid(process, &status, WNOHANG) == 0) {
    if (SteadyNow() >= until) {
      ::kill(-process, SIGKILL);
    }
    absl::SleepFor(absl::Milliseconds(2));
  }
  return status;
}

absl::Status ShellNotStarted(int error) {
  return absl::ResourceExhaustedError(
      StrCat("could not be started: ", std::generic_category().message(error)));
}

}  // namespace

absl::StatusOr<std::string> OutputOfShellCommand(const std::string& command,
                                                 absl::Duration timeout) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return ShellNotStarted(errno);
  }
  const absl::Cleanup close_read_end = [&] { ::close(ends[0]); };
  pid_t process = 0;
  const int error = SpawnShell(command, ends[1], &process);
  ::close(ends[1]);
  if (error != 0) {
    return ShellNotStarted(error);
  }
  const absl::Time until = SteadyNow() + timeout;
  absl::StatusOr<std::string> output = ReadShellOutput(ends[0], until);
  const int status = ReapShell(process, output.ok() ? until : absl::InfinitePast());
  if (output.ok() && status != 0) {
    return absl::UnknownError(WIFEXITED(status) ? StrCat("exited with status ", WEXITSTATUS(status))
                                                : StrCat("was ended by signal ", WTERMSIG(status)));
  }
  return output;
}

}  // namespace varve
