#include "catalog/lineage.h"

#include <fcntl.h>
#include <rocksdb/write_batch.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cassert>
#include <filesystem>
#include <optional>
#include <string_view>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Key of the `default` family.
constexpr std::string_view kLineageKey = "lineage";

struct CatalogHome {
  std::string name;
  int64_t born = 0;  // microseconds since 1970; 0: unknown
};

// Not the device, whose number may change with a mount.
absl::StatusOr<CatalogHome> HomeOfDirectory(const RowStore& store) {
  const std::string rows = StrCat(store.path(), "/", kRowsDirectory);
  struct statx facts {};
  if (::statx(AT_FDCWD, rows.c_str(), 0, STATX_INO | STATX_BTIME, &facts) != 0) {
    return absl::ErrnoToStatus(errno, StrCat("cannot examine ", rows));
  }
  const int64_t seconds = facts.stx_btime.tv_sec;
  const int64_t nanoseconds = facts.stx_btime.tv_nsec;
  if ((facts.stx_mask & STATX_BTIME) == 0 || seconds <= 0) {
    return CatalogHome{.name = StrCat("inode ", facts.stx_ino)};
  }
  return CatalogHome{.name = StrCat("directory ", seconds, ".", nanoseconds),
                     .born = seconds * 1'000'000 + nanoseconds / 1'000};
}

CatalogHome HomeOfLog(std::string url) {
  constexpr std::string_view kOnDisk = "file://";
  if (url.starts_with(kOnDisk)) {
    std::error_code error;
    const auto path = std::filesystem::weakly_canonical(url.substr(kOnDisk.size()), error);
    if (!error) url = StrCat(kOnDisk, path.string());
  }
  while (url.ends_with('/')) url.pop_back();
  return {.name = std::move(url)};
}

absl::StatusOr<std::optional<proto::Lineage>> StoredLineage(const StoreSnapshot& rows) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> value, rows.GetDefault(kLineageKey));
  if (!value.has_value()) return std::nullopt;
  proto::Lineage lineage;
  if (lineage.ParseFromString(*value)) return lineage;
  return absl::DataLossError(StrCat("catalog ", rows.store->path(), ": its lineage is corrupt"));
}

proto::Lineage NewLineage(const std::string& home) {
  proto::Lineage lineage;
  lineage.set_id(RandomUuid());
  lineage.set_home(home);
  lineage.set_created(absl::ToUnixMicros(absl::Now()));
  return lineage;
}

struct LastSnapshot {
  int64_t time = 0;
  int64_t next_file_id = 0;
};

// nullopt: there is no lake.
absl::StatusOr<std::optional<LastSnapshot>> ReadLastSnapshot(
    const std::shared_ptr<const CatalogState>& state) {
  if (!CheckHasLake(*state).ok()) return std::nullopt;
  const RelationRef snapshots = state->directory->FindById(kSnapshot);
  const std::array key = {Datum::Int64(static_cast<int64_t>(state->last_snapshot))};
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row,
                         ReadView(state, state->last_snapshot).Get(*snapshots, key));
  const auto number = [&](std::string_view column) {
    const Datum value = row.has_value() ? row->values[*snapshots->columns.Find(column)] : Datum();
    return value.is_null() ? 0 : value.int64_value();
  };
  return LastSnapshot{.time = number("snapshot_time"), .next_file_id = number("next_file_id")};
}

proto::Lineage LineageOfHeir(const std::string& home, const LastSnapshot& last, bool is_import) {
  proto::Lineage lineage = NewLineage(home);
  lineage.set_inherited_until(std::max(lineage.created(), last.time));
  // A server of release 0.5 on the same log takes these two values to mean that no file is its own.
  lineage.set_first_own_file(last.next_file_id);
  lineage.set_newest_inherited_name(INT64_MAX);
  lineage.set_awaits_adoption(true);
  lineage.set_is_import(is_import);
  return lineage;
}

struct JudgedLineage {
  proto::Lineage lineage;
  bool is_stored = false;
};

absl::StatusOr<JudgedLineage> JudgeLineage(const std::shared_ptr<const CatalogState>& state,
                                           const CatalogHome& home) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::Lineage> stored, StoredLineage(*state));
  if (stored.has_value() && stored->home() == home.name) return JudgedLineage{*stored, true};
  VARVE_ASSIGN_OR_RETURN(const std::optional<LastSnapshot> last, ReadLastSnapshot(state));
  const bool is_import = stored.has_value() && stored->home().empty() && stored->is_import();
  // A dump may bring its snapshots last.
  if (!last.has_value())
    return JudgedLineage{is_import ? *stored : NewLineage(home.name), is_import};
  // A catalog of an earlier release is at home where it has made a snapshot.
  if (!stored.has_value() && (last->time >= home.born || last->next_file_id == 0)) {
    VARVE_ASSIGN_OR_RETURN(const auto uuid, state->GetDefault(kUuidKey));
    proto::Lineage lineage;
    lineage.set_id(StrCat(uuid.value_or(""), " at ", home.name));  // the same on every server
    lineage.set_home(home.name);
    return JudgedLineage{lineage};
  }
  return JudgedLineage{LineageOfHeir(home.name, *last, is_import)};
}

