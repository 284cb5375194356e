#include "maintenance/worker/worker.h"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <memory>
#include <new>
#include <optional>
#include <string>

#include "absl/base/config.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/message_stream.h"
#include "maintenance/worker/file_fold.h"
#include "maintenance/worker/file_inspection.h"
#include "maintenance/worker/iceberg_files.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_ends.h"
#include "maintenance/worker/row_ids.h"
#include "maintenance/worker/row_merge.h"

namespace varve {
namespace {

// Under pressure, the system should take memory and processors from this process first.
void YieldToServer(const proto::WorkerSetup& setup) {
  constexpr int kNiceness = 5;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (!setup.is_urgent()) ::setpriority(PRIO_PROCESS, 0, kNiceness);
  std::ofstream("/proc/self/oom_score_adj") << 1000;
}

// DuckDB does not count all that it allocates, so the system holds the worker to its memory.
absl::Status LimitMemory([[maybe_unused]] int64_t bytes) {
#if !defined(ABSL_HAVE_ADDRESS_SANITIZER) && !defined(ABSL_HAVE_THREAD_SANITIZER)
  constexpr int64_t kBytesOfCode = 100 << 20;
  rlimit limit{};
  ::getrlimit(RLIMIT_DATA, &limit);
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_cur, bytes - kBytesOfCode);
  if (::setrlimit(RLIMIT_DATA, &limit) != 0) {
    return absl::ErrnoToStatus(errno, "the worker cannot limit its memory");
  }
#endif
  return absl::OkStatus();
}

// No answer may come from a footer's statistics. In a fold, the rows must stay on the probe side.
std::string_view DisabledOptimizers(const proto::FoldRequest& request) {
  return request.has_inspect() ? "statistics_propagation,filter_pushdown"
         : request.has_job()   ? "statistics_propagation,join_order,build_side_probe_side"
                               : "statistics_propagation";
}

absl::StatusOr<std::unique_ptr<DuckDbConnection>> OpenConfinedTo(
    const std::string& folder, const proto::WorkerSetup& setup, const proto::FoldRequest& request) {
  if (!setup.uses_older_duckdb()) VARVE_RETURN_IF_ERROR(DuckDbConnection::PreferNewerRelease());
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DuckDbConnection> duckdb, DuckDbConnection::Open());
  if (!duckdb->version().starts_with("1.")) {
    VARVE_RETURN_IF_ERROR(duckdb->Execute("SET async_threads = 0; SET read_ahead_depth = 0"));
  }
  // One thread keeps the order anyway, and row_group_size_bytes needs this setting.
  VARVE_RETURN_IF_ERROR(duckdb->Execute("SET preserve_insertion_order = false"));
  VARVE_RETURN_IF_ERROR(duckdb->Execute(
      StrCat("SET threads = 1; SET enable_external_file_cache = false; SET disabled_optimizers = '",
             DisabledOptimizers(request), "'; SET memory_limit = '", setup.memory_bytes() / 2,
             "B'; SET temp_directory = ", QuoteSqlString(folder + "/spill"),
             "; SET max_temp_directory_size = '", setup.spill_bytes(),
             "B'; SET allowed_directories = [", QuoteSqlString(folder),
             "]; SET enable_external_access = false; SET lock_configuration = true")));
  VARVE_RETURN_IF_ERROR(LimitMemory(setup.memory_bytes()));
  return duckdb;
}

class Worker {
 public:
  explicit Worker(proto::WorkerSetup setup) : setup_(std::move(setup)) {}

  absl::StatusOr<proto::FoldResult> Answer(proto::FoldRequest request) {
    try {
      return Dispatch(std::move(request));
    } catch (const std::bad_alloc&) {
      return absl::ResourceExhaustedError("Out of Memory Error");  // as DuckDB says it
    }
  }

