#include "replication/shared_catalog_set.h"

#include <algorithm>
#include <regex>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_queue.h"
#include "catalog/upkeep/background_work.h"
#include "replication/log.pb.h"
#include "replication/set_aside.h"
#include "replication/shared_log.h"
#include "store/store_format.h"

namespace varve {
namespace {

using StoredSchema = proto::SharedSchemas::Schema;

// Of the family `default`, beside those of store/store_format.h.
constexpr std::string_view kSchemasKey = "shared_schemas";

absl::StatusOr<proto::SharedSchemas> ReadSchemas(const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         catalog.LatestState()->GetDefault(kSchemasKey));
  proto::SharedSchemas schemas;
  if (!schemas.ParseFromString(bytes.value_or(""))) {
    return absl::DataLossError(StrCat(catalog.path(), ": the list of schemas is damaged"));
  }
  return schemas;
}

LakeSchema LakeSchemaOf(const StoredSchema& stored) {
  return {.number = stored.number(), .name = stored.name()};
}

// Below the log of public; the uuid of the schema's catalog follows.
std::string LogPrefixOf(const LakeSchema& schema) {
  std::string name = schema.Folder();
  name.erase(0, name.find('.') + 1);
  std::replace(name.begin(), name.end(), '%', '_');
  return StrCat(kSchemasDirectory, "/", name, "-");
}

std::string UrlOfSchema(std::string_view store, const LakeSchema& schema, std::string_view uuid) {
  return StrCat(store, store.ends_with('/') ? "" : "/", LogPrefixOf(schema), uuid);
}

// By name, since a damaged catalog does not tell its uuid.
absl::StatusOr<bool> HasLogOf(const LakeSchema& schema, SharedCatalogOptions options) {
  constexpr size_t kUuidLength = 36;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store,
                         options.open_store(options.store));
  const std::string prefix = LogPrefixOf(schema);
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, store->List(prefix));
  std::set<std::string> uuids;
  for (const std::string& name : names) {
    if (name.find('/', prefix.size()) == prefix.size() + kUuidLength) {
      uuids.insert(name.substr(prefix.size(), kUuidLength));
    }
  }
  const std::string of_public = options.store;
  for (const std::string& uuid : uuids) {
    options.store = UrlOfSchema(of_public, schema, uuid);
    VARVE_ASSIGN_OR_RETURN(const bool exists, SharedCatalog::Exists(options));
    if (exists) return true;
  }
  return false;
}

// nullopt: it is not known.
std::optional<StoredSchema::State> StateOfSchema(const proto::SharedSchemas& all,
                                                 std::string_view uuid) {
  for (const StoredSchema& stored : all.schemas()) {
    if (stored.catalog() == uuid) {
      return stored.state();
    }
  }
  return std::nullopt;
}

bool IsSchemaTaken(const proto::SharedSchemas& all, const LakeSchema& schema) {
  return std::any_of(all.schemas().begin(), all.schemas().end(), [&](const StoredSchema& stored) {
    return stored.state() == StoredSchema::LIVE &&
           (stored.number() == schema.number || stored.name() == schema.name);
  });
}

absl::StatusOr<std::string> UuidOfCatalogAt(const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<RowStore> rows, RowStore::Open(path, {.read_only = true}));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> uuid,
                         TakeSnapshot(std::move(rows)).GetDefault(kUuidKey));
  if (!uuid.has_value()) {
    return absl::DataLossError(StrCat("catalog ", path, " has no uuid; see 'varve doctor'"));
  }
  return *uuid;
}

