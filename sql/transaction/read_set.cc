#include "sql/transaction/read_set.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/change_feed.h"
#include "interchange/tables/source.h"

namespace varve::sql {
namespace {

// With more scans, the whole relation counts as read.
constexpr size_t kMostPredicates = 256;

absl::Status ReadWriteConflict() {
  return absl::AbortedError(
      "could not serialize access due to read/write dependencies among transactions");
}

bool AnyPredicateMatches(std::span<const Predicate> predicates, const ColumnBatch& rows,
                         size_t row) {
  return std::ranges::any_of(predicates, [&](const Predicate& predicate) {
    return predicate.Matches([&](size_t column) { return rows.column(column).at(row); });
  });
}

bool ChangesWhatWasRead(const ChangeBatch& changes, std::span<const Predicate> predicates) {
  for (size_t i = 0; i < changes.num_rows(); ++i) {
    const FeedKind kind = changes.kinds[i];
    if (kind == FeedKind::kRelationDropped ||
        (kind != FeedKind::kErased && AnyPredicateMatches(predicates, changes.columns, i)) ||
        (kind != FeedKind::kInserted && AnyPredicateMatches(predicates, changes.before, i))) {
      return true;
    }
  }
  return false;
}

}  // namespace

void ReadSet::Add(const RelationSchema& relation, const ScanOptions& scan) {
  // As in PostgreSQL, definitions and the numbers of sequences are outside the serial order.
  if (relation.name == kDefinitionsTable) return;
  const std::lock_guard lock(mutex_);
  AddPredicate(relation.id, scan.predicate);
  if (relation.versioning == Versioning::kViaParent && scan.rows == ScanRows::kVisible) {
    AddPredicate(relation.parent, Predicate());
  }
}

void ReadSet::AddPredicate(RelationId relation, const Predicate& predicate) {
  std::vector<Predicate>& known = predicates_[relation];
  if (!known.empty() && known.front().empty()) return;
  if (predicate.empty() || known.size() == kMostPredicates) {
    known.assign(1, Predicate());
  } else {
    known.push_back(predicate);
  }
}

void ReadSet::AddWholeLake() {
  const std::lock_guard lock(mutex_);
  has_whole_lake_ = true;
}

bool ReadSet::empty() const {
  const std::lock_guard lock(mutex_);
  return predicates_.empty() && !has_whole_lake_;
}

absl::Status ReadSet::CheckUnchanged(Csn base,
                                     const std::shared_ptr<const CatalogState>& latest) const {
  if (latest->csn <= base || empty()) return absl::OkStatus();
  const std::lock_guard lock(mutex_);
  ChangeFeedOptions options{.with_before = true};
  for (const auto& [relation, predicates] : predicates_) {
    if (!has_whole_lake_) options.relations.push_back(relation);
  }
  const absl::StatusOr<std::unique_ptr<ChangeReader>> feed =
      Changes(ReadView(latest, latest->last_snapshot), base, latest->csn, std::move(options));
  if (absl::IsOutOfRange(feed.status())) return ReadWriteConflict();  // it is no longer known
  VARVE_RETURN_IF_ERROR(feed.status());
  for (ChangeBatch changes;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_changes, (*feed)->Next(&changes));
    if (!has_changes) return absl::OkStatus();
    if (has_whole_lake_ ? changes.relation->name != kDefinitionsTable
                        : ChangesWhatWasRead(changes, predicates_.at(changes.relation->id))) {
      return ReadWriteConflict();
    }
  }
}

}  // namespace varve::sql
