#include "sql/transaction/unique_keys.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/change_feed.h"
#include "catalog/commit_view.h"
#include "catalog/relation_edits.h"
#include "lake/commit/index_check.h"
#include "sql/transaction/index_enforcement.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// A statement that needs more scans than this reads all keys once instead.
constexpr size_t kMostKeyLookups = 16;

using KeySet = absl::flat_hash_set<std::string>;
using KeyedRowVisitor = absl::FunctionRef<absl::Status(std::string key, std::span<const Datum> row,
                                                       const RowVersion& version)>;

// Reads what UniqueIndex::KeyOf needs.
ScanOptions ScanForKeys(const UniqueIndex& index, std::span<const Row> like) {
  std::vector<size_t> columns = index.columns();
  for (const Term& term : index.condition().terms()) columns.push_back(term.column);
  std::ranges::sort(columns);
  columns.erase(std::unique(columns.begin(), columns.end()), columns.end());
  return {.columns = std::move(columns),
          .rows = ScanRows::kRetainedVersions,
          .predicate = index.Candidates(like),
          .order = ScanOrder::kAny,
          .with_handles = true};
}

// Visits the rows of `source` that have the key of one of `like`, and maybe others; without `like`,
// all that have a key.
absl::Status ForEachKeyedRow(const auto& source, const UniqueIndex& index,
                             std::span<const Row> like, KeyedRowVisitor visit) {
  const ScanOptions options = ScanForKeys(index, like);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan,
                         source.Scan(index.relation(), options));
  std::vector<Datum> row(index.relation()->columns.num_columns());
  for (ScanBatch batch;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
    if (!has_rows) return absl::OkStatus();
    for (size_t r = 0; r < batch.num_rows(); ++r) {
      for (size_t i = 0; i < options.columns->size(); ++i) {
        row[(*options.columns)[i]] = batch.columns.column(i).at(r);
      }
      std::optional<std::string> key = index.KeyOf(row);
      if (!key.has_value()) continue;
      VARVE_RETURN_IF_ERROR(
          visit(*std::move(key), row, {.handle = batch.handles[r], .begin = batch.begins[r]}));
    }
  }
}

// Whether a scan for one key reads the versions of one handle only.
bool ContainsHandle(const UniqueIndex& index) {
  const std::vector<size_t>& handle = index.relation()->handle;
  return !handle.empty() && !index.has_several_forms() &&
         std::ranges::all_of(handle, [&](size_t column) {
           return std::ranges::count(index.columns(), column) > 0;
         });
}

absl::Status CheckPrimaryKeyHasValues(const UniqueIndex& index, std::span<const Datum> row) {
  if (index.definition().kind != UniqueIndexDefinition::Kind::kPrimaryKey) return absl::OkStatus();
  for (const size_t column : index.columns()) {
    if (!row[column].is_null()) continue;
    return NotNullViolation(index.relation()->name, index.relation()->columns.column(column).name);
  }
  return absl::OkStatus();
}

// Visits the rows with a key that commits after `since` wrote. OutOfRange: no longer known.
absl::Status ForEachRival(
    const ReadView& latest, Csn since, const UniqueIndex& index,
    absl::FunctionRef<void(std::string key, std::span<const Datum> row)> visit) {
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<ChangeReader> feed,
      Changes(latest, since, latest.csn(), {.relations = {index.relation()->id}}));
  std::vector<Datum> row(index.relation()->columns.num_columns());
  for (ChangeBatch changes;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_changes, feed->Next(&changes));
    if (!has_changes) return absl::OkStatus();
    for (size_t r = 0; r < changes.num_rows(); ++r) {
      if (changes.kinds[r] == FeedKind::kErased) continue;
      for (size_t i = 0; i < std::min(row.size(), changes.columns.num_columns()); ++i) {
        row[i] = changes.columns.column(i).at(r);
      }
      if (std::optional<std::string> key = index.KeyOf(row)) visit(*std::move(key), row);
    }
  }
}

// Those of them with one of `keys`.
absl::StatusOr<std::vector<Row>> RivalsSince(const ReadView& latest, Csn since,
                                             const UniqueIndex& index, const KeySet& keys) {
  std::vector<Row> rivals;
  VARVE_RETURN_IF_ERROR(
      ForEachRival(latest, since, index, [&](std::string key, std::span<const Datum> row) {
        if (keys.contains(key)) rivals.emplace_back(row);
      }));
  return rivals;
}

