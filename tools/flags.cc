#include "tools/flags.h"

#include <gflags/gflags.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <utility>

#include "admin/value_types.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/catalog_state.h"
#include "objects/object_store.h"
#include "refs/open_refs.h"
#include "refs/ref_name.h"
#include "relations/relation_directory.h"
#include "replication/slot_list.h"
#include "tools/store_copy.h"
#include "tools/tilde.h"

namespace {

constexpr gflags::uint64 kNoLimit = std::numeric_limits<gflags::uint64>::max();

}  // namespace

DEFINE_string(catalog, "", "directory of the catalog");
DEFINE_bool(all, false, "all schemas, or all commands");
DEFINE_string(ref, "", "branch or tag to read");
DEFINE_string(format, "table", "table, csv, json or markdown");
DEFINE_string(from, "", "where an import reads, or where a diff or the changes start");
DEFINE_string(to, "", "where an export writes, or where a diff or the changes end");
DEFINE_string(at, "", "snapshot to read at");
DEFINE_string(at_time, "", "time to read at");
DEFINE_string(path, "auto", "how a diff finds out, or what answers a scan");
DEFINE_bool(read_only, true, "write nothing");
DEFINE_string(sync, "always", "when a commit is on disk");
DEFINE_string(ducklake_version, "", "the version of DuckLake's catalog");
DEFINE_string(lakes, "", "a folder of lakes");
DEFINE_bool(history, false, "all versions instead of the visible rows");
DEFINE_uint64(limit, kNoLimit, "print at most this many rows");
DEFINE_uint64(slot, kNoLimit, "slot of a store's log");
DEFINE_string(log_time, "", "time in a store's log");

namespace varve {
namespace {

absl::Status CheckFlagValue(std::string_view flag, std::string_view value,
                            const admin::ValueType& type) {
  return type.accepts(value)
             ? absl::OkStatus()
             : UsageError(StrCat("--", flag, "=", value, ": expected ", type.expected));
}

}  // namespace

absl::StatusOr<std::string> CatalogPath() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets it
  const char* path = FLAGS_catalog.empty() ? std::getenv("VARVE_CATALOG") : FLAGS_catalog.c_str();
  if (path == nullptr || *path == '\0') {
    return UsageError("no catalog specified; give --catalog=PATH or set VARVE_CATALOG");
  }
  VARVE_RETURN_IF_ERROR(IsStoreUrl(path) ? absl::OkStatus() : CheckIsNoUrl(path));
  return ExpandTilde(path);
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenCatalogForReading(bool whole) {
  if (!FLAGS_read_only) {
    return UsageError("--noread-only: this command only reads, whatever its flags");
  }
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  if (IsStoreUrl(path)) {
    return CatalogOfRef(OpenStoreCopy(path, {.whole = whole}), FLAGS_ref);
  }
  return CatalogOfRef(OpenCatalogDirectory(path, {.read_only = true}), FLAGS_ref);
}

absl::StatusOr<std::shared_ptr<Catalog>> CatalogOfRef(absl::StatusOr<std::shared_ptr<Catalog>> main,
                                                      std::string_view ref) {
  return !main.ok() || ref.empty() || ref == kMainRef ? main : OpenRef(*main, ref);
}

absl::StatusOr<std::string> ChosenDataPath(const std::string& catalog) {
  if (FLAGS_data_path.empty() && IsStoreUrl(catalog)) {
    return UsageError(
        "a lake in a store needs --data-path=PATH: where all machines find its files");
  }
  return FLAGS_data_path.empty() ? DataPathBeside(catalog) : FLAGS_data_path;
}

bool HasSlot() {
  return FLAGS_slot != kNoLimit || !FLAGS_log_time.empty();
}

absl::StatusOr<std::string> StoreWithLog(std::string_view flag_is) {
  VARVE_ASSIGN_OR_RETURN(std::string url, CatalogPath());
  if (!IsStoreUrl(url)) {
    return UsageError(StrCat(flag_is,
                             " of a store's log: expected --catalog=s3://BUCKET/PREFIX or "
                             "file:DIRECTORY, not ",
                             url));
  }
  return url;
}

absl::StatusOr<uint64_t> ChosenSlot(const std::string& url) {
  if (FLAGS_log_time.empty()) return FLAGS_slot;
  if (FLAGS_slot != kNoLimit) {
    return UsageError("--slot and --log-time exclude each other; give one of them");
  }
  VARVE_ASSIGN_OR_RETURN(const absl::Time time, ParseTimeFlag("log-time", FLAGS_log_time));
  return FindSlotAt(url, time);
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenCatalogAtSlot(bool whole) {
  if (!HasSlot()) {
    return OpenCatalogForReading(whole);
  }
  VARVE_ASSIGN_OR_RETURN(const std::string url,
                         StoreWithLog(FLAGS_log_time.empty() ? "--slot is" : "--log-time is"));
  VARVE_ASSIGN_OR_RETURN(const uint64_t slot, ChosenSlot(url));
  return CatalogOfRef(OpenStoreCopyAt(url, slot, {.whole = whole}), FLAGS_ref);
}

absl::StatusOr<SyncMode> ChosenSyncMode() {
  if (FLAGS_sync == "always") {
    return SyncMode::kAlways;
  }
  if (FLAGS_sync == "interval") {
    return SyncMode::kInterval;
  }
  if (FLAGS_sync == "off") {
    return SyncMode::kOff;
  }
  return UsageError(StrCat("--sync=", FLAGS_sync, ": expected always, interval or off",
                           DidYouMean(FLAGS_sync, {"always", "interval", "off"})));
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenCatalogForWriting() {
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  if (IsStoreUrl(path)) {
    return OpenStoreCopy(path, {.writes = true});
  }
  VARVE_ASSIGN_OR_RETURN(const SyncMode sync, ChosenSyncMode());
  return OpenCatalogDirectory(path, {.sync = sync});
}

absl::StatusOr<std::shared_ptr<CatalogSet>> OpenAllCatalogs(bool writes) {
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  if (IsStoreUrl(path)) {
    return OpenStoreCopies(path, writes);
  }
  VARVE_ASSIGN_OR_RETURN(const SyncMode sync, ChosenSyncMode());
  return OpenCatalogSet(path, [writes, sync](const std::string& at) {
    return OpenCatalogDirectory(at, {.read_only = !writes, .sync = sync});
  });
}

absl::StatusOr<ReadView> ChosenView(const Catalog& catalog) {
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog.LatestState()));
  if (!FLAGS_at.empty() && !FLAGS_at_time.empty()) {
    return UsageError("--at and --at-time are mutually exclusive");
  }
  if (!FLAGS_at.empty()) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId snapshot, ParseSnapshotFlag("at", FLAGS_at));
    return catalog.At(snapshot);
  }
  if (!FLAGS_at_time.empty()) {
    VARVE_ASSIGN_OR_RETURN(const absl::Time time, ParseTimeFlag("at-time", FLAGS_at_time));
    return catalog.AtTime(time);
  }
  return catalog.Current();
}

