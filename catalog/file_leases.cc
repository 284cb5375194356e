#include "catalog/file_leases.h"

#include <cassert>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/clock.h"
#include "base/coding.h"
#include "base/status.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"

namespace varve {
namespace {

// In the `default` family. Its value has two varints for each: the csn, and the expiry in
// microseconds since 1970.
constexpr std::string_view kFileLeasesKey = "file_leases";

absl::StatusOr<std::vector<FileLease>> DecodeFileLeases(std::string_view value, absl::Time now) {
  std::vector<FileLease> leases;
  while (!value.empty()) {
    Csn csn = 0;
    uint64_t micros = 0;
    if (!GetVarint64(&value, &csn) || !GetVarint64(&value, &micros)) {
      return absl::DataLossError("the file leases are corrupt");
    }
    const absl::Time expires = absl::FromUnixMicros(static_cast<int64_t>(micros));
    if (expires > now) leases.push_back({csn, expires});
  }
  return leases;
}

std::string EncodeFileLeases(const std::vector<FileLease>& leases) {
  std::string value;
  for (const FileLease& lease : leases) {
    PutVarint64(&value, lease.csn);
    PutVarint64(&value, static_cast<uint64_t>(absl::ToUnixMicros(lease.expires)));
  }
  return value;
}

}  // namespace

absl::StatusOr<std::vector<FileLease>> ReadFileLeases(const CatalogState& state, absl::Time now) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> value, state.GetDefault(kFileLeasesKey));
  return DecodeFileLeases(value.value_or(""), now);
}

absl::Status LeaseFiles(Catalog* main, absl::Duration period) {
  assert(main->main() == nullptr && period > absl::ZeroDuration());
  const absl::Time now = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const auto lasting, ReadFileLeases(*main->LatestState(), now + period));
  if (!lasting.empty()) return absl::OkStatus();
  return main->Commit({.prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> value,
                           commit.GetDefault(kFileLeasesKey));
    VARVE_ASSIGN_OR_RETURN(std::vector<FileLease> leases,
                           DecodeFileLeases(value.value_or(""), now));
    leases.push_back({commit.base().csn, now + period + period / 4});
    commit.PutDefault(std::string(kFileLeasesKey), EncodeFileLeases(leases));
    return absl::OkStatus();
  }});
}

}  // namespace varve
