#include "maintenance/worker_process.h"

#include <signal.h>  // NOLINT(modernize-deprecated-headers): POSIX has more in it than C++
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <string_view>

#include <array>
#include <cassert>
#include <cerrno>
#include <vector>

#include "absl/time/clock.h"
#include "base/spawn.h"
#include "base/status.h"
#include "maintenance/message_stream.h"
#include "maintenance/worker_limits.h"

namespace varve {

WorkerEngine EngineFor(const ColumnHistories& columns) {
  const auto is_interval = [](const auto& entry) { return entry.second.type() == "interval"; };
  return std::ranges::any_of(columns, is_interval) ? WorkerEngine::kDuckDb1
                                                   : WorkerEngine::kDuckDb2;
}

absl::StatusOr<std::unique_ptr<WorkerProcess>> WorkerProcess::Start(const std::string& program,
                                                                    WorkerEngine engine,
                                                                    WorkerPriority priority) {
  assert(!program.empty());
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return absl::ErrnoToStatus(errno, "cannot start a worker");
  }
  std::vector<std::string> arguments = {"varve", "worker"};
  // DuckDB's allocator would reserve twice what it uses, and the worker's limit counts that.
  std::vector<std::string> environment = {"DUCKDB_JE_MALLOC_CONF=retain:false"};
  KeepVariables(kLibraryVariables, &environment);
  pid_t process = 0;
  const int error = SpawnProcess({.program = program.c_str(),
                                  .arguments = PointersTo(&arguments).data(),
                                  .environment = PointersTo(&environment).data(),
                                  .output = ends[1]},
                                 &process);
  ::close(ends[1]);
  if (error != 0) {
    ::close(ends[0]);
    return absl::ErrnoToStatus(error, "cannot start a worker");
  }
  std::unique_ptr<WorkerProcess> worker(new WorkerProcess(process, ends[0]));
  const WorkerLimits limits = CurrentWorkerLimits();
  proto::WorkerSetup setup;
  setup.set_memory_bytes(limits.memory_bytes);
  setup.set_spill_bytes(limits.most_spilled_bytes());
  setup.set_uses_older_duckdb(engine == WorkerEngine::kDuckDb1);
  setup.set_is_urgent(priority == WorkerPriority::kOfServer);
  SendMessage(worker->socket_, setup, absl::OkStatus).IgnoreError();  // Ask then says why
  return worker;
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
  if (!result.has_error()) return result;
  for (const std::string_view words : {"Out of Memory", "bad_alloc", "Allocation failure"}) {
    if (result.error().find(words) != std::string::npos) {
      const bool has_spilled = result.error().find("failed to offload") != std::string::npos;
      return absl::ResourceExhaustedError(has_spilled
                                              ? "the worker needs more than --worker-scratch-mb"
                                              : "the worker needs more than --worker-memory-mb");
    }
  }
  return absl::FailedPreconditionError(result.error());
}

}  // namespace varve
