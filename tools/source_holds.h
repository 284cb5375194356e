// Backups, exports and clones name the data files of their source. These functions keep the source
// from deleting those files (docs/backup.md).
//
// Thread-safety: they read the flags, so they are for the main thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/call.h"
#include "catalog/read_view.h"
#include "tools/command.h"

namespace varve {

inline constexpr CommandFlag kHoldFlag = {
    "hold", "DURATION", "keep the data files that it names for this long, or none; default: 7d"};

// Whether --hold was given with a duration. A hold that cannot be placed is then an error.
bool IsHoldRequired();

// A hold on the files of the lake that the flags name, for the time of --hold.
class SourceHold {
 public:
  // `kind` begins its name, as in "backup".
  explicit SourceHold(std::string_view kind);

  // Call this before reading the lake. `where` are further arguments that choose the lake. Returns
  // the lines that tell the user what is held, or why nothing is.
  absl::StatusOr<std::vector<std::string>> Place(std::vector<admin::Argument> where = {});
  // For a copy that has failed.
  void Release(std::vector<admin::Argument> where = {}) const;

 private:
  const std::string name_;
  bool is_placed_ = false;
};

// Tags the snapshot that a clone has been made of, unless the view is of a tag, and tells the user.
// An error means that the clone exists, but can lose its files.
absl::Status TagOriginOfClone(const ReadView& origin);

}  // namespace varve
