// Keeps the writers of a table out of transactions while the server replaces its files.
//
// A session counts as one if it has written the table recently. A session that is new, or back from
// a long pause, is presumed to be one of every table, because nothing tells what it is about to do.
//
// A DELETE or UPDATE that has read the old files fails if they are replaced before it commits. So
// the server closes the gate, waits for those writers' open transactions, commits and reopens it.
// Nothing depends on the gate for its correctness: a transaction that escapes it is refused.
//
// Thread-safety: the gate from any thread; GatePasses from its session's. Ownership: of the catalog
// (Catalog::listener); passes and closures may outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/commit_listener.h"
#include "catalog/row_transaction.h"

namespace varve {

class WriterGate : public CommitListener {
 public:
  static constexpr absl::Duration kLongestDrain = absl::Seconds(2);
  static constexpr absl::Duration kLongestHold = absl::Milliseconds(2'400);

  struct State;
  // Reopens the gate when its last copy goes.
  using Closure = std::shared_ptr<const void>;

  WriterGate();

  // What becomes of a writer whose transaction lasts longer than kLongestDrain.
  enum class Laggards : uint8_t {
    kPrevail,  // the result is null, and nobody is held if that is foreseeable
    kIgnored,
  };
  // A presumed writer prevails only with a transaction that has begun by `spares_until`.
  // Requires: the gate is open.
  Closure Close(int64_t table, Laggards laggards, absl::Time spares_until = absl::InfiniteFuture());
  // Whether it is closed, and will hold writers long enough for a commit.
  bool HasTimeToCommit() const;

 private:
  friend class GatePasses;
  const std::shared_ptr<State> state_;
};

// One session's standing at the gates of the lakes that it has written to.
class GatePasses {
 public:
  GatePasses() = default;
  ~GatePasses();
  GatePasses(const GatePasses&) = delete;
  GatePasses& operator=(const GatePasses&) = delete;

  // The session is about to commit these changes.
  void NoteWrites(const Catalog& catalog, const RowTransaction& rows);
  // It is about to begin a transaction of the kind in which DuckDB writes.
  void NoteIntent(const Catalog& catalog);
  // Whether it may begin a transaction now. If not, `wake` is called when it may.
  bool TryEnter(const std::function<void()>& wake);
  void NoteBegin();
  // A client that has lost the race for a snapshot id keeps what it has read, so it stays inside.
  void NoteEnd(bool will_retry);

 private:
  WriterGate::State& Join(const Catalog& catalog);

  std::vector<std::shared_ptr<WriterGate::State>> gates_;
};

}  // namespace varve
