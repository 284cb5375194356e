#include "maintenance/worker/worker.h"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/message_stream.h"
#include "maintenance/worker/file_fold.h"
#include "maintenance/worker/file_inspection.h"
#include "maintenance/worker/iceberg_files.h"
#include "maintenance/worker/row_merge.h"

namespace varve {
namespace {

// Under pressure, the system should take memory and processors from this process first.
void YieldToServer() {
  constexpr int kNiceness = 5;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setpriority(PRIO_PROCESS, 0, kNiceness);
  std::ofstream("/proc/self/oom_score_adj") << 1000;
}

absl::StatusOr<std::unique_ptr<DuckDbConnection>> OpenConfinedTo(const std::string& folder,
                                                                 bool trusts_footers) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DuckDbConnection> duckdb, DuckDbConnection::Open());
  // One thread keeps the order anyway, and row_group_size_bytes needs this setting.
  VARVE_RETURN_IF_ERROR(duckdb->Execute("SET preserve_insertion_order = false"));
  VARVE_RETURN_IF_ERROR(duckdb->Execute("SET TimeZone = 'UTC'"));
  if (!trusts_footers) {
    VARVE_RETURN_IF_ERROR(
        duckdb->Execute("SET disabled_optimizers = 'statistics_propagation,filter_pushdown'"));
  }
  VARVE_RETURN_IF_ERROR(duckdb->Execute(StrCat(
      "SET threads = 1; SET memory_limit = '1GB'; SET temp_directory = ",
      QuoteSqlString(folder + "/spill"), "; SET allowed_directories = [", QuoteSqlString(folder),
      "]; SET enable_external_access = false; SET lock_configuration = true")));
  return duckdb;
}

class Worker {
 public:
  absl::StatusOr<proto::FoldResult> Answer(proto::FoldRequest request) {
    if (request.has_carry() != fold_.has_value()) {
      return absl::InvalidArgumentError("a worker takes merges, or one job and its late deletes");
    }
    if (fold_.has_value()) return fold_->Carry(request.carry());
    if (request.has_iceberg()) {  // one of many, in the same folder
      if (duckdb_ == nullptr) VARVE_RETURN_IF_ERROR(Enter(request.iceberg().folder()));
      proto::FoldResult result;
      VARVE_ASSIGN_OR_RETURN(*result.mutable_iceberg(),
                             RunIcebergJob(duckdb_.get(), std::move(*request.mutable_iceberg())));
      return result;
    }
    if (request.has_inspect()) {  // likewise
      if (duckdb_ == nullptr)
        VARVE_RETURN_IF_ERROR(Enter(request.inspect().folder(), /*trusts_footers=*/false));
      proto::FoldResult result;
      VARVE_ASSIGN_OR_RETURN(*result.mutable_inspect(),
                             InspectFile(duckdb_.get(), request.inspect()));
      return result;
    }
    VARVE_RETURN_IF_ERROR(
        Enter(request.has_job() ? request.job().folder() : request.merge().folder()));
    if (request.has_merge()) {
      proto::FoldResult result;
      VARVE_ASSIGN_OR_RETURN(*result.mutable_merge(), MergeRows(duckdb_.get(), request.merge()));
      return result;
    }
    return fold_.emplace(duckdb_.get(), std::move(*request.mutable_job())).Run();
  }

 private:
  absl::Status Enter(const std::string& folder, bool trusts_footers = true) {
    // Names are then relative, so that no character of the folder's path is taken for a pattern.
    if (::chdir(folder.c_str()) != 0) {
      return absl::ErrnoToStatus(errno, "the worker cannot enter its folder");
    }
    duckdb_.reset();
    VARVE_ASSIGN_OR_RETURN(duckdb_, OpenConfinedTo(folder, trusts_footers));
    return absl::OkStatus();
  }

  std::unique_ptr<DuckDbConnection> duckdb_;
  std::optional<FileFold> fold_;
};

}  // namespace

absl::Status RunWorker() {
  struct stat output {};
  if (::fstat(STDOUT_FILENO, &output) != 0 || !S_ISSOCK(output.st_mode)) {
    return absl::FailedPreconditionError("only varve starts a worker; see 'varve maintenance'");
  }
  YieldToServer();
  Worker worker;
  proto::FoldRequest request;
  while (ReceiveMessage(STDOUT_FILENO, &request, absl::OkStatus).ok()) {
    absl::StatusOr<proto::FoldResult> result = worker.Answer(std::move(request));
    if (!result.ok()) {
      const std::string error(MessageOf(result.status()));
      result.emplace().set_error(error);
    }
    VARVE_RETURN_IF_ERROR(SendMessage(STDOUT_FILENO, *result, absl::OkStatus));
    request = {};
  }
  return absl::OkStatus();
}

}  // namespace varve
