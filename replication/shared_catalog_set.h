// All catalogs of a directory (catalog/catalog_set.h), shared through one store.
//
//   URL                    the log of schema public, whose catalog says which others there are
//   URL/schemas/NAME-UUID  the log of one of them
//
// Public leads the group of these logs (log_group.h); it alone gives signs of life.
// A schema is there from the commit in public that names it, which comes after its first base.
// Catalogs that a writer finds in its directory and public does not know are taken in the same way.
//
// Thread-safety: any thread. Ownership: keeps the catalogs open; owns its threads.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog_set.h"
#include "replication/log_group.h"
#include "replication/shared_catalog.h"

namespace varve {

namespace proto {
class SharedSchemas;
}  // namespace proto

class SharedCatalogSet : public CatalogSet, public ReplicatedLog {
 public:
  // Each is called by one thread at a time, and asks the set for nothing but its members.
  struct Events {
    std::function<void()> reopened = [] {};  // public has another catalog
    std::function<void()> demoted = [] {};   // it has become a standby
  };

  // Gives several sets of one server the same role.
  class Leader {
   public:
    virtual ~Leader() = default;
    // Until it does, each set is a standby.
    virtual bool leads() const = 0;
    // Takes over all sets.
    virtual absl::Status Promote() = 0;
  };

  // Errors: those of SharedCatalog::Open.
  static absl::StatusOr<std::shared_ptr<SharedCatalogSet>> Open(SharedCatalogOptions options);
  // `leader` is borrowed, and used by is_standby and Promote.
  static absl::StatusOr<std::shared_ptr<SharedCatalogSet>> OpenLed(SharedCatalogOptions options,
                                                                   Leader* leader);
  ~SharedCatalogSet() override;

  // FailedPrecondition: the directory has a catalog without a log, of which it may be the only
  // copy.
  static absl::Status CheckStoreHasAll(const SharedCatalogOptions& options);
  // Of the URL of another schema's log; nullopt: it is none.
  static std::optional<std::string> UrlOfPublic(std::string_view url);
  // The reverse, for all that the catalog at this URL names.
  static absl::StatusOr<std::vector<std::string>> UrlsOfOthers(const Catalog& of_public,
                                                               std::string_view url);

  // When this returns, those before are called no more.
  void SetEvents(Events events);

  const SharedCatalog& of_public() const { return *public_; }
  bool accepts_writes() const;
  // What clients are told. See SharedCatalogOptions::is_failsafe_active.
  bool is_standby() const override;
  // As SharedCatalog has them, for all.
  bool has_to_reopen() const { return HoldsForAny(&SharedCatalog::has_to_reopen); }
  bool is_left_behind() const { return HoldsForAny(&SharedCatalog::is_left_behind); }
  absl::Status Promote();
  absl::Status CatchUp() override;
  absl::Status AwaitFlushCleanup() override { return group_.AwaitFlushCleanup(); }
  // Of this set alone, whatever its leader says.
  bool is_writer() const override;
  absl::Status TakeOver() override { return group_.TakeOver(); }
  // Fails if a metadata schema cannot be opened, which does not fail a takeover.
  absl::Status OpenSchemas() { return group_.Align(); }
  bool Resign(bool hands_over) override { return group_.Resign(hands_over); }
  ClosedLogs Close();
  bool ScrubSoon();
  void LookSoon();
  bool owes_look() const { return HoldsForAny(&SharedCatalog::owes_look); }
  // Role and slot are those of public; requests and commits that wait are added up, also over the
  // sets `beside` this one.
  using Sets = std::vector<std::shared_ptr<SharedCatalogSet>>;
  SharedCatalog::Status status(const Sets& beside = {}) const;
  ObjectCache::Counters columnar_cache(const Sets& beside = {}) const;
  // The schemas that public lists, whether or not they are open here.
  static absl::StatusOr<std::vector<LakeSchema>> OtherSchemas(const Catalog& of_public);
  // Errors: also NotFound (no such schema).
  absl::Status WaitFor(std::string_view schema, const SharedCatalog::Awaited& awaited,
                       absl::Duration longest);

  absl::StatusOr<uint32_t> LastNumberOf(std::string_view name) const override;
  absl::Status Create(const LakeSchema& schema) override;
  absl::Status Drop(const LakeSchema& schema) override;

 private:
  struct Other {
    LakeSchema schema;
    std::shared_ptr<SharedCatalog> shared;
  };
  using Others = std::map<std::string, Other>;  // by the uuids of their catalogs

  SharedCatalogSet(SharedCatalogOptions options, Leader* leader)
      : options_(std::move(options)), leader_(leader) {}
  Others others() const;
  bool HoldsForAny(bool (SharedCatalog::*predicate)() const) const;
  void Tell(std::function<void()> Events::*event);

  LogGroup::Owner AsOwner();

  // Require, all: the group's change_mutex() is held.
  absl::Status AlignSchemas(bool writes);
  // Of a folder whose catalog is not open: it is left, removed, set aside, or taken in.
  absl::Status SettleFolder(const LakeSchema& schema, bool writes);
  absl::Status OpenKnown(const LakeSchema& schema, const std::string& uuid, bool writes);
  absl::Status OpenOther(const LakeSchema& schema, const std::string& uuid, bool writes);
  void CloseOther(const std::string& uuid);
  // Gives the catalog in the schema's folder a log, and names it in public.
  absl::Status TakeIn(const LakeSchema& schema, const std::string& uuid);
  absl::Status RemoveDropped();
  absl::Status EditSchemas(const std::function<void(proto::SharedSchemas*)>& edit);

  const SharedCatalogOptions options_;
  Leader* const leader_;  // null: it stands alone
  LogGroup group_;        // outlives public, which wakes it
  std::unique_ptr<SharedCatalog> public_;

  // The group's change_mutex() guards the next two.
  // The schemas and the role that the folders are in line with.
  std::optional<std::string> aligned_;
  uint64_t last_drop_ = 0;  // the store has it when public has sent so many commits

  std::mutex events_mutex_;
  Events events_;

  mutable std::mutex mutex_;
  Others others_;
};

}  // namespace varve
