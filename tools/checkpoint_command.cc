// varve checkpoint: copies of a whole catalog, made while it is written to.

#include <cstdio>
#include <functional>
#include <memory>

#include "base/log.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/upkeep/ref_files.h"
#include "interchange/checkpoint/checkpoint.h"
#include "objects/object_store.h"
#include "relations/relation_directory.h"
#include "replication/set_aside.h"
#include "replication/shared_catalog_set.h"
#include "tools/backup.h"
#include "tools/commands.h"
#include "tools/display_width.h"
#include "tools/file_checks.h"
#include "tools/findings.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/progress.h"
#include "tools/schema_flag.h"
#include "tools/server_flag.h"
#include "tools/source_holds.h"
#include "tools/store_copy.h"
#include "tools/tier_output.h"

namespace varve {
namespace {

// The checkpoint, and those of its other schemas.
std::vector<std::string> PartsOfBackup(const std::string& directory) {
  std::vector<std::string> parts = {directory};
  const CheckpointInfo info = ReadCheckpointInfo(directory).value_or(CheckpointInfo());
  for (const LakeSchema& schema : info.schemas) parts.push_back(schema.PathIn(directory));
  return parts;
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
  std::vector<RefFile> of_refs;  // that are missing
  const auto look_for_files = [&](const std::string& part) -> FileExists {
    const std::unique_ptr<Catalog> backup = OpenBackup(part);
    if (backup == nullptr) return nullptr;
    FileExists exists =
        LookForFilesOfState(backup->Current(), /*is_strict=*/false).value_or(nullptr);
    if (exists == nullptr) return nullptr;
    for (RefFile& file : FilesOfRefs(*backup->LatestState()).value_or(std::vector<RefFile>())) {
      if (!exists(file.path).value_or(true)) of_refs.push_back(std::move(file));
    }
    return exists;
  };
  absl::StatusOr<ExitCode> code = PrintFindings(
      [&](VerifyOptions verify_options, const auto& report) -> absl::StatusOr<VerifySummary> {
        VerifySummary all;
        for (const std::string& part : PartsOfBackup(directory)) {
          verify_options.file_exists = look_for_files(part);
          const absl::StatusOr<VerifySummary> summary =
              VerifyCheckpoint(part, options, verify_options, report);
          progress.Clear();
          VARVE_RETURN_IF_ERROR(summary.status());
          all.rows_checked += summary->rows_checked;
          all.errors += summary->errors;
          all.notes += summary->notes;
        }
        return all;
      });
  if (of_refs.empty() || code.value_or(kExitFindings) != kExitOk) return code;
  LogWarning(StrCat("files of branches or tags are missing: ", of_refs.size(), ", such as ",
                    of_refs.front().path));
  return kExitFindings;
}

// Up to release 0.4, each schema was restored after its database, which now brings it along. Such a
// copy gives way unless it was served. true: it is in a store, and is the backup's state already.
absl::StatusOr<bool> SettleRestoredSchema(const std::string& directory) {
  VARVE_ASSIGN_OR_RETURN(const CheckpointInfo info, ReadCheckpointInfo(directory));
  if (IsStoreUrl(FLAGS_to)) {
    if (!SharedCatalogSet::UrlOfPublic(FLAGS_to).has_value() || !FLAGS_to.ends_with(info.uuid))
      return false;
    const absl::StatusOr<std::shared_ptr<Catalog>> there = OpenStoreCopy(FLAGS_to, {});
    return there.ok() && (*there)->Current().csn() == info.csn;
  }
  if (SchemaOfDirectory(FLAGS_to).number == 0) return false;
  const absl::StatusOr<CopyState> there = ReadCopyState(FLAGS_to);
  if (!there.ok() || !there->is_restored || there->uuid != info.uuid) return false;
  VARVE_RETURN_IF_ERROR(CheckCheckpointFiles(directory).status());
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogLock> unused, CatalogLock::Acquire(FLAGS_to));
  VARVE_ASSIGN_OR_RETURN(const std::string aside, SetAside(FLAGS_to));
  LogWarning(StrCat("this schema was restored with its database; that copy is kept in ", aside));
  return false;
}

absl::StatusOr<ExitCode> Restore(const std::string& directory) {
  if (FLAGS_to.empty()) {
    return UsageError("checkpoint restore needs --to=PATH: where the catalog goes");
  }
  Progress progress;
  CheckpointSummary summary;
  std::function<absl::Status()> restore = [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool is_there, SettleRestoredSchema(directory));
    if (is_there) {
      VARVE_ASSIGN_OR_RETURN(summary.info, ReadCheckpointInfo(directory));
      return absl::OkStatus();
    }
    return MakeCatalogAt(FLAGS_to, [&](const std::string& path) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(
          summary, RestoreCheckpoint(directory, path, OptionsShowing("restoring", &progress)));
      progress.Clear();
      return absl::OkStatus();
    });
  };
  for (const std::string& part : PartsOfBackup(directory)) {
    restore = [part, next = std::move(restore)] {
      const std::unique_ptr<Catalog> backup = OpenBackup(part);
      if (backup == nullptr) return next();
      bool has_run = false;
      const absl::Status status = IfFilesAreThere(backup->Current(), [&] {
        has_run = true;
        return next();
      });
      return absl::IsDataLoss(status) && !has_run ? next() : status;  // which names the file
    };
  }
  VARVE_RETURN_IF_ERROR(restore());
  PrintCheckpoint(StrCat("restored ", directory, " to ", FLAGS_to,
                         SchemasIn(directory).empty() ? "" : ", with all schemas; public"),
                  summary);
  for (const LakeSchema& schema : summary.info.schemas) {
    VARVE_ASSIGN_OR_RETURN(const CheckpointInfo info, ReadCheckpointInfo(schema.PathIn(directory)));
    const std::string line = StrCat("schema ", QuoteSqlName(schema.name), ": commit ", info.csn,
                                    ", snapshot ", info.last_snapshot);
    std::fputs(StrCat(OneLine(line), "\n").c_str(), stderr);
  }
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
  if (action != "create" && !FLAGS_metadata_schema.empty()) {
    return UsageError(
        StrCat("checkpoint ", action, " takes no --metadata-schema: give DIR/schemas/NUMBER.NAME"));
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
  if (IsHoldRequired() && (action != "create" || HasSlot())) {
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
  return action == "create"   ? CreateBackup(directory)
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
          "It holds all metadata schemas of the database, except with --slot.\n"
          "With --server, an admin downloads it to DIR on this machine.\n"
          "The lake's data files are not included; the lake keeps them for the time of --hold.\n"
          "'verify' checks the backup's checksums and invariants, and looks for its data files.\n"
          "'restore' recreates the catalog at --to, rebuilds corrupt or missing columnar files,\n"
          "and leaves the backup unchanged. It deletes no file until 'varve adopt'.\n"
          "The target of 'create' or 'restore' must not exist.",
      .flags = {{"catalog", "PATH", "create: the catalog to back up; default: $VARVE_CATALOG"},
                {"server", kServerFlag.value,
                 "create: back up this server's lake; credentials: PGUSER, PGPASSWORD"},
                {"slot", "N", "create: the state at log position N (point-in-time recovery)"},
                {"log_time", "TIME", "create: the state of the log at TIME"},
                kHoldFlag,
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
