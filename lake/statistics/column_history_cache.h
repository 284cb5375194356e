// The columns of the tables that commits have written to, until some definition changes. It saves
// an append two seeks of the row store.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "base/status.h"
#include "catalog/commit_listener.h"
#include "lake/statistics/column_history.h"

namespace varve {

class ColumnHistoryCache : public CommitListener {
 public:
  using Shared = std::shared_ptr<const ColumnHistories>;

  // As ReadColumnHistories after the commit. Requires: the view is of this catalog.
  absl::StatusOr<ColumnHistories> Read(const CommitView& commit, int64_t table) {
    if (commit.Changes(kColumn))
      return ReadColumnHistories(commit, CommitView::Side::kAfter, table);
    VARVE_ASSIGN_OR_RETURN(const Shared columns, ReadStored(commit.before(), table));
    return *columns;
  }

  // Requires: the state is of this catalog.
  absl::StatusOr<Shared> ReadStored(const std::shared_ptr<const CatalogState>& state,
                                    int64_t table) {
    const Csn csn = state->table_shapes_csn;
    {
      const MutexLock lock(&mutex_);
      const auto found = tables_.find(table);
      if (csn == csn_ && found != tables_.end()) return found->second;
    }
    VARVE_ASSIGN_OR_RETURN(
        ColumnHistories read,
        ReadColumnHistories(CommitView(state), CommitView::Side::kBefore, table));
    auto columns = std::make_shared<const ColumnHistories>(std::move(read));
    const MutexLock lock(&mutex_);
    if (csn != csn_ || tables_.size() >= kMostTables) tables_.clear();
    csn_ = csn;
    tables_.insert_or_assign(table, columns);
    return columns;
  }

 private:
  static constexpr size_t kMostTables = 1024;

  Mutex mutex_;
  Csn csn_ ABSL_GUARDED_BY(mutex_) = 0;  // CatalogState::table_shapes_csn of all entries
  absl::flat_hash_map<int64_t, Shared> tables_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
