// varve pins: what holds snapshots back from retention.

#include <array>

#include "base/status.h"
#include "catalog/backup_holds.h"
#include "catalog/catalog_state.h"
#include "catalog/pins.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

Datum TimeOf(absl::Time time) {
  return Datum::Int64(absl::ToUnixMicros(time));
}

absl::StatusOr<ExitCode> RunPins(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  const absl::Time now = absl::Now();
  Stdout out;
  const auto writer = MakeResultWriter(format,
                                       {{"name"},
                                        {"kind"},
                                        {"snapshot", TypeKind::kInt64},
                                        {"placed", TypeKind::kTimestampTz},
                                        {"expires", TypeKind::kTimestampTz},
                                        {"holder"},
                                        {"note"}},
                                       &out);
  const std::shared_ptr<const PinSet> pins = catalog->LatestState()->pins;
  for (const auto& [name, pin] : *pins) {
    const std::string_view kind = !pin.expires.has_value() ? "pin"
                                  : IsExpired(pin, now)    ? "expired"
                                                           : "lease";
    const std::array<Datum, 7> values = {Datum::Bytes(name),
                                         Datum::Bytes(kind),
                                         Datum::Int64(static_cast<int64_t>(pin.snapshot)),
                                         TimeOf(pin.placed),
                                         pin.expires.has_value() ? TimeOf(*pin.expires) : Datum(),
                                         Datum::Bytes(pin.holder),
                                         pin.note.empty() ? Datum() : Datum::Bytes(pin.note)};
    VARVE_RETURN_IF_ERROR(writer->Row(values));
  }
  VARVE_ASSIGN_OR_RETURN(const auto holds, ReadBackupHolds(*catalog->LatestState(), now));
  for (const auto& [name, hold] : holds) {
    const std::array<Datum, 7> values = {Datum::Bytes(name), Datum::Bytes("files"), Datum(),
                                         Datum(), TimeOf(hold.expires)};
    VARVE_RETURN_IF_ERROR(writer->Row(values));
  }
  VARVE_RETURN_IF_ERROR(writer->Finish());
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

}  // namespace

Command PinsCommand() {
  return {.name = "pins",
          .summary = "list the pins and leases",
          .details =
              "An expired lease holds nothing; the next 'pin', 'unpin', 'gc apply' or 'excise "
              "apply'\nremoves it.",
          .flags = {kCatalogFlag, kServerFlag, kReadOnlyFlag, kFormatFlag},
          .served = Served::kReading,
          .run = RunPins};
}

}  // namespace varve
