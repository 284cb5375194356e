#include "server/retired_ids.h"

#include <algorithm>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "catalog/refs.pb.h"
#include "catalog/snapshot_counters.h"
#include "lake/lost_ids.h"
#include "refs/ref_start.h"

namespace varve {
namespace {

std::string KeyOfRetiredIds(std::string_view lake) {
  return StrCat("retired_lake/", lake);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const SnapshotCounters>> ReadRetiredIds(const Catalog& users,
                                                                       std::string_view lake) {
  VARVE_ASSIGN_OR_RETURN(const auto bytes, users.LatestState()->GetDefault(KeyOfRetiredIds(lake)));
  if (!bytes.has_value()) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                         DecodeRetiredCounters(*bytes, StrCat("lake ", lake)));
  return std::make_shared<const SnapshotCounters>(counters);
}

absl::Status RetireIds(Catalog* users, std::string_view lake, const sql::Database& database) {
  proto::RetiredCounters highest;
  const auto include = [&](const SnapshotCounters& used) {
    highest.set_schema_version(std::max(highest.schema_version(), used.schema_version));
    highest.set_next_catalog_id(std::max(highest.next_catalog_id(), used.next_catalog_id));
    highest.set_next_file_id(std::max(highest.next_file_id(), used.next_file_id));
  };
  if (const auto earlier = database.retired_ids()) include(*earlier);
  bool has_lake = false;
  for (const sql::LakeRef& one : database.lakes()) {
    VARVE_RETURN_IF_ERROR(SkipLostIds(one->catalog.get()));
    const auto state = one->catalog->LatestState();
    const absl::StatusOr<SnapshotCounters> used = ReadCounters(state, state->last_snapshot);
    if (absl::IsNotFound(used.status())) continue;
    VARVE_RETURN_IF_ERROR(used.status());
    include(*used);
    VARVE_ASSIGN_OR_RETURN(const auto of_branches, ReadRetiredCounters(*state));
    std::ranges::for_each(of_branches, include);
    has_lake = true;
  }
  const auto store = [&](Commit& commit) {
    commit.PutDefault(KeyOfRetiredIds(lake), highest.SerializeAsString());
    return absl::OkStatus();
  };
  return has_lake ? users->Commit({.prepare = store}) : absl::OkStatus();
}

}  // namespace varve
