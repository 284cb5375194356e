#include "lake/guard/reverse_index.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <chrono>
#include <iterator>
#include <limits>

#include "absl/hash/hash.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/change_feed.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"
#include "mvcc/retention.h"
#include "tiers/scan_request.h"

namespace varve {
namespace {

// Beyond any of these limits the index starts empty again.
constexpr size_t kMaxIndexEntries = 16'000'000;
constexpr size_t kMaxRowsBehind = 100'000;
constexpr Csn kMaxCommitsBehind = 100'000;
// So many files are read at once, and so many scans take about as long as reading all.
constexpr uint64_t kFewIndexedFiles = 4'096;
constexpr int kMostScansPerCommit = 16;

constexpr RelationId kIndexedRelations[] = {kSchema,     kTable,         kView,  kDataFile,
                                            kDeleteFile, kPartitionInfo, kMacro, kSortInfo};

struct IndexedColumns {
  size_t owner = 0;
  std::optional<size_t> term;
};

const IndexedColumns& IndexedColumnsOf(RelationId relation) {
  static const auto all = [] {
    std::array<IndexedColumns, kViewColumnTag + 1> columns;
    const auto add = [&](RelationId id, std::string_view owner, std::string_view term) {
      const Schema& schema = BuiltinRelationById(id)->columns;
      columns[id] = {.owner = *schema.Find(owner), .term = schema.Find(term)};
    };
    add(kDataFile, "table_id", "path");
    add(kDeleteFile, "table_id", "data_file_id");
    add(kPartitionInfo, "table_id", "");
    add(kSortInfo, "table_id", "");
    for (const NamedRelation& named : kNamedRelations) {
      add(named.relation, named.schema_column, named.name_column);
    }
    return columns;
  }();
  return all[relation];
}

int64_t IdOrNone(const Datum& value) {
  return value.is_null() ? -1 : value.int64_value();
}

uint64_t HashOfTerm(RelationId relation, const Datum& term) {
  if (term.is_null()) return 0;
  if (relation == kDeleteFile) return static_cast<uint64_t>(term.int64_value());
  return relation == kDataFile ? absl::HashOf(term.bytes())
                               : absl::HashOf(AsciiStrToLower(term.bytes()));
}

bool IsLoadedByTable(RelationId relation) {
  return relation == kDataFile || relation == kDeleteFile;
}

std::pair<RelationId, int64_t> LoadUnit(RelationId relation, int64_t owner) {
  return {relation, IsLoadedByTable(relation) ? owner : -1};
}

// The entries of the rows that match, by the fastest scan. Of the relations that are read whole,
// the probe's owner does not count. Rows that no snapshot shows may be missing.
absl::StatusOr<IndexEntries> ReadEntries(const std::shared_ptr<const CatalogState>& state,
                                         const IndexProbe& probe,
                                         std::optional<uint64_t> limit = std::nullopt) {
  IndexEntries entries;
  const RelationRef relation = state->directory->FindById(probe.relation);
  const IndexedColumns& indexed = IndexedColumnsOf(probe.relation);
  std::vector<size_t> columns = {indexed.owner, relation->handle.back()};
  if (indexed.term.has_value()) columns.push_back(*indexed.term);
  ScanOptions options{.columns = columns,
                      .rows = ScanRows::kAllVersions,
                      .limit = limit,
                      .order = ScanOrder::kAny,
                      .with_intervals = false};
  if (IsLoadedByTable(probe.relation)) {
    options.rows = ScanRows::kRetainedVersions;
    options.key_prefix = {Datum::Int64(probe.owner)};
  }
  if (probe.term.has_value() && !probe.term->is_null()) {
    options.predicate = Predicate({Term{.column = columns.back(),
                                        .op = Comparison::kEqual,
                                        .constants = Row(std::span(&*probe.term, 1))}});
  }
  const ReadView view(state, state->last_snapshot);
  VARVE_ASSIGN_OR_RETURN(ScanRequest request,
                         ResolveScan(relation, std::move(options), view.snapshot()));
  if (request.options.rows == ScanRows::kRetainedVersions) {
    request.retained = std::make_shared<const RetainedSnapshots>(RetainedSnapshots::All());
  }
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan, view.Scan(std::move(request)));
  for (ScanBatch batch;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
    if (!has_rows) return entries;
    for (size_t row = 0; row < batch.num_rows(); ++row) {
      entries.Apply(*relation, 1, [&](size_t column) {
        return batch.columns.column(std::ranges::find(columns, column) - columns.begin()).at(row);
      });
    }
  }
}

// Applies the commits after `from` to the entries of `units`. OutOfRange: the feed cannot tell.
absl::Status FollowChanges(const CommitView& commit, Csn from,
                           const absl::flat_hash_set<std::pair<RelationId, int64_t>>& units,
                           IndexEntries* entries) {
  if (commit.before()->csn < from || commit.before()->csn - from > kMaxCommitsBehind) {
    return absl::OutOfRangeError("");
  }
  size_t followed = 0;
  const ReadView view(commit.before(), commit.before()->last_snapshot);
  VARVE_ASSIGN_OR_RETURN(
      const auto feed,
      Changes(view, from, view.csn(),
              {.relations = {std::begin(kIndexedRelations), std::end(kIndexedRelations)},
               .with_before = true,
               .with_ranges = false}));
  ChangeBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, feed->Next(&batch));
    if (!has_rows) return absl::OkStatus();
    followed += batch.num_rows();
    if (followed > kMaxRowsBehind) return absl::OutOfRangeError("");
    const RelationSchema& relation = *batch.relation;
    for (size_t row = 0; row < batch.num_rows(); ++row) {
      const auto apply = [&](const ColumnBatch& image, int sign) {
        const auto value_at = [&](size_t column) { return image.column(column).at(row); };
        const int64_t owner = IdOrNone(value_at(IndexedColumnsOf(relation.id).owner));
        if (units.contains(LoadUnit(relation.id, owner))) entries->Apply(relation, sign, value_at);
      };
      const FeedKind kind = batch.kinds[row];
      if (kind == FeedKind::kRelationDropped) return absl::OutOfRangeError("");
      if (kind == FeedKind::kEnded) continue;
      if (kind != FeedKind::kInserted) apply(batch.before, -1);
      if (kind != FeedKind::kErased) apply(batch.columns, 1);
    }
  }
}

}  // namespace

