#include "server/lake_list.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_split.h"
#include "admin/served_directory.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"

namespace varve {
namespace {

// Keys of the family `default`. The first two have a name on each line.
constexpr std::string_view kLiveLakesKey = "shared_lakes";
constexpr std::string_view kDroppingLakesKey = "dropping_lakes";
constexpr std::string_view kDroppedLakePrefix = "dropped_lake/";
// A server that has missed more drops of one name reports its copy as a fault.
constexpr int kMostEarlierLakes = 1'000;

absl::Status DamagedList() {
  return absl::DataLossError("the list of lakes in the users' catalog is damaged");
}

absl::StatusOr<std::set<std::string>> ReadLakeNames(const CatalogState& state,
                                                    std::string_view key) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored, state.GetDefault(key));
  const std::string text = stored.value_or("");
  std::set<std::string> names = absl::StrSplit(text, '\n', absl::SkipEmpty());
  if (!std::ranges::all_of(names, admin::IsLakeName)) return DamagedList();
  return names;
}

}  // namespace

bool IsCopyOfDropped(const proto::DroppedLake& dropped, const std::string& uuid, uint64_t slot) {
  const auto& earlier = dropped.earlier_catalogs();
  return slot <= dropped.ends().at("") &&
         (uuid == dropped.catalog() ||
          std::find(earlier.begin(), earlier.end(), uuid) != earlier.end());
}

absl::StatusOr<std::shared_ptr<const LakeList::Names>> LakeList::Read() const {
  const std::shared_ptr<const CatalogState> state = users_.of_public().catalog()->LatestState();
  const MutexLock lock(&mutex_);
  if (read_from_.lock() != state) {
    Names names;
    VARVE_ASSIGN_OR_RETURN(names.live, ReadLakeNames(*state, kLiveLakesKey));
    VARVE_ASSIGN_OR_RETURN(names.dropping, ReadLakeNames(*state, kDroppingLakesKey));
    names_ = std::make_shared<const Names>(std::move(names));
    read_from_ = state;
  }
  return names_;
}

absl::StatusOr<std::optional<proto::DroppedLake>> LakeList::FindDropped(
    const std::string& name) const {
  VARVE_ASSIGN_OR_RETURN(
      const std::optional<std::string> stored,
      users_.of_public().catalog()->LatestState()->GetDefault(StrCat(kDroppedLakePrefix, name)));
  if (!stored.has_value()) return std::nullopt;
  proto::DroppedLake dropped;
  if (!dropped.ParseFromString(*stored) || !dropped.ends().contains("")) return DamagedList();
  return dropped;
}

absl::Status LakeList::Edit(const std::function<void(Names*, Commit*)>& edit) {
  const MutexLock lock(&edit_mutex_);
  const std::shared_ptr<Catalog> catalog = users_.of_public().catalog();
  VARVE_RETURN_IF_ERROR(catalog->CheckWritable());  // so nobody else changes the list from here on
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const Names> before, Read());
  return catalog->Commit({.prepare = [&](Commit& commit) {
    Names names = *before;
    edit(&names, &commit);
    if (names.live != before->live)
      commit.PutDefault(std::string(kLiveLakesKey), StrJoin(names.live, "\n"));
    if (names.dropping != before->dropping) {
      commit.PutDefault(std::string(kDroppingLakesKey), StrJoin(names.dropping, "\n"));
    }
    return absl::OkStatus();
  }});
}

absl::Status LakeList::Add(const std::string& name) {
  return Edit([&](Names* names, Commit* /*commit*/) { names->live.insert(name); });
}

absl::Status LakeList::Forget(const std::string& name) {
  return Edit([&](Names* names, Commit* /*commit*/) { names->live.erase(name); });
}

absl::Status LakeList::Drop(const std::string& name, proto::DroppedLake dropped) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::DroppedLake> last, FindDropped(name));
  if (last.has_value()) {
    const auto& earlier = last->earlier_catalogs();
    dropped.mutable_earlier_catalogs()->Add(
        earlier.end() - std::min(earlier.size(), kMostEarlierLakes - 1), earlier.end());
    dropped.add_earlier_catalogs(last->catalog());
  }
  return Edit([&](Names* names, Commit* commit) {
    names->live.erase(name);
    names->dropping.insert(name);
    commit->PutDefault(StrCat(kDroppedLakePrefix, name), dropped.SerializeAsString());
  });
}

absl::Status LakeList::FinishDrop(
    const std::string& name,
    const std::function<absl::Status(const proto::DroppedLake&)>& end_logs) {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const Names> listed, Read());
  if (!listed->dropping.contains(name)) return absl::OkStatus();
  const MutexLock lock(&drop_mutex_);  // so the name is not dropped once more in between
  VARVE_ASSIGN_OR_RETURN(listed, Read());
  if (!listed->dropping.contains(name)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::DroppedLake> dropped, FindDropped(name));
  if (!dropped.has_value()) return DamagedList();
  // Until the store has the drop, a failover brings the lake back.
  const std::shared_ptr<Catalog> catalog = users_.of_public().catalog();
  VARVE_RETURN_IF_ERROR(catalog->commit_log().Confirm(&catalog->store()));
  VARVE_RETURN_IF_ERROR(end_logs(*dropped));
  return Edit([&](Names* names, Commit* /*commit*/) { names->dropping.erase(name); });
}

}  // namespace varve