// `defined_at`: as in StoredUniqueIndex.
absl::Status CheckIndexAtCommit(const CommitView& commit, const UniqueIndex& index, Csn defined_at,
                                Csn first_base) {
  const RelationId relation = index.relation()->id;
  KeySet keys;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation, [&](const VisitedRow& row) {
    VARVE_RETURN_IF_ERROR(CheckPrimaryKeyHasValues(index, row.values()));
    const std::optional<std::string> key = index.KeyOf(row.values());
    return !key.has_value() || keys.insert(*key).second ? absl::OkStatus()
                                                        : index.Violation(row.values());
  }));
  const bool is_own_index = defined_at == 0;
  if (relation >= kFirstProvisionalRelation || commit.Empties(relation) ||
      (keys.empty() && !is_own_index)) {
    return absl::OkStatus();
  }
  const ReadView latest(commit.before(), commit.before()->last_snapshot);
  std::vector<Row> rivals;
  // The statements have checked an index that they knew against all older rows.
  if (!is_own_index && defined_at <= first_base) {
    absl::StatusOr<std::vector<Row>> found = RivalsSince(latest, first_base, index, keys);
    if (!absl::IsOutOfRange(found.status())) {
      VARVE_ASSIGN_OR_RETURN(rivals, std::move(found));
      if (rivals.empty()) return absl::OkStatus();
    }
  }
  const RowChanges::OfRelation* const changes = commit.transaction().row_changes().Find(relation);
  return ForEachKeyedRow(
      latest, index, rivals,
      [&](std::string key, std::span<const Datum> row, const RowVersion& version) {
        if (changes != nullptr && changes->Removes(version.handle, version.begin)) {
          return absl::OkStatus();
        }
        VARVE_RETURN_IF_ERROR(CheckPrimaryKeyHasValues(index, row));
        const bool is_taken =
            is_own_index ? !keys.insert(std::move(key)).second : keys.contains(key);
        return is_taken ? index.Violation(row) : absl::OkStatus();
      });
}

bool IsAffected(const CommitView& commit, const StoredUniqueIndex& index) {
  const RelationRef relation =
      commit.relations(CommitView::Side::kAfter).FindByName(index.definition.table);
  return relation != nullptr && !relation->absent &&
         (index.defined_at == 0 || commit.Changes(relation->id));
}

