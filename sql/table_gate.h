// Orders autocommit ALTER, DROP and TRUNCATE and the writers of their tables.
//
// Such a statement fails if the table is written to before it commits, so a busy writer would
// starve it. It therefore takes an exclusive pass, and writers take shared ones: autocommit
// statements before they read, transaction blocks only for their COMMIT. First come, first served.
//
// Like CommitTurn this is not a lock: commits are correct without it, and a pass stops counting
// when its client has been silent for two seconds.
//
// Thread-safety: any thread. Ownership: a listener of its catalog, which a pass keeps open.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/commit_listener.h"

namespace varve::sql {

struct TableAccess {
  std::vector<std::string> tables;  // empty: all of the lake
  bool is_exclusive = false;

  bool operator==(const TableAccess&) const = default;
};

class TableGate : public CommitListener {
 public:
  class Pass;

 private:
  std::mutex mutex_;
  std::condition_variable left_;
  std::list<const Pass*> queue_;
};

class TableGate::Pass {
 public:
  // Joins the queue.
  Pass(std::shared_ptr<Catalog> catalog, TableAccess access);
  ~Pass();
  Pass(const Pass&) = delete;
  Pass& operator=(const Pass&) = delete;

  const TableAccess& access() const { return access_; }
  // Waits until no earlier pass conflicts with this one, or `check_cancelled` returns an error.
  absl::Status Await(const std::function<absl::Status()>& check_cancelled) const;
  // Whether its session is waiting for the client.
  void SetIdle(bool is_idle);

 private:
  // Requires: the gate's mutex is held.
  bool Blocks(const TableAccess& other) const;

  const std::shared_ptr<Catalog> catalog_;
  TableGate& gate_;
  const TableAccess access_;
  std::list<const Pass*>::iterator place_;
  std::optional<std::chrono::steady_clock::time_point> idle_since_;  // under the gate's mutex
};

}  // namespace varve::sql
