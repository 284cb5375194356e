// Checkpoints: copies of a whole catalog as one commit left it, made while it is written to.
//
// A checkpoint is a directory laid out as a catalog, with a file CHECKPOINT beside VARVE that says
// what it holds and how to prove every byte of it (checkpoint_info.h). It can be read in place,
// opened read-only; opening it for writing is refused. Table files and columnar files are hard
// links to those of the catalog where the file system allows: neither is ever changed, new ones are
// written and names removed. All else is copied.
//
// Columnar files are those that the manifest of this very commit names (columnar_files.h). One that
// the catalog has lost is not in the checkpoint either: the row store has its rows. Damage of the
// catalog is copied, and said.
//
// Each function leaves its result wholly at its path, by a rename after everything is synced, or
// nothing there.
//
// Thread-safety: free functions; any thread, beside commits and reads.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/upkeep/compaction.h"
#include "interchange/checkpoint/checkpoint_info.h"
#include "lake/verify/verify.h"

namespace varve {

struct CheckpointOptions {
  // Copies table files and columnar files, too, so that no damage done to one copy's bytes reaches
  // the other.
  bool copy = false;
  // Called now and then: bytes read so far, of how many.
  std::function<void(uint64_t bytes, uint64_t total)> on_progress;
  // Of a catalog open for writing: chooses the moment that the checkpoint shows, by calling `claim`
  // then. Null: now.
  std::function<absl::Status(const std::function<absl::Status()>& claim)> at_moment;
  // Makes checkpoints of the database's other schemas below `directory`, and returns those. They
  // are published, checked and restored with this one. Null: it is of one catalog.
  std::function<absl::StatusOr<std::vector<LakeSchema>>(const std::string& directory)> add_schemas;
};

struct CheckpointSummary {
  CheckpointInfo info;
  uint64_t linked_bytes = 0;
  uint64_t copied_bytes = 0;
  // Of a new checkpoint: what is damaged in the catalog, and so in it. DataLoss for its rows …
  absl::Status damaged_rows;
  // … and a line for each columnar file, which costs speed alone.
  std::map<std::string, std::string> damaged_files;  // by "columnar/00000007.vcol"
  // Of a restore: what is wrong with each columnar file that was left out …
  std::vector<std::string> left_out;
  // … and what became of those that the new catalog lacked then. On error the row store answers
  // until they are made (catalog/upkeep/compaction.h).
  absl::StatusOr<CompactionSummary> columns = CompactionSummary();
};

// Makes a checkpoint at `directory`, which must not exist. Of a catalog open for writing, it has
// every commit acknowledged before the call; of one open read-only, also those of a writer in
// another process. Errors: AlreadyExists, NotFound (a directory above `directory` cannot be made),
// InvalidArgument (`directory` is inside the catalog), Unavailable (another checkpoint is being
// made there, or a writer beside changes its files too fast), DataLoss, ResourceExhausted.
absl::StatusOr<CheckpointSummary> CreateCheckpoint(const Catalog& catalog,
                                                   const std::string& directory,
                                                   const CheckpointOptions& options = {});

// Compares every byte of a checkpoint with what CHECKPOINT says of it. Errors: NotFound (there is
// no checkpoint), FailedPrecondition (a newer format), DataLoss: names what is damaged, cut off,
// missing, or there without belonging to it.
absl::StatusOr<CheckpointInfo> CheckCheckpointFiles(const std::string& directory,
                                                    const CheckpointOptions& options = {});

// CheckCheckpointFiles; then opens the checkpoint, checks that it holds the commit it says it
// does, and what rules it breaks (verify.h).
absl::StatusOr<VerifySummary> VerifyCheckpoint(const std::string& directory,
                                               const CheckpointOptions& options,
                                               const VerifyOptions& verify_options,
                                               const std::function<void(const Finding&)>& report);

// Makes a catalog of a checkpoint at `path`, which must not exist; it keeps the uuid. Nothing that
// is later written to it changes the checkpoint. A columnar file that is damaged or missing is left
// out; once the catalog is at its path, those that it lacks are made in a commit of their own.
// Errors: those of CheckCheckpointFiles, of whose checks it makes all that concern the other files
// it takes; and AlreadyExists, NotFound (a directory above `path` cannot be made), InvalidArgument
// (`path` is inside the checkpoint), Unavailable, ResourceExhausted.
absl::StatusOr<CheckpointSummary> RestoreCheckpoint(const std::string& directory,
                                                    const std::string& path,
                                                    const CheckpointOptions& options = {});

}  // namespace varve
