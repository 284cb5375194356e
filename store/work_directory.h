// A directory that is filled under a working name and gets its own by one rename at the end: what
// is at the name is whole, or not there.
//
// The working directory of `lakes/sales` is, for example, `lakes/.sales.loading`. So both are on
// one file system, and no lake can have the working name, because none begins with a dot. Whoever
// works there holds the lock in it (catalog_lock.h); what a killed process left is cleared by the
// next. Directories above the target that are not there are made, and go again if nothing is
// published.
//
// Thread-safety: one thread. Ownership: owns the working directory, and removes it when it is
// destroyed before Publish.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "store/catalog_lock.h"

namespace varve {

class WorkDirectory {
 public:
  // Returns where the work on `target` is done.
  static std::string PathFor(const std::string& target, std::string_view suffix);
  // Makes that directory, empty but for the lock. `what` names the work in messages: "a load".
  // Errors: AlreadyExists (something is at `target`, or at the working name and not left by such
  // work), NotFound (a directory above cannot be made), Unavailable (another process works there).
  static absl::StatusOr<std::unique_ptr<WorkDirectory>> Create(std::string target,
                                                               std::string_view suffix,
                                                               std::string_view what);
  ~WorkDirectory();
  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;

  // Without slashes at its end.
  const std::string& target() const { return target_; }
  // Where to work.
  const std::string& path() const { return path_; }

  // Syncs the directory, renames it to the target and lets go of the lock, whose file goes along.
  // Requires: all in it is synced. AlreadyExists when something has come to the target meanwhile.
  absl::Status Publish();
  // Publishes only the file or directory of that name in it; the rest goes. AlreadyExists likewise.
  absl::Status PublishEntry(std::string_view name);

 private:
  WorkDirectory(std::string target, std::string path)
      : target_(std::move(target)), path_(std::move(path)) {}

  const std::string target_;
  absl::Status MakeParents();
  // The directories above are to stay: syncs what names them.
  absl::Status KeepParents();

  const std::string path_;
  std::vector<std::string> made_parents_;  // the outermost first; empty once published
  std::unique_ptr<CatalogLock> lock_;      // null: nothing here is ours
};

}  // namespace varve
