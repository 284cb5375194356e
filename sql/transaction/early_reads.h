// Which statements may see commits that are written and not yet durable.
//
// A DuckLake client numbers its own snapshot, so it must read the commit before its own. If it had
// to wait until that is durable, a replicated lake would take one commit for each request to the
// object store. So the retry of a commit reads early, but only what it needs to number its rows and
// find conflicts: DuckDB neither caches that nor shows it to its user, and the retry's own commit
// fails if the one before does. Any other statement first waits until the state is durable.
//
// Thread-safety: none.
#pragma once

#include <set>
#include <string>

#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// Their names. Empty unless the statement is a query.
std::set<std::string> RelationsOfQuery(const PgQuery__Node* statement);

class EarlyReads {
 public:
  // Whether a transaction that begins so, just after its session has lost a race, is the retry.
  // Any other begins with the latest snapshot alone. Here and below, null is a statement that only
  // the general engine can read.
  static bool BeginsRetry(const PgQuery__Node* statement);

  // Call it for each statement of the retry, in order.
  bool Allows(const PgQuery__Node* statement);

 private:
  std::set<std::string> read_statistics_;  // by relation
};

}  // namespace varve::sql
