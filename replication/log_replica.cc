#include "replication/log_replica.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "catalog/lineage.h"
#include "catalog/ref_state.h"
#include "interchange/checkpoint/checkpoint.h"
#include "interchange/checkpoint/checkpoint_info.h"
#include "interchange/checkpoint/file_copy.h"
#include "objects/together.h"
#include "replication/log.pb.h"
#include "replication/log_format.h"
#include "store/batch_bytes.h"
#include "store/durable_file.h"
#include "store/store_format.h"
#include "store/work_directory.h"
#include "tiers/columnar.pb.h"
#include "tiers/columnar_set.h"

namespace varve {
namespace {

namespace fs = std::filesystem;

// Of working names beside the catalog.
constexpr std::string_view kBaseSuffix = ".shared-log-base";
constexpr std::string_view kLoadingSuffix = ".loading";
constexpr std::string_view kCopy = "copy";

std::string ColumnarFilePath(const std::string& directory, uint64_t number) {
  return StrCat(directory, "/", kColumnarDirectory, "/", ColumnarFileName(number));
}

bool IsColumnar(std::string_view name) {
  return name.starts_with(StrCat(kColumnarDirectory, "/"));
}

// Whether a file made here is what the object is.
bool IsSame(const std::string& path, std::string_view object) {
  std::error_code error;
  const uint64_t size = fs::file_size(path, error);
  if (error || SizeOfObject(object) != size) {
    return false;
  }
  const absl::StatusOr<uint64_t> checksum = ChecksumFile(path, size, [](uint64_t) {});
  return checksum.ok() && ContentName(*checksum, size) == ContentNameOf(object);
}

LogPosition PositionOf(const proto::StoredLogPosition& stored) {
  return {.slot = stored.slot(), .last = stored.last()};
}

absl::StatusOr<std::optional<proto::StoredLogPosition>> StoredPosition(
    const std::shared_ptr<RowStore>& row_store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         TakeSnapshot(row_store).GetDefault(kLogPositionKey));
  proto::StoredLogPosition stored;
  if (!bytes.has_value()) {
    return std::nullopt;
  }
  return stored.ParseFromString(*bytes)
             ? absl::StatusOr<std::optional<proto::StoredLogPosition>>(std::move(stored))
             : absl::DataLossError(StrCat(row_store->path(), ": its place in the log is damaged"));
}

absl::StatusOr<proto::BaseFiles> ParseBase(std::string_view content, uint64_t slot,
                                           const ObjectStore& store) {
  proto::BaseFiles files;
  if (!files.ParseFromArray(content.data(), static_cast<int>(content.size()))) {
    return absl::DataLossError(StrCat("base ", slot, " of ", store.url(), " is damaged"));
  }
  return files;
}

}  // namespace

absl::StatusOr<std::string> LogFollowedBy(const std::shared_ptr<RowStore>& row_store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::StoredLogPosition> stored,
                         StoredPosition(row_store));
  return stored.has_value() && stored->slot() > 0 ? stored->log() : "";
}

absl::Status CheckFollowsNoLog(const Catalog& catalog) {
  const std::shared_ptr<RowStore> store = catalog.LatestState()->store;
  VARVE_ASSIGN_OR_RETURN(const std::string url, LogFollowedBy(store));
  if (url.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool is_restored, IsFreshCopy(store));
  if (is_restored) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat(catalog.path(), " is a local copy of the replicated lake at ", url,
             ", and commits here would never reach that log. Serve it with its --store. To make it "
             "a catalog of its own, which can never rejoin, serve it with --detach"));
}

absl::Status DetachFromLog(Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(const std::string url, LogFollowedBy(catalog->LatestState()->store));
  if (url.empty()) return absl::OkStatus();
  return catalog->Commit({.prepare = [](Commit& commit) {
    commit.PutDefault(std::string(kLogPositionKey), std::nullopt);
    return absl::OkStatus();
  }});
}

absl::StatusOr<uint64_t> SlotReachedBy(const std::shared_ptr<RowStore>& row_store) {
  VARVE_ASSIGN_OR_RETURN(const auto stored, StoredPosition(row_store));
  return stored.has_value() ? stored->slot() : 0;
}

void LogReplica::Attach(Catalog* catalog) {
  catalog_ = catalog;
  const std::lock_guard lock(mutex_);
  columnar_.clear();  // they may be those of a manifest that was taken back
}

LogPosition LogReplica::position() const {
  const std::lock_guard lock(mutex_);
  return position_;
}
void LogReplica::SetPosition(const LogPosition& position) {
  const std::lock_guard lock(mutex_);
  position_ = position;
}

