// What a SERIALIZABLE transaction has read in one lake.
//
// Its commit is refused if a row that one of its scans would match, before or after the change, was
// changed since its base. So it has read what it would have read at its commit, and the commit
// order is a serial order. A transaction that only reads one lake has its place at its base.
//
// Thread-safety: any thread. Memory: a bounded number of predicates for each relation.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "relations/predicate.h"
#include "relations/scan.h"

namespace varve::sql {

class ReadSet {
 public:
  // Without a predicate: the whole relation.
  void Add(const RelationSchema& relation, const ScanOptions& scan = {});
  // For what is computed from the lake in other ways than by scans.
  void AddWholeLake();
  bool empty() const;

  // Aborted unless all of it is in `latest` as it was at `base`.
  absl::Status CheckUnchanged(Csn base, const std::shared_ptr<const CatalogState>& latest) const;

 private:
  // Requires: mutex_ is held.
  void AddPredicate(RelationId relation, const Predicate& predicate);

  mutable std::mutex mutex_;  // of what follows
  std::map<RelationId, std::vector<Predicate>> predicates_;
  bool has_whole_lake_ = false;
};

}  // namespace varve::sql
