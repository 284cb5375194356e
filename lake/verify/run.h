// What the parts of Verify share: the view, the snapshots that exist, and where findings go.
//
// Thread-safety: one thread. Ownership: borrows the view and the callbacks for the time of one run.
#pragma once

#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "lake/verify/rules.h"
#include "lake/verify/snapshot_axis.h"
#include "lake/verify/verify.h"
#include "relations/row_reader.h"

namespace varve {

class VerifyRun {
 public:
  VerifyRun(const ReadView& view, const VerifyOptions& options,
            const std::function<void(const Finding&)>& report)
      : view_(view), options_(options), report_(report) {}
  VerifyRun(const VerifyRun&) = delete;
  VerifyRun& operator=(const VerifyRun&) = delete;

  const VerifyOptions& options() const { return options_; }
  const ReadView& view() const { return view_; }
  const VerifySummary& summary() const { return summary_; }

  const SnapshotAxis& axis() const { return axis_; }
  void set_axis(SnapshotAxis axis) { axis_ = std::move(axis); }

  void Report(Rule rule, std::string_view relation, std::string_view key, std::string message) {
    ReportAs(InfoOf(rule).severity, rule, relation, key, std::move(message));
  }
  void ReportAs(Severity severity, Rule rule, std::string_view relation, std::string_view key,
                std::string message);

  // Counts a row of the row store.
  void CountRow();
  // … and one that was read again, in a columnar file: it takes time and is no row more.
  void CountCopy();
  uint64_t rows_read() const { return rows_read_; }  // both

  // A relation whose rows cannot all be read: checks that need it would take missing rows for
  // missing objects, and are left out.
  void MarkDamaged(RelationId relation) { damaged_.insert(relation); }
  bool IsDamaged(RelationId relation) const { return damaged_.contains(relation); }
  bool AnyDamaged(std::initializer_list<RelationId> relations) const;

 private:
  const ReadView& view_;
  const VerifyOptions& options_;
  const std::function<void(const Finding&)>& report_;
  VerifySummary summary_;
  uint64_t rows_read_ = 0;
  SnapshotAxis axis_;
  absl::flat_hash_set<RelationId> damaged_;
};

// Whether any version of a row has this id in the relation's unique column, by the index.
absl::StatusOr<bool> UniqueIdExists(const VerifyRun& run, const RelationSchema& relation,
                                    int64_t id);

// The rows of a relation, every version of them, in (handle, begin) order.
absl::StatusOr<RowReader> OpenVersions(const VerifyRun& run, const RelationRef& relation,
                                       std::initializer_list<std::string_view> columns);
// The same of a built-in relation as the catalog has it.
absl::StatusOr<RowReader> OpenBuiltin(const VerifyRun& run, RelationId relation,
                                      std::initializer_list<std::string_view> columns);

inline Lifetime LifetimeOf(const RowReader& row) {
  return {row.begin(), row.end()};
}

}  // namespace varve