void LogReplica::SetEpoch(uint64_t slot) {
  const std::lock_guard lock(mutex_);
  folder_ = FolderOf(slot);
  kept_.clear();
}

absl::Status LogReplica::ReadPosition(const std::shared_ptr<RowStore>& row_store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::StoredLogPosition> stored,
                         StoredPosition(row_store));
  if (!stored.has_value() || stored->log() != store_->url()) {
    return absl::FailedPreconditionError(StrCat(
        "the catalog ", directory_,
        stored.has_value() ? StrCat(" follows ", stored->log(), ", not ")
                           : std::string(" has commits of its own that are not in the log of "),
        store_->url(),
        "; move it away and keep it, as it may have commits that the store lacks. A new copy is "
        "then made from the store"));
  }
  SetPosition(PositionOf(*stored));
  return waiting_.Read(*row_store);
}

void LogReplica::AddPosition(const RowStore& row_store, const LogPosition& next,
                             rocksdb::WriteBatch* batch) const {
  proto::StoredLogPosition stored;
  stored.set_log(store_->url());
  stored.set_slot(next.slot);
  stored.set_last(next.last);
  batch
      ->Put(row_store.family(Family::kDefault), ToSlice(kLogPositionKey),
            stored.SerializeAsString())
      .PermitUncheckedError();
}

absl::StatusOr<std::string> LogReplica::Keep(const std::string& path, uint64_t size,
                                             uint64_t checksum) {
  std::string object;
  {
    const std::lock_guard lock(mutex_);
    object = StrCat(folder_, ContentName(checksum, size));
    Kept& kept = kept_[object];
    kept.wanted_at = position_.slot;
    if (kept.is_there) {
      return object;
    }
  }
  VARVE_RETURN_IF_ERROR(store_->Upload(object, path));
  const std::lock_guard lock(mutex_);
  kept_[object].is_there = true;
  return object;
}

absl::StatusOr<std::string> LogReplica::KeepColumnar(uint64_t number, uint64_t size) {
  const std::string path = ColumnarFilePath(directory_, number);
  VARVE_ASSIGN_OR_RETURN(const uint64_t checksum, ChecksumFile(path, size, [](uint64_t) {}));
  return Keep(path, size, checksum);
}

absl::StatusOr<std::string> LogReplica::Wrap(std::string batch) {
  proto::CommittedBatch committed;
  committed.set_batch(std::move(batch));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         DefaultValueIn(committed.batch(), kColumnarManifestKey));
  proto::ColumnarManifest manifest;
  if (bytes.has_value() && manifest.ParseFromString(*bytes)) {
    std::map<uint64_t, std::string> named;
    for (const proto::ColumnarFileEntry& entry : manifest.files()) {
      std::string object = KnownObjectOf(entry.number());
      if (object.empty()) {
        absl::StatusOr<std::string> kept = KeepColumnar(entry.number(), entry.bytes());
        if (absl::IsNotFound(kept.status())) {
          continue;  // a later commit, which waits as well, has put others in its place
        }
        VARVE_RETURN_IF_ERROR(kept.status());
        object = *std::move(kept);
      }
      proto::CommittedBatch::ColumnarFile* const file = committed.add_columnar();
      file->set_number(entry.number());
      file->set_object(object);
      named.emplace(entry.number(), std::move(object));
    }
    const std::lock_guard lock(mutex_);
    columnar_ = std::move(named);
  }
  return PackBatch(committed);
}

std::string LogReplica::KnownObjectOf(uint64_t number) const {
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = columnar_.find(number); known != columnar_.end()) {
      return known->second;
    }
  }
  return ColumnarObjects::ObjectOf(ColumnarFilePath(directory_, number)).value_or("");
}

absl::Status LogReplica::Take(const std::string& path, const std::string& object) {
  if (objects_ != nullptr) {
    return objects_->Put(path, object);
  }
  const std::string working = StrCat(path, ".new");
  std::error_code error;
  fs::create_directories(fs::path(path).parent_path(), error);
  const absl::Status got = store_->Download(object, working);
  if (got.ok()) {
    fs::rename(working, path, error);
    ColumnarObjects::Forget(path);
  } else {
    fs::remove(working, error);
  }
  return got;
}

void LogReplica::CopyWhole() {
  if (objects_ != nullptr) {
    return;
  }
  for (const auto& [path, object] : ColumnarObjects::FilesOf(directory_)) {
    if (const absl::Status got = Take(path, object); !got.ok()) {
      LogWarning(StrCat(path, ": ", MessageOf(got), "; the row store answers instead"));
    }
  }
}

