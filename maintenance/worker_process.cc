#include "maintenance/worker_process.h"

#include <signal.h>  // NOLINT(modernize-deprecated-headers): POSIX has more in it than C++
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cassert>
#include <cerrno>
#include <vector>

#include "absl/time/clock.h"
#include "base/spawn.h"
#include "base/status.h"
#include "maintenance/message_stream.h"

namespace varve {

absl::StatusOr<std::unique_ptr<WorkerProcess>> WorkerProcess::Start(const std::string& program) {
  assert(!program.empty());
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return absl::ErrnoToStatus(errno, "cannot start a worker");
  }
  std::vector<std::string> arguments = {"varve", "worker"};
  std::vector<std::string> environment;
  KeepVariables(kLibraryVariables, &environment);
  pid_t process = 0;
  const int error = SpawnProcess({.program = program.c_str(),
                                  .arguments = PointersTo(&arguments).data(),
                                  .environment = PointersTo(&environment).data(),
                                  .output = ends[1]},
                                 &process);
  ::close(ends[1]);
  if (error == 0) return std::unique_ptr<WorkerProcess>(new WorkerProcess(process, ends[0]));
  ::close(ends[0]);
  return absl::ErrnoToStatus(error, "cannot start a worker");
}

WorkerProcess::~WorkerProcess() {
  ::kill(process_, SIGKILL);
  while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) {
  }
  ::close(socket_);
}

absl::StatusOr<proto::FoldResult> WorkerProcess::Ask(
    const proto::FoldRequest& request, const std::function<bool()>& is_cancelled) const {
  const absl::Time deadline = absl::Now() + kLongestRequest;
  const auto check = [&] {
    if (is_cancelled()) return absl::CancelledError("the job was canceled");
    return absl::Now() < deadline ? absl::OkStatus()
                                  : absl::DeadlineExceededError("the worker has timed out");
  };
  proto::FoldResult result;
  absl::Status status = SendMessage(socket_, request, check);
  if (status.ok()) status = ReceiveMessage(socket_, &result, check);
  if (absl::IsUnavailable(status)) {
    return absl::UnavailableError("the worker has crashed, or was killed");
  }
  VARVE_RETURN_IF_ERROR(status);
  if (result.has_error()) return absl::FailedPreconditionError(result.error());
  return result;
}

}  // namespace varve
