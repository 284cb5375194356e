#include "replication/slot_list.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/object_store.h"
#include "objects/together.h"
#include "replication/log.pb.h"
#include "replication/log_format.h"
#include "replication/shared_log.h"
#include "store/batch_bytes.h"
#include "store/store_format.h"

namespace varve {
namespace {

absl::StatusOr<LoggedSlot> ReadSlot(ObjectStore& store, uint64_t slot) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         store.Get(SlotName(kLogFolder, slot)));
  proto::SharedLogEntry entry;
  proto::CommittedBatch committed;
  if (!bytes.has_value() || !entry.ParseFromString(*bytes) ||
      !UnpackBatch(entry.batch(), &committed)) {
    return absl::DataLossError(StrCat("slot ", slot, " of ", store.url(),
                                      bytes.has_value() ? " is damaged" : " has gone"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> snapshot,
                         DefaultValueIn(committed.batch(), kLastSnapshotKey));
  return LoggedSlot{.slot = slot,
                    .time = absl::FromUnixMicros(entry.time()),
                    .is_takeover = entry.kind() == proto::SharedLogEntry::TAKEOVER,
                    .last_snapshot = ParseNumber<SnapshotId>(snapshot.value_or("")).value_or(0)};
}

absl::StatusOr<SlotRange> RetainedSlots(ObjectStore* store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<SlotRange> there,
                         SharedLog(store, nullptr, {}).Retained());
  if (!there.has_value()) {
    return absl::NotFoundError(StrCat("there is no log at ", store->url()));
  }
  return *there;
}

std::string TimeText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%E*S+00", time, absl::UTCTimeZone());
}

}  // namespace

absl::StatusOr<uint64_t> FindSlotAt(std::string_view url, absl::Time time) {
  if (time > absl::Now()) return absl::NotFoundError(StrCat(TimeText(time), " is in the future"));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenObjectStore(url));
  VARVE_ASSIGN_OR_RETURN(SlotRange range, RetainedSlots(store.get()));
  VARVE_ASSIGN_OR_RETURN(const LoggedSlot first, ReadSlot(*store, range.first));
  if (time < first.time) {
    return absl::NotFoundError(StrCat("the log at ", store->url(), " reaches back to ",
                                      TimeText(first.time), ", not to ", TimeText(time)));
  }
  while (range.first < range.last) {  // the first one is early enough
    const uint64_t middle = range.last - (range.last - range.first) / 2;
    VARVE_ASSIGN_OR_RETURN(const LoggedSlot slot, ReadSlot(*store, middle));
    if (slot.time <= time) {
      range.first = middle;
    } else {
      range.last = middle - 1;
    }
  }
  return range.first;
}

absl::StatusOr<std::vector<LoggedSlot>> ListSlots(std::string_view url, uint64_t limit,
                                                  uint64_t last) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenObjectStore(url));
  VARVE_ASSIGN_OR_RETURN(const SlotRange there, RetainedSlots(store.get()));
  last = std::min(last, there.last);
  std::vector<LoggedSlot> slots(last < there.first ? 0 : std::min(limit, last - there.first + 1));
  VARVE_RETURN_IF_ERROR(RunTogether(
      slots.size(),
      [&](size_t i) -> absl::Status {
        VARVE_ASSIGN_OR_RETURN(slots[i], ReadSlot(*store, last - i));
        return absl::OkStatus();
      },
      kSlotsAtOnce));
  return slots;
}

}  // namespace varve
