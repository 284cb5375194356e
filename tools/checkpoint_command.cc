// varve checkpoint: copies of a whole catalog, made while it is written to.

#include "absl/time/clock.h"
#include "base/log.h"
#include "catalog/upkeep/ref_files.h"
#include "interchange/checkpoint/checkpoint.h"
#include "tools/file_checks.h"
#include "tools/operation_command.h"

#include <gflags/gflags.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "interchange/checkpoint/checkpoint_transfer.h"
#include "objects/object_store.h"
#include "relations/relation_directory.h"
#include "replication/columnar_objects.h"
#include "tools/commands.h"
#include "tools/display_width.h"
#include "tools/findings.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/progress.h"
#include "tools/served_command.h"
#include "tools/server_flag.h"
#include "tools/stdout.h"
#include "tools/store_copy.h"
#include "tools/tier_output.h"

DEFINE_string(hold, "", "for how long the lake keeps the files of the backup");
DEFINE_bool(copy, false, "copy files instead of linking them");

namespace varve {
namespace {

CheckpointOptions OptionsShowing(std::string_view label, Progress* progress) {
  CheckpointOptions options;
  options.copy = FLAGS_copy;
  options.on_progress = [=](uint64_t bytes, uint64_t total) {
    progress->Update(label, bytes, total, 0);
  };
  return options;
}

void PrintConclusion(std::string_view what, const CheckpointSummary& summary) {
  const std::string line =
      StrCat(what, ": commit ", summary.info.csn, ", snapshot ", summary.info.last_snapshot, "; ",
             HumanSize(static_cast<int64_t>(summary.linked_bytes)), " linked, ",
             HumanSize(static_cast<int64_t>(summary.copied_bytes)), " copied\n");
  std::fputs(line.c_str(), stderr);
}

void PrintDamagedFile(std::string_view file, std::string_view damage) {
  std::fputs(StrCat("the catalog is damaged, and so is the checkpoint: ", file, " is damaged: ",
                    damage, "; no row is lost; 'varve repair' or a restore rebuilds it\n")
                 .c_str(),
             stderr);
}

absl::StatusOr<ExitCode> ReportDamage(const CheckpointSummary& summary) {
  for (const auto& [file, damage] : summary.damaged_files) {
    PrintDamagedFile(file, damage);
  }
  if (!summary.damaged_rows.ok()) {
    return absl::DataLossError(StrCat(
        "the catalog is damaged, and so is the checkpoint: ", MessageOf(summary.damaged_rows),
        "; keep older checkpoints, and run 'varve verify'"));
  }
  return kExitOk;
}

// A columnar file in the object store is no part of a checkpoint; a restore rebuilds it.
bool IsInObjectStore(const std::string& path) {
  return ColumnarObjects::ObjectOf(path).has_value();
}

absl::StatusOr<ExitCode> CreateFromCatalog(const std::string& directory) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogAtSlot(/*whole=*/true));
  Progress progress;
  CheckpointSummary summary;
  const auto create = [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(
        summary, CreateCheckpoint(*catalog, directory, OptionsShowing("copying", &progress)));
    progress.Clear();
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(HasSlot() ? IfFilesAreThere(catalog->Current(), create) : create());
  PrintConclusion(StrCat("made a checkpoint of ", *CatalogPath(), " at ", directory), summary);
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  std::erase_if(summary.damaged_files, [&](const auto& file) {
    return IsInObjectStore(StrCat(catalog->path(), "/", file.first));
  });
  return ReportDamage(summary);
}

// The server's side of CreateFromServer, in the process that it starts for the client.
absl::StatusOr<ExitCode> SendToClient() {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  Stdout out;
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<std::string> missing,
      SendCatalogFiles(catalog.get(), [&](std::string_view bytes) { return out.Write(bytes); }));
  VARVE_RETURN_IF_ERROR(out.Flush());
  for (const std::string& path : missing) {
    if (!IsInObjectStore(path)) PrintDamagedFile(path, "it is missing");
  }
  for (const LakeSchema& schema : SchemasIn(catalog->path())) {
    const std::string line = StrCat(
        "another schema is a lake of its own, and not included: back it up with search_path=",
        QuoteSqlName(schema.name), ", and restore it to ", schema.PathIn("CATALOG"));
    std::fputs(StrCat(OneLine(line), "\n").c_str(), stderr);
  }
  return kExitOk;
}

// The lake that the connection's search_path selects, for messages. The server falls back to the
// default lake, which would turn a mistyped schema into a backup of the wrong one.
absl::StatusOr<std::string> NameOfServedLake(PostgresConnection* server) {
  const absl::StatusOr<PostgresResult> result = server->Query("SELECT current_schema()");
  VARVE_RETURN_IF_ERROR(AsOfServer(result.status()));
  if (result->rows() != 1 || result->is_null(0, 0)) {
    return absl::NotFoundError(StrCat("the search_path names no schema of ", ServerName()));
  }
  const std::string_view schema = result->text(0, 0);
  return schema == kPublicSchema ? ServerName()
                                 : StrCat("schema ", QuoteSqlName(schema), " of ", ServerName());
}