absl::StatusOr<CatalogHome> HomeOfCatalog(const Catalog& main, const CatalogState& state) {
  if (std::string url = main.commit_log().url(); !url.empty()) return HomeOfLog(std::move(url));
  VARVE_ASSIGN_OR_RETURN(const auto position, state.GetDefault(kLogPositionKey));
  if (!position.has_value() || !state.store->read_only()) return HomeOfDirectory(*state.store);
  // Only the server of this directory knows which log it follows.
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::Lineage> stored, StoredLineage(state));
  return CatalogHome{.name = stored.value_or(proto::Lineage()).home()};
}

absl::StatusOr<JudgedLineage> JudgeLineage(const Catalog& main,
                                           const std::shared_ptr<const CatalogState>& state) {
  VARVE_ASSIGN_OR_RETURN(const CatalogHome home, HomeOfCatalog(main, *state));
  return JudgeLineage(state, home);
}

absl::Status WriteLineage(const proto::Lineage& lineage, RowStore* store) {
  assert(!store->read_only());
  rocksdb::WriteBatch batch;
  VARVE_RETURN_IF_ERROR(FromRocksDb(
      batch.Put(store->family(Family::kDefault), kLineageKey, lineage.SerializeAsString()),
      "recording the catalog's lineage"));
  return store->Write(&batch, /*sync=*/true);
}

}  // namespace

absl::StatusOr<proto::Lineage> ReadLineage(const Catalog& catalog) {
  const Catalog& main = MainOf(catalog);
  VARVE_ASSIGN_OR_RETURN(JudgedLineage judged, JudgeLineage(main, main.LatestState()));
  return std::move(judged.lineage);
}

absl::StatusOr<proto::Lineage> SaveLineage(Catalog* main) {
  assert(main->main() == nullptr);
  VARVE_ASSIGN_OR_RETURN(JudgedLineage judged, JudgeLineage(*main, main->LatestState()));
  if (judged.is_stored) return std::move(judged.lineage);
  const auto save = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(judged, JudgeLineage(*main, commit.base_state()));
    PutLineage(judged.lineage, &commit);
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(main->Commit({.prepare = save, .leads_group = true}));
  return std::move(judged.lineage);
}

void InheritByImport(Commit* commit) {
  proto::Lineage lineage;
  lineage.set_is_import(true);
  PutLineage(lineage, commit);
}

void PutLineage(const proto::Lineage& lineage, Commit* commit) {
  commit->PutDefault(std::string(kLineageKey), lineage.SerializeAsString());
}

absl::Status StampLineage(CatalogOrigin origin, RowStore* store) {
  proto::Lineage lineage;
  lineage.set_is_import(origin == CatalogOrigin::kImport);
  if (origin == CatalogOrigin::kNewLake) {
    VARVE_ASSIGN_OR_RETURN(const CatalogHome home, HomeOfDirectory(*store));
    lineage = NewLineage(home.name);
  }
  return WriteLineage(lineage, store);
}

absl::StatusOr<bool> IsFreshCopy(const std::shared_ptr<RowStore>& store) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::Lineage> stored,
                         StoredLineage(TakeSnapshot(store)));
  return stored.has_value() && stored->home().empty();
}

absl::Status StampFormerLog(const std::string& url, const std::shared_ptr<RowStore>& store) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const CatalogState> state, ReadState(store));
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::Lineage> stored, StoredLineage(*state));
  if (stored.has_value()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const JudgedLineage there, JudgeLineage(state, HomeOfLog(url)));
  return WriteLineage(there.lineage, store.get());
}

absl::Status SettleLineage(const std::shared_ptr<RowStore>& store, const std::string& log_url) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const CatalogState> state, ReadState(store));
  VARVE_ASSIGN_OR_RETURN(const CatalogHome directory, HomeOfDirectory(*store));
  VARVE_ASSIGN_OR_RETURN(JudgedLineage judged, JudgeLineage(state, directory));
  if (!log_url.empty()) {
    // An earlier attempt to begin the log may have come this far.
    const CatalogHome log = HomeOfLog(log_url);
    VARVE_ASSIGN_OR_RETURN(const JudgedLineage in_log, JudgeLineage(state, log));
    judged.is_stored = in_log.is_stored;
    judged.lineage.set_home(log.name);
  }
  return judged.is_stored ? absl::OkStatus() : WriteLineage(judged.lineage, store.get());
}

}  // namespace varve
