#include "lake/access/object_rights_cache.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/status.h"
#include "catalog/catalog_state.h"

namespace varve {

absl::StatusOr<std::shared_ptr<const ObjectRights>> ObjectRightsCache::Load(
    const ReadView& view, const LakeRights& rights) {
  constexpr size_t kMostEntries = 16;
  const Csn names_csn = view.state()->names_csn;
  std::shared_ptr<const ObjectRights> earlier;
  {
    const MutexLock lock(&mutex_);
    const auto found = std::ranges::find(entries_, rights, &Entry::rights);
    if (found != entries_.end() && found->names_csn == names_csn) {
      if (found->csn == view.csn()) return found->objects;
      earlier = found->objects;
    }
  }
  VARVE_ASSIGN_OR_RETURN(ObjectRights loaded,
                         earlier != nullptr ? earlier->At(view) : ObjectRights::Load(view, rights));
  auto objects = std::make_shared<const ObjectRights>(std::move(loaded));
  const MutexLock lock(&mutex_);
  std::erase_if(entries_, [&](const Entry& entry) { return entry.rights == rights; });
  if (entries_.size() == kMostEntries) entries_.erase(entries_.begin());
  entries_.push_back(
      {.rights = rights, .names_csn = names_csn, .csn = view.csn(), .objects = objects});
  return objects;
}

}  // namespace varve
