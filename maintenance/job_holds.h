// Keeps maintenance jobs from adding snapshots while a SQL session has locked ducklake_snapshot.
//
// DuckLake takes that lock to be sure that no snapshot is added until its transaction ends. Folds
// and other jobs are no sessions and take no table locks, so they ask here instead.
//
// Thread-safety: any thread. Ownership: the catalog owns it (Catalog::listener); holds and turns
// may outlive it.
#pragma once

#include <functional>
#include <memory>

#include "catalog/catalog.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_turn.h"

namespace varve {

class JobHolds : public CommitListener {
 public:
  // A hold ends when its last copy is destroyed.
  using Hold = std::shared_ptr<const void>;

  JobHolds();

  // Waits for a job that is committing, so that none commits from the return on.
  Hold Add();
  // Waits until there is no hold and the job has the commit turn. The job must keep the turn until
  // it has committed. Returns null if the job was cancelled meanwhile.
  CommitTurn::Token TakeTurn(CommitTurn* turns, const std::function<bool()>& is_cancelled);

 private:
  struct Counts;
  const std::shared_ptr<Counts> counts_;
};

inline CommitTurn::Token TakeTurnForJob(const Catalog& catalog,
                                        const std::function<bool()>& is_cancelled) {
  return catalog.listener<JobHolds>().TakeTurn(&catalog.listener<CommitTurn>(), is_cancelled);
}

}  // namespace varve
