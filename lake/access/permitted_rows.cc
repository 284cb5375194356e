#include "lake/access/permitted_rows.h"

#include <algorithm>
#include <limits>
#include <span>
#include <string>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made_value.h"
#include "lake/access/object_rights_cache.h"
#include "lake/access/row_delta.h"
#include "lake/protect/keeper_rows.h"
#include "relations/inlined_names.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

bool MayReadContents(const ObjectRights& objects, int64_t table) {
  return (objects.Of(table) & privilege::kSelect) != 0 || objects.IsUnused(table);
}

// The orphan query reads these, and a user's own query that does looks the same.
constexpr std::string_view kKeeperScan =
    "file cleanup, or the paths of delete files without their begin_snapshot or end_snapshot";

// A ref's keeper rows name the files of main and of other refs. Without them, the client would
// delete these as orphans.
absl::Status CheckMaySeeKeeperRows(const LakeRights& rights, const RelationSchema& relation,
                                   const ScanOptions& options) {
  if (!rights.is_confined_to_ref || relation.id != kDeleteFile ||
      !ShowsKeeperRows(relation, options)) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(
      StrCat("permission denied for ", kKeeperScan,
             ": on a branch or tag, this needs SELECT on all of main"));
}

// Decides on the rows of one relation.
class RowPolicy {
 public:
  RowPolicy(RelationRef relation, std::shared_ptr<const ObjectRights> objects)
      : relation_(std::move(relation)),
        objects_(std::move(objects)),
        inlined_(ParseInlinedName(relation_->name)),
        owner_(relation_->dynamic ? std::nullopt : OwnerColumnOf(*relation_)) {}

  // The columns that Apply reads.
  std::vector<size_t> Columns() const {
    if (relation_->id == kSnapshotChanges || relation_->id == kInlinedDataTables) {
      return AllColumns(*relation_);
    }
    return owner_.has_value() ? std::vector<size_t>{*owner_} : std::vector<size_t>();
  }

  bool Masks(size_t column) const {
    return relation_->id == kSnapshotChanges && column != relation_->begin_column;
  }

  // Refuses a scan that asks for the contents of a table without SELECT, or for a hidden table by
  // its id. A client that knows the table from before a REVOKE would take it for empty.
  absl::Status CheckScan(const ScanOptions& options) const {
    if (inlined_.has_value()) return CheckContents(inlined_->table_id);
    const bool asks_for_table = relation_->id == kTable;
    if (!asks_for_table && !HoldsTableContents(*relation_)) return absl::OkStatus();
    for (const Term& term : options.predicate.terms()) {
      if (term.column != owner_ || (term.op != Comparison::kEqual && term.op != Comparison::kIn)) {
        continue;
      }
      for (const Datum& table : term.constants.values()) {
        if (table.is_null() || (asks_for_table && objects_->Shows(table.int64_value()))) continue;
        VARVE_RETURN_IF_ERROR(CheckContents(table.int64_value()));
      }
    }
    return absl::OkStatus();
  }

  // Whether the scan asks for one table, all of whose rows are shown as they are.
  bool ShowsAllOf(const ScanOptions& options) const {
    if (relation_->dynamic)
      return inlined_.has_value() && MayReadContents(*objects_, inlined_->table_id);
    if (relation_->id == kSnapshotChanges || relation_->id == kNameMapping) return false;
    return std::ranges::any_of(options.predicate.terms(), [&](const Term& term) {
      return term.column == owner_ && term.op == Comparison::kEqual &&
             !term.constants[0].is_null() &&
             MayReadContents(*objects_, term.constants[0].int64_value());
    });
  }

  // Whether the row is shown. Masked values are valid until the next call.
  bool Apply(std::span<Datum> row) {
    if (relation_->dynamic) {
      return inlined_.has_value() && MayReadContents(*objects_, inlined_->table_id);
    }
    if (relation_->id == kSnapshotChanges) MaskChanges(row);
    if (!owner_.has_value()) return relation_->id != kFilesScheduledForDeletion;
    if (row[*owner_].is_null()) {
      return relation_->id == kMetadata || relation_->id == kSchemaVersions;
    }
    int64_t id = row[*owner_].int64_value();
    if (relation_->id == kNameMapping) id = objects_->TableOfMapping(id).value_or(kKeeperId);
    if (MayReadContents(*objects_, id)) return true;
    if (HoldsTableContents(*relation_) || !objects_->Shows(id)) return false;
    if (relation_->id != kInlinedDataTables) return true;
    // After a flush DuckDB reads every superseded table that is listed, and must not fail.
    const Datum& version = row[*relation_->columns.Find("schema_version")];
    return !version.is_null() && objects_->IsNewestInlined(id, version.int64_value());
  }