// One that has left its log, or that somebody has put there, may be the only copy of some commits.
absl::Status DiscardCopyOfDropped(const LakeSchema& schema, const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(const CopyState copy, ReadCopyState(path));
  if (copy.slot > 0 && !copy.is_restored && SharedCatalogSet::UrlOfPublic(copy.log).has_value())
    return RemoveCopy(path);
  VARVE_ASSIGN_OR_RETURN(const std::string aside, SetAside(path));
  LogWarning(StrCat("schema \"", schema.name, "\" is a copy of a dropped one, and is kept in ",
                    aside, ". To bring it back, export it with --history, and import that to ",
                    path));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<SharedCatalogSet>> SharedCatalogSet::Open(
    SharedCatalogOptions options) {
  return OpenLed(std::move(options), nullptr);
}

absl::StatusOr<std::shared_ptr<SharedCatalogSet>> SharedCatalogSet::OpenLed(
    SharedCatalogOptions options, Leader* leader) {
  std::shared_ptr<SharedCatalogSet> set(new SharedCatalogSet(std::move(options), leader));
  SharedCatalogSet* const self = set.get();
  VARVE_ASSIGN_OR_RETURN(self->public_,
                         SharedCatalog::Open(self->options_, [self] { self->group_.Wake(); }));
  self->group_.Configure(self->public_.get(), self->AsOwner());
  // A schema without a log has just been dropped, or is for the writer to settle.
  if (absl::Status aligned = self->group_.Align(); !aligned.ok() && !absl::IsNotFound(aligned)) {
    return aligned;
  }
  self->group_.Start(StrCat("the schemas of ", self->options_.store), self->options_.poll, [self] {
    absl::Status status = self->group_.Align();
    const MutexLock lock(self->group_.change_mutex());
    status.Update(self->RemoveDropped());
    return status;
  });
  return set;
}

SharedCatalogSet::~SharedCatalogSet() {
  group_.Resign(/*hands_over=*/true);
}

void SharedCatalogSet::SetEvents(Events events) {
  const std::lock_guard lock(events_mutex_);
  events_ = std::move(events);
}

void SharedCatalogSet::Tell(std::function<void()> Events::*event) {
  const std::lock_guard lock(events_mutex_);
  (events_.*event)();
}

SharedCatalogSet::Others SharedCatalogSet::others() const {
  const std::lock_guard lock(mutex_);
  return others_;
}

absl::StatusOr<std::vector<std::string>> SharedCatalogSet::UrlsOfOthers(const Catalog& of_public,
                                                                        std::string_view url) {
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(of_public));
  std::vector<std::string> urls;
  for (const StoredSchema& stored : schemas.schemas()) {
    if (stored.state() == StoredSchema::LIVE) {
      urls.push_back(UrlOfSchema(url, LakeSchemaOf(stored), stored.catalog()));
    }
  }
  return urls;
}

absl::StatusOr<std::vector<LakeSchema>> SharedCatalogSet::OtherSchemas(const Catalog& of_public) {
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(of_public));
  std::vector<LakeSchema> live;
  for (const StoredSchema& stored : schemas.schemas()) {
    if (stored.state() == StoredSchema::LIVE) live.push_back(LakeSchemaOf(stored));
  }
  return live;
}

absl::Status SharedCatalogSet::CheckStoreHasAll(const SharedCatalogOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const bool has_public, SharedCatalog::Exists(options));
  if (!has_public)
    return absl::FailedPreconditionError(StrCat("there is no log at ", options.store));
  for (const LakeSchema& schema : SchemasIn(options.directory)) {
    VARVE_ASSIGN_OR_RETURN(const bool has_log, HasLogOf(schema, options));
    if (has_log) continue;
    return absl::FailedPreconditionError(
        StrCat(options.store, " has no log of schema \"", schema.name, "\""));
  }
  return absl::OkStatus();
}

std::optional<std::string> SharedCatalogSet::UrlOfPublic(std::string_view url) {
  static const std::regex of_schema(StrCat("(.+)/", kSchemasDirectory, "/[^/]+-[-0-9a-f]{36}/*"));
  std::cmatch parts;
  return std::regex_match(url.begin(), url.end(), parts, of_schema) ? std::optional(parts.str(1))
                                                                    : std::nullopt;
}

// --- Of all catalogs ---

bool SharedCatalogSet::accepts_writes() const {
  return is_writer() && (leader_ == nullptr || leader_->leads());
}

bool SharedCatalogSet::is_standby() const {
  if (options_.has_stepped_down()) return true;
  return !accepts_writes() && !(options_.is_failsafe_active != nullptr &&
                                public_->is_last_writer() && options_.is_failsafe_active());
}

bool SharedCatalogSet::is_writer() const {
  return group_.leads() && members()->front().catalog->takes_commits();
}

bool SharedCatalogSet::HoldsForAny(bool (SharedCatalog::*predicate)() const) const {
  return std::invoke(predicate, public_) || std::ranges::any_of(others(), [&](const auto& entry) {
           return std::invoke(predicate, entry.second.shared);
         });
}

SharedCatalog::Status SharedCatalogSet::status(const Sets& beside) const {
  SharedCatalog::Status all = public_->status();
  const auto add = [&](const SharedCatalog::Status& one) {
    all.waiting_commits += one.waiting_commits;
    all.sent_commits += one.sent_commits;
    all.lag = std::max(all.lag, one.lag);
    all.behind_for = std::max(all.behind_for, one.behind_for);
    all.writes += one.writes;
    all.reads += one.reads;
    all.lists += one.lists;
    all.deletes += one.deletes;
    all.store_error.Update(one.store_error);
  };
  for (const auto& [uuid, other] : others()) add(other.shared->status());
  for (const auto& set : beside) add(set->status());
  return all;
}

