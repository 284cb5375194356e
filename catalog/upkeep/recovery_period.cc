#include "catalog/upkeep/recovery_period.h"

#include <cassert>
#include <optional>
#include <string>
#include <string_view>

#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Key of the `default` family; in seconds.
constexpr std::string_view kRecoveryPeriodKey = "recovery_period";

absl::Duration StoredRecoveryPeriod(const CatalogState& state) {
  const std::optional<std::string> text =
      state.GetDefault(kRecoveryPeriodKey).value_or(std::nullopt);
  const std::optional<int64_t> seconds = ParseNumber<int64_t>(text.value_or(""));
  return seconds.has_value() ? absl::Seconds(*seconds) : kDefaultRecoveryPeriod;
}

}  // namespace

absl::Duration RecoveryPeriodOf(const Catalog& catalog, const CatalogState& state) {
  const bool is_on_log = !catalog.commit_log().url().empty();
  if (is_on_log && catalog.takes_commits()) return catalog.commit_log().recovery_period();
  const bool is_of_log =
      is_on_log || state.GetDefault(kLogPositionKey).value_or(std::nullopt).has_value();
  return is_of_log ? StoredRecoveryPeriod(state) : absl::ZeroDuration();
}

absl::Status PublishRecoveryPeriod(Catalog* main) {
  assert(main->main() == nullptr);
  const absl::Duration period = main->commit_log().recovery_period();
  if (main->commit_log().url().empty() || period == StoredRecoveryPeriod(*main->LatestState())) {
    return absl::OkStatus();
  }
  return main->Commit({.prepare = [&](Commit& commit) {
    commit.PutDefault(std::string(kRecoveryPeriodKey), StrCat(absl::ToInt64Seconds(period)));
    return absl::OkStatus();
  }});
}

}  // namespace varve
