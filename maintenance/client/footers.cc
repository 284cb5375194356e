#include "maintenance/client/footers.h"

#include <cassert>
#include <utility>

#include "base/mutex.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "lake/files.h"
#include "maintenance/parallel_transfer.h"
#include "maintenance/worker/parquet_cipher.h"
#include "maintenance/worker/parquet_footer.h"
#include "maintenance/worker/parquet_format.h"
#include "objects/cancel_requests.h"

namespace varve {
namespace {

constexpr int64_t kMostFooterBytes = 4 << 20;

absl::StatusOr<std::string> ReadPlainFooter(DataFolder* folder, const FooterPlace& file) {
  if (file.footer_bytes <= 0 || file.footer_bytes > kMostFooterBytes ||
      file.file_bytes < file.footer_bytes + parquet::kTrailerBytes) {
    return absl::FailedPreconditionError(StrCat("its footer_size is ", file.footer_bytes));
  }
  VARVE_ASSIGN_OR_RETURN(
      std::string footer,
      folder->ReadRange(file.path, file.file_bytes - parquet::kTrailerBytes - file.footer_bytes,
                        file.footer_bytes));
  if (file.encryption_key.empty()) return footer;
  return DecryptFooter(footer, file.encryption_key);
}

}  // namespace

FooterPlace FooterPlace::Of(const VisitedRow& row, std::string path) {
  assert(row.relation().id == kDataFile);
  return {.path = std::move(path),
          .encryption_key = std::string(row.Text("encryption_key")),
          .file_bytes = row.Int("file_size_bytes"),
          .footer_bytes = row.Int("footer_size")};
}

absl::Status ReadFooters(const std::string& data_path, std::span<const FooterPlace> files,
                         absl::Duration patience, const std::function<void()>& keep_turn,
                         absl::FunctionRef<absl::Status(size_t, std::string_view)> visit) {
  assert(keep_turn != nullptr);
  if (files.empty()) return absl::OkStatus();
  Mutex mutex;  // guards the next two, and bounds the memory of parsed footers
  absl::Time deadline = SteadyNow() + patience;
  absl::Status failure;
  const auto is_late = [&] {
    keep_turn();
    const MutexLock lock(&mutex);
    return SteadyNow() > deadline;
  };
  const auto read = [&](DataFolder* folder, size_t i) {
    absl::StatusOr<std::string> footer;
    if (is_late()) return absl::DeadlineExceededError("the storage is too slow");
    RunCancellably(is_late, [&] { footer = ReadPlainFooter(folder, files[i]); });
    const MutexLock lock(&mutex);
    failure.Update(Within(files[i].path, footer.ok() ? visit(i, *footer) : footer.status()));
    if (footer.ok()) deadline = SteadyNow() + patience;
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(
      TransferInParallel(data_path, files.size(), absl::InfiniteDuration(), read));
  return failure;
}

std::optional<size_t> CountLeavesOfFile(const TableDirectories& directories,
                                        const FooterPlace& file) {
  const std::optional<std::string> root = directories.ReadableRootOf(file.path);
  if (!root.has_value()) return std::nullopt;
  size_t leaves = 0;
  const auto count = [&](size_t /*file*/, std::string_view footer) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(leaves, parquet::CountLeaves(footer));
    return absl::OkStatus();
  };
  const absl::Status status = ReadFooters(
      *root, {&file, 1}, absl::InfiniteDuration(), [] {}, count);
  return status.ok() ? std::optional(leaves) : std::nullopt;
}

}  // namespace varve
