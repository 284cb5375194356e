#include "lake/verify/run.h"

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "store/row_store.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr uint64_t kRowsPerProgress = 8192;

}  // namespace

void VerifyRun::ReportAs(Severity severity, Rule rule, std::string_view relation,
                         std::string_view key, std::string message) {
  const std::shared_ptr<const Ref>& ref = view().state()->ref;
  if (ref != nullptr && ref->is_tag && InfoOf(rule).only_harms_commits) severity = Severity::kNote;
  (severity == Severity::kError ? summary_.errors : summary_.notes) += 1;
  report_({.severity = severity,
           .relation = std::string(relation),
           .key = std::string(key),
           .rule = std::string(InfoOf(rule).name),
           .message = std::move(message)});
}

void VerifyRun::CountRow() {
  ++summary_.rows_checked;
  CountCopy();
}

void VerifyRun::CountCopy() {
  if (++rows_read_ % kRowsPerProgress == 0 && options_.on_progress != nullptr) {
    options_.on_progress(rows_read_);
  }
}

bool VerifyRun::AnyDamaged(std::initializer_list<RelationId> relations) const {
  return std::any_of(relations.begin(), relations.end(),
                     [this](RelationId relation) { return IsDamaged(relation); });
}

absl::StatusOr<bool> UniqueIdExists(const VerifyRun& run, const RelationSchema& relation,
                                    int64_t id) {
  const CatalogState& state = *run.view().state();
  std::string handle;
  const rocksdb::Status status = state.store->db().Get(
      state.read_options(), state.store->family(Family::kLive), IndexKey(relation.id, id), &handle);
  if (status.IsNotFound()) {
    return false;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, StrCat("reading the index of ", relation.name)));
  return true;
}

absl::StatusOr<RowReader> OpenVersions(const VerifyRun& run, const RelationRef& relation,
                                       std::initializer_list<std::string_view> columns) {
  return RowReader::Open(run.view(), relation, columns,
                         {.rows = ScanRows::kAllVersions, .with_handles = true});
}

absl::StatusOr<RowReader> OpenBuiltin(const VerifyRun& run, RelationId relation,
                                      std::initializer_list<std::string_view> columns) {
  return OpenVersions(run, run.view().relations().FindById(relation), columns);
}

}  // namespace varve
