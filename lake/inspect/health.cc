#include "lake/inspect/health.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/lake_version.h"
#include "lake/inspect/table_history.h"
#include "lake/inspect/tier_stats.h"
#include "relations/ducklake_version.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Below these parts of a disk something has to be done.
constexpr double kLittleRoom = 0.1;
constexpr double kNoRoom = 0.02;
// A pin that is older is likely to have been forgotten.
constexpr absl::Duration kOldPin = absl::Hours(24 * 180);
// Versions that have ended, for each live row, from which on history is most of the catalog.
constexpr uint64_t kMuchHistory = 20;

HealthCheck CheckDisk(const ReadView& view) {
  std::error_code error;
  const std::filesystem::space_info disk =
      std::filesystem::space(view.state()->store->db().GetName(), error);
  if (error || disk.capacity == 0) {
    return {"disk", Health::kWatch, StrCat("cannot be asked: ", error.message()), ""};
  }
  const double left = static_cast<double>(disk.available) / static_cast<double>(disk.capacity);
  const Health health = left < kNoRoom       ? Health::kBad
                        : left < kLittleRoom ? Health::kWatch
                                             : Health::kGood;
  return {"disk", health,
          StrCat(static_cast<int>(100 * left), " % left: ", disk.available >> 20, " MiB"),
          health == Health::kGood
              ? ""
              : "make room, or give up old snapshots: varve gc plan --keep-last=N; a commit that "
                "finds no room is refused, and nothing is lost"};
}

absl::StatusOr<HealthCheck> CheckClock(const ReadView& view, absl::Time now) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<absl::Time> made, TimeOf(view));
  if (!made.has_value()) {
    return HealthCheck{"clock", Health::kGood, "there is no snapshot yet", ""};
  }
  const absl::Duration ahead = *made - now;
  if (ahead > absl::Minutes(1)) {
    return HealthCheck{
        "clock", Health::kBad,
        StrCat("snapshot ", view.snapshot(), " was made ",
               absl::FormatDuration(absl::Trunc(ahead, absl::Seconds(1))), " from now"),
        "set the clocks of this machine and of the clients: looking back by time "
        "finds wrong snapshots"};
  }
  return HealthCheck{"clock", Health::kGood, "no snapshot lies in the future", ""};
}

absl::StatusOr<HealthCheck> CheckVersion(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(view));
  if (!CheckVersionIsKnown(view).ok()) {
    return HealthCheck{"version", Health::kBad, StrCat("unknown DuckLake version ", version),
                       "use a newer varve: this one neither maintains nor repairs the lake"};
  }
  const bool is_newest = version == kNewestDuckLake;
  return HealthCheck{"version", Health::kGood, StrCat("DuckLake ", version),
                     is_newest ? ""
                               : StrCat("varve migrate --to=", kNewestDuckLake,
                                        " upgrades it, once all clients know that version")};
}

HealthCheck CheckColumnarFiles(const TierStats& tiers) {
  if (tiers.levels[0].files + tiers.levels[1].files == 0) {
    return {"columnar files", Health::kGood, "none yet: the row store answers", ""};
  }
  std::vector<std::string_view> damaged;
  std::vector<std::string_view> incomplete;
  for (const RelationTierStats& relation : tiers.relations) {
    if (!relation.damage.empty()) {
      damaged.emplace_back(relation.relation->name);
    } else if (!relation.complete) {
      incomplete.emplace_back(relation.relation->name);
    }
  }
  if (!damaged.empty()) {
    return {"columnar files", Health::kBad, StrCat("damaged: ", StrJoin(damaged, ", ")),
            "varve repair makes them anew; until then the row store answers"};
  }
  if (!incomplete.empty()) {
    return {"columnar files", Health::kWatch, StrCat("not whole: ", StrJoin(incomplete, ", ")),
            "varve compact completes them; until then the row store answers"};
  }
  return {"columnar files", Health::kGood,
          StrCat(tiers.levels[0].files + tiers.levels[1].files, " files, none damaged"), ""};
}

HealthCheck CheckHistory(const ReadView& view, const TierStats& tiers) {
  uint64_t live = 0;
  uint64_t ended = 0;
  for (const RelationTierStats& relation : tiers.relations) {
    live += relation.live_rows;
    ended += relation.ended_rows;
  }
  const bool is_much = ended > kMuchHistory * std::max<uint64_t>(live, 1);
  return {"history", is_much ? Health::kWatch : Health::kGood,
          StrCat("snapshots are retained from ", view.state()->retain_from,
                 live + ended == 0 ? std::string()
                                   : StrCat("; ", live, " live rows, ", ended, " that ended")),
          is_much ? "if nobody looks back so far: varve gc plan --older-than=90d" : ""};
}

HealthCheck CheckPins(const ReadView& view, absl::Time now) {
  const PinSet& pins = *view.state()->pins;
  for (const auto& [name, pin] : pins) {
    if (!pin.expires.has_value() && now - pin.placed > kOldPin) {
      return {"pins", Health::kWatch,
              StrCat("'", name, "' has held snapshot ", pin.snapshot, " for ",
                     absl::ToInt64Hours(now - pin.placed) / 24, " days"),
              StrCat("if it is not needed any more: varve unpin ", name)};
    }
  }
  return {"pins", Health::kGood, StrCat(pins.size(), " pins and leases"), ""};
}

}  // namespace

absl::StatusOr<std::vector<HealthCheck>> CheckHealth(const ReadView& view, absl::Time now) {
  std::vector<HealthCheck> checks = {CheckDisk(view)};
  if (!CheckHasLake(*view.state()).ok()) {
    checks.push_back({"lake", Health::kGood, "none yet; a client makes it", ""});
    return checks;
  }
  VARVE_ASSIGN_OR_RETURN(HealthCheck clock, CheckClock(view, now));
  VARVE_ASSIGN_OR_RETURN(HealthCheck version, CheckVersion(view));
  const TierStats tiers = CollectTierStats(view);
  checks.push_back(std::move(clock));
  checks.push_back(std::move(version));
  checks.push_back(CheckColumnarFiles(tiers));
  checks.push_back(CheckHistory(view, tiers));
  checks.push_back(CheckPins(view, now));
  return checks;
}

}  // namespace varve