ObjectCache::Counters SharedCatalogSet::columnar_cache(const Sets& beside) const {
  ObjectCache::Counters all = public_->columnar_cache();
  for (const auto& [uuid, other] : others()) all += other.shared->columnar_cache();
  for (const auto& set : beside) all += set->columnar_cache();
  return all;
}

absl::Status SharedCatalogSet::CatchUp() {
  VARVE_RETURN_IF_ERROR(public_->CatchUp());
  group_.Align().IgnoreError();  // its own thread reports a schema that cannot follow
  if (!options_.is_led) return absl::OkStatus();
  for (const auto& [uuid, other] : others()) {
    if (!other.shared->CatchUp().ok()) other.shared->LookSoon();
  }
  return absl::OkStatus();
}

void SharedCatalogSet::LookSoon() {
  public_->LookSoon();
  for (const auto& [uuid, other] : others()) other.shared->LookSoon();
}

bool SharedCatalogSet::ScrubSoon() {
  bool is_pending = public_->ScrubSoon();
  for (const auto& [uuid, other] : others()) is_pending |= other.shared->ScrubSoon();
  return is_pending;
}

ClosedLogs SharedCatalogSet::Close() {
  group_.Resign(/*hands_over=*/false);
  ClosedLogs closed;
  public_->Close(&closed);
  for (const auto& [uuid, other] : others()) other.shared->Close(&closed);
  return closed;
}

absl::Status SharedCatalogSet::Promote() {
  return leader_ != nullptr ? leader_->Promote() : TakeOver();
}

absl::Status SharedCatalogSet::WaitFor(std::string_view schema,
                                       const SharedCatalog::Awaited& awaited,
                                       absl::Duration longest) {
  const bool is_public = schema == kPublicSchema;
  VARVE_RETURN_IF_ERROR(public_->WaitFor(is_public ? awaited : SharedCatalog::Awaited(), longest));
  absl::Status aligned = group_.Align();  // what fails there, does so for other schemas
  if (is_public) {
    return absl::OkStatus();
  }
  // A dropped schema of this name may still be closing.
  const auto is_it = [&](const auto& entry) { return entry.second.schema.name == schema; };
  const absl::Time deadline = SteadyNow() + longest;
  while (absl::IsUnavailable(aligned) && std::ranges::none_of(others(), is_it) &&
         SteadyNow() < deadline) {
    absl::SleepFor(options_.poll / 10);
    aligned = group_.Align();
  }
  for (const auto& [uuid, other] : others()) {
    if (other.schema.name == schema) {
      absl::Status waited = other.shared->WaitFor(awaited, longest);
      group_.Align().IgnoreError();  // it may have another catalog now
      return waited;
    }
  }
  VARVE_RETURN_IF_ERROR(aligned);
  return absl::NotFoundError(StrCat("schema \"", schema, "\" does not exist"));
}

// --- In line with public ---

LogGroup::Owner SharedCatalogSet::AsOwner() {
  const auto list = [this] {
    LogGroup::Members logs;
    for (const auto& [uuid, other] : others()) logs.push_back(other.shared);
    return logs;
  };
  const auto find_role = [this] {
    const std::shared_ptr<Catalog> catalog = public_->catalog();
    const bool writes = catalog->takes_commits();
    if (SetMember(LakeSchema(), catalog)) Tell(&Events::reopened);
    if (!writes && group_.StopLeading()) Tell(&Events::demoted);
    return writes;
  };
  const auto publish_catalogs = [this](bool /*writes*/) {
    for (const auto& [uuid, other] : others()) SetMember(other.schema, other.shared->catalog());
    return absl::OkStatus();
  };
  return {.members = list,
          .find_role = find_role,
          .update_members = [this](bool writes) { return AlignSchemas(writes); },
          .finish = publish_catalogs};
}