absl::StatusOr<RelationRef> ResolveRelation(const ReadView& view, std::string_view name) {
  absl::StatusOr<RelationRef> relation = view.relations().Resolve(name);
  VARVE_RETURN_IF_ERROR(AsUsageError(relation.status()));
  return relation;
}

absl::StatusOr<OutputFormat> ChosenFormat() {
  const std::optional<OutputFormat> format = ParseOutputFormat(FLAGS_format);
  if (!format.has_value()) {
    return UsageError(StrCat("--format=", FLAGS_format, ": expected table, csv, json or markdown",
                             DidYouMean(FLAGS_format, {"table", "csv", "json", "markdown"})));
  }
  return *format;
}

std::optional<uint64_t> ChosenLimit() {
  return FLAGS_limit == kNoLimit ? std::nullopt : std::optional<uint64_t>(FLAGS_limit);
}

absl::Status CheckPlace(std::string_view flag, std::string_view value) {
  const size_t colon = value.find(':');
  const std::string_view kind = value.substr(0, colon);
  const std::vector<std::string_view> kinds = {"csv", "sqlite", "duckdb", "postgres"};
  if (colon != std::string_view::npos &&
      std::find(kinds.begin(), kinds.end(), kind) != kinds.end()) {
    return kind == "postgres" ? absl::OkStatus() : CheckIsNoUrl(value.substr(colon + 1));
  }
  return UsageError(StrCat("--", flag, "=", value,
                           ": expected csv:DIR, sqlite:FILE, duckdb:FILE or "
                           "postgres:CONNINFO[?schema=NAME]",
                           colon == std::string_view::npos ? "" : DidYouMean(kind, kinds)));
}

absl::StatusOr<SnapshotId> ParseSnapshotFlag(std::string_view flag, std::string_view value) {
  VARVE_RETURN_IF_ERROR(CheckFlagValue(flag, value, admin::kSnapshotId));
  return *ParseNumber<SnapshotId>(value);
}

absl::StatusOr<absl::Time> ParseTimeFlag(std::string_view flag, std::string_view value) {
  VARVE_RETURN_IF_ERROR(CheckFlagValue(flag, value, admin::kTime));
  return *admin::ParseTime(value);
}

absl::StatusOr<absl::Duration> ParseDurationFlag(std::string_view flag, std::string_view value) {
  VARVE_RETURN_IF_ERROR(CheckFlagValue(flag, value, admin::kDuration));
  return *ParseDuration(value);
}

absl::StatusOr<Csn> ParseCsnFlag(std::string_view flag, std::string_view value) {
  const std::optional<Csn> csn = ParseNumber<Csn>(value);
  if (!csn.has_value()) {
    return UsageError(StrCat("--", flag, "=", value,
                             ": expected a commit sequence number, as 'varve changes' shows them"));
  }
  return *csn;
}

}  // namespace varve
