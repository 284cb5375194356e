// What is kept of an open catalog and has to follow its commits: caches of the rooms above.
//
// Thread-safety: any thread, commits come one after the other. Ownership: of the catalog
// (Catalog::listener).
#pragma once

#include <vector>

#include "catalog/recent_commits.h"

namespace varve {

class CommitListener {
 public:
  virtual ~CommitListener() = default;
  // Takes in what was committed, in csn order, before anyone sees it. Commits that were under way
  // when the listener was made may be missing.
  virtual void Note(const std::vector<CommitFootprint>& /*commits*/) {}
  // Readers see another state from now on, be it made here or by a writer that is followed.
  virtual void NotePublished() {}
};

}  // namespace varve