absl::Status SharedCatalogSet::AlignSchemas(bool writes) {
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(*public_->catalog()));
  std::string now = StrCat(writes ? "writes " : "follows ", schemas.SerializeAsString());
  if (aligned_ == now) {
    return absl::OkStatus();
  }
  std::vector<LakeSchema> folders = SchemasIn(options_.directory);
  for (const auto& [uuid, other] : others()) {
    if (StateOfSchema(schemas, uuid) == StoredSchema::LIVE) {
      std::erase(folders, other.schema);
    } else {
      CloseOther(uuid);
    }
  }
  absl::Status status;
  for (const LakeSchema& folder : folders) {
    status.Update(SettleFolder(folder, writes));
  }
  const Others open = others();
  bool waits_for_readers = false;
  for (const StoredSchema& stored : schemas.schemas()) {
    if (stored.state() == StoredSchema::LIVE && !open.contains(stored.catalog())) {
      waits_for_readers |= IsClosing(LakeSchemaOf(stored));
      status.Update(OpenKnown(LakeSchemaOf(stored), stored.catalog(), writes));
    }
  }
  // A follower may not know of a drop yet, and an unreachable store has a report of its own.
  const bool may_pass = writes ? absl::IsUnavailable(status) && !waits_for_readers
                               : absl::IsUnavailable(status) || absl::IsNotFound(status);
  public_->catalog()->listener<BackgroundWork>().Report("opening metadata schemas",
                                                        may_pass ? absl::OkStatus() : status);
  aligned_ = status.ok() ? std::optional(std::move(now)) : std::nullopt;
  return status;
}

absl::Status SharedCatalogSet::SettleFolder(const LakeSchema& schema, bool writes) {
  const std::string path = schema.PathIn(options_.directory);
  VARVE_ASSIGN_OR_RETURN(const std::string uuid, UuidOfCatalogAt(path));
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(*public_->catalog()));
  if (const std::optional<StoredSchema::State> state = StateOfSchema(schemas, uuid)) {
    return *state == StoredSchema::LIVE ? absl::OkStatus() : DiscardCopyOfDropped(schema, path);
  }
  if (!IsSchemaTaken(schemas, schema)) {
    return writes ? TakeIn(schema, uuid) : absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::string aside, SetAside(path));
  LogWarning(StrCat(options_.store, " has another schema in the place of this server's \"",
                    schema.name, "\", which is kept in ", aside));
  return absl::OkStatus();
}

absl::Status SharedCatalogSet::OpenKnown(const LakeSchema& schema, const std::string& uuid,
                                         bool writes) {
  absl::Status opened = OpenOther(schema, uuid, writes);
  if (!writes || !absl::IsNotFound(opened) ||
      SharedCatalog::Exists(UrlOfSchema(options_.store, schema, uuid)).value_or(true)) {
    return opened;
  }
  const std::string absent = StrCat("schema \"", schema.name, "\" is neither in ", options_.store);
  if (options_.leaves_log) {
    return absl::FailedPreconditionError(StrCat(absent, " nor at ",
                                                schema.PathIn(options_.directory),
                                                "; a start without --new-log leaves it out"));
  }
  // Public alone was restored from a checkpoint, to a store of its own.
  LogWarning(StrCat(absent,
                    " nor here, and is left out; it comes back if a server starts with --new-log "
                    "and its catalog at ",
                    schema.PathIn(options_.directory)));
  return EditSchemas([&](proto::SharedSchemas* all) {
    auto& list = *all->mutable_schemas();
    list.erase(std::remove_if(list.begin(), list.end(),
                              [&](const StoredSchema& stored) { return stored.catalog() == uuid; }),
               list.end());
  });
}

absl::Status SharedCatalogSet::OpenOther(const LakeSchema& schema, const std::string& uuid,
                                         bool writes) {
  if (IsClosing(schema)) {
    return absl::UnavailableError(
        StrCat("schema \"", schema.name, "\" waits for the readers of a dropped one of its name"));
  }
  SharedCatalogOptions options = options_;
  options.store = UrlOfSchema(options_.store, schema, uuid);
  options.directory = schema.PathIn(options_.directory);
  options.writes = writes;
  options.begins_log = CheckIsCatalog(options.directory).ok();
  options.moves_with_public = true;
  options.uses_signs = false;
  options.takes_over_after = absl::InfiniteDuration();
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<SharedCatalog> shared, SharedCatalog::Open(options));
  if (!options.closed.contains(options.store)) {
    LogInfo(StrCat("the log of schema \"", schema.name, "\" is at ", options.store));
  }
  const std::lock_guard lock(mutex_);
  others_[uuid] = {.schema = schema, .shared = std::move(shared)};
  return absl::OkStatus();
}