absl::StatusOr<ExitCode> CreateFromServer(const std::string& directory) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CheckpointReceiver> receiver,
                         CheckpointReceiver::Open(directory));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<PostgresConnection> server,
                         ConnectToServer(ReadingConninfo()));
  VARVE_ASSIGN_OR_RETURN(const std::string lake, NameOfServedLake(server.get()));
  Progress progress;
  VARVE_ASSIGN_OR_RETURN(const ExitCode code,
                         RunWordsOn(server.get(), WordsToSendFiles(), [&](std::string_view bytes) {
                           const auto received = static_cast<int64_t>(receiver->received_bytes());
                           progress.Update(StrCat("received ", HumanSize(received)), 0, 0, 0);
                           return receiver->Receive(bytes);
                         }));
  progress.Clear();
  if (code != kExitOk) return code;  // the server has said why
  VARVE_ASSIGN_OR_RETURN(const CheckpointSummary summary, receiver->Finish());
  PrintConclusion(StrCat("made a checkpoint of ", lake, " at ", directory), summary);
  return ReportDamage(summary);
}

struct BackupHold {
  std::string name;
  std::vector<std::string> message;
};

// Before the backup, so that no file of it can go in between.
absl::StatusOr<BackupHold> HoldFilesOfBackup() {
  const std::string name =
      StrCat("backup/", absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::Now(), absl::UTCTimeZone()));
  VARVE_RETURN_IF_ERROR(ParseDurationFlag("hold", FLAGS_hold).status());
  VARVE_ASSIGN_OR_RETURN(
      admin::Report report,
      RunOperationRequest({admin::FindOperation("pin"),
                           {{.value = name}, {"lease", FLAGS_hold}, {"files_only", "true"}}}));
  return BackupHold{name, std::move(report.conclusion)};
}

absl::StatusOr<ExitCode> Create(const std::string& directory) {
  if (secure_getenv(kServedVariable) != nullptr) return SendToClient();
  if (IsStoreUrl(directory)) {
    return UsageError(StrCat("a checkpoint is a directory; 'varve checkpoint restore DIR --to=",
                             directory, "' puts one into a store"));
  }
  VARVE_RETURN_IF_ERROR(CheckIsNoUrl(directory));
  BackupHold hold;
  if (!FLAGS_hold.empty()) {
    VARVE_ASSIGN_OR_RETURN(hold, HoldFilesOfBackup());
  }
  absl::StatusOr<ExitCode> code =
      IsServed() ? CreateFromServer(directory) : CreateFromCatalog(directory);
  std::error_code error;
  if (!hold.name.empty() &&
      (absl::IsAlreadyExists(code.status()) || !std::filesystem::exists(directory, error))) {
    RunOperationRequest({admin::FindOperation("unpin"), {{.value = hold.name}}}).IgnoreError();
    return code;
  }
  for (const std::string& line : hold.message) std::fputs(StrCat(line, "\n").c_str(), stderr);
  return code;
}

// Null if it cannot be opened, which verifying or restoring it explains.
std::unique_ptr<Catalog> OpenBackup(const std::string& directory) {
  if (!ReadCheckpointInfo(directory).ok()) return nullptr;
  return Catalog::Open(directory, {.read_only = true, .memory = MemoryMode::kOnDemand})
      .value_or(nullptr);
}

absl::StatusOr<ExitCode> VerifyIt(const std::string& directory) {
  VARVE_RETURN_IF_ERROR(ChosenFormat().status());
  Progress progress;
  const CheckpointOptions options = OptionsShowing("reading", &progress);
  FileExists exists;
  std::vector<RefFile> of_refs;
  if (const std::unique_ptr<Catalog> backup = OpenBackup(directory)) {
    exists = LookForFilesOfState(backup->Current(), /*is_strict=*/false).value_or(nullptr);
    if (exists != nullptr) {
      of_refs = FilesOfRefs(*backup->LatestState()).value_or(of_refs);
    }
  }
  std::erase_if(of_refs, [&](const RefFile& file) { return exists(file.path).value_or(true); });
  absl::StatusOr<ExitCode> code =
      PrintFindings([&](VerifyOptions verify_options, const auto& report) {
        verify_options.file_exists = exists;
        absl::StatusOr<VerifySummary> summary =
            VerifyCheckpoint(directory, options, verify_options, report);
        progress.Clear();
        return summary;
      });
  if (of_refs.empty() || code.value_or(kExitFindings) != kExitOk) return code;
  LogWarning(StrCat("files of branches or tags are missing: ", of_refs.size(), ", such as ",
                    of_refs.front().path));
  return kExitFindings;
}