void IndexEntries::Apply(const RelationSchema& relation, int sign,
                         absl::FunctionRef<Datum(size_t)> value_at) {
  const IndexedColumns& columns = IndexedColumnsOf(relation.id);
  Terms& terms = by_owner_[{relation.id, IdOrNone(value_at(columns.owner))}];
  const std::pair entry(HashOfTerm(relation.id, columns.term ? value_at(*columns.term) : Datum()),
                        IdOrNone(value_at(relation.handle.back())));
  if (sign > 0) {
    terms.insert(entry);
    ++size_;
  } else if (const auto found = terms.find(entry); found != terms.end()) {
    terms.erase(found);
    --size_;
  }
}

void IndexEntries::Find(const IndexProbe& probe, std::vector<int64_t>* ids) const {
  const auto found = by_owner_.find({probe.relation, probe.owner});
  if (found == by_owner_.end()) return;
  const uint64_t hash = HashOfTerm(probe.relation, probe.term.value_or(Datum()));
  const Terms& terms = found->second;
  for (auto entry = terms.lower_bound({hash, std::numeric_limits<int64_t>::min()});
       entry != terms.end() && (!probe.term.has_value() || entry->first == hash); ++entry) {
    ids->push_back(entry->second);
  }
}

void IndexEntries::Merge(const IndexEntries& other,
                         const absl::flat_hash_set<std::pair<RelationId, int64_t>>& wanted) {
  for (const auto& [owner, terms] : other.by_owner_) {
    if (!wanted.contains(owner)) continue;
    by_owner_[owner].insert(terms.begin(), terms.end());
    size_ += terms.size();
  }
}

void IndexEntries::Adopt(IndexEntries other) {
  size_ += other.size_;
  by_owner_.merge(other.by_owner_);
  assert(other.by_owner_.empty());
}

void ReverseIndex::Stage(const CommitView& commit, IndexEntries written) {
  staged_.reset();
  const RowChanges& rows = commit.transaction().row_changes();
  const bool only_appends = std::ranges::all_of(kIndexedRelations, [&](RelationId relation) {
    return !commit.Changes(relation) || (relation == kDataFile && !commit.Empties(relation) &&
                                         rows.Find(relation)->removed.empty());
  });
  if (!only_appends || !commit.adds_snapshot()) return;
  const RowChanges::AddedRow& snapshot = rows.Find(kSnapshot)->added.rbegin()->second;
  staged_ = {.entries = std::move(written), .snapshot_payload = std::string(snapshot.payload)};
}

