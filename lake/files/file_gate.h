// The one gate for files that return to a lake, by a commit or a new ref.
//
// A file may return if it is in storage, and if no clean-up can be deleting it. Admit decides both
// under the commit lock. So that it need not wait for storage there, an operation opens a scope and
// calls Check beforehand.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "catalog/catalog.h"
#include "catalog/commit_listener.h"
#include "catalog/row_transaction.h"
#include "lake/files/lake_storage.h"

namespace varve {

struct ReturningFile {
  // Why it should still be there, which is relied on where storage cannot be seen.
  enum class Record : uint8_t { kNamed, kQueued, kNone };

  std::string path;  // the full path
  Record record = Record::kNamed;
};

class FileGate : public CommitListener {
 public:
  // While one lives, files that were found are not looked for again until a clean-up begins.
  using Scope = std::shared_ptr<const void>;
  static Scope OpenScope(const Catalog& catalog);

  // LakeStorage::FindMissing. In these three, `view` is of the catalog or of one of its refs.
  static absl::StatusOr<FileSearch> FindMissing(const Catalog& catalog, const ReadView& view,
                                                std::vector<std::string> paths);
  // FailedPrecondition: one is gone, or may be. Unavailable: storage does not answer.
  static absl::Status Check(const Catalog& catalog, const ReadView& view,
                            std::span<const ReturningFile> files);
  // The same for the commit `csn`, which clean-ups then respect. Aborted: one is under way.
  // Requires: the commit lock.
  static absl::Status Admit(const Catalog& catalog, const ReadView& view,
                            std::span<const ReturningFile> files, Csn csn);

 private:
  struct FoundFiles;

  Mutex mutex_;
  std::weak_ptr<FoundFiles> found_ ABSL_GUARDED_BY(mutex_);
};

// NoteForgottenFiles (catalog/upkeep/file_holders.h): now with a `commit`, else when the rows
// commit.
void ForgetFiles(RowTransaction* rows, Commit* commit);

}  // namespace varve