void SharedCatalogSet::CloseOther(const std::string& uuid) {
  Others::node_type closed;
  {
    const std::lock_guard lock(mutex_);
    closed = others_.extract(uuid);
  }
  SetMember(closed.mapped().schema, nullptr);
}

// --- Schemas that come and go ---

absl::Status SharedCatalogSet::EditSchemas(const std::function<void(proto::SharedSchemas*)>& edit) {
  const std::shared_ptr<Catalog> catalog = public_->catalog();
  VARVE_RETURN_IF_ERROR(catalog->CheckWritable());  // so nobody else changes the list from here on
  VARVE_ASSIGN_OR_RETURN(proto::SharedSchemas schemas, ReadSchemas(*catalog));
  edit(&schemas);
  return catalog->Commit({.prepare = [&](Commit& commit) {
    commit.PutDefault(std::string(kSchemasKey), schemas.SerializeAsString());
    return absl::OkStatus();
  }});
}

absl::Status SharedCatalogSet::TakeIn(const LakeSchema& schema, const std::string& uuid) {
  VARVE_RETURN_IF_ERROR(OpenOther(schema, uuid, /*writes=*/true));
  absl::Status named = EditSchemas([&](proto::SharedSchemas* all) {
    StoredSchema* const stored = all->add_schemas();
    stored->set_number(schema.number);
    stored->set_name(schema.name);
    stored->set_catalog(uuid);
  });
  if (named.ok()) {
    SetMember(schema, others().at(uuid).shared->catalog());
  } else {
    CloseOther(uuid);
  }
  return named;
}

absl::StatusOr<uint32_t> SharedCatalogSet::LastNumberOf(std::string_view name) const {
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(*public_->catalog()));
  uint32_t last = 0;
  for (const StoredSchema& stored : schemas.schemas()) {
    if (stored.name() == name) last = stored.number();
  }
  return last;
}

absl::Status SharedCatalogSet::Create(const LakeSchema& schema) {
  const MutexLock lock(group_.change_mutex());
  VARVE_RETURN_IF_ERROR(public_->catalog()->CheckWritable());
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(*public_->catalog()));
  if (IsSchemaTaken(schemas, schema)) {
    return absl::UnavailableError(
        StrCat("not all schemas of ", options_.store, " are open here; the server's log says why"));
  }
  const std::string path = schema.PathIn(options_.directory);
  VARVE_RETURN_IF_ERROR(CreateBlankCatalog(path));
  const absl::StatusOr<std::string> uuid = UuidOfCatalogAt(path);
  absl::Status made = uuid.ok() ? TakeIn(schema, *uuid) : uuid.status();
  if (!made.ok()) {
    RemoveCopy(path).IgnoreError();  // if it was named after all, the store has it
  }
  return made;
}

absl::Status SharedCatalogSet::Drop(const LakeSchema& schema) {
  const MutexLock lock(group_.change_mutex());
  VARVE_RETURN_IF_ERROR(EditSchemas([&](proto::SharedSchemas* all) {
    for (StoredSchema& stored : *all->mutable_schemas()) {
      if (stored.state() == StoredSchema::LIVE && LakeSchemaOf(stored) == schema) {
        stored.set_state(StoredSchema::DROPPED);
      }
    }
  }));
  const SharedCatalog::Status now = public_->status();
  last_drop_ = now.sent_commits + now.waiting_commits;
  // It is gone; what is left of it is tried again.
  AlignSchemas(/*writes=*/true).IgnoreError();
  RemoveDropped().IgnoreError();
  return absl::OkStatus();
}

absl::Status SharedCatalogSet::RemoveDropped() {
  // Until the store knows of a drop, a takeover can bring the schema back.
  if (!public_->is_writer() || public_->status().sent_commits < last_drop_) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const proto::SharedSchemas schemas, ReadSchemas(*public_->catalog()));
  for (const StoredSchema& dropped : schemas.schemas()) {
    if (dropped.state() != StoredSchema::DROPPED) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(
        const std::unique_ptr<ObjectStore> store,
        options_.open_store(UrlOfSchema(options_.store, LakeSchemaOf(dropped), dropped.catalog())));
    VARVE_RETURN_IF_ERROR(RemoveLog(store.get()));
    VARVE_RETURN_IF_ERROR(EditSchemas([&](proto::SharedSchemas* all) {
      for (StoredSchema& stored : *all->mutable_schemas()) {
        if (stored.catalog() == dropped.catalog()) {
          stored.set_state(StoredSchema::REMOVED);
        }
      }
    }));
  }
  return absl::OkStatus();
}

}  // namespace varve
