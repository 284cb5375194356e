// The flags that several commands read, and what is opened and chosen by them.
//
// Thread-safety: call after the command line was parsed; the flags are constant from then on.
#pragma once

#include <gflags/gflags_declare.h>

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/catalog_set.h"
#include "tools/command.h"
#include "tools/output.h"

DECLARE_string(from);
DECLARE_string(to);
DECLARE_string(at);
DECLARE_string(at_time);
DECLARE_string(path);
DECLARE_string(ducklake_version);
DECLARE_string(ref);
DECLARE_bool(all);
DECLARE_bool(history);
DECLARE_uint64(limit);
DECLARE_string(catalog);
DECLARE_string(data_path);
DECLARE_string(lakes);
DECLARE_uint64(query_memory_mb);
DECLARE_string(where);

namespace varve {

// How commands describe these flags in their help.
inline constexpr CommandFlag kCatalogFlag = {
    "catalog", "PATH", "catalog directory or store URL; default: $VARVE_CATALOG"};
inline constexpr CommandFlag kRefFlag = {"ref", "NAME", "read this branch or tag instead of main"};
inline constexpr CommandFlag kFormatFlag = {"format", "table|csv|json|markdown", "output format"};
inline constexpr CommandFlag kAtFlag = {"at", "S", "use snapshot S; default: the latest"};
inline constexpr CommandFlag kAtTimeFlag = {
    "at_time", "TIME", "use the snapshot as of TIME: '2026-11-30 08:40:00+00'"};
inline constexpr CommandFlag kReadOnlyFlag = {
    "read_only", "", "take no lock and write nothing (always true of this command)"};
inline constexpr CommandFlag kSlotFlag = {
    "slot", "N", "point-in-time recovery to log position N ('varve log --slots')"};
inline constexpr CommandFlag kLogTimeFlag = {
    "log_time", "TIME", "point-in-time recovery to TIME: '2026-11-30 08:40:00+00'"};
inline constexpr CommandFlag kSyncFlag = {
    "sync", "always|interval|off",
    "durability: sync each commit (default), every 100 ms, or leave it to the OS"};

// The path given by --catalog or VARVE_CATALOG. Usage error when neither is.
absl::StatusOr<std::string> CatalogPath();
// The same where it has to be the URL of a store, for a flag about its log. Usage error otherwise:
// it begins with `flag_is`, "--slot is".
absl::StatusOr<std::string> StoreWithLog(std::string_view flag_is);

// What --data-path says, or a folder beside the new catalog. Usage error: it says nothing, and the
// catalog goes to a store.
absl::StatusOr<std::string> ChosenDataPath(const std::string& catalog);

// Opens that catalog, or its --ref, for reading only, beside a writer if there is one. A command
// that wants MemRowSets waits for them (Catalog::WaitForMemory): most commands end before they
// would be there. `whole`: columnar files that lie in a store are copied here, all of them.
absl::StatusOr<std::shared_ptr<Catalog>> OpenCatalogForReading(bool whole = false);

// The same, or with --slot or --log-time the catalog as it stood then in its store's log.
absl::StatusOr<std::shared_ptr<Catalog>> OpenCatalogAtSlot(bool whole = false);
bool HasSlot();
// The slot that these flags name in the log at the URL; without them, UINT64_MAX.
absl::StatusOr<uint64_t> ChosenSlot(const std::string& url);

// The catalog of a branch or tag of `main`; `main` itself if the name is empty or "main".
absl::StatusOr<std::shared_ptr<Catalog>> CatalogOfRef(absl::StatusOr<std::shared_ptr<Catalog>> main,
                                                      std::string_view ref);

// --sync.
absl::StatusOr<SyncMode> ChosenSyncMode();

// Opens that catalog for writing, with --sync, likewise without MemRowSets. Unavailable when
// another process has it open for writing: the message says which.
absl::StatusOr<std::shared_ptr<Catalog>> OpenCatalogForWriting();
// The catalogs of all its schemas, in either way.
absl::StatusOr<std::shared_ptr<CatalogSet>> OpenAllCatalogs(bool writes);

// The view at --at or --at-time, or else the current one.
absl::StatusOr<ReadView> ChosenView(const Catalog& catalog);

// The relation an argument names. An ambiguous name is a usage error.
absl::StatusOr<RelationRef> ResolveRelation(const ReadView& view, std::string_view name);

absl::StatusOr<OutputFormat> ChosenFormat();

// --limit, if given.
std::optional<uint64_t> ChosenLimit();

// Whether a flag's value names a place a catalog can be brought from or to: csv:, sqlite:, duckdb:,
// postgres:.
absl::Status CheckPlace(std::string_view flag, std::string_view value);

// The snapshot a flag's value names.
absl::StatusOr<SnapshotId> ParseSnapshotFlag(std::string_view flag, std::string_view value);

// The time a flag's value is, in any form that SQL takes; in UTC unless it names a zone.
absl::StatusOr<absl::Time> ParseTimeFlag(std::string_view flag, std::string_view value);

// The duration a flag's value is: "2h", "1d12h", "30 days".
absl::StatusOr<absl::Duration> ParseDurationFlag(std::string_view flag, std::string_view value);

// The commit sequence number a flag's value is.
absl::StatusOr<Csn> ParseCsnFlag(std::string_view flag, std::string_view value);

}  // namespace varve
