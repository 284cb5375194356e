#include "server/dropped_logs.h"

#include <cassert>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "objects/together.h"
#include "replication/shared_log.h"

namespace varve {
namespace {

constexpr std::string_view kDroppedFolder = ".dropped/";
constexpr std::string_view kDroppedList = ".dropped/list/";

absl::Status CopyObject(ObjectStore* store, const std::string& from, const std::string& to,
                        const std::string& scratch) {
  const std::string file = StrCat(scratch, "/.dropped-", RandomUuid());
  absl::Status status = store->Download(from, file);
  // An object is removed only once it has been copied, or if it is no longer needed.
  if (absl::IsNotFound(status)) return absl::OkStatus();
  if (status.ok()) status = store->Upload(to, file);
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  return status;
}

// Copies the objects of the slots below `end`. Those from there on belong to a later lake.
absl::Status CopyLog(ObjectStore* store, const std::string& from, const std::string& to,
                     uint64_t end, const std::string& scratch) {
  for (const std::string_view folder : {kLogFolder, kFilesFolder, kBaseFolder}) {
    VARVE_ASSIGN_OR_RETURN(std::vector<std::string> names, store->List(StrCat(from, folder)));
    // A base backup and its files are named by the slot that follows them.
    const std::string limit = from + SlotName(folder, folder == kLogFolder ? end : end + 1);
    std::erase_if(names, [&](const std::string& name) { return name >= limit; });
    VARVE_RETURN_IF_ERROR(RunTogether(names.size(), [&](size_t i) {
      return CopyObject(store, names[i], to + names[i].substr(from.size()), scratch);
    }));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status KeepDroppedLogs(ObjectStore* store, const std::string& lake,
                             const proto::DroppedLake& dropped, const std::string& scratch) {
  assert(!lake.empty() && !dropped.catalog().empty());
  const std::string name = StrCat(lake, ".", dropped.catalog());
  VARVE_RETURN_IF_ERROR(
      store->Create(StrCat(kDroppedList, name), StrCat(absl::ToUnixMicros(absl::Now()))).status());
  for (const auto& [below, end] : dropped.ends()) {
    VARVE_RETURN_IF_ERROR(CopyLog(store, StrCat(lake, below, "/"),
                                  StrCat(kDroppedFolder, name, below, "/"), end, scratch));
  }
  LogInfo(StrCat("the log of the dropped lake ", lake, " is kept at ", store->url(), "/",
                 kDroppedFolder, name, " for the period of --keep-log"));
  return absl::OkStatus();
}

absl::Status RemoveDroppedLogs(ObjectStore* store, absl::Time before) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> entries, store->List(kDroppedList));
  for (const std::string& entry : entries) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, store->Get(entry));
    const std::optional<int64_t> time = ParseNumber<int64_t>(text.value_or(""));
    if (!time.has_value() || absl::FromUnixMicros(*time) >= before) continue;
    VARVE_ASSIGN_OR_RETURN(
        const std::vector<std::string> names,
        store->List(StrCat(kDroppedFolder, entry.substr(kDroppedList.size()), "/")));
    VARVE_RETURN_IF_ERROR(
        RunTogether(names.size(), [&](size_t i) { return store->Delete(names[i]); }));
    VARVE_RETURN_IF_ERROR(store->Delete(entry));
  }
  return absl::OkStatus();
}

}  // namespace varve