// One that cannot be had costs speed: the row store answers in its place.
void LogReplica::Fetch(const proto::CommittedBatch& committed) {
  std::map<uint64_t, std::string> named;
  std::vector<std::string> taken;
  for (const proto::CommittedBatch::ColumnarFile& file : committed.columnar()) {
    named.emplace(file.number(), file.object());
    const std::string path = ColumnarFilePath(directory_, file.number());
    if (KnownObjectOf(file.number()) == file.object() || IsSame(path, file.object())) {
      continue;
    }
    taken.push_back(path);
    if (const absl::Status got = Take(taken.back(), file.object()); !got.ok()) {
      LogWarning(StrCat("columnar file ", file.number(), ": ", MessageOf(got),
                        "; the row store answers instead"));
    }
  }
  if (objects_ != nullptr) {
    ColumnarObjects::Sync(taken).IgnoreError();
    objects_->Prepare(taken);  // now, for whoever opens them holds up those who commit
  }
  const std::lock_guard lock(mutex_);
  columnar_ = std::move(named);
}

absl::Status LogReplica::Apply(std::string_view batch, const LogPosition& next) {
  if (catalog_ == nullptr) {  // entries come when it is open
    return absl::FailedPreconditionError("the catalog is not open yet");
  }
  proto::CommittedBatch committed;
  if (!UnpackBatch(batch, &committed)) {
    return absl::DataLossError(
        StrCat("entry ", next.slot - 1, " of ", store_->url(), " is damaged"));
  }
  if (CreatesRef(batch)) {  // first, so that no crash leaves a ref in a directory of format 1
    const uint32_t format =
        std::max(FormatOfBatch(batch), FormatOfRefs(*catalog_->LatestState()->refs));
    VARVE_RETURN_IF_ERROR(
        catalog_->WithoutCommits([&] { return catalog_->store().SetFormat(format); }));
  }
  if (committed.columnar_size() > 0) {
    Fetch(committed);
  }
  rocksdb::WriteBatch writes =
      committed.batch().empty() ? rocksdb::WriteBatch() : rocksdb::WriteBatch(committed.batch());
  AddPosition(*catalog_->LatestState()->store, next, &writes);
  VARVE_RETURN_IF_ERROR(catalog_->Replay(&writes));
  SetPosition(next);
  return absl::OkStatus();
}

absl::StatusOr<WaitingGroup> LogReplica::NextWaiting() {
  VARVE_ASSIGN_OR_RETURN(WaitingGroup group, waiting_.Next(*catalog_->LatestState()->store));
  if (!group.origin.empty()) {
    VARVE_ASSIGN_OR_RETURN(group.batch, Wrap(std::move(group.batch)));
  }
  return group;
}

absl::Status LogReplica::MarkLogged(uint64_t last, const LogPosition& next) {
  RowStore& row_store = *catalog_->LatestState()->store;
  rocksdb::WriteBatch batch;
  waiting_.PutLogged(row_store, last, &batch);
  AddPosition(row_store, next, &batch);
  VARVE_RETURN_IF_ERROR(row_store.Write(&batch, /*sync=*/false));
  SetPosition(next);
  waiting_.Remove(last);
  return absl::OkStatus();
}

// The state of a base is that of a slot: no commit may wait for the log in it.
absl::Status LogReplica::WithNoneWaiting(const std::function<absl::Status()>& work) {
  constexpr absl::Duration kLongest = absl::Seconds(1);
  const absl::Status behind = absl::UnavailableError("no base is made while commits wait for long");
  return waiting_.lag().time > kLongest ? behind : catalog_->WithoutCommits([&] {
    return waiting_.WaitForNone(kLongest) ? work() : behind;
  });
}