// A `first_base` of 0 says that no statement has checked the commit's rows.
absl::Status CheckIndexesAtCommit(const CommitView& commit, Csn first_base) {
  if (commit.before()->csn == first_base) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(std::vector<StoredUniqueIndex> indexes, ReadUniqueIndexes(commit));
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (std::optional<UniqueIndexDefinition> implicit = ImplicitIndexOf(*relation)) {
      indexes.push_back(
          {.definition = *std::move(implicit), .defined_at = std::max<Csn>(first_base, 1)});
    }
  }
  for (const StoredUniqueIndex& stored : indexes) {
    if (!IsAffected(commit, stored)) continue;
    const RelationDirectory& relations = commit.relations(CommitView::Side::kAfter);
    VARVE_ASSIGN_OR_RETURN(
        const UniqueIndex index,
        UniqueIndex::Bind(stored.definition, relations.FindByName(stored.definition.table)));
    VARVE_RETURN_IF_ERROR(CheckIndexAtCommit(commit, index, stored.defined_at, first_base));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<UniqueKeys> UniqueKeys::Of(RowTransaction* rows, const RelationRef& relation) {
  UniqueKeys keys;
  keys.rows_ = rows;
  std::vector<StoredUniqueIndex> indexes;
  if (rows->FindRelation(kDefinitionsTable) != nullptr) {
    VARVE_ASSIGN_OR_RETURN(indexes, ReadUniqueIndexes(CommitView(rows)));
  }
  if (std::optional<UniqueIndexDefinition> implicit = ImplicitIndexOf(*relation)) {
    indexes.insert(indexes.begin(), {.definition = *std::move(implicit)});
  }
  for (StoredUniqueIndex& stored : indexes) {
    if (stored.definition.table != relation->name) continue;
    VARVE_ASSIGN_OR_RETURN(UniqueIndex index,
                           UniqueIndex::Bind(std::move(stored.definition), relation));
    keys.keys_.push_back({.index = std::move(index)});
  }
  return keys;
}

std::vector<const UniqueIndex*> UniqueKeys::indexes() const {
  std::vector<const UniqueIndex*> indexes;
  indexes.reserve(keys_.size());
  for (const Keys& keys : keys_) indexes.push_back(&keys.index);
  return indexes;
}

absl::StatusOr<std::optional<UniqueKeys::Holder>> UniqueKeys::FindHolder(
    const UniqueIndex& index, std::span<const Datum> row) {
  const std::optional<std::string> key = index.KeyOf(row);
  if (!key.has_value()) return std::nullopt;
  return LookUp(&*std::ranges::find_if(keys_, [&](const Keys& k) { return &k.index == &index; }),
                *key, row);
}

absl::StatusOr<std::optional<UniqueKeys::Holder>> UniqueKeys::LookUp(Keys* keys,
                                                                     const std::string& key,
                                                                     std::span<const Datum> row) {
  const Csn base = rows_->base().csn();
  if (std::exchange(keys->base, base) != base) {
    absl::erase_if(keys->holders, [](const auto& entry) { return !entry.second.handle.empty(); });
    keys->is_complete = false;
  }
  if (!keys->is_complete && !keys->holders.contains(key)) {
    const bool reads_all = !ContainsHandle(keys->index) && ++keys->lookups > kMostKeyLookups;
    const std::vector<Row> like(reads_all ? 0 : 1, Row(row));
    VARVE_RETURN_IF_ERROR(ForEachKeyedRow(
        *rows_, keys->index, like,
        [&](std::string found, std::span<const Datum> /*row*/, const RowVersion& version) {
          keys->holders.try_emplace(std::move(found),
                                    Holder{std::string(version.handle), version.begin});
          return absl::OkStatus();
        }));
    keys->is_complete = reads_all;
  }
  const auto holder = keys->holders.find(key);
  return holder == keys->holders.end() ? std::nullopt : std::optional(holder->second);
}

absl::StatusOr<bool> UniqueKeys::IsTakenSinceBase(Keys* keys, const ReadView& latest,
                                                  const std::string& key,
                                                  std::span<const Datum> row) {
  const Csn since = std::max(std::exchange(keys->rivals_until, latest.csn()), rows_->base().csn());
  if (since < latest.csn()) {
    const absl::Status read = ForEachRival(latest, since, keys->index,
                                           [&](std::string rival, std::span<const Datum> /*row*/) {
                                             keys->rivals.insert(std::move(rival));
                                           });
    if (!absl::IsOutOfRange(read)) VARVE_RETURN_IF_ERROR(read);  // then the commit finds it
  }
  if (!keys->rivals.contains(key)) return false;
  bool is_taken = false;
  const std::vector<Row> like = {Row(row)};
  VARVE_RETURN_IF_ERROR(ForEachKeyedRow(
      latest, keys->index, like,
      [&](std::string found, std::span<const Datum> /*row*/, const RowVersion& /*version*/) {
        is_taken |= found == key;
        return absl::OkStatus();
      }));
  return is_taken;
}

absl::Status UniqueKeys::CheckRow(std::span<const Datum> row, const std::optional<Row>& old,
                                  RowLocks* locks) {
  for (Keys& keys : keys_) {
    const UniqueIndex& index = keys.index;
    const auto lock = [&](const std::string& key) {
      return locks->LockIndexKey(*index.relation(), index.definition().id, key);
    };
    VARVE_RETURN_IF_ERROR(CheckPrimaryKeyHasValues(index, row));
    const std::optional<std::string> key = index.KeyOf(row);
    const std::optional<std::string> old_key =
        old.has_value() ? index.KeyOf(old->values()) : std::nullopt;
    if (key == old_key) continue;
    if (old_key.has_value()) VARVE_RETURN_IF_ERROR(lock(*old_key).status());
    if (!key.has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_newly_locked, lock(*key));
    if (is_newly_locked) keys.newly_locked = key;
    VARVE_ASSIGN_OR_RETURN(const std::optional<Holder> holder, LookUp(&keys, *key, row));
    if (holder.has_value()) return index.Violation(row);
    const ReadView* const latest = is_newly_locked ? locks->WrittenSinceBase() : nullptr;
    if (latest == nullptr) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_taken, IsTakenSinceBase(&keys, *latest, *key, row));
    if (is_taken) return locks->LoseKey(index.Violation(row));
  }
  return absl::OkStatus();
}

