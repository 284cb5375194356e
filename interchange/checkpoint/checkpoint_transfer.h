// Checkpoints of a catalog on another machine.
//
// The sender opens the catalog's files as a checkpoint claims them (source_files.h) and streams
// them. It writes nothing, so it needs no disk space and leaves nothing behind when it is killed.
// The receiver stores the files as a catalog and makes an ordinary checkpoint of that:
//
//   varve catalog files, format 1
//   file rows/000012.sst 34567        name and size; one such block for each file
//   (34567 bytes)
//   checksum 81985529216486895        their XXH3-64
//   end
#pragma once

#include <cstdint>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/checkpoint/checkpoint.h"
#include "interchange/checkpoint/file_copy.h"
#include "store/work_directory.h"

namespace varve {

// Streams the files of one state of the catalog, with every commit acknowledged before the call.
// Returns the paths of the columnar files that the state names and the directory lacks.
// Requires: the catalog is open read-only. Errors: Unavailable (its writer changes the files too
// fast), DataLoss, and those of `write`.
absl::StatusOr<std::vector<std::string>> SendCatalogFiles(Catalog* catalog, const ByteSink& write);

// Makes a checkpoint of such a stream. It writes only files of a catalog, and only below its
// working directory, whatever the stream says.
//
// Thread-safety: one thread. Ownership: owns the working directory, and removes it when destroyed.
class CheckpointReceiver {
 public:
  // Errors: those of CreateCheckpoint that concern `directory`.
  static absl::StatusOr<std::unique_ptr<CheckpointReceiver>> Open(const std::string& directory);

  // Takes the next bytes of the stream, cut anywhere. Errors: FailedPrecondition (another format),
  // Unavailable (they were damaged in transit), and those of the file system.
  absl::Status Receive(std::string_view bytes);
  uint64_t received_bytes() const { return received_bytes_; }

  // Reads the copy, as CreateCheckpoint does, and moves the checkpoint to its directory. Errors:
  // those of CreateCheckpoint; Unavailable if the stream is incomplete.
  absl::StatusOr<CheckpointSummary> Finish(const CheckpointOptions& options = {});

 private:
  enum class Expecting : uint8_t { kTitle, kFileOrEnd, kContents, kChecksum, kNothing };

  explicit CheckpointReceiver(std::unique_ptr<WorkDirectory> work);

  absl::Status TakeLine(std::string_view line);
  absl::Status BeginFile(std::string_view line);
  absl::Status EndFile(std::string_view line);

  const std::unique_ptr<WorkDirectory> work_;
  const std::string catalog_;  // where the files go
  Expecting expecting_ = Expecting::kTitle;
  std::string line_;  // as far as it has arrived
  std::set<std::string, std::less<>> names_;
  uint64_t received_bytes_ = 0;

  // The file that is arriving.
  std::string path_;
  std::ofstream file_;
  uint64_t size_ = 0;
  uint64_t remaining_ = 0;
};

}  // namespace varve
