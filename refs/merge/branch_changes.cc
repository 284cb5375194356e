#include "refs/merge/branch_changes.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <utility>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_state.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/access/row_delta.h"
#include "lake/option_values.h"
#include "lake/statistics/inlined_values.h"
#include "refs/ref_id.h"
#include "refs/ref_start.h"
#include "relations/ownership.h"
#include "relations/payload_codec.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

class ChangeReader {
 public:
  explicit ChangeReader(const MergeSides* sides) : sides_(*sides) {}

  absl::StatusOr<BranchChanges> Run() && {
    CompareDirectories();
    for (const Family family : {Family::kLive, Family::kEnded}) {
      const std::string prefix = OwnKey(sides_.ref->fork, family, "");
      VARVE_RETURN_IF_ERROR(ForEachWithPrefix(
          *sides_.lake, Family::kDefault, prefix,
          [&](std::string_view key, std::string_view stored) -> absl::StatusOr<bool> {
            VARVE_RETURN_IF_ERROR(
                ReadKey(family, key.substr(prefix.size()), DecodeOwnValue(stored)));
            return true;
          }));
    }
    for (auto& [id, pending] : pending_) VARVE_RETURN_IF_ERROR(Finish(std::move(pending)));
    return std::move(changes_);
  }

 private:
  struct Pending {
    ChangedRelation relation;
    bool is_altered = false;
    // By handle and begin: ending a version moves it to another key.
    std::map<std::pair<std::string, SnapshotId>, ChangedVersion> versions;
  };

  Pending& PendingOf(const RelationRef& schema) {
    const auto [entry, is_new] = pending_.try_emplace(schema->id);
    if (is_new) {
      entry->second.relation = {.schema = schema, .inlined = ParseInlinedName(schema->name)};
    }
    return entry->second;
  }

  // The branch counts relation ids on from the fork's, so the two directories can be compared.
  void CompareDirectories() {
    for (const RelationRef& now : sides_.branch.relations().relations()) {
      const RelationRef then = sides_.fork.relations().FindById(now->id);
      if (then == nullptr) {
        PendingOf(now).relation.is_created = true;
      } else if (SerializeRelation(*then) != SerializeRelation(*now)) {
        PendingOf(now).is_altered = true;
      }
    }
    for (const RelationRef& then : sides_.fork.relations().relations()) {
      if (sides_.branch.relations().FindById(then->id) == nullptr) {
        PendingOf(then).relation.is_dropped = true;
      }
    }
  }

  absl::Status ReadKey(Family family, std::string_view key, std::optional<std::string_view> value) {
    std::string_view rest = key;
    RelationId id = 0;
    GetBigEndian(&rest, &id);
    RelationRef schema = sides_.branch.relations().FindById(id);
    if (schema == nullptr) schema = sides_.fork.relations().FindById(id);
    if (schema == nullptr) return absl::OkStatus();  // an index, or created and dropped again
    const CatalogState& fork = *sides_.fork.state();
    std::string old;
    const rocksdb::Status found =
        fork.store->db().Get(fork.read_options(), fork.store->family(family), ToSlice(key), &old);
    if (!found.IsNotFound()) {
      VARVE_RETURN_IF_ERROR(FromRocksDb(found, "reading the fork of a branch"));
      VARVE_RETURN_IF_ERROR(Decode(schema, family, key, old, &ChangedVersion::before));
    }
    return value.has_value() ? Decode(schema, family, key, *value, &ChangedVersion::after)
                             : absl::OkStatus();
  }

  absl::Status Decode(const RelationRef& schema, Family family, std::string_view key,
                      std::string_view value, std::optional<Row> ChangedVersion::*side) {
    StoredVersion stored;
    if (!(family == Family::kLive ? ParseLive : ParseEnded)(key, value, &stored)) {
      return MalformedPair(*schema, key);
    }
    ChangedVersion& version =
        PendingOf(schema).versions[{std::string(stored.handle), stored.begin}];
    version.handle = stored.handle;
    version.begin = stored.begin;
    VARVE_ASSIGN_OR_RETURN(
        version.*side, DecodeRow(schema, stored.handle, {.begin = stored.begin, .end = stored.end},
                                 stored.payload));
    return absl::OkStatus();
  }

  absl::StatusOr<bool> BranchHasTable(int64_t table) const {
    VARVE_ASSIGN_OR_RETURN(const auto version, LastVersion(sides_.branch, kTable, table));
    return version.has_value();
  }

  absl::StatusOr<bool> IsOptionOfStart(const ChangedRelation& options, const Row& row) const {
    // Release 0.3 started each branch with this global option set to false.
    if (options.Text(row, "key") != kAutoCompactOption) return false;
    VARVE_ASSIGN_OR_RETURN(const auto set, LastVersionLike(sides_.branch, *options.schema, row));
    return set.has_value() && set->csn == sides_.ref->base + 1;
  }

  absl::StatusOr<bool> IsLeftOut(const ChangedRelation& relation,
                                 const ChangedVersion& version) const {
    if (version.before == version.after) return true;
    switch (relation.schema->id) {
      case kSnapshot:
      case kSnapshotChanges: return version.begin <= sides_.ref->start;
      case kMetadata: return IsOptionOfStart(relation, version.row());
      case kInlinedDataTables:
        if (version.after.has_value()) return false;
        return BranchHasTable(relation.OwnerOf(version.row()).value_or(-1));
      default: return false;
    }
  }

