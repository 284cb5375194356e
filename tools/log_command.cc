// varve log: the snapshots, newest first; or the slots of the log in a store.

#include <gflags/gflags.h>

#include <array>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/committers.h"
#include "relations/row_reader.h"
#include "replication/slot_list.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/server_flag.h"

DEFINE_bool(slots, false, "the slots of the store's log");

namespace varve {
namespace {

struct SnapshotRow {
  int64_t id = 0;
  Datum time;
};

absl::StatusOr<ExitCode> PrintSlots(OutputFormat format) {
  VARVE_ASSIGN_OR_RETURN(const std::string url, StoreWithLog("--slots are"));
  VARVE_ASSIGN_OR_RETURN(const uint64_t last, ChosenSlot(url));
  VARVE_ASSIGN_OR_RETURN(const std::vector<LoggedSlot> slots,
                         ListSlots(url, ChosenLimit().value_or(UINT64_MAX), last));
  Stdout out;
  const auto writer = MakeResultWriter(format,
                                       {{"slot", TypeKind::kInt64},
                                        {"time", TypeKind::kTimestampTz},
                                        {"snapshot", TypeKind::kInt64},
                                        {"takeover", TypeKind::kBoolean}},
                                       &out);
  for (const LoggedSlot& slot : slots) {
    const std::array<Datum, 4> values = {
        Datum::Int64(static_cast<int64_t>(slot.slot)), Datum::Int64(absl::ToUnixMicros(slot.time)),
        slot.last_snapshot == 0 ? Datum() : Datum::Int64(static_cast<int64_t>(slot.last_snapshot)),
        Datum::Bool(slot.is_takeover)};
    VARVE_RETURN_IF_ERROR(writer->Row(values));
  }
  VARVE_RETURN_IF_ERROR(writer->Finish());
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

absl::StatusOr<ExitCode> RunLog(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  if (FLAGS_slots) {
    return PrintSlots(format);
  }
  if (HasSlot()) return UsageError("--log-time needs --slots");
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog->LatestState()));
  const ReadView view = catalog->Current();
  std::vector<SnapshotRow> rows;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kSnapshot, {"snapshot_id", "snapshot_time"}, {}, [&](const RowReader& snapshot) {
        rows.push_back({.id = snapshot.Int(0), .time = snapshot.value(1)});
      }));

  const RelationRef changes = view.relations().FindById(kSnapshotChanges);
  const size_t author = changes->columns.Find("author").value();
  const size_t message = changes->columns.Find("commit_message").value();
  const size_t made = changes->columns.Find("changes_made").value();
  PointReader reader(view);
  VersionedRow row;
  Stdout out;
  const auto writer = MakeResultWriter(format,
                                       {{"id", TypeKind::kInt64},
                                        {"time", TypeKind::kTimestampTz},
                                        {"author"},
                                        {"message"},
                                        {"changes"},
                                        {"committer"}},
                                       &out);
  uint64_t left = ChosenLimit().value_or(rows.size());
  for (auto it = rows.rbegin(); it != rows.rend() && left > 0; ++it, --left) {
    const Datum id = Datum::Int64(it->id);
    VARVE_ASSIGN_OR_RETURN(const bool found, reader.Get(*changes, {&id, 1}, &row));
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> committer,
                           ReadCommitter(*view.state(), static_cast<SnapshotId>(it->id)));
    const std::array<Datum, 6> values = {
        id,
        it->time,
        found ? row.values[author] : Datum(),
        found ? row.values[message] : Datum(),
        found ? row.values[made] : Datum(),
        committer.has_value() ? Datum::Bytes(*committer) : Datum()};
    VARVE_RETURN_IF_ERROR(writer->Row(values));
  }
  VARVE_RETURN_IF_ERROR(writer->Finish());
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

}  // namespace

Command LogCommand() {
  return {
      .name = "log",
      .summary = "list the snapshots, newest first",
      .details =
          "Prints each snapshot's id, time, author, message, changes and committer. The client\n"
          "sets the author; the committer is the user that was logged in. With --slots and a\n"
          "store URL as --catalog, lists the log positions available for point-in-time recovery\n"
          "with 'varve clone --slot=N' or 'varve checkpoint create --slot=N'.",
      .flags = {kCatalogFlag,
                kRefFlag,
                kServerFlag,
                kFormatFlag,
                {"limit", "N", "the newest N only"},
                {"slots", "", "list log positions: time, latest snapshot, failovers"},
                {"log_time", "TIME", "with --slots: only those up to this time"},
                kReadOnlyFlag},
      .served = Served::kReading,
      .run = RunLog};
}

}  // namespace varve
