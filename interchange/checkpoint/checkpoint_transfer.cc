#include "interchange/checkpoint/checkpoint_transfer.h"

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "interchange/checkpoint/checkpoint_maker.h"
#include "interchange/checkpoint/source_files.h"
#include "store/row_store.h"
#include "tiers/columnar_set.h"

namespace varve {
namespace {

constexpr std::string_view kStreamTitle = "varve catalog files, format 1";
constexpr std::string_view kFileWord = "file ";
constexpr std::string_view kChecksumWord = "checksum ";
constexpr std::string_view kEndLine = "end";
constexpr size_t kLongestStreamLine = 1'000;

// The files of one state, open. Names are relative to the catalog.
struct OpenCatalogFiles {
  std::vector<SourceFile> files;
  std::vector<std::string> missing_columnar;
};

absl::Status OpenWholeFile(const Catalog& catalog, std::string name, OpenCatalogFiles* open) {
  const std::string path = StrCat(catalog.path(), "/", name);
  SourceFile source{.name = std::move(name)};
  VARVE_ASSIGN_OR_RETURN(source.file, OpenForReading(path));
  VARVE_ASSIGN_OR_RETURN(source.size, SizeOf(source.file, path));
  open->files.push_back(std::move(source));
  return absl::OkStatus();
}

std::set<std::string> ColumnarNamesOf(const Catalog& catalog) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  std::set<std::string> names;
  for (const proto::ColumnarFileEntry& entry : state->columnar->manifest().files()) {
    names.insert(StrCat(kColumnarDirectory, "/", ColumnarFileName(entry.number())));
  }
  return names;
}

// The row store holds the manifest of the columnar files. If that names the same files before and
// after the row store is claimed, they are the ones that the claimed state needs.
absl::StatusOr<OpenCatalogFiles> OpenFilesOfOneState(Catalog* catalog) {
  constexpr int kAttempts = 10;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    OpenCatalogFiles open;
    const std::set<std::string> columnar = ColumnarNamesOf(*catalog);
    for (const std::string& name : columnar) {
      const absl::Status status = OpenWholeFile(*catalog, name, &open);
      if (absl::IsNotFound(status)) {
        open.missing_columnar.push_back(StrCat(catalog->path(), "/", name));
      } else {
        VARVE_RETURN_IF_ERROR(status);
      }
    }
    VARVE_ASSIGN_OR_RETURN(std::vector<SourceFile> rows,
                           OpenRowStoreFiles(*catalog->LatestState()->store));
    for (SourceFile& source : rows) {
      source.name = StrCat(kRowsDirectory, "/", source.name);
      open.files.push_back(std::move(source));
    }
    VARVE_RETURN_IF_ERROR(OpenWholeFile(*catalog, std::string(kIdentityFile), &open));
    VARVE_RETURN_IF_ERROR(catalog->Refresh());
    if (ColumnarNamesOf(*catalog) == columnar) return open;
  }
  return absl::UnavailableError(
      StrCat("the writer of ", catalog->path(), " changes its columnar files too fast; try again"));
}

absl::Status SendOneFile(const SourceFile& source, const ByteSink& write) {
  VARVE_RETURN_IF_ERROR(write(StrCat(kFileWord, source.name, " ", source.size, "\n")));
  uint64_t checksum = 0;
  if (source.contents.empty()) {
    VARVE_ASSIGN_OR_RETURN(checksum, StreamFile(source.file, source.name, source.size, write));
  } else {
    checksum = ChecksumBytes(source.contents);
    VARVE_RETURN_IF_ERROR(write(source.contents));
  }
  return write(StrCat(kChecksumWord, checksum, "\n"));
}

// Not DataLoss, which would tell the operator that the catalog is corrupt.
absl::Status BrokenTransfer(std::string_view what) {
  return absl::UnavailableError(StrCat("the transfer failed: ", what, "; try again"));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SendCatalogFiles(Catalog* catalog, const ByteSink& write) {
  assert(catalog->LatestState()->store->read_only());
  VARVE_ASSIGN_OR_RETURN(OpenCatalogFiles open, OpenFilesOfOneState(catalog));
  VARVE_RETURN_IF_ERROR(write(StrCat(kStreamTitle, "\n")));
  for (const SourceFile& source : open.files) {
    VARVE_RETURN_IF_ERROR(SendOneFile(source, write));
  }
  VARVE_RETURN_IF_ERROR(write(StrCat(kEndLine, "\n")));
  return std::move(open.missing_columnar);
}

CheckpointReceiver::CheckpointReceiver(std::unique_ptr<WorkDirectory> work)
    : work_(std::move(work)), catalog_(StrCat(work_->path(), "/received")) {}

absl::StatusOr<std::unique_ptr<CheckpointReceiver>> CheckpointReceiver::Open(
    const std::string& directory) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<WorkDirectory> work,
                         WorkDirectory::Create(directory, kMakingSuffix, "a checkpoint"));
  std::unique_ptr<CheckpointReceiver> receiver(new CheckpointReceiver(std::move(work)));
  VARVE_RETURN_IF_ERROR(MakeDirectory(receiver->catalog_));
  for (const std::string_view folder : {kRowsDirectory, kColumnarDirectory}) {
    VARVE_RETURN_IF_ERROR(MakeDirectory(StrCat(receiver->catalog_, "/", folder)));
  }
  return receiver;
}