  absl::Status Finish(Pending pending) {
    ChangedRelation& relation = pending.relation;
    for (auto& [name, version] : pending.versions) {
      VARVE_ASSIGN_OR_RETURN(const bool is_left_out, IsLeftOut(relation, version));
      if (!is_left_out) relation.versions.push_back(std::move(version));
    }
    if (relation.is_dropped && relation.inlined.has_value()) {
      VARVE_ASSIGN_OR_RETURN(const bool stays, BranchHasTable(relation.inlined->table_id));
      relation.is_dropped = !stays;
    }
    if (!pending.is_altered && !relation.is_created && !relation.is_dropped &&
        relation.versions.empty()) {
      return absl::OkStatus();
    }
    if (pending.is_altered || !IsLakeRelation(*relation.schema) ||
        (relation.schema->dynamic && !IsInlinedRowsRelation(*relation.schema) &&
         !IsInlinedDeletesRelation(*relation.schema))) {
      changes_.foreign.push_back(relation.schema->name);
    } else {
      changes_.relations.push_back(std::move(relation));
    }
    return absl::OkStatus();
  }

  const MergeSides& sides_;
  std::map<RelationId, Pending> pending_;
  BranchChanges changes_;
};

}  // namespace

absl::StatusOr<MergeSides> MergeSides::Read(const ReadView& main, std::string_view branch,
                                            std::optional<std::string_view> id) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const Ref> ref,
                         FindRefOfKind(*main.state(), branch, /*is_tag=*/false));
  VARVE_RETURN_IF_ERROR(CheckIdOfRef(id, *ref));
  VARVE_ASSIGN_OR_RETURN(const auto fork, ReadBaseState(*main.state(), *ref));
  VARVE_ASSIGN_OR_RETURN(const auto head, ReadRefState(*main.state(), *ref));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters, ReadCounters(head, fork->last_snapshot));
  return MergeSides{.ref = ref,
                    .fork = ReadView(fork, fork->last_snapshot),
                    .branch = ReadView(head, head->last_snapshot),
                    .main = main,
                    .lake = main.state(),
                    .onto = main.last_snapshot(),
                    .start = ref->start,
                    .first_own_id = counters.next_catalog_id};
}

ReadView MergeSides::BaseOf(int64_t object) const {
  const auto found = published.find(object);
  return found == published.end() ? fork : ReadView(branch.state(), found->second);
}

std::optional<int64_t> MergeSides::IdOnMain(int64_t object) const {
  if (const auto twin = twins.find(object); twin != twins.end()) return twin->second;
  return object < first_own_id ? std::optional(object) : std::nullopt;
}

std::optional<int64_t> ChangedRelation::Int(const Row& row, std::string_view column) const {
  assert(schema->columns.Find(column).has_value());
  const Datum& value = row[*schema->columns.Find(column)];
  return value.is_null() ? std::nullopt : std::optional(value.int64_value());
}

std::string_view ChangedRelation::Text(const Row& row, std::string_view column) const {
  assert(schema->columns.Find(column).has_value());
  const Datum& value = row[*schema->columns.Find(column)];
  return value.is_null() ? std::string_view() : value.bytes();
}

std::string_view ChangedRelation::FileName(const Row& row) const {
  return FileNameOf(Text(row, "path"));
}

bool ChangedRelation::IsLive(const std::optional<Row>& row) const {
  return row.has_value() &&
         (!schema->end_column.has_value() || (*row)[*schema->end_column].is_null());
}

std::optional<int64_t> ChangedRelation::OwnerOf(const Row& row) const {
  if (inlined.has_value()) return inlined->table_id;
  const std::optional<size_t> column =
      schema->id == kNameMapping ? std::nullopt : OwnerColumnOf(*schema);
  if (!column.has_value() || row[*column].is_null()) return std::nullopt;
  return row[*column].int64_value();
}

const ChangedRelation& BranchChanges::Of(RelationId relation) const {
  static const auto& unchanged = *new ChangedRelation();
  const auto found = std::ranges::find(relations, relation,
                                       [](const ChangedRelation& one) { return one.schema->id; });
  return found == relations.end() ? unchanged : *found;
}

ChangedRelation* BranchChanges::Find(RelationId relation) {
  const auto found = std::ranges::find(relations, relation,
                                       [](const ChangedRelation& one) { return one.schema->id; });
  return found == relations.end() || found->versions.empty() ? nullptr : &*found;
}

bool ChangesPartOf(const BranchChanges& changes, int64_t object,
                   bool (*is_part)(const RelationSchema&)) {
  return std::ranges::any_of(changes.relations, [&](const ChangedRelation& relation) {
    return is_part(*relation.schema) &&
           std::ranges::any_of(relation.versions, [&](const ChangedVersion& version) {
             return relation.OwnerOf(version.row()) == object;
           });
  });
}

absl::StatusOr<BranchChanges> ReadBranchChanges(const MergeSides& sides) {
  return ChangeReader(&sides).Run();
}

absl::StatusOr<std::optional<VersionedRow>> LastVersion(const ReadView& view, RelationId relation,
                                                        std::span<const Datum> key) {
  VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> versions,
                         view.Versions(*view.relations().FindById(relation), key));
  std::erase_if(versions,
                [&](const VersionedRow& version) { return version.begin > view.snapshot(); });
  if (versions.empty()) return std::nullopt;
  return std::move(*std::ranges::max_element(versions, {}, &VersionedRow::end));
}

absl::StatusOr<std::optional<VersionedRow>> LastVersion(const ReadView& view, RelationId relation,
                                                        int64_t id) {
  const Datum key = Datum::Int64(id);
  return LastVersion(view, relation, std::span(&key, 1));
}

absl::StatusOr<std::optional<VersionedRow>> LastVersionLike(const ReadView& view,
                                                            const RelationSchema& relation,
                                                            const Row& row) {
  std::vector<Datum> key;
  key.reserve(relation.handle.size());
  for (const size_t column : relation.handle) key.push_back(row[column]);
  return LastVersion(view, relation.id, key);
}

}  // namespace varve
