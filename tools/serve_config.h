// The configuration file of varve serve: TOML, with a key for each of its flags.
//
// Thread-safety: the main thread. Errors are usage errors that name the file.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/serve_flags.h"

namespace varve {

class ServeConfig {
 public:
  // Sets the flags that the command line has not set. An empty path: there is no file.
  static absl::StatusOr<ServeConfig> Apply(const std::string& path);

  const std::string& path() const { return path_; }

  struct Reloaded {
    LiveSettings live;
    std::vector<std::string> applied;       // keys that have changed
    std::vector<std::string> need_restart;  // keys that differ from those at the start
  };
  // Reads the file again. After an error nothing has changed. Requires: there is a file.
  absl::StatusOr<Reloaded> Reload();

 private:
  using Values = std::map<std::string, std::string>;  // by key, as flags have them

  // Without those of the command line.
  absl::StatusOr<Values> Read() const;

  std::string path_;
  std::set<std::string> overridden_;
  Values in_force_;
};

// All flags as a configuration file. Those without a value are comments.
std::string DescribeServeFlags();

}  // namespace varve