absl::StatusOr<std::string> LogReplica::MakeBase(LogPosition* position) {
  // Whoever has the catalog open for writing is alone with this name; a killed process may have
  // left something there.
  const std::string copy_path = StrCat(directory_, kBaseSuffix);
  const auto clear = [&] {
    std::error_code ignored;
    fs::remove_all(copy_path, ignored);
  };
  clear();
  const absl::Cleanup clear_at_end = clear;
  // A checkpoint has the files of the directory alone.
  std::map<std::string, std::string> elsewhere;
  const std::shared_ptr<const ColumnarSet> columnar = catalog_->LatestState()->columnar;
  for (const auto& entry : columnar->manifest().files()) {
    const std::optional<std::string> object =
        ColumnarObjects::ObjectOf(ColumnarFilePath(directory_, entry.number()));
    if (object.has_value()) {
      elsewhere.emplace(StrCat(kColumnarDirectory, "/", ColumnarFileName(entry.number())), *object);
    }
  }
  CheckpointOptions options;
  if (waiting_.is_open()) {
    options.at_moment = [this](const std::function<absl::Status()>& claim) {
      return WithNoneWaiting(claim);
    };
  }
  VARVE_ASSIGN_OR_RETURN(const CheckpointSummary made,
                         CreateCheckpoint(*catalog_, copy_path, options));
  // It would take the place of entries that are sound.
  VARVE_RETURN_IF_ERROR(made.damaged_rows);
  {
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<RowStore> copy,
                           RowStore::Open(copy_path, {.read_only = true}));
    VARVE_ASSIGN_OR_RETURN(const std::optional<proto::StoredLogPosition> stored,
                           StoredPosition(copy));
    *position = stored.has_value() ? PositionOf(*stored) : LogPosition();
    WaitingCommits in_copy;
    VARVE_RETURN_IF_ERROR(in_copy.Read(*copy));
    if (in_copy.lag().commits > 0) {
      return absl::AbortedError("it ceased to write, with commits that the log has not got");
    }
  }
  proto::BaseFiles files;
  files.set_info(SerializeCheckpointInfo(made.info));
  std::vector<std::string*> objects;
  for (const CheckpointFile& file : made.info.files) {
    proto::BaseFiles::File* const entry = files.add_files();
    entry->set_name(file.name);
    objects.push_back(entry->mutable_object());
    elsewhere.erase(file.name);
  }
  VARVE_RETURN_IF_ERROR(RunTogether(objects.size(), [&](size_t i) -> absl::Status {
    const CheckpointFile& file = made.info.files[i];
    VARVE_ASSIGN_OR_RETURN(*objects[i],
                           Keep(StrCat(copy_path, "/", file.name), file.size, file.checksum));
    return absl::OkStatus();
  }));
  for (const auto& [name, object] : elsewhere) {
    proto::BaseFiles::File* const entry = files.add_files();
    entry->set_name(name);
    entry->set_object(object);
  }
  return files.SerializeAsString();
}

absl::Status LogReplica::TakeRows(const proto::BaseFiles& files, const std::string& copy) {
  VARVE_ASSIGN_OR_RETURN(CheckpointInfo info, ParseCheckpointInfo(files.info()));
  std::erase_if(info.files, [](const CheckpointFile& file) { return IsColumnar(file.name); });
  std::vector<const proto::BaseFiles::File*> rows;
  std::error_code error;
  for (const proto::BaseFiles::File& file : files.files()) {
    if (!IsColumnar(file.name())) {
      fs::create_directories(fs::path(StrCat(copy, "/", file.name())).parent_path(), error);
      rows.push_back(&file);
    }
  }
  VARVE_RETURN_IF_ERROR(RunTogether(rows.size(), [&](size_t i) {
    return store_->Download(rows[i]->object(), StrCat(copy, "/", rows[i]->name()));
  }));
  const std::string statement = StrCat(copy, "/", kCheckpointFile);
  VARVE_RETURN_IF_ERROR(WriteDurableFile(statement, SerializeCheckpointInfo(info)));
  VARVE_RETURN_IF_ERROR(CheckCheckpointFiles(copy).status());
  fs::remove(statement, error);
  return absl::OkStatus();
}

absl::Status LogReplica::Adopt(const std::string& copy, const LogPosition& position) {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<RowStore> rows, RowStore::Open(copy, {.read_only = true}));
  VARVE_ASSIGN_OR_RETURN(const auto stored, StoredPosition(rows));
  if (!stored.has_value() || stored->log() == store_->url()) return absl::OkStatus();
  is_of_copied_store_ = true;
  rows.reset();
  VARVE_ASSIGN_OR_RETURN(rows, RowStore::Open(copy, {}));
  VARVE_RETURN_IF_ERROR(StampFormerLog(stored->log(), rows));
  rocksdb::WriteBatch batch;
  AddPosition(*rows, position, &batch);
  return rows->Write(&batch, /*sync=*/true);
}

