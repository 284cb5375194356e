// The child process that reads and writes Parquet for one job (worker/worker.h).
//
// Thread-safety: one thread. Ownership: ends the process when it is destroyed.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lake/statistics/column_history.h"
#include "maintenance/fold.pb.h"

namespace varve {

enum class WorkerEngine : uint8_t { kDuckDb2, kDuckDb1 };
// DuckDB 2.0 keeps more types, but writes an interval of 36 hours as a day and 12 hours.
WorkerEngine EngineFor(const ColumnHistories& columns);

enum class WorkerPriority : uint8_t { kBackground, kOfServer };

class WorkerProcess {
 public:
  static constexpr absl::Duration kLongestRequest = absl::Minutes(30);

  // `program` is varve. It gets none of this process's credentials.
  static absl::StatusOr<std::unique_ptr<WorkerProcess>> Start(
      const std::string& program, WorkerEngine engine = WorkerEngine::kDuckDb2,
      WorkerPriority priority = WorkerPriority::kBackground);
  ~WorkerProcess();
  WorkerProcess(const WorkerProcess&) = delete;
  WorkerProcess& operator=(const WorkerProcess&) = delete;

  // Errors: FailedPrecondition with the worker's words, Unavailable (it has ended),
  // ResourceExhausted (WorkerLimits), DeadlineExceeded, Cancelled.
  absl::StatusOr<proto::FoldResult> Ask(const proto::FoldRequest& request,
                                        const std::function<bool()>& is_cancelled) const;

 private:
  WorkerProcess(pid_t process, int socket) : process_(process), socket_(socket) {}

  const pid_t process_;
  const int socket_;
};

}  // namespace varve