 private:
  absl::Status CheckContents(int64_t table) const {
    if (MayReadContents(*objects_, table)) return absl::OkStatus();
    return absl::PermissionDeniedError(
        StrCat("permission denied for ", objects_->Describe(table), ": this needs SELECT"));
  }

  void MaskChanges(std::span<Datum> row) {
    Datum& made = row[*relation_->columns.Find("changes_made")];
    changes_ = objects_->FilterChanges(made.is_null() ? "" : made.bytes(),
                                       row[*relation_->begin_column].int64_value());
    if (changes_.is_whole) return;
    for (size_t column = 0; column < row.size(); ++column) {
      if (Masks(column)) row[column] = Datum();
    }
    made = ChangesMadeValue(changes_.text);
  }

  RelationRef relation_;
  std::shared_ptr<const ObjectRights> objects_;
  std::optional<InlinedName> inlined_;
  std::optional<size_t> owner_;
  ObjectRights::ShownChanges changes_;
};

class PolicyScan : public RowScan {
 public:
  PolicyScan(const RelationSchema& relation, RowPolicy policy, const ScanOptions& options)
      : policy_(std::move(policy)),
        stored_options_(options),
        columns_(options.columns.value_or(AllColumns(relation))),
        num_returned_(columns_.size()),
        row_(relation.columns.num_columns()),
        remaining_(options.limit.value_or(std::numeric_limits<uint64_t>::max())) {
    for (const size_t column : policy_.Columns()) {
      if (std::ranges::count(columns_, column) == 0) columns_.push_back(column);
    }
    // A condition on a stored value would reveal what its mask hides.
    std::vector<Term> pushed;
    for (const Term& term : options.predicate.terms()) {
      (policy_.Masks(term.column) ? masked_terms_ : pushed).push_back(term);
    }
    if (!masked_terms_.empty()) stored_options_.predicate = Predicate(std::move(pushed));
    stored_options_.columns = columns_;
    stored_options_.limit.reset();
  }

  const ScanOptions& stored_options() const { return stored_options_; }
  void Start(std::unique_ptr<RowScan> stored) { stored_ = std::move(stored); }

  absl::StatusOr<bool> Next(ScanBatch* batch) override {
    while (remaining_ > 0) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, stored_->Next(batch));
      if (!has_rows) break;
      Filter(batch);
      remaining_ -= batch->num_rows();
      if (batch->num_rows() > 0) return true;
    }
    batch->Clear();
    return false;
  }
  const ScanStats& stats() const override { return stored_->stats(); }

 private:
  void Filter(ScanBatch* batch) {
    std::vector<PhysicalType> types;
    for (size_t i = 0; i < num_returned_; ++i) types.push_back(batch->columns.column(i).type());
    ColumnBatch shown(types);
    std::vector<uint32_t> selection;
    const auto matches = [&](const Term& term) {
      return Predicate::TermMatches(term, row_[term.column]);
    };
    for (uint32_t r = 0; r < batch->num_rows() && selection.size() < remaining_; ++r) {
      for (size_t i = 0; i < columns_.size(); ++i) {
        row_[columns_[i]] = batch->columns.column(i).at(r);
      }
      if (!policy_.Apply(row_) || !std::ranges::all_of(masked_terms_, matches)) continue;
      for (size_t i = 0; i < num_returned_; ++i) shown.mutable_column(i).Append(row_[columns_[i]]);
      selection.push_back(r);
    }
    shown.SetNumRows(selection.size());
    batch->Select(selection);
    batch->columns = std::move(shown);
  }

  RowPolicy policy_;
  ScanOptions stored_options_;
  std::vector<size_t> columns_;  // those returned, then those that only the policy reads
  size_t num_returned_;
  std::vector<Datum> row_;
  uint64_t remaining_;
  std::vector<Term> masked_terms_;
  std::unique_ptr<RowScan> stored_;
};

}  // namespace

