#include "refs/ref_catalog_set.h"

#include <map>
#include <mutex>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_state.h"
#include "refs/open_refs.h"
#include "refs/ref_id.h"

namespace varve {
namespace {

// `selector` is NAME or NAME~ID.
absl::StatusOr<std::shared_ptr<const Ref>> FindSelectedRef(const CatalogState& main,
                                                           std::string_view selector) {
  const std::string_view name = selector.substr(0, selector.find('~'));
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const Ref> ref, FindRef(main, name));
  if (selector != name) VARVE_RETURN_IF_ERROR(CheckIdOfRef(selector.substr(name.size() + 1), *ref));
  return ref;
}

class RefCatalogSet : public CatalogSet {
 public:
  RefCatalogSet(std::shared_ptr<CatalogSet> main, std::string name)
      : main_(std::move(main)), name_(std::move(name)) {}

  // Opens the ref where it is new, or where main was opened anew.
  absl::Status Follow() const {
    const std::lock_guard lock(mutex_);
    const Members mains = main_->members();
    for (const Member& member : *mains) {
      const std::shared_ptr<const Ref> ref =
          FindSelectedRef(*member.catalog->LatestState(), name_).value_or(nullptr);
      if (ref == nullptr) continue;
      const Source source = {.main = member.catalog.get(), .fork = ref->fork};
      if (sources_[member.schema.number] == source) continue;
      VARVE_ASSIGN_OR_RETURN(std::shared_ptr<Catalog> catalog, OpenRef(member.catalog, ref->name));
      if (catalog->LatestState()->ref->fork != ref->fork) continue;  // it was replaced just now
      SetMember(member.schema, std::move(catalog));
      sources_[member.schema.number] = source;
    }
    return absl::OkStatus();
  }

  bool is_standby() const override { return main_->is_standby(); }
  absl::Status Create(const LakeSchema& /*schema*/) override { return Refusal("create"); }
  absl::Status Drop(const LakeSchema& /*schema*/) override { return Refusal("drop"); }

 private:
  struct Source {
    const Catalog* main = nullptr;  // the member keeps it open, so its address is not used again
    Csn fork = 0;
    bool operator==(const Source&) const = default;
  };

  void Update() const override {
    // The catalog that stays in its place tells its clients that it is gone.
    if (const absl::Status status = Follow(); !status.ok()) LogWarning(MessageOf(status));
  }

  absl::Status Refusal(std::string_view verb) const {
    return absl::FailedPreconditionError(
        StrCat("cannot ", verb, " a metadata schema through '", name_,
               "': a branch or tag belongs to one lake; create it in that lake first"));
  }

  const std::shared_ptr<CatalogSet> main_;
  const std::string name_;
  mutable std::mutex mutex_;
  mutable std::map<uint32_t, Source> sources_;  // by the number of the schema
};

}  // namespace

absl::Status CheckSetHasRef(const CatalogSet& main, std::string_view name) {
  const CatalogSet::Members members = main.members();
  for (const CatalogSet::Member& member : *members) {
    if (FindSelectedRef(*member.catalog->LatestState(), name).ok()) return absl::OkStatus();
  }
  return FindSelectedRef(*members->front().catalog->LatestState(), name).status();
}

absl::StatusOr<std::shared_ptr<CatalogSet>> OpenRefCatalogSet(std::shared_ptr<CatalogSet> main,
                                                              std::string name) {
  auto set = std::make_shared<RefCatalogSet>(std::move(main), name);
  VARVE_RETURN_IF_ERROR(set->Follow());
  if (set->members()->empty()) return absl::NotFoundError(StrCat("there is no ref '", name, "'"));
  return set;
}

}  // namespace varve
