// Pins and leases.

#include "admin/call.h"
#include "admin/chosen_snapshot.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/backup_holds.h"
#include "catalog/pins.h"
#include "lake/files/ownership.h"

namespace varve::admin {
namespace {

constexpr std::string_view kFileHoldKind = "files";

std::string KindOf(const Pin& pin) {
  return pin.expires.has_value() ? "lease" : "pin";
}

std::vector<std::string> PinRow(const std::string& name, const Pin& pin) {
  return {name, KindOf(pin), StrCat(pin.snapshot),
          pin.expires.has_value() ? FormatTimestamp(*pin.expires) : ""};
}

absl::StatusOr<Report> HoldFiles(const Call& call, Catalog* catalog) {
  const std::string name = call.Text("name");
  if (!call.Has("lease") || call.Has("snapshot") || call.Has("at_time") || call.Has("note")) {
    return absl::InvalidArgumentError(
        "--files-only needs --for, and takes no snapshot and no note");
  }
  VARVE_ASSIGN_OR_RETURN(const FileLease hold,
                         PlaceBackupHold(catalog, name, *call.Duration("lease")));
  const std::string until = FormatTimestamp(hold.expires);
  Report report{.rows = {{name, std::string(kFileHoldKind), "", until}},
                .conclusion = {StrCat("'", name, "' holds the lake's files until ", until)}};
  const absl::StatusOr<FileOwnership> ownership = ReadOwnershipIfSeen(*catalog, catalog->Current());
  if (ownership.ok() && ownership->holder.has_value()) {
    report.conclusion.push_back(
        StrCat("another catalog may delete them all the same, because ", ownership->Explanation()));
  }
  return report;
}

absl::StatusOr<Report> RunPin(const Call& call, const Context& /*context*/, Catalog* catalog) {
  if (call.Boolean("files_only")) return HoldFiles(call, catalog);
  PinRequest request{
      .name = call.Text("name"), .lease = call.Duration("lease"), .note = call.Text("note")};
  VARVE_ASSIGN_OR_RETURN(request.snapshot, ChosenSnapshot(call, *catalog));
  VARVE_ASSIGN_OR_RETURN(const PlacedPin placed, PlacePin(catalog, request));
  const Pin& pin = placed.pin;
  return Report{
      .rows = {PinRow(request.name, pin)},
      .conclusion = {StrCat(
          placed.renewed ? "renewed " : "placed ", KindOf(pin), " '", request.name,
          "' on snapshot ", pin.snapshot,
          pin.expires.has_value() ? StrCat(" until ", FormatTimestamp(*pin.expires)) : "")},
      .http_message = StrCat("'", request.name, "' holds snapshot ", pin.snapshot)};
}

absl::StatusOr<Report> RunUnpin(const Call& call, const Context& /*context*/, Catalog* catalog) {
  const std::string name = call.Text("name");
  if (!catalog->LatestState()->pins->contains(name)) {
    VARVE_ASSIGN_OR_RETURN(const bool was_held, RemoveBackupHold(catalog, name));
    if (was_held) {
      return Report{.rows = {{name, std::string(kFileHoldKind), "", ""}},
                    .conclusion = {StrCat("removed the hold '", name, "' from the lake's files")}};
    }
  }
  VARVE_ASSIGN_OR_RETURN(const Pin pin, RemovePin(catalog, name));
  return Report{
      .rows = {PinRow(name, pin)},
      .conclusion = {StrCat("removed ", KindOf(pin), " '", name, "' from snapshot ", pin.snapshot)},
      .http_message = StrCat("removed '", name, "' from snapshot ", pin.snapshot)};
}

}  // namespace

std::vector<Operation> PinOperations() {
  const std::vector<Column> columns = {
      {"name"}, {"kind"}, {"snapshot", TypeKind::kInt64}, {"expires", TypeKind::kTimestampTz}};
  return {
      {.name = "pin",
       .parameters = {kName,
                      {"snapshot", &kSnapshotId, "S", "use snapshot S; default: the latest", "at"},
                      {"at_time", &kTime, "TIME",
                       "use the snapshot as of TIME: '2026-11-30 08:40:00+00'"},
                      {"lease", &kDuration, "DURATION",
                       "create a lease of this duration: 2h, 30m, 1d12h", "for"},
                      {"note", &kText, "TEXT", "a comment shown by 'varve pins'"},
                      {"files_only", &kBoolean, "",
                       "with --for: hold the files for a backup, and no snapshot"}},
       .role = Role::kMaintainer,
       .columns = columns,
       .run = RunPin,
       .layout = Layout::kLines,
       .help = {.arguments = "NAME", .summary = "protect a snapshot from expiry", .details = R"(
A pin lasts until 'varve unpin'. With --for it is a lease, which also holds all later
snapshots and expires by itself. Repeating the command renews a lease from now; a later
--at moves it forward.)"}},
      {.name = "unpin",
       .parameters = {kName},
       .role = Role::kMaintainer,
       .columns = columns,
       .run = RunUnpin,
       .layout = Layout::kLines,
       .help = {.arguments = "NAME", .summary = "remove a pin or lease"}},
  };
}

}  // namespace varve::admin
