#include "lake/files/relocations.h"

#include <cassert>
#include <optional>
#include <string_view>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/retention.pb.h"

namespace varve {
namespace {

// Key of the `default` family.
constexpr std::string_view kRelocationsKey = "relocations";

}  // namespace

absl::StatusOr<std::vector<std::string>> ReadFormerDataPaths(const CatalogState& state) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> value, state.GetDefault(kRelocationsKey));
  proto::StoredRelocations stored;
  if (!stored.ParseFromString(value.value_or(""))) {
    return absl::DataLossError("the list of the lake's former data paths is corrupt");
  }
  return std::vector<std::string>(stored.former_data_paths().begin(),
                                  stored.former_data_paths().end());
}

void StoreFormerDataPath(const std::string& from, const std::string& to, RowTransaction* rows) {
  assert(from != to);
  rows->AddCommitStep([from, to](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> former,
                           ReadFormerDataPaths(commit.base()));
    proto::StoredRelocations stored;
    for (const std::string& path : former) {
      if (path != from && path != to) stored.add_former_data_paths(path);
    }
    stored.add_former_data_paths(from);
    commit.PutDefault(std::string(kRelocationsKey), stored.SerializeAsString());
    return absl::OkStatus();
  });
}

}  // namespace varve
