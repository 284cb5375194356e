// Decides where a command's operation runs, and turns its result into output and an exit code.

#include <gflags/gflags.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include "admin/served_directory.h"
#include "base/log.h"
#include "base/spawn.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "objects/object_store.h"
#include "tools/directory_server.h"
#include "tools/flags.h"
#include "tools/interruption.h"
#include "tools/lake_reports.h"
#include "tools/operation_command.h"
#include "tools/password_prompt.h"
#include "tools/progress.h"
#include "tools/remote_call.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

absl::StatusOr<admin::Call> BindRequest(const OperationRequest& request) {
  absl::StatusOr<admin::Call> call =
      admin::Call::Bind(*request.operation, request.arguments, admin::Notation::kCommandLine);
  VARVE_RETURN_IF_ERROR(AsUsageError(call.status()));
  return call;
}

// Asks for a password only after the other arguments were found valid.
absl::Status CompleteRequest(OperationRequest* request) {
  const auto& parameters = request->operation->parameters;
  const auto password = std::ranges::find(parameters, &admin::kPassword, &admin::Parameter::type);
  if (password == parameters.end()) {
    return BindRequest(*request).status();
  }
  request->arguments.push_back({.name = std::string(password->name)});
  VARVE_ASSIGN_OR_RETURN(const admin::Call call, BindRequest(*request));
  VARVE_ASSIGN_OR_RETURN(const ScramVerifier verifier, AskForPassword(call.Text("name")));
  request->arguments.back().value = verifier.ToText();
  return absl::OkStatus();
}

// --lakes stands for the catalog with the folder's users, which is created if it is missing.
absl::Status ResolveLakesFlag(const admin::Operation& operation) {
  if (!FLAGS_lakes.empty()) {
    if (IsServed()) {
      return UsageError("--lakes and --server are mutually exclusive");
    }
    FLAGS_catalog = StrCat(FLAGS_lakes, "/", admin::kUsersFolder);
  }
  if (operation.target != admin::Target::kUsers || IsStoreUrl(FLAGS_catalog) ||
      std::filesystem::path(FLAGS_catalog).filename() != admin::kUsersFolder) {
    return absl::OkStatus();
  }
  std::error_code error;
  return std::filesystem::exists(FLAGS_catalog, error) ? absl::OkStatus()
                                                       : CreateBlankCatalog(FLAGS_catalog);
}

// Gives an error of the operation itself its exit code.
absl::StatusOr<admin::Report> Classified(absl::StatusOr<admin::Report> report) {
  const std::string state = admin::SqlStateOf(report.status());
  if (state != admin::kInvalidLakeSetting && state != admin::kNoLake) {
    VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(report.status())));
  }
  return report;
}

// While it lives, the first Ctrl-C cancels the operation, if that is possible.
class CallInterruption {
 public:
  explicit CallInterruption(const admin::Call& call) {
    if (call.operation().is_cancellable && call.needs_write_access()) {
      signal_.emplace();
    }
  }
  bool operator()() const { return signal_.has_value() && signal_->requested(); }

 private:
  std::optional<Interruption> signal_;
};

absl::StatusOr<admin::Report> RunInThisProcess(const admin::Call& call) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, call.needs_write_access()
                                                                     ? OpenCatalogForWriting()
                                                                     : OpenCatalogForReading());
  const CallInterruption interruption(call);
  Progress progress;
  absl::StatusOr<admin::Report> report = admin::Run(
      call, {.caller = admin::Caller::ThisProcess(),
             .open_lake = [&] { return CatalogOfRef(catalog, call.Text(admin::kRef.name)); },
             .users = catalog,
             .is_cancelled = std::cref(interruption),
             .progress = [&](auto... state) { progress.Update(state...); },
#ifdef VARVE_HAS_SQL
             .worker_program = kThisProgram,
#endif
             .forbids_new_files = false});
  return Classified(std::move(report));
}

absl::StatusOr<admin::Report> RunOnServer(const std::string& conninfo, const admin::Call& call) {
  if (!gflags::GetCommandLineFlagInfoOrDie("sync").is_default) {
    VARVE_RETURN_IF_ERROR(ChosenSyncMode().status());
    LogWarning("--sync does not apply: the server commits with its own setting");
  }
  const CallInterruption interruption(call);
  return Classified(CallOnServer(conninfo, call, std::cref(interruption)));
}

absl::StatusOr<admin::Report> RunOnDirectoryServer(const DirectoryServer& server,
                                                   const admin::Call& call) {
  OperationRequest request{&call.operation(), call.arguments()};
  if (call.operation().target == admin::Target::kLake) {
    request.arguments.push_back({std::string(admin::kMetadataSchema.name), server.schema});
  } else if (!server.stores_users) {
    return UsageError(
        "the server's users are not in this catalog; give the --catalog or --lakes that it was "
        "started with");
  }
  VARVE_ASSIGN_OR_RETURN(const admin::Call addressed, BindRequest(request));
  return RunOnServer(server.conninfo, addressed);
}

absl::StatusOr<admin::Report> Dispatch(const admin::Call& call) {
  if (IsServed()) {
    VARVE_ASSIGN_OR_RETURN(const std::string conninfo, ExistingLakeConninfo());
    return RunOnServer(conninfo, call);
  }
  if (call.operation().target == admin::Target::kServer) {
    return UsageError(StrCat(call.operation().command(), " needs --server=HOST:PORT"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  // Reading needs neither the lock nor the owner's rights.
  const std::optional<DirectoryServer> server =
      call.needs_write_access() || call.operation().access == admin::Access::kReadOnServer
          ? FindDirectoryServer(path)
          : std::nullopt;
  return server.has_value() ? RunOnDirectoryServer(*server, call) : RunInThisProcess(call);
}

}  // namespace

absl::StatusOr<admin::Report> RunOperationRequest(const OperationRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const admin::Call call, BindRequest(request));
  return Dispatch(call);
}

absl::StatusOr<ExitCode> RunOperationCommand(const CommandLine& line) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  VARVE_ASSIGN_OR_RETURN(OperationRequest request, RequestOf(line));
  VARVE_RETURN_IF_ERROR(CompleteRequest(&request));
  VARVE_ASSIGN_OR_RETURN(const admin::Call call, BindRequest(request));
  VARVE_RETURN_IF_ERROR(ResolveLakesFlag(call.operation()));
  VARVE_ASSIGN_OR_RETURN(const admin::Report report, Dispatch(call));
  const admin::Operation& operation = call.operation();
  admin::Layout layout = operation.layout;
  if (layout == admin::Layout::kLinesUnlessDryRun) {
    layout = call.is_dry_run() ? admin::Layout::kReport : admin::Layout::kLines;
  }
  VARVE_RETURN_IF_ERROR(PrintReport(report, operation.columns, layout, format));
  switch (operation.verdict == nullptr ? admin::Verdict::kOk : operation.verdict(report)) {
    case admin::Verdict::kFindings: return kExitFindings;
    case admin::Verdict::kDamaged: return kExitDamaged;
    case admin::Verdict::kOk: break;
  }
  return kExitOk;
}

}  // namespace varve
