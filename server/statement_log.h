// The log of statements that took long, and of those that failed; all are counted
// (server_metrics.h).
//
// No value of a statement gets into a log: it may be a password or the key of an encrypted file.
// Constants are written as ?, and of errors the SQLSTATE, not the message.
//
// Thread-safety: any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "sql/tables/pruning_obstacle.h"

namespace varve {

// The statement on one line, without comments, constants as ?, at most `most` bytes and "…".
std::string StatementShape(std::string_view text, size_t most = 300);

class StatementLog {
 public:
  // `slow`: statements that take at least this long are logged as warnings; zero: none.
  explicit StatementLog(absl::Duration slow) { SetSlow(slow); }
  void SetSlow(absl::Duration slow) { slow_ = absl::ToInt64Microseconds(slow); }
  void Note(int32_t process, std::string_view text, absl::Duration took,
            const absl::Status& outcome,
            std::optional<sql::PruningObstacle> unpruned = std::nullopt) const;

 private:
  std::atomic<int64_t> slow_;  // in microseconds
};

}  // namespace varve