absl::StatusOr<ExitCode> Restore(const std::string& directory) {
  if (FLAGS_to.empty()) {
    return UsageError("checkpoint restore needs --to=PATH: where the catalog goes");
  }
  Progress progress;
  CheckpointSummary summary;
  const auto restore = [&] {
    return MakeCatalogAt(FLAGS_to, [&](const std::string& path) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(
          summary, RestoreCheckpoint(directory, path, OptionsShowing("restoring", &progress)));
      progress.Clear();
      return absl::OkStatus();
    });
  };
  const std::unique_ptr<Catalog> backup = OpenBackup(directory);
  absl::Status status = backup == nullptr ? restore() : IfFilesAreThere(backup->Current(), restore);
  if (backup != nullptr && absl::IsDataLoss(status)) status = restore();  // which names the file
  VARVE_RETURN_IF_ERROR(status);
  PrintConclusion(StrCat("restored ", directory, " to ", FLAGS_to), summary);
  for (const std::string& problem : summary.left_out) {
    std::fputs(StrCat("left out: ", problem, "\n").c_str(), stderr);
  }
  PrintColumnsMade(summary.columns);
  return kExitOk;
}

// A flag that the chosen action would pass over in silence.
absl::Status CheckFlags(std::string_view action) {
  if (action != "create" && !FLAGS_catalog.empty()) {
    return UsageError(
        StrCat("checkpoint ", action, " takes no --catalog: DIR says which checkpoint"));
  }
  if (action != "create" && IsServed()) {
    return UsageError(
        StrCat("checkpoint ", action, " takes no --server: DIR is a checkpoint on this machine"));
  }
  if (IsServed() && HasSlot()) {
    return UsageError(
        "--server backs up the latest state; for an earlier one, give the store as --catalog");
  }
  if (action != "restore" && !FLAGS_to.empty()) {
    return UsageError(StrCat("checkpoint ", action, " takes no --to; restore does"));
  }
  if (action != "create" && HasSlot()) {
    return UsageError(StrCat("checkpoint ", action, " takes no --slot or --log-time; create does"));
  }
  if (!FLAGS_hold.empty() && (action != "create" || HasSlot())) {
    return UsageError("--hold is for 'checkpoint create' of the latest state");
  }
  if (FLAGS_allow_missing_files && action != "restore" && !HasSlot()) {
    return UsageError("--allow-missing-files is for 'checkpoint restore' and for a recovery");
  }
  if (action == "verify" && FLAGS_copy) {
    return UsageError("checkpoint verify takes no --copy; create and restore do");
  }
  return absl::OkStatus();
}

absl::StatusOr<ExitCode> RunCheckpoint(const std::vector<std::string>& arguments) {
  const std::string& action = arguments[0];
  if (action != "create" && action != "verify" && action != "restore") {
    return UsageError(StrCat("unknown action '", action,
                             "'; usage: varve checkpoint create|verify|restore DIR",
                             DidYouMean(action, {"create", "verify", "restore"})));
  }
  VARVE_RETURN_IF_ERROR(CheckFlags(action));
  const std::string& directory = arguments[1];
  return action == "create"   ? Create(directory)
         : action == "verify" ? VerifyIt(directory)
                              : Restore(directory);
}

}  // namespace

Command CheckpointCommand() {
  return {
      .name = "checkpoint",
      .arguments = "create|verify|restore DIR",
      .summary = "create, verify or restore a backup of the catalog",
      .details =
          "'create' takes a consistent online backup at DIR, using hard links where possible.\n"
          "With --server, an admin downloads it to DIR on this machine.\n"
          "The lake's data files are not included; --hold keeps them from being deleted.\n"
          "'verify' checks the backup's checksums and invariants, and looks for its data files.\n"
          "'restore' recreates the catalog at --to, rebuilds corrupt or missing columnar files,\n"
          "and leaves the backup unchanged. It deletes no inherited file until 'varve adopt'.\n"
          "The target of 'create' or 'restore' must not exist.",
      .flags = {{"catalog", "PATH", "create: the catalog to back up; default: $VARVE_CATALOG"},
                {"server", kServerFlag.value,
                 "create: back up this server's lake; credentials: PGUSER, PGPASSWORD"},
                {"slot", "N", "create: the state at log position N (point-in-time recovery)"},
                {"log_time", "TIME", "create: the state of the log at TIME"},
                {"hold", "DURATION", "create: keep the backup's data files for this long: 7d"},
                kAllowMissingFilesFlag,
                {"to", "PATH", "restore: the target directory or store URL"},
                {"copy", "", "create, restore: copy files instead of linking them"},
                {"format", "table|csv|json|markdown", "verify: output format"}},
      .min_arguments = 2,
      .max_arguments = 2,
      .served = Served::kSending,
      .run = RunCheckpoint};
}

}  // namespace varve
