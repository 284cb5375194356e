#include "lake/guard/reverse_index.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>

#include "absl/hash/hash.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/change_feed.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"

namespace varve {
namespace {

// Beyond either limit the index starts empty again.
constexpr size_t kMaxIndexEntries = 16'000'000;
constexpr Csn kMaxCommitsBehind = 100'000;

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

void ReverseIndex::Stage(const CommitView& commit, IndexEntries written) {
  staged_.reset();
  const RowChanges& rows = commit.transaction().row_changes();
  const bool only_appends = std::ranges::all_of(kIndexedRelations, [&](RelationId relation) {
    return !commit.Changes(relation) || (relation == kDataFile && !commit.Empties(relation) &&
                                         rows.Find(relation)->removed.empty());
  });
  if (!only_appends || !commit.adds_snapshot()) return;
  const RowChanges::AddedRow& snapshot = rows.Find(kSnapshot)->added.rbegin()->second;
  staged_ = {.entries = std::move(written), .snapshot_payload = snapshot.payload};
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
  if (loaded_.insert(unit).second) {
    const auto load = [&](CommitView::KeyPrefix key) {
      return commit.ForEachRow(CommitView::Side::kBefore, probe.relation, key, VersionSet::kBoth,
                               [&](const VisitedRow& row) {
                                 entries_.Apply(row.relation(), 1,
                                                [&](size_t column) { return row.Value(column); });
                                 return absl::OkStatus();
                               });
    };
    absl::Status status = IsLoadedByTable(probe.relation) ? load({probe.owner}) : load({});
    if (!status.ok()) {
      loaded_.erase(unit);
      return status;
    }
  }
  entries_.Find(probe, ids);
  return absl::OkStatus();
}

absl::Status ReverseIndex::CatchUp(const CommitView& commit) {
  const Csn csn = commit.before()->csn;
  const bool can_follow = !loaded_.empty() && csn > csn_ && csn - csn_ <= kMaxCommitsBehind &&
                          entries_.size() <= kMaxIndexEntries;
  const absl::Status status = can_follow ? ApplyChanges(commit) : absl::OutOfRangeError("");
  csn_ = csn;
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
  const ReadView view(commit.before(), commit.before()->last_snapshot);
  VARVE_ASSIGN_OR_RETURN(
      const auto feed,
      Changes(view, csn_, view.csn(),
              {.relations = {std::begin(kIndexedRelations), std::end(kIndexedRelations)},
               .with_before = true}));
  ChangeBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, feed->Next(&batch));
    if (!has_rows) return absl::OkStatus();
    const RelationSchema& relation = *batch.relation;
    for (size_t row = 0; row < batch.num_rows(); ++row) {
      const auto apply = [&](const ColumnBatch& image, int sign) {
        const auto value_at = [&](size_t column) { return image.column(column).at(row); };
        const int64_t owner = IdOrNone(value_at(IndexedColumnsOf(relation.id).owner));
        if (loaded_.contains(LoadUnit(relation.id, owner)))
          entries_.Apply(relation, sign, value_at);
      };
      const FeedKind kind = batch.kinds[row];
      if (kind == FeedKind::kRelationDropped) return absl::OutOfRangeError("");
      if (kind == FeedKind::kEnded) continue;
      if (kind != FeedKind::kInserted) apply(batch.before, -1);
      if (kind != FeedKind::kErased) apply(batch.columns, 1);
    }
  }
}

}  // namespace varve