void UniqueKeys::UnlockNewKeys(RowLocks* locks) {
  for (const Keys& keys : keys_) {
    if (!keys.newly_locked.has_value()) continue;
    locks->UnlockIndexKey(*keys.index.relation(), keys.index.definition().id, *keys.newly_locked);
  }
}

absl::Status UniqueKeys::LockToDelete(const RowVersion& version, RowLocks* locks) {
  if (keys_.empty()) return absl::OkStatus();
  const RelationRef& relation = keys_.front().index.relation();
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> row, rows_->Read(relation, version));
  for (const Keys& keys : keys_) {
    if (const auto key = row.has_value() ? keys.index.KeyOf(row->values()) : std::nullopt) {
      VARVE_RETURN_IF_ERROR(
          locks->LockIndexKey(*relation, keys.index.definition().id, *key).status());
    }
  }
  return absl::OkStatus();
}

absl::Status UniqueKeys::Write(std::span<const Datum> row, const RowVersion* replaced,
                               RowLocks* locks, absl::FunctionRef<absl::Status()> write) {
  if (keys_.empty()) return write();
  std::optional<Row> old;
  if (replaced != nullptr) {
    VARVE_ASSIGN_OR_RETURN(old, rows_->Read(keys_.front().index.relation(), *replaced));
  }
  for (Keys& keys : keys_) keys.newly_locked.reset();
  const absl::Status checked = CheckRow(row, old, locks);
  // As in PostgreSQL, a violation of the primary key is reported first.
  const uint64_t before = rows_->Savepoint();
  absl::Status status = write();
  status.Update(checked);
  if (!status.ok()) {
    rows_->RollbackTo(before);
    UnlockNewKeys(locks);
    return status;
  }
  for (Keys& keys : keys_) {
    if (const auto key = old.has_value() ? keys.index.KeyOf(old->values()) : std::nullopt) {
      keys.holders.erase(*key);
    }
    if (const auto key = keys.index.KeyOf(row)) keys.holders[*key] = Holder();
  }
  return absl::OkStatus();
}

absl::Status CheckExistingRows(const RowTransaction& rows, const UniqueIndex& index) {
  KeySet keys;
  return ForEachKeyedRow(
      rows, index, {}, [&](std::string key, std::span<const Datum> row, const RowVersion&) {
        VARVE_RETURN_IF_ERROR(CheckPrimaryKeyHasValues(index, row));
        if (keys.insert(std::move(key)).second) return absl::OkStatus();
        const std::string& name = index.definition().name;
        return SqlError{.state = std::string(sqlstate::kUniqueViolation),
                        .message = StrCat("could not create unique index \"", name, "\""),
                        .detail = StrCat("Key ", index.DescribeKey(row), " is duplicated."),
                        .table = index.relation()->name,
                        .constraint = name}
            .ToStatus();
      });
}

void EnforceUniqueIndexesInAllCommits() {
  check_unique_indexes = [](const CommitView& commit) { return CheckIndexesAtCommit(commit, 0); };
}

absl::Status CheckUniqueKeysAtCommit(RowTransaction* rows, Csn first_base) {
  // A table of DuckLake may get an index at any time. A user's table is rewritten for one, which
  // fails the writers that do not know of it.
  bool needs_check = std::ranges::any_of(rows->row_changes().relations(), [](const auto& entry) {
    const RelationSchema& relation = *entry.second.relation;
    return !entry.second.added.empty() &&
           (!relation.dynamic || ImplicitIndexOf(relation).has_value());
  });
  if (!needs_check && rows->FindRelation(kDefinitionsTable) != nullptr) {
    const CommitView own(rows);
    VARVE_ASSIGN_OR_RETURN(const std::vector<StoredUniqueIndex> indexes, ReadUniqueIndexes(own));
    needs_check = std::ranges::any_of(
        indexes, [&](const StoredUniqueIndex& index) { return IsAffected(own, index); });
  }
  if (needs_check) {
    rows->AddCommitCheck([first_base](const CommitView& commit) {
      return CheckIndexesAtCommit(commit, first_base);
    });
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
