#include "tools/backup.h"

#include <gflags/gflags.h>

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "interchange/checkpoint/checkpoint_transfer.h"
#include "objects/object_store.h"
#include "replication/columnar_objects.h"
#include "tools/display_width.h"
#include "tools/file_checks.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/operation_command.h"
#include "tools/schema_flag.h"
#include "tools/served_command.h"
#include "tools/server_flag.h"
#include "tools/source_holds.h"
#include "tools/stdout.h"
#include "tools/store_copy.h"

DEFINE_bool(copy, false, "copy files instead of linking them");

namespace varve {
namespace {

void PrintDamagedFile(std::string_view file, std::string_view damage) {
  std::fputs(StrCat("the catalog is damaged, and so is the checkpoint: ", file, " is damaged: ",
                    damage, "; no row is lost; 'varve repair' or a restore rebuilds it\n")
                 .c_str(),
             stderr);
}

// A columnar file in the object store is no part of a checkpoint; a restore rebuilds it.
bool IsInObjectStore(const std::string& path) {
  return ColumnarObjects::ObjectOf(path).has_value();
}

// The server's side of a backup, in the process that it starts for the client.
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
  if (!FLAGS_metadata_schema.empty()) return kExitOk;
  for (const LakeSchema& schema : SchemasIn(catalog->path())) {  // for clients up to release 0.4
    const std::string line = StrCat(
        "another schema is a lake of its own, and not included: back it up with search_path=",
        QuoteSqlName(schema.name), ", and restore it to ", schema.PathIn("CATALOG"));
    std::fputs(StrCat(OneLine(line), "\n").c_str(), stderr);
  }
  return kExitOk;
}

absl::StatusOr<ExitCode> ListSchemasToClient() {
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  Stdout out;
  for (const LakeSchema& schema : SchemasIn(path)) {
    VARVE_RETURN_IF_ERROR(out.Write(StrCat(schema.Folder(), "\n")));
  }
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

bool NamesSlot() {
  return !gflags::GetCommandLineFlagInfoOrDie("slot").is_default;
}

// Each schema is held and then copied, one after the other. No commit spans two of them.
class Backup {
 public:
  explicit Backup(std::string directory) : directory_(std::move(directory)) {}

  absl::StatusOr<ExitCode> Run() {
    const absl::Status made = IsServed() ? FromServer() : FromCatalog();
    progress_.Clear();
    if (!made.ok()) {
      for (const Source& source : held_) hold_.Release(Choose(source));
      if (of_server_ != kExitOk) return of_server_;  // the server has said why
      return made;
    }
    absl::Status damage;
    for (const auto& [label, summary] : made_) {
      PrintCheckpoint(StrCat("made a checkpoint of ", label, " at ", directory_), summary);
      for (const auto& [file, what] : summary.damaged_files) PrintDamagedFile(file, what);
      damage.Update(summary.damaged_rows);
    }
    for (const std::string& line : of_holds_) std::fputs(StrCat(line, "\n").c_str(), stderr);
    if (damage.ok()) return kExitOk;
    return absl::DataLossError(
        StrCat("the catalog is damaged, and so is the checkpoint: ", MessageOf(damage),
               "; keep older checkpoints, and run 'varve verify'"));
  }

 private:
  // Its place is empty on a server.
  using Source = SchemaPlace;

  absl::Status FromCatalog() {
    // The positions of one log mean nothing in another.
    is_of_one_ = NamesSlot();
    if (is_of_one_) {
      VARVE_RETURN_IF_ERROR(SelectLake(
          FLAGS_metadata_schema.empty() ? std::nullopt : std::optional(FLAGS_metadata_schema)));
    }
    VARVE_ASSIGN_OR_RETURN(const std::string place, CatalogPath());
    return Add({.place = place}, directory_);
  }

  absl::Status FromServer() {
    VARVE_ASSIGN_OR_RETURN(server_, ConnectToServer(ReadingConninfo()));
    const absl::StatusOr<PostgresResult> current = server_->Query("SELECT current_schema()");
    VARVE_RETURN_IF_ERROR(AsOfServer(current.status()));
    if (current->rows() != 1 || current->is_null(0, 0)) {
      return absl::NotFoundError(StrCat("the search_path names no schema of ", ServerName()));
    }
    const absl::StatusOr<PostgresResult> path = server_->Query("SHOW search_path");
    VARVE_RETURN_IF_ERROR(AsOfServer(path.status()));
    Source first;
    if (!path->text(0, 0).starts_with("\"$user\",")) first.schema.name = current->text(0, 0);
    names_schema_ = first.schema.name == kPublicSchema;
    if (names_schema_) VARVE_RETURN_IF_ERROR(ListSchemasOfServer());
    return Add(first, directory_);
  }

  absl::Status ListSchemasOfServer() {
    std::stringstream folders;
    absl::Status listed = Ask(WordsToListSchemas(), [&](std::string_view bytes) {
      folders << bytes;
      return absl::OkStatus();
    });
    // A server up to release 0.4 does not know the flag. It says which schemas it leaves out.
    names_schema_ = MessageOf(listed).find("--metadata-schema") == std::string_view::npos;
    if (!names_schema_) return absl::OkStatus();
    for (std::string folder; listed.ok() && std::getline(folders, folder);) {
      const std::optional<LakeSchema> schema = LakeSchema::OfFolder(folder);
      if (!schema.has_value())
        return absl::UnavailableError("the server's list of schemas was damaged in transit");
      others_.push_back({.schema = *schema});
    }
    return listed;
  }

  absl::Status Ask(const std::vector<std::string>& words,
                   absl::FunctionRef<absl::Status(std::string_view)> write) {
    VARVE_ASSIGN_OR_RETURN(of_server_, RunWordsOn(server_.get(), words, write));
    return of_server_ == kExitOk ? absl::OkStatus()
                                 : absl::AbortedError("the command failed on the server");
  }

  // Points the flags at the source, and returns what an operation on it needs besides.
  static std::vector<admin::Argument> Choose(const Source& source) {
    FLAGS_catalog = source.place;
    if (!IsServed()) return {};
    return {{std::string(kSchemaFlag.name), source.schema.name}};
  }

  absl::Status Hold(const Source& source) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, hold_.Place(Choose(source)));
    const auto is_repeated = static_cast<std::ptrdiff_t>(!held_.empty() && !lines.empty() &&
                                                         !lines.front().starts_with("warning"));
    of_holds_.insert(of_holds_.end(), lines.begin() + is_repeated, lines.end());
    held_.push_back(source);
    return absl::OkStatus();
  }