 private:
  absl::StatusOr<proto::FoldResult> Dispatch(proto::FoldRequest request) {
    if (request.has_carry() != fold_.has_value()) {
      return absl::InvalidArgumentError("a worker takes merges, or one job and its late deletes");
    }
    if (fold_.has_value()) return fold_->Carry(request.carry());
    // Small jobs come in numbers and share a database. Commits wait for a redate.
    if (duckdb_ == nullptr || request.has_job() || request.has_merge()) {
      VARVE_RETURN_IF_ERROR(Enter(request));
    }
    DuckDbConnection* const duckdb = duckdb_.get();
    proto::FoldResult result;
    if (request.has_iceberg()) {
      VARVE_ASSIGN_OR_RETURN(*result.mutable_iceberg(),
                             RunIcebergJob(duckdb, std::move(*request.mutable_iceberg())));
    } else if (request.has_inspect()) {
      VARVE_ASSIGN_OR_RETURN(*result.mutable_inspect(), InspectFile(duckdb, request.inspect()));
    } else if (request.has_list_deletes()) {
      VARVE_ASSIGN_OR_RETURN(*result.mutable_listed(), ListDeletes(duckdb, request.list_deletes()));
    } else if (request.has_row_ids()) {
      VARVE_ASSIGN_OR_RETURN(*result.mutable_row_ids(), ReadRowIds(duckdb, request.row_ids()));
    } else if (request.has_redate()) {
      const proto::RedateJob& job = request.redate();
      for (const proto::FoldOutput& output : job.outputs()) {
        VARVE_RETURN_IF_ERROR(
            RedateDeleteFile(duckdb, job.first(), job.by(), &(*result.add_outputs() = output)));
      }
    } else if (request.has_merge()) {
      VARVE_ASSIGN_OR_RETURN(*result.mutable_merge(), MergeRows(duckdb, request.merge()));
    } else {
      return fold_.emplace(duckdb, std::move(*request.mutable_job())).Run();
    }
    return result;
  }

  static const std::string& FolderOf(const proto::FoldRequest& request) {
    switch (request.request_case()) {
      case proto::FoldRequest::kIceberg: return request.iceberg().folder();
      case proto::FoldRequest::kInspect: return request.inspect().folder();
      case proto::FoldRequest::kListDeletes: return request.list_deletes().folder();
      case proto::FoldRequest::kRowIds: return request.row_ids().folder();
      case proto::FoldRequest::kRedate: return request.redate().folder();
      case proto::FoldRequest::kMerge: return request.merge().folder();
      default: return request.job().folder();
    }
  }

  absl::Status Enter(const proto::FoldRequest& request) {
    const std::string& folder = FolderOf(request);
    // Names are then relative, so that no character of the folder's path is taken for a pattern.
    if (::chdir(folder.c_str()) != 0) {
      return absl::ErrnoToStatus(errno, "the worker cannot enter its folder");
    }
    duckdb_.reset();
    VARVE_ASSIGN_OR_RETURN(duckdb_, OpenConfinedTo(folder, setup_, request));
    return absl::OkStatus();
  }

  const proto::WorkerSetup setup_;
  std::unique_ptr<DuckDbConnection> duckdb_;
  std::optional<FileFold> fold_;
};

}  // namespace

absl::Status RunWorker() {
  struct stat output {};
  if (::fstat(STDOUT_FILENO, &output) != 0 || !S_ISSOCK(output.st_mode)) {
    return absl::FailedPreconditionError("only varve starts a worker; see 'varve maintenance'");
  }
  proto::WorkerSetup setup;
  const absl::Status received = ReceiveMessage(STDOUT_FILENO, &setup, absl::OkStatus);
  if (!received.ok()) return absl::IsUnavailable(received) ? absl::OkStatus() : received;
  YieldToServer(setup);
  Worker worker(std::move(setup));
  proto::FoldRequest request;
  while (ReceiveMessage(STDOUT_FILENO, &request, absl::OkStatus).ok()) {
    absl::StatusOr<proto::FoldResult> result = worker.Answer(std::move(request));
    if (!result.ok()) {
      const std::string error(MessageOf(result.status()));
      result.emplace().set_error(error);
    }
    const absl::Status sent = SendMessage(STDOUT_FILENO, *result, absl::OkStatus);
    if (absl::IsUnavailable(sent)) break;  // the server has ended, and its log may be JSON
    VARVE_RETURN_IF_ERROR(sent);
    request = {};
  }
  return absl::OkStatus();
}

}  // namespace varve
