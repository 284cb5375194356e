#include "tools/source_holds.h"

#include <gflags/gflags.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cassert>
#include <cstdio>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "interchange/checkpoint/checkpoint_info.h"
#include "lake/files.h"
#include "lake/files/owner_record.h"
#include "objects/object_store.h"
#include "tools/directory_server.h"
#include "tools/flags.h"
#include "tools/operation_command.h"
#include "tools/server_flag.h"

DEFINE_string(hold, "7d", "for how long the lake keeps the files of a backup or an export");

namespace varve {
namespace {

constexpr std::string_view kNoHold = "none";

bool IsFlagGiven(const char* flag) {
  return !gflags::GetCommandLineFlagInfoOrDie(flag).is_default;
}

std::string NameOfHold(std::string_view kind) {
  return StrCat(kind, "/",
                absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::Now(), absl::UTCTimeZone()));
}

// Returns why this command must not write to its source unless the user has asked for that.
absl::Status CheckMayWriteUnasked() {
  if (IsServed()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  if (IsFlagGiven("read_only")) return absl::FailedPreconditionError("--read-only was given");
  if (IsStoreUrl(path)) {  // a commit would take the log from its writer
    return absl::FailedPreconditionError(
        "its writer keeps them only for the period of its --keep-log");
  }
  if (ReadCheckpointInfo(path).ok()) {
    return absl::FailedPreconditionError("the source is itself a backup");
  }
  struct stat facts {};
  if (::stat(path.c_str(), &facts) == 0 && facts.st_uid != ::geteuid() &&
      !FindDirectoryServer(path).has_value()) {
    return absl::FailedPreconditionError("the catalog is another account's, and no server runs");
  }
  return absl::OkStatus();
}

absl::StatusOr<admin::Report> RunOnSource(std::string_view operation, const std::string& name,
                                          std::vector<admin::Argument> arguments) {
  arguments.push_back({.value = name});
  return RunOperationRequest({admin::FindOperation(operation), std::move(arguments)});
}

}  // namespace

bool IsHoldRequired() {
  return IsFlagGiven("hold") && FLAGS_hold != kNoHold;
}

SourceHold::SourceHold(std::string_view kind) : name_(NameOfHold(kind)) {
  assert(!kind.empty());
}

absl::StatusOr<std::vector<std::string>> SourceHold::Place(std::vector<admin::Argument> where) {
  if (FLAGS_hold == kNoHold) return std::vector<std::string>();
  VARVE_RETURN_IF_ERROR(ParseDurationFlag("hold", FLAGS_hold).status());
  where.push_back({"lease", FLAGS_hold});
  where.push_back({"files_only", "true"});
  const absl::Status may_write = IsHoldRequired() ? absl::OkStatus() : CheckMayWriteUnasked();
  const absl::StatusOr<admin::Report> report =
      may_write.ok() ? RunOnSource("pin", name_, std::move(where)) : may_write;
  is_placed_ |= report.ok();
  if (report.ok()) return report->conclusion;
  if (IsHoldRequired()) return report.status();
  // A copy of a follower or of a damaged catalog is worth having even so.
  return std::vector{
      StrCat("warning: no hold was placed on the data files: ", MessageOf(report.status()))};
}

void SourceHold::Release(std::vector<admin::Argument> where) const {
  if (is_placed_) RunOnSource("unpin", name_, std::move(where)).IgnoreError();  // it also expires
}

absl::Status TagOriginOfClone(const ReadView& origin) {
  const std::shared_ptr<const Ref> ref = origin.state()->ref;
  if (ref != nullptr && ref->is_tag) return absl::OkStatus();
  if (const absl::Status may_write = CheckMayWriteUnasked(); !may_write.ok()) {
    LogWarning(StrCat("no tag keeps the origin from deleting the clone's files: ",
                      MessageOf(may_write), "; run 'varve tag create' on the origin"));
    return absl::OkStatus();
  }
  const std::string tag = StrCat(
      kCloneTagPrefix, absl::FormatTime("%Y%m%d-%H%M%E3S", absl::Now(), absl::UTCTimeZone()));
  std::vector<admin::Argument> state = {{"snapshot", StrCat(origin.snapshot())}};
  if (ref != nullptr) state.push_back({std::string(admin::kSource.name), ref->name});
  VARVE_RETURN_IF_ERROR(Within("the clone was made, but no tag keeps its files",
                               RunOnSource("tag_create", tag, std::move(state)).status()));
  std::fprintf(stderr, "the tag '%s' holds the files of the clone; drop it with the clone\n",
               tag.c_str());
  return absl::OkStatus();
}

}  // namespace varve
