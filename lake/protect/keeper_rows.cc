#include "lake/protect/keeper_rows.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

class KeeperOverlay : public ScanOverlay {
 public:
  KeeperOverlay(RelationRef relation, std::vector<ScheduledPath> paths)
      : relation_(std::move(relation)),
        paths_(std::move(paths)),
        row_(relation_->columns.num_columns()) {
    for (const char* column : {"schema_id", "table_id", "data_file_id", "begin_snapshot"}) {
      Set(column, Datum::Int64(kKeeperId));
    }
    for (const char* column : {"schema_name", "table_name"}) {
      Set(column, Datum::Bytes("varve_held"));
    }
  }

  bool HidesAny() const override { return false; }
  absl::StatusOr<bool> Hides(std::string_view /*handle*/, SnapshotId /*begin*/) override {
    return false;
  }

  absl::StatusOr<const StoredVersion*> Next() override {
    if (next_ == paths_.size()) return nullptr;
    Set("delete_file_id", Datum::Int64(kKeeperId + static_cast<int64_t>(next_)));
    Set("path", Datum::Bytes(paths_[next_].path));
    Set("path_is_relative", Datum::Bool(paths_[next_].is_relative));
    ++next_;
    VARVE_RETURN_IF_ERROR(EncodeRow(*relation_, row_, &encoded_));
    version_ = {.handle = encoded_.handle,
                .begin = encoded_.interval.begin,
                .end = encoded_.interval.end,
                .payload = encoded_.payload};
    return &version_;
  }

 private:
  // Does nothing if the relation has no such column.
  void Set(std::string_view name, Datum value) {
    if (const std::optional<size_t> column = relation_->columns.Find(name)) row_[*column] = value;
  }

  const RelationRef relation_;
  const std::vector<ScheduledPath> paths_;
  size_t next_ = 0;
  std::vector<Datum> row_;
  EncodedRow encoded_;
  StoredVersion version_;
};

}  // namespace

bool ShowsKeeperRows(const RelationSchema& relation, const ScanOptions& options) {
  if ((relation.id != kSchema && relation.id != kTable && relation.id != kDeleteFile) ||
      options.rows == ScanRows::kVisible || options.with_handles || !options.columns.has_value()) {
    return false;
  }
  const std::vector<Term>& terms = options.predicate.terms();
  const auto uses = [&](size_t column) {
    return std::ranges::count(*options.columns, column) > 0 ||
           std::ranges::count(terms, column, &Term::column) > 0;
  };
  // A scan of one real table or schema would filter them out; it should not pay for them.
  const bool is_of_other_object = std::ranges::any_of(terms, [&](const Term& term) {
    return term.column == relation.handle.front() &&
           !Predicate::TermMatches(term, Datum::Int64(kKeeperId));
  });
  return uses(*relation.columns.Find("path")) && !uses(*relation.begin_column) &&
         !uses(*relation.end_column) && !is_of_other_object;
}

std::unique_ptr<ScanOverlay> KeeperRows(RelationRef relation, std::vector<ScheduledPath> paths) {
  return std::make_unique<KeeperOverlay>(std::move(relation), std::move(paths));
}

}  // namespace varve
