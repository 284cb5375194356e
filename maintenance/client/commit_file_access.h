// What a session may do with files while its client's commit waits.
#pragma once

#include <functional>
#include <string>

namespace varve {

struct CommitFileAccess {
  std::string worker_program;        // varve; empty if the lake is catalog-only
  bool writes_delete_files = false;  // it may replace the client's delete files
  // Called several times a second while files are read or written, from any thread.
  std::function<void()> keep_turn;
};

}  // namespace varve
