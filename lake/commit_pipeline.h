// The steps between the changes that a writer has staged and their commit: one ordered table for
// every origin (docs/architecture.md, "The commit pipeline").
//
// This header stands below all origins. The table, in commit/pipeline.cc, stands above all steps.
//
// Thread-safety: as the transaction or the commit.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "catalog/audit.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/row_transaction.h"

namespace varve {

enum class ClientKind : uint8_t;
enum class GuardMode : uint8_t;
class ClientFileChecks;
class CommitView;
class PermittedRows;
class ProtectedRows;
struct SnapshotCounters;
struct StatisticsCorrection;

enum class CommitOrigin : uint8_t {
  kClient,
  kDump,  // a piece of a restored dump, which only fills empty tables
  kMerge,
  kRestore,
  kRetract,
  kHeal,
  kRelocate,
  kLibrary,  // a Transaction, unless it only appends or deletes
  kFold,
};

// A set of origins.
class CommitOrigins {
 public:
  constexpr CommitOrigins(std::initializer_list<CommitOrigin> origins) {
    for (const CommitOrigin origin : origins) bits_ |= 1U << static_cast<unsigned>(origin);
  }
  constexpr bool Has(CommitOrigin origin) const {
    return (bits_ >> static_cast<unsigned>(origin) & 1U) != 0;
  }

 private:
  unsigned bits_ = 0;
};

// What the steps need to know of a commit besides its rows. Pointers are borrowed.
struct PendingCommit {
  CommitOrigin origin = CommitOrigin::kClient;
  GuardMode guard = {};
  // Every step reports what it would refuse, but the caller will not commit.
  bool is_dry_run = false;

  // The rights of the user who commits; null: all is allowed.
  const PermittedRows* permitted = nullptr;
  std::string actor;  // that user, for the audit log

  // Required of kClient and kDump: the rows that the statements went through, and a function that
  // subjects the commit to the session's unique indexes.
  ProtectedRows* statements = nullptr;
  std::function<absl::Status()> check_constraints;
  std::function<void(std::string_view message)> warn;  // tells the client; may be null

  // Of kClient: what the connection has shown of the client.
  ClientKind client = {};
  // Of kClient: access to the files that the commit names; may be null.
  ClientFileChecks* files = nullptr;
  // Of kClient: the names of all relations that it has read for this commit; null: not known.
  const std::set<std::string>* read_relations = nullptr;
  // Of kClient, on a server that writes files: an unclaimed data path gets its owner record.
  bool claims_data_path = false;
  // Of kClient: the counters of a dropped lake that clients may still have cached under this name.
  std::shared_ptr<const SnapshotCounters> retired_ids;
  // Of kFold: the commit narrows bounds to what the retained snapshots show.
  bool narrows_bounds = false;

  // Stages rows that the origin adds in the server's name, once the user's are authorized.
  std::function<absl::Status()> stage_server_rows;
  // Required of kHeal, which reports each change and leaves some tables alone.
  std::function<absl::Status(const StatisticsCorrection&)> repair_statistics;
  // What the origin has promised of the result; may be null.
  std::function<absl::Status(const CommitView&)> postcondition;
  // Set if it brings back rows of the past: the commit at which it read them.
  std::optional<Csn> restores_from;
  // The full paths of files that the origin writes itself, and has not yet in a dry run.
  std::set<std::string> outputs;
  // Called after all corrections.
  std::function<std::vector<AuditEntry>()> audit;
};

// Runs the steps of the origin. Call it once, after the last change and just before
// RowTransaction::Commit, which runs the parts that need the commit lock.
absl::Status RunCommitPipeline(const Catalog& catalog, const PendingCommit& pending,
                               RowTransaction* rows);

// The same for an origin that stages its changes under the commit lock.
// Requires: the commit is the first of its group.
absl::Status RunCommitPipeline(Catalog* catalog, const PendingCommit& pending, Commit* commit);

// A row of the table, as the manual lists it.
struct CommitStepInfo {
  std::string_view stage;
  std::string_view name;
  std::vector<std::string_view> origins;
};
std::vector<CommitStepInfo> ListCommitSteps();

}  // namespace varve