  absl::Status Add(const Source& source, const std::string& directory) {
    if (!HasSlot()) VARVE_RETURN_IF_ERROR(Hold(source));
    CheckpointOptions options =
        IsServed() ? CheckpointOptions() : OptionsShowing("copying", &progress_);
    options.add_schemas =
        [this](const std::string& parent) -> absl::StatusOr<std::vector<LakeSchema>> {
      std::vector<LakeSchema> added;
      for (const Source& other : std::exchange(others_, {})) {
        VARVE_RETURN_IF_ERROR(Add(other, other.schema.PathIn(parent)));
        added.push_back(other.schema);
      }
      return added;
    };
    return IsServed() ? Download(source.schema.name, directory, options)
                      : Copy(source.place, directory, options);
  }

  absl::Status Copy(const std::string& place, const std::string& directory,
                    const CheckpointOptions& options) {
    FLAGS_catalog = place;
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog,
                           OpenCatalogAtSlot(/*whole=*/true));
    if (is_of_one_) {
      VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, place));
    } else {
      VARVE_ASSIGN_OR_RETURN(others_, OtherSchemasAt(*catalog, place));
    }
    const auto create = [&]() -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(CheckpointSummary summary,
                             CreateCheckpoint(*catalog, directory, options));
      std::erase_if(summary.damaged_files, [&](const auto& file) {
        return IsInObjectStore(StrCat(catalog->path(), "/", file.first));
      });
      made_.emplace_back(place, std::move(summary));
      return absl::OkStatus();
    };
    return HasSlot() ? IfFilesAreThere(catalog->Current(), create) : create();
  }

  absl::Status Download(const std::string& schema, const std::string& directory,
                        const CheckpointOptions& options) {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CheckpointReceiver> receiver,
                           CheckpointReceiver::Open(directory));
    std::vector<std::string> words = WordsToSendFiles();
    if (names_schema_) words.insert(words.begin() + 1, StrCat("--", kSchemaFlag.name, "=", schema));
    VARVE_RETURN_IF_ERROR(Ask(words, [&](std::string_view bytes) {
      const auto received = static_cast<int64_t>(receiver->received_bytes());
      progress_.Update(StrCat("received ", HumanSize(received)), 0, 0, 0);
      return receiver->Receive(bytes);
    }));
    VARVE_ASSIGN_OR_RETURN(CheckpointSummary summary, receiver->Finish(options));
    made_.emplace_back(schema == kPublicSchema
                           ? ServerName()
                           : StrCat("schema ", QuoteSqlName(schema), " of ", ServerName()),
                       std::move(summary));
    return absl::OkStatus();
  }

  const std::string directory_;
  SourceHold hold_{"backup"};
  Progress progress_;
  bool is_of_one_ = false;
  std::unique_ptr<PostgresConnection> server_;
  bool names_schema_ = true;  // false: the connection's search_path does
  ExitCode of_server_ = kExitOk;
  std::vector<Source> others_;  // that the checkpoint under way is to hold
  std::vector<Source> held_;
  std::vector<std::string> of_holds_;  // messages
  std::vector<std::pair<std::string, CheckpointSummary>> made_;
};

}  // namespace

CheckpointOptions OptionsShowing(std::string_view label, Progress* progress) {
  CheckpointOptions options;
  options.copy = FLAGS_copy;
  options.on_progress = [=](uint64_t bytes, uint64_t total) {
    progress->Update(label, bytes, total, 0);
  };
  return options;
}

void PrintCheckpoint(std::string_view what, const CheckpointSummary& summary) {
  const std::string line =
      StrCat(what, ": commit ", summary.info.csn, ", snapshot ", summary.info.last_snapshot, "; ",
             HumanSize(static_cast<int64_t>(summary.linked_bytes)), " linked, ",
             HumanSize(static_cast<int64_t>(summary.copied_bytes)), " copied\n");
  std::fputs(line.c_str(), stderr);
}

absl::StatusOr<ExitCode> CreateBackup(const std::string& directory) {
  if (secure_getenv(kServedVariable) != nullptr) {
    if (!FLAGS_metadata_schema.empty()) VARVE_RETURN_IF_ERROR(SelectLake(FLAGS_metadata_schema));
    return directory == kSchemasDirectory ? ListSchemasToClient() : SendToClient();
  }
  // Alone, it would be restored as public, where its clients do not look for it.
  if (!FLAGS_metadata_schema.empty() && !NamesSlot()) {
    return UsageError("a backup holds all metadata schemas; --metadata-schema is for --slot");
  }
  if (IsStoreUrl(directory)) {
    return UsageError(StrCat("a checkpoint is a directory; 'varve checkpoint restore DIR --to=",
                             directory, "' puts one into a store"));
  }
  VARVE_RETURN_IF_ERROR(CheckIsNoUrl(directory));
  return Backup(directory).Run();
}

}  // namespace varve