absl::Status LogReplica::Load(std::string_view content, const LogPosition& position) {
  if (catalog_ != nullptr) {
    is_left_behind_ = true;
    return absl::FailedPreconditionError(
        StrCat(store_->url(),
               waiting_.All().origin.empty()
                   ? " does not continue from this copy's position"
                   : " has commits of another server where some of this one were to go",
               ": the catalog is made anew"));
  }
  VARVE_ASSIGN_OR_RETURN(const proto::BaseFiles files, ParseBase(content, position.slot, *store_));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<WorkDirectory> work,
                         WorkDirectory::Create(directory_, kLoadingSuffix, "a copy of a store"));
  const std::string copy = StrCat(work->path(), "/", kCopy);
  VARVE_RETURN_IF_ERROR(TakeRows(files, copy));
  VARVE_RETURN_IF_ERROR(Adopt(copy, position));
  std::vector<std::string> columnar;
  for (const proto::BaseFiles::File& file : files.files()) {
    if (!IsColumnar(file.name())) {
      continue;
    }
    columnar.push_back(StrCat(directory_, "/", file.name()));
    if (const absl::Status got = Take(StrCat(copy, "/", file.name()), file.object()); !got.ok()) {
      LogWarning(StrCat(file.name(), ": ", MessageOf(got), "; the row store answers instead"));
    }
  }
  VARVE_RETURN_IF_ERROR(work->PublishEntry(kCopy));
  if (objects_ != nullptr) {
    objects_->Prepare(columnar);
  }
  is_left_behind_ = false;
  SetPosition(position);
  return absl::OkStatus();
}

absl::Status LogReplica::OpenMissing() {
  if (objects_ == nullptr) {
    return absl::OkStatus();
  }
  const std::shared_ptr<const CatalogState> state = catalog_->LatestState();
  std::vector<std::string> missing;
  for (const proto::ColumnarFileEntry& entry : state->columnar->manifest().files()) {
    if (!state->columnar->files().contains(entry.number())) {
      missing.push_back(ColumnarFilePath(directory_, entry.number()));
    }
  }
  // An entry without a commit has them opened.
  return objects_->Prepare(missing) == 0 ? absl::OkStatus() : Apply("", position());
}

absl::Status LogReplica::CheckHasRowsOf(const StoredBase& base) const {
  VARVE_ASSIGN_OR_RETURN(const proto::BaseFiles files, ParseBase(base.content, base.slot, *store_));
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, store_->List(kFilesFolder));
  for (const proto::BaseFiles::File& file : files.files()) {
    if (!IsColumnar(file.name()) && !std::ranges::binary_search(names, file.object())) {
      return absl::DataLossError(StrCat(store_->url(), " lacks ", file.object()));
    }
  }
  return absl::OkStatus();
}

void LogReplica::ForgetUploads() {
  const std::lock_guard lock(mutex_);
  for (auto& [object, kept] : kept_) kept.is_there = false;
}

absl::Status LogReplica::RemoveUnused(const std::vector<StoredBase>& bases) {
  if (bases.empty()) {
    return absl::OkStatus();
  }
  std::set<std::string> needed;
  for (const StoredBase& base : bases) {
    VARVE_ASSIGN_OR_RETURN(const proto::BaseFiles files,
                           ParseBase(base.content, base.slot, *store_));
    for (const proto::BaseFiles::File& file : files.files()) {
      needed.insert(file.object());
    }
  }
  VARVE_ASSIGN_OR_RETURN(std::vector<std::string> names, store_->List(kFilesFolder));
  // The writer of that base, and those after it, may have files for the entries since, or for a
  // base that is under way: only each of them knows.
  const uint64_t oldest = bases[bases.size() - std::min<size_t>(bases.size(), 2)].slot;
  const auto later = std::lower_bound(names.begin(), names.end(), FolderOf(oldest + 1));
  const std::string unsettled =
      later == names.begin() ? "" : std::prev(later)->substr(0, FolderOf(0).size());
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [number, object] : columnar_) {
      needed.insert(object);
    }
    // For an object that is gone, readers take another one with its bytes (columnar_objects.h).
    std::set<std::string_view> sought;
    for (const std::string& object : needed) {
      if (!std::binary_search(names.begin(), names.end(), object)) {
        sought.insert(ContentNameOf(object));
      }
    }
    std::erase_if(kept_, [&](const auto& kept) {
      return kept.second.wanted_at < oldest && !needed.contains(kept.first);
    });
    std::erase_if(names, [&](const std::string& name) {
      return needed.contains(name) || sought.contains(ContentNameOf(name)) ||
             (name.starts_with(folder_) ? kept_.contains(name) : name >= unsettled);
    });
  }
  return RunTogether(names.size(), [&](size_t i) { return store_->Delete(names[i]); });
}

}  // namespace varve
