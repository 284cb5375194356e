// The table of the faults that clients have in their commits (docs/client-faults.md).
//
// Each entry either corrects the rows or refuses them. It runs only where its fault can exist, and
// a value that is right is never rewritten. To stop supporting a client, delete its entries.
//
// Thread-safety: as the transaction. Ownership: borrows all that it is given.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "lake/commit_pipeline.h"

namespace varve {

// The points at which the commit pipeline consults the table.
enum class FaultPhase : uint8_t {
  kIntent,   // changes what the commit means, so the user's rights apply to the result
  kHistory,  // keeps what is stored; the rights may allow the commit before or after it
  kDerived,  // adds what the client has left out, which needs no right
  kRefusal,  // changes nothing, and returns a violation (lake/guard/violation.h)
};

// What must be known of a commit for an entry to run.
enum class FaultScope : uint8_t {
  kProvenByRows,    // nothing: it acts only on rows that are wrong whoever has sent them
  kSentByDuckDb15,  // the same rows are right if another client sends them
  kOpenToDuckDb15,  // the rows are right, but DuckDB 1.5 can attach the lake and would go wrong
};

// Applies the table to one commit.
class ClientFaults {
 public:
  ClientFaults(const PendingCommit* pending, RowTransaction* rows)
      : pending_(*pending), rows_(*rows) {}

  // Runs the entries of the phase until one fails. Requires: no later phase has run.
  absl::Status Run(FaultPhase phase);

 private:
  const PendingCommit& pending_;
  RowTransaction& rows_;
  FaultPhase phase_ = FaultPhase::kIntent;
  absl::Status contradiction_;  // between changes_made and the rows, once kIntent has run
};

// An entry of the table, as the manual lists it.
struct ClientFaultInfo {
  std::string_view name;
  std::string_view clients;
  FaultScope scope = FaultScope::kProvenByRows;
};
std::vector<ClientFaultInfo> ListClientFaults();

}  // namespace varve
