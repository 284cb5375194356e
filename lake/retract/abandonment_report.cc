#include "lake/retract/abandonment_report.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/io_error.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/lineage.h"
#include "lake/files/ownership.h"
#include "lake/inspect/table_history.h"
#include "lake/retract/retraction.h"
#include "tiers/path_time.h"

namespace varve {
namespace {

std::string AsShellWord(const std::string& text) {
  const bool is_plain = std::ranges::all_of(text, [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("/._-").find(c) != std::string_view::npos;
  });
  return is_plain ? text : StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

// Or this catalog is fenced, so that the new owner may have deleted the files.
absl::StatusOr<bool> IsInherited(const Catalog& catalog, const AbandonedCommit& commit) {
  const ReadView view = catalog.Current();
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnershipIfSeen(catalog, view));
  VARVE_ASSIGN_OR_RETURN(auto made, TimeOf(ReadView(view.state(), commit.snapshot)));
  // A client may have expired the snapshot meanwhile.
  if (!made.has_value()) made = absl::FromUnixMillis(TimeOfPath(commit.path).value_or(0));
  return ownership.kind == FileOwnership::Kind::kFenced ||
         ownership.kind == FileOwnership::Kind::kUnknown ||
         (lineage.inherited_until() != 0 &&
          *made <= absl::FromUnixMicros(lineage.inherited_until()));
}

// A client deletes its files, but not their folder.
bool IsFolderMissing(const std::string& file) {
  std::error_code error;
  return file.starts_with('/') &&
         !std::filesystem::is_directory(std::filesystem::path(file).parent_path(), error);
}

}  // namespace

absl::StatusOr<std::string> FindObstacleToRetraction(Catalog* catalog, SnapshotId snapshot) {
  const absl::Status tried = Retract(catalog, snapshot, {.dry_run = true}).status();
  if (absl::IsAborted(tried) || absl::IsUnavailable(tried) || IsIoError(tried)) return tried;
  return std::string(MessageOf(tried));
}

absl::StatusOr<std::optional<Abandonment>> CheckAbandonment(Catalog* catalog, SnapshotId snapshot,
                                                            const FileExists& exists,
                                                            bool may_be_unanswered) {
  std::optional<Abandonment> found;
  const auto note = [&](const AbandonedCommit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool is_inherited, IsInherited(*catalog, commit));
    if (is_inherited || !may_be_unanswered || IsFolderMissing(commit.path)) {
      found = {commit.snapshot, commit.path,
               StrCat(is_inherited ? "the commit is inherited from another catalog"
                                   : "nothing shows that its client gave it up",
                      "; put the files back or run 'varve relocate', or else give up their rows"),
               commit.is_current};
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const std::string obstacle,
                           FindObstacleToRetraction(catalog, commit.snapshot));
    found = {commit.snapshot, commit.path, obstacle, commit.is_current};
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(FindAbandonedCommits(
      catalog->Current(), {.first = snapshot, .last = snapshot, .exists = exists}, note));
  return found;
}

HealthCheck HealthOf(const Abandonment& abandonment, const std::string& catalog_path) {
  std::error_code error;
  const std::string absolute = std::filesystem::absolute(catalog_path, error);
  const std::string command = StrCat("varve retract ", abandonment.snapshot,
                                     " --catalog=", AsShellWord(error ? catalog_path : absolute));
  return {
      "abandoned commit", Health::kBad,
      StrCat("the files of snapshot ", abandonment.snapshot, " are gone (", abandonment.path, ")"),
      abandonment.obstacle.empty() ? command : StrCat(abandonment.obstacle, ": ", command)};
}

}  // namespace varve
