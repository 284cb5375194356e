// LISTEN, UNLISTEN and NOTIFY: who wants to hear of what.
//
// The statements run in the session like any other; what they mean to the connection is read from
// their text. It takes effect when their transaction is committed.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "catalog/lake_choice.h"

namespace varve {

struct Notification {
  int32_t process = 0;  // whose; 0: the server's own
  std::string channel;
  std::string payload;
  std::string database;           // in which it was sent
  std::string schema = "public";  // of the lake whose snapshot it announces
};

// The lake of whose snapshots a listener is notified. Thread-safety: that of its connection.
class SnapshotSubscription {
 public:
  virtual ~SnapshotSubscription() = default;
  // Requires: the server has sent it, in the listener's database.
  virtual bool Covers(const Notification& snapshot) = 0;
};

class Listening {
 public:
  // A statement with one of these tags was executed: LISTEN, UNLISTEN, NOTIFY.
  void Note(std::string_view tag, std::string_view statement, std::string search_path = "");
  // Likewise: SAVEPOINT, RELEASE, ROLLBACK, COMMIT.
  void NoteTransactionControl(std::string_view tag, std::string_view statement);
  // The transaction ended; returns what it tells others.
  std::vector<Notification> EndTransaction(bool committed);
  void Clear() { channels_.clear(); }

  bool Wants(std::string_view channel) const { return channels_.contains(channel); }
  // That of the last LISTEN on kSnapshotChannel which was committed since the previous call.
  std::optional<std::string> TakeNewSearchPath() { return std::exchange(new_search_path_, {}); }

 private:
  struct Change {
    bool listens;
    std::string channel;  // empty: all
    std::string search_path;
  };
  // How much of changes_ and told_ a rollback keeps.
  struct Mark {
    std::string savepoint;
    size_t changes = 0;
    size_t told = 0;
  };
  void RollbackTo(const Mark& mark);

  Mark committed_;
  std::vector<Mark> savepoints_;
  std::set<std::string, std::less<>> channels_;
  std::vector<Change> changes_;  // of the transaction
  std::vector<Notification> told_;
  std::optional<std::string> new_search_path_;
};

}  // namespace varve
