#include "lake/retract/doubt_record.h"

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "catalog/ref_set.h"
#include "lake/inspect/table_history.h"
#include "lake/retract/abandoned_commits.h"
#include "store/durable_file.h"
#include "store/open_stores.h"
#include "store/refs/ref_batches.h"

namespace varve {
namespace {

// Each client has at most one commit without an answer.
constexpr SnapshotId kSuspectSnapshots = 256;

std::string DoubtRecordPath(const Catalog& catalog) {
  const Catalog& main = MainOf(catalog);
  return StrCat(main.path(), "/", DoubtRecordName(catalog.LatestState()->ref.get()));
}

DoubtRecord ParseDoubtRecord(std::istream&& text) {
  DoubtRecord record;
  std::string word;
  for (SnapshotId snapshot = 0; text >> word >> snapshot;) {
    if (word == "doubt") record.in_doubt.insert(snapshot);
    if (word == "settled") record.settled_up_to = snapshot;
  }
  return record;
}

std::string TextOfDoubtRecord(const DoubtRecord& record) {
  std::string text;
  for (const SnapshotId snapshot : record.in_doubt) StrAppend(&text, "doubt ", snapshot, "\n");
  StrAppend(&text, "settled ", record.settled_up_to, "\n");  // last: a torn file settles nothing
  return text;
}

std::set<std::string> DoubtRecordNamesOf(const CatalogState& main) {
  std::set<std::string> names = {DoubtRecordName(nullptr)};
  for (const auto& [name, ref] : *main.refs) names.insert(DoubtRecordName(ref.get()));
  return names;
}

}  // namespace

// No other ref has had the same fork.
std::string DoubtRecordName(const Ref* ref) {
  return ref == nullptr ? std::string(kDoubtRecordFile) : StrCat(kDoubtRecordFile, "-", ref->fork);
}

DoubtRecord ReadDoubtRecord(const Catalog& catalog) {
  return ParseDoubtRecord(std::ifstream(DoubtRecordPath(catalog)));
}

absl::Status WriteDoubtRecord(const Catalog& catalog, const DoubtRecord& record, bool syncs) {
  const std::string text = TextOfDoubtRecord(record);
  const std::string path = DoubtRecordPath(catalog);
  VARVE_RETURN_IF_ERROR(CheckStoreIsInPlace(path));
  if (syncs) return WriteDurableFile(path, text);
  const std::string next = path + ".next";
  const bool is_written = static_cast<bool>((std::ofstream(next) << text).flush());
  return is_written && std::rename(next.c_str(), path.c_str()) == 0
             ? absl::OkStatus()
             : absl::ErrnoToStatus(errno, StrCat("cannot write ", path));
}

void RemoveRecordsOfDroppedBranches(const Catalog& main) {
  assert(main.main() == nullptr);
  if (!CheckStoreIsInPlace(main.path()).ok()) return;
  const std::set<std::string> kept = DoubtRecordNamesOf(*main.LatestState());
  std::error_code ignored;  // a record that stays does no harm
  for (std::filesystem::directory_iterator entry(main.path(), ignored), end; entry != end;
       entry.increment(ignored)) {
    const std::string name = entry->path().filename().string();
    if (name.starts_with(StrCat(kDoubtRecordFile, "-")) && !kept.contains(name)) {
      std::filesystem::remove(entry->path(), ignored);
    }
  }
}

absl::Status ReplicateDoubtRecords(Catalog* main,
                                   const std::map<std::string, DoubtRecord>& records) {
  assert(main->main() == nullptr);
  const auto put = [&](Commit& commit) {
    const std::set<std::string> kept = DoubtRecordNamesOf(commit.base());
    for (const auto& [name, record] : records) {
      if (kept.contains(name)) commit.PutDefault(name, TextOfDoubtRecord(record));
    }
    return ForEachWithPrefix(
        commit.base(), Family::kDefault, kDoubtRecordFile,
        [&](std::string_view key, std::string_view /*text*/) -> absl::StatusOr<bool> {
          if (!kept.contains(std::string(key))) commit.PutDefault(std::string(key), std::nullopt);
          return true;
        });
  };
  return main->Commit({.prepare = put, .leads_group = true});
}

absl::StatusOr<DoubtRecord> ReadReplicatedDoubtRecord(const Catalog& catalog) {
  const Catalog& main = MainOf(catalog);
  VARVE_ASSIGN_OR_RETURN(
      const std::optional<std::string> text,
      main.LatestState()->GetDefault(DoubtRecordName(catalog.LatestState()->ref.get())));
  return ParseDoubtRecord(std::istringstream(text.value_or("")));
}

bool MayBeUnanswered(const ReadView& view, const DoubtRecord& record, SnapshotId snapshot) {
  // A writer that lived on for longer has seen the connection break.
  constexpr absl::Duration kLastMoments = absl::Minutes(1);
  if (record.in_doubt.contains(snapshot)) return true;
  const auto time_of = [&](SnapshotId id) {
    return TimeOf(ReadView(view.state(), id)).value_or(std::nullopt);
  };
  const std::optional<absl::Time> made = time_of(snapshot);
  const std::optional<absl::Time> last = time_of(view.last_snapshot());
  return !record.IsSettled(snapshot) && made.has_value() && last.has_value() &&
         *last - *made < kLastMoments;
}

absl::StatusOr<std::set<SnapshotId>> SuspectSnapshots(const ReadView& view,
                                                      const DoubtRecord& record) {
  const SnapshotId last = view.last_snapshot();
  SnapshotId first = last - std::min(last, kSuspectSnapshots);
  if (const auto& ref = view.state()->ref; ref != nullptr) {
    // The commits up to the fork are main's.
    if (last <= ref->start) return std::set<SnapshotId>();
    first = std::max(first, ref->start + 1);
  }
  VARVE_ASSIGN_OR_RETURN(std::set<SnapshotId> snapshots, SnapshotsWithClientFiles(view, first));
  snapshots.insert(record.in_doubt.upper_bound(0), record.in_doubt.upper_bound(last));
  return snapshots;
}

absl::StatusOr<std::set<SnapshotId>> FindUnansweredSnapshots(const Catalog& catalog,
                                                             DoubtRecord record) {
  const ReadView view = catalog.Current();
  if (record.in_doubt.empty() && record.settled_up_to >= view.last_snapshot()) {
    return std::set<SnapshotId>();
  }
  VARVE_ASSIGN_OR_RETURN(const DoubtRecord replicated, ReadReplicatedDoubtRecord(catalog));
  // Of the commits that this server has not seen as the writer, its predecessor knows more.
  record.in_doubt.insert(replicated.in_doubt.upper_bound(record.settled_up_to),
                         replicated.in_doubt.end());
  VARVE_ASSIGN_OR_RETURN(std::set<SnapshotId> snapshots, SuspectSnapshots(view, record));
  std::erase_if(snapshots, [&](SnapshotId snapshot) {
    return replicated.IsSettled(snapshot) || !MayBeUnanswered(view, record, snapshot);
  });
  return snapshots;
}

}  // namespace varve
