// What a session may do with files while its client's commit waits.
#pragma once

#include <functional>
#include <string>
#include <string_view>

namespace varve {

struct CommitFileAccess {
  std::string worker_program;  // varve; empty if no worker can be started
  // The server may write to the data path, so it is also known to have credentials for a bucket.
  bool writes_files = false;
  // Called several times a second while files are read or written, from any thread.
  std::function<void()> keep_turn;
  // Sends a warning to the client. May be null.
  std::function<void(std::string_view message)> warn;
};

}  // namespace varve