absl::Status CheckpointReceiver::Receive(std::string_view bytes) {
  while (!bytes.empty()) {
    if (expecting_ == Expecting::kContents) {
      const size_t size = std::min<uint64_t>(remaining_, bytes.size());
      if (!file_.write(bytes.data(), static_cast<std::streamsize>(size))) {
        return absl::ErrnoToStatus(errno, StrCat("cannot write ", path_));
      }
      bytes.remove_prefix(size);
      received_bytes_ += size;
      remaining_ -= size;
      if (remaining_ == 0) expecting_ = Expecting::kChecksum;
      continue;
    }
    const size_t end = bytes.find('\n');
    line_.append(bytes.substr(0, end));
    if (line_.size() > kLongestStreamLine) return BrokenTransfer("a line is too long");
    if (end == std::string_view::npos) break;
    bytes.remove_prefix(end + 1);
    VARVE_RETURN_IF_ERROR(TakeLine(std::exchange(line_, "")));
  }
  return absl::OkStatus();
}

absl::Status CheckpointReceiver::TakeLine(std::string_view line) {
  assert(expecting_ != Expecting::kContents);
  if (expecting_ == Expecting::kNothing) return BrokenTransfer("data follows its end");
  if (expecting_ == Expecting::kChecksum) return EndFile(line);
  if (expecting_ == Expecting::kTitle) {
    if (line != kStreamTitle) {
      return absl::FailedPreconditionError(
          "the server sends the catalog in an unknown format; use the server's version of varve");
    }
    expecting_ = Expecting::kFileOrEnd;
    return absl::OkStatus();
  }
  if (line != kEndLine) return BeginFile(line);
  expecting_ = Expecting::kNothing;
  return absl::OkStatus();
}

absl::Status CheckpointReceiver::BeginFile(std::string_view line) {
  if (!line.starts_with(kFileWord)) return BrokenTransfer("a file was expected");
  line.remove_prefix(kFileWord.size());
  const size_t space = line.find(' ');
  const std::string_view name = line.substr(0, space);
  const std::optional<uint64_t> size = space == std::string_view::npos
                                           ? std::nullopt
                                           : ParseNumber<uint64_t>(line.substr(space + 1));
  if (!size.has_value() || !IsFileOfCatalog(name) || !names_.emplace(name).second) {
    return BrokenTransfer(StrCat("unexpected file '", line, "'"));
  }
  path_ = StrCat(catalog_, "/", name);
  file_.open(path_, std::ios::binary);
  if (!file_) return absl::ErrnoToStatus(errno, StrCat("cannot create ", path_));
  size_ = remaining_ = *size;
  expecting_ = Expecting::kContents;
  return absl::OkStatus();
}

absl::Status CheckpointReceiver::EndFile(std::string_view line) {
  file_.close();
  if (!file_) return absl::ErrnoToStatus(errno, StrCat("cannot write ", path_));
  VARVE_ASSIGN_OR_RETURN(const uint64_t checksum, ChecksumFile(path_, size_, ByteCounter()));
  if (line != StrCat(kChecksumWord, checksum)) {
    return BrokenTransfer(StrCat(path_, " does not match its checksum"));
  }
  expecting_ = Expecting::kFileOrEnd;
  return absl::OkStatus();
}

absl::StatusOr<CheckpointSummary> CheckpointReceiver::Finish(const CheckpointOptions& options) {
  if (expecting_ != Expecting::kNothing) return BrokenTransfer("it ended early");
  constexpr std::string_view kEntry = "checkpoint";
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<Catalog> catalog, OpenCopy(catalog_));
  VARVE_ASSIGN_OR_RETURN(CheckpointSummary summary,
                         CreateCheckpoint(*catalog, StrCat(work_->path(), "/", kEntry), options));
  VARVE_RETURN_IF_ERROR(work_->PublishEntry(kEntry));
  // The links are to received files, so nothing is shared with the catalog.
  summary.copied_bytes += std::exchange(summary.linked_bytes, 0);
  // Only the sender knows why it lacks a file.
  std::erase_if(summary.damaged_files,
                [&](const auto& file) { return !names_.contains(file.first); });
  return summary;
}

}  // namespace varve