void PermittedRows::SetRights(LakeRights rights) {
  rights_ = std::move(rights);
  objects_.reset();
}

absl::StatusOr<std::shared_ptr<const ObjectRights>> PermittedRows::Objects() const {
  const std::lock_guard lock(mutex_);
  const ReadView& base = transaction_.base();
  if (objects_ == nullptr || objects_base_ != base.csn()) {
    VARVE_ASSIGN_OR_RETURN(objects_,
                           rows_.catalog().listener<ObjectRightsCache>().Load(base, rights_));
    objects_base_ = base.csn();
  }
  return objects_;
}

bool PermittedRows::Shows(const RelationSchema& relation) const {
  if (rights_.reads_all() || rights_.ReadsOwnTable(relation.name)) return true;
  if (!relation.dynamic) return rights_.anywhere() != 0;
  const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
  if (!inlined.has_value()) return false;
  const auto objects = Objects();
  return objects.ok() &&
         ((*objects)->Shows(inlined->table_id) || (*objects)->IsUnused(inlined->table_id));
}

absl::StatusOr<bool> PermittedRows::MayReadRowsOf(int64_t table) const {
  if (rights_.reads_all()) return true;
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const ObjectRights> objects, Objects());
  return MayReadContents(*objects, table);
}

absl::Status PermittedRows::CheckReadsAll(std::string_view what) const {
  if (rights_.reads_all()) return absl::OkStatus();
  return absl::PermissionDeniedError(
      StrCat("permission denied for ", what, ": this needs SELECT on the whole lake"));
}

absl::StatusOr<std::unique_ptr<RowScan>> PermittedRows::Scan(const RelationRef& relation,
                                                             ScanOptions options,
                                                             std::optional<SnapshotId> at) const {
  if (rights_.reads_all() || rights_.ReadsOwnTable(relation->name)) {
    VARVE_RETURN_IF_ERROR(CheckMaySeeKeeperRows(rights_, *relation, options));
    return rows_.Scan(relation, std::move(options), at);
  }
  // Both are part of the orphan query. The client would delete every file that it is not shown.
  if (relation->id == kFilesScheduledForDeletion) return CheckReadsAll("file cleanup");
  if (relation->id == kDeleteFile && ShowsKeeperRows(*relation, options))
    return CheckReadsAll(kKeeperScan);
  if (!relation->dynamic && !may_read()) {
    return absl::PermissionDeniedError(StrCat("permission denied for table ", relation->name));
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const ObjectRights> objects, Objects());
  RowPolicy policy(relation, std::move(objects));
  VARVE_RETURN_IF_ERROR(policy.CheckScan(options));
  if (policy.ShowsAllOf(options)) return rows_.Scan(relation, std::move(options), at);
  auto scan = std::make_unique<PolicyScan>(*relation, std::move(policy), options);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<RowScan> stored,
                         rows_.Scan(relation, scan->stored_options(), at));
  scan->Start(std::move(stored));
  return scan;
}

absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> PermittedRows::ScanInParts(
    const RelationRef& relation, ScanOptions options, std::optional<SnapshotId> at,
    size_t most) const {
  if (rights_.reads_all()) {
    VARVE_RETURN_IF_ERROR(CheckMaySeeKeeperRows(rights_, *relation, options));
    return rows_.ScanInParts(relation, std::move(options), at, most);
  }
  std::vector<std::unique_ptr<RowScan>> parts(1);
  VARVE_ASSIGN_OR_RETURN(parts.front(), Scan(relation, std::move(options), at));
  return parts;
}

absl::StatusOr<std::optional<Row>> PermittedRows::Read(const RelationRef& relation,
                                                       const RowVersion& version) const {
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> row, transaction_.Read(relation, version));
  if (rights_.reads_all() || rights_.ReadsOwnTable(relation->name) || !row.has_value()) return row;
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const ObjectRights> objects, Objects());
  RowPolicy policy(relation, std::move(objects));
  std::vector<Datum> values(row->values().begin(), row->values().end());
  return policy.Apply(values) ? std::optional(Row(values)) : std::nullopt;
}

}  // namespace varve
