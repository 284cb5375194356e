#include "server/tier_keeper.h"

#include <algorithm>
#include <utility>

#include "catalog/upkeep/maintenance.h"

namespace varve {

TierKeeper::TierKeeper(std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs,
                       uint64_t memory_bytes)
    : catalogs_(std::move(catalogs)) {
  task_.Start("keeping the tiers", absl::Seconds(5), [this, memory_bytes] {
    TakeIn();
    ShareMemory(memory_bytes);
    return absl::OkStatus();
  });
}

TierKeeper::~TierKeeper() {
  task_.Stop();
}

void TierKeeper::ShareMemory(uint64_t bytes) const {
  constexpr uint64_t kPartOfSmallOne = 128;
  const uint64_t large = std::ranges::count_if(
      kept_, [&](const auto& tiers) { return tiers->MemoryBytes() > bytes / kPartOfSmallOne; });
  for (const auto& tiers : kept_) tiers->SetMemoryBudget(bytes / std::max<uint64_t>(large, 1));
}

void TierKeeper::TakeIn() {
  const std::vector<std::shared_ptr<Catalog>> catalogs = catalogs_();
  const auto catalog_of = [](const auto& tiers) { return tiers->catalog(); };
  std::erase_if(kept_, [&](const auto& tiers) {
    return std::ranges::none_of(catalogs,
                                [&](const auto& open) { return open.get() == catalog_of(tiers); });
  });
  for (const std::shared_ptr<Catalog>& catalog : catalogs) {
    if (std::ranges::find(kept_, catalog.get(), catalog_of) == kept_.end()) {
      kept_.push_back(std::make_unique<TierMaintenance>(catalog));
    }
  }
}

}  // namespace varve