absl::StatusOr<bool> ReverseIndex::WasCommitted(const CommitView& commit,
                                                const Staged& staged) const {
  const CatalogState& state = *commit.before();
  if (state.csn != csn_ + 1) return false;
  return commit.AnyRow(
      CommitView::Side::kBefore, kSnapshot, {static_cast<int64_t>(state.last_snapshot)},
      VersionSet::kLive, [&](const VisitedRow& row) {
        return row.version().csn == state.csn && row.version().payload == staged.snapshot_payload;
      });
}

absl::Status ReverseIndex::Find(const CommitView& commit, const IndexProbe& probe,
                                std::vector<int64_t>* ids) {
  if (csn_ != commit.before()->csn) VARVE_RETURN_IF_ERROR(CatchUp(commit));
  const auto unit = LoadUnit(probe.relation, probe.owner);
  VARVE_ASSIGN_OR_RETURN(const bool is_loaded, TryLoad(commit, unit));
  if (is_loaded) {
    entries_.Find(probe, ids);
    return absl::OkStatus();
  }
  ++scans_;
  VARVE_ASSIGN_OR_RETURN(const IndexEntries matching, ReadEntries(commit.before(), probe));
  matching.Find(probe, ids);
  return absl::OkStatus();
}

absl::StatusOr<bool> ReverseIndex::TryLoad(const CommitView& commit, Unit unit) {
  const bool waits = !IsLoadedByTable(unit.first) || scans_ >= kMostScansPerCommit;
  if (loading_.has_value() &&
      ((waits && loading_->unit == unit) ||
       loading_->entries.wait_for(std::chrono::seconds(0)) == std::future_status::ready)) {
    FinishLoading(commit);
  }
  if (loaded_.contains(unit)) return true;
  const IndexProbe all{.relation = unit.first, .owner = unit.second};
  if (!waits && large_.contains(unit)) {
    if (loading_.has_value()) return false;
    auto read = [state = commit.before(), all]() mutable {
      absl::StatusOr<IndexEntries> entries = ReadEntries(std::exchange(state, nullptr), all);
      return entries.ok() ? std::optional(*std::move(entries)) : std::nullopt;
    };
    loading_ = {unit, csn_, std::async(std::launch::async, std::move(read))};
    return false;
  }
  const auto limit = waits ? std::nullopt : std::optional(kFewIndexedFiles);
  VARVE_ASSIGN_OR_RETURN(IndexEntries entries, ReadEntries(commit.before(), all, limit));
  const bool is_whole = entries.size() != limit;
  if (is_whole) entries_.Adopt(std::move(entries));
  (is_whole ? loaded_ : large_).insert(unit);
  return is_whole;
}

// After an error the files are read again, by a scan that reports it.
void ReverseIndex::FinishLoading(const CommitView& commit) {
  assert(loading_.has_value() && !loaded_.contains(loading_->unit));
  std::optional<IndexEntries> entries = loading_->entries.get();
  if (entries.has_value() &&
      FollowChanges(commit, loading_->csn, {loading_->unit}, &*entries).ok()) {
    entries_.Adopt(*std::move(entries));
    loaded_.insert(loading_->unit);
  }
  loading_.reset();
}

absl::Status ReverseIndex::CatchUp(const CommitView& commit) {
  const Csn csn = commit.before()->csn;
  const bool can_follow = !loaded_.empty() && entries_.size() <= kMaxIndexEntries;
  const absl::Status status = can_follow ? ApplyChanges(commit) : absl::OutOfRangeError("");
  csn_ = csn;
  scans_ = 0;
  staged_.reset();
  if (!status.ok()) {
    entries_ = IndexEntries();
    loaded_.clear();
  }
  return absl::IsOutOfRange(status) ? absl::OkStatus() : status;
}

absl::Status ReverseIndex::ApplyChanges(const CommitView& commit) {
  if (staged_.has_value() && WasCommitted(commit, *staged_).value_or(false)) {
    entries_.Merge(staged_->entries, loaded_);
    return absl::OkStatus();
  }
  return FollowChanges(commit, csn_, loaded_, &entries_);
}

}  // namespace varve
