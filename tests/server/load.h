// Clients that write to a lake and read it as DuckDB does, many at a time, and keep account of what
// they were told: for tests of what holds whatever happens to the server.
//
// Each writer has a table, to which it adds files and in which it replaces some, leaves
// transactions in the middle, and connections too. Readers compare what has to agree at any time:
// the rows of a table's live files with its statistics, and each snapshot with what it showed
// before.
//
// Thread-safety: one thread calls; the clients are threads of the load.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "tests/server/libpq.h"

namespace varve {

struct LoadShape {
  int writers = 4;
  int readers = 2;
  int idlers = 10;  // connections that ask for next to nothing, now and then
};

class Load {
 public:
  explicit Load(const LoadShape& shape) : shape_(shape) {}

  // Creates the writers' tables in a new lake of DuckLake 1.1.
  void MakeTables(uint16_t port);

  // Runs the clients for `duration`. A lost connection ends them all, and is a failure, as a full
  // disk is, unless `server_may_die`.
  void Run(uint16_t port, std::chrono::milliseconds duration, bool server_may_die = false);
  // Calls `kill` under load, `delay` after the first commit.
  void RunUntilKilled(uint16_t port, std::chrono::milliseconds delay,
                      const std::function<void()>& kill);

  // Expects everything that a client was told is committed, and nothing that nobody sent.
  void ExpectNothingIsLost(uint16_t port);

  int64_t commits() const { return commits_; }
  // Commits that a client had to try again, as another had its snapshot.
  int64_t conflicts() const { return conflicts_; }
  int64_t readings() const { return readings_; }

 private:
  struct File {
    int64_t table = 0;
    int64_t rows = 0;
    bool is_live = true;
  };
  void Write(uint16_t port, int64_t table, uint64_t seed);
  void Read(uint16_t port);
  void Idle(uint16_t port);
  // False: the server is gone, or refused it for a reason a client expects.
  bool Succeeded(const PqConnection& connection, const PqResult& result);
  bool Goes() const { return !stops_; }
  void RunDuring(uint16_t port, const std::function<void()>& wait);
  // Returns after a commit and a reading, however slow the machine is.
  void AwaitProgress() const;

  const LoadShape shape_;
  bool server_may_die_ = false;
  std::atomic<bool> stops_ = false;
  std::atomic<int64_t> commits_ = 0;
  std::atomic<int64_t> conflicts_ = 0;
  std::atomic<int64_t> readings_ = 0;
  std::mutex mutex_;                      // of what follows
  std::map<int64_t, File> files_;         // that are committed for sure
  std::map<int64_t, File> maybe_;         // whose commit was never answered
  std::map<int64_t, std::string> shown_;  // by snapshots, when they were the newest
};

}  // namespace varve
