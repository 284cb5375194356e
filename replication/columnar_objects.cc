#include "replication/columnar_objects.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "columnar/format.h"
#include "objects/together.h"
#include "replication/shared_log.h"
#include "store/checked_file_system.h"
#include "store/durable_file.h"
#include "tiers/columnar_set.h"

namespace varve {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kSign = ".object";
constexpr std::string_view kStoreFile = "store";
// Metas lie at the end, and take about a fiftieth of a file.
constexpr uint64_t kLeastToOpen = uint64_t{64} << 10;
constexpr uint64_t kPartToOpen = 40;
constexpr absl::Duration kBetweenSearches = absl::Minutes(1);

std::string SignOf(const std::string& path) {
  return StrCat(path, kSign);
}

// nullopt: there is no such file, or it was not written to its end.
std::optional<std::string> ReadLine(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  return std::getline(file, line) && !file.eof() ? std::optional(std::move(line)) : std::nullopt;
}

absl::Status WriteLine(const std::string& path, std::string_view line) {
  std::ofstream file(path, std::ios::trunc);
  file << line << '\n';
  file.close();
  return file ? absl::OkStatus() : absl::ResourceExhaustedError(StrCat("cannot write ", path));
}

rocksdb::IOStatus ToIoStatus(const absl::Status& status) {
  const std::string message(MessageOf(status));
  switch (status.code()) {
    case absl::StatusCode::kOk: return rocksdb::IOStatus::OK();
    case absl::StatusCode::kNotFound: return rocksdb::IOStatus::PathNotFound(message);
    case absl::StatusCode::kDataLoss: return rocksdb::IOStatus::Corruption(message);
    default: return rocksdb::IOStatus::IOError(message);
  }
}

}  // namespace

ObjectCacheOptions ColumnarCacheOf(const std::string& catalog, uint64_t budget) {
  return {.directory = StrCat(catalog, "/", kColumnarCacheDirectory), .budget = budget};
}

std::string ContentName(uint64_t checksum, uint64_t size) {
  return StrCat(absl::Hex(checksum, absl::kZeroPad16), "-", size);
}

std::string_view ContentNameOf(std::string_view object) {
  return object.substr(object.rfind('/') + 1);
}

std::optional<uint64_t> SizeOfObject(std::string_view object) {
  const size_t dash = object.rfind('-');
  return dash == std::string_view::npos ? std::nullopt
                                        : ParseNumber<uint64_t>(object.substr(dash + 1));
}

// What all open files share.
struct ColumnarObjects::Source {
  Source(std::shared_ptr<ObjectStore> from, ObjectCacheOptions options)
      : store(std::move(from)), cache(store, std::move(options)) {}

  // Another object with the same bytes. Looks once a minute: a listing is dear.
  std::optional<std::string> FindAgain(std::string_view object) {
    std::unique_lock lock(mutex);
    if (SteadyNow() - searched > kBetweenSearches) {
      searched = SteadyNow();
      lock.unlock();  // others do without for now
      absl::StatusOr<std::vector<std::string>> listed = store->List(kFilesFolder);
      lock.lock();
      names = listed.ok() ? *std::move(listed) : std::vector<std::string>();
    }
    const auto found = std::ranges::find_if(names, [&](const std::string& name) {
      return name != object && ContentNameOf(name) == ContentNameOf(object);
    });
    return found == names.end() ? std::nullopt : std::optional(*found);
  }

  const std::shared_ptr<ObjectStore> store;
  ObjectCache cache;
  std::mutex mutex;  // of what follows
  absl::Time searched = absl::InfinitePast();
  std::vector<std::string> names;
};

// A file that is in the store.
class ColumnarObjects::File : public rocksdb::FSRandomAccessFile {
 public:
  File(std::shared_ptr<Source> source, std::string object, uint64_t size)
      : source_(std::move(source)), size_(size), object_(std::move(object)) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t n, const rocksdb::IOOptions& /*options*/,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* /*context*/) const override {
    const ObjectRange range = RangeOf(offset, n, scratch);
    *result = rocksdb::Slice(scratch, range.size);
    return ToIoStatus(ReadRanges(std::span(&range, 1)));
  }

  rocksdb::IOStatus MultiRead(rocksdb::FSReadRequest* requests, size_t count,
                              const rocksdb::IOOptions& /*options*/,
                              rocksdb::IODebugContext* /*context*/) override {
    std::vector<ObjectRange> ranges;
    for (rocksdb::FSReadRequest& request : std::span(requests, count)) {
      ranges.push_back(RangeOf(request.offset, request.len, request.scratch));
      request.result = rocksdb::Slice(request.scratch, ranges.back().size);
      request.status = rocksdb::IOStatus::OK();
    }
    return ToIoStatus(ReadRanges(ranges));
  }

  // Its readers found damage.
  rocksdb::IOStatus InvalidateCache(size_t /*offset*/, size_t /*length*/) override {
    source_->cache.Drop(object(), size_);
    return rocksdb::IOStatus::OK();
  }

  // Its beginning and its end, which are read when it is opened.
  absl::Status Prepare() const {
    const uint64_t end = std::min(size_, std::max(kLeastToOpen, size_ / kPartToOpen));
    std::string header(std::min<uint64_t>(size_, kColumnarHeaderSize), '\0');
    std::string tail(end, '\0');
    const std::array<ObjectRange, 2> ranges = {
        RangeOf(0, header.size(), header.data()),
        RangeOf(size_ - end, tail.size(), tail.data()),
    };
    return ReadRanges(ranges);
  }

 private:
  // As much of it as there is in the file.
  ObjectRange RangeOf(uint64_t offset, size_t n, char* to) const {
    const uint64_t from = std::min(offset, size_);
    return {.offset = from, .size = std::min<uint64_t>(n, size_ - from), .to = to};
  }

  absl::Status ReadRanges(std::span<const ObjectRange> ranges) const {
    const std::string object = this->object();
    const absl::Status status = source_->cache.Read(object, size_, ranges);
    if (!absl::IsNotFound(status)) {
      return status;
    }
    const std::optional<std::string> other = source_->FindAgain(object);
    if (!other.has_value()) {
      return status;
    }
    {
      const std::lock_guard lock(mutex_);
      object_ = *other;
    }
    return source_->cache.Read(*other, size_, ranges);
  }

  std::string object() const {
    const std::lock_guard lock(mutex_);
    return object_;
  }

  const std::shared_ptr<Source> source_;
  const uint64_t size_;
  mutable std::mutex mutex_;
  mutable std::string object_;
};

ColumnarObjects::ColumnarObjects(std::shared_ptr<ObjectStore> store, ObjectCacheOptions cache)
    : FileSystemWrapper(CheckedEnvironment()->GetFileSystem()),
      source_(std::make_shared<Source>(std::move(store), std::move(cache))) {}

ObjectCache& ColumnarObjects::cache() const {
  return source_->cache;
}

std::shared_ptr<ColumnarObjects> ColumnarObjects::Of(const std::string& catalog) {
  const std::optional<std::string> url =
      ReadLine(StrCat(catalog, "/", kColumnarDirectory, "/", kStoreFile));
  if (!url.has_value()) {
    return nullptr;
  }
  absl::StatusOr<std::unique_ptr<ObjectStore>> store = OpenObjectStore(*url);
  return store.ok() ? std::make_shared<ColumnarObjects>(*std::move(store), ColumnarCacheOf(catalog))
                    : nullptr;
}

std::optional<std::string> ColumnarObjects::ObjectOf(const std::string& path) {
  std::optional<std::string> object = ReadLine(SignOf(path));
  return object.has_value() && SizeOfObject(*object).has_value() ? object : std::nullopt;
}

absl::Status ColumnarObjects::Put(const std::string& path, std::string_view object) {
  if (ObjectOf(path) == object) {
    return absl::OkStatus();
  }
  std::error_code error;
  const fs::path directory = fs::path(path).parent_path();
  fs::create_directories(directory, error);
  const std::string store = directory / kStoreFile;
  if (ReadLine(store) != source_->store->url()) {
    VARVE_RETURN_IF_ERROR(WriteLine(store, source_->store->url()));
  }
  VARVE_RETURN_IF_ERROR(WriteLine(SignOf(path), object));
  fs::remove(path, error);
  return absl::OkStatus();
}

absl::Status ColumnarObjects::Sync(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    VARVE_RETURN_IF_ERROR(SyncFile(SignOf(path)));
  }
  return paths.empty() ? absl::OkStatus()
                       : SyncDirectory(fs::path(paths.front()).parent_path().string());
}

std::vector<std::pair<std::string, std::string>> ColumnarObjects::FilesOf(
    const std::string& catalog) {
  std::vector<std::pair<std::string, std::string>> files;
  std::error_code error;
  for (fs::directory_iterator it(StrCat(catalog, "/", kColumnarDirectory), error), end;
       !error && it != end; it.increment(error)) {
    const std::string sign = it->path().string();
    const std::string path = sign.substr(0, sign.size() - std::min(sign.size(), kSign.size()));
    if (std::optional<std::string> object = ObjectOf(path);
        sign.ends_with(kSign) && object.has_value()) {
      files.emplace_back(path, *std::move(object));
    }
  }
  return files;
}

void ColumnarObjects::Forget(const std::string& path) {
  std::error_code error;
  fs::remove(SignOf(path), error);
}

size_t ColumnarObjects::Prepare(const std::vector<std::string>& paths) const {
  std::atomic<size_t> prepared = 0;
  RunTogether(paths.size(), [&](size_t i) {
    const std::optional<std::string> object = ObjectOf(paths[i]);
    if (object.has_value() && File(source_, *object, *SizeOfObject(*object)).Prepare().ok()) {
      ++prepared;
    }
    return absl::OkStatus();
  }).IgnoreError();
  return prepared;
}

rocksdb::IOStatus ColumnarObjects::NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* file, rocksdb::IODebugContext* context) {
  const std::optional<std::string> object = ObjectOf(path);
  if (!object.has_value()) {
    return target()->NewRandomAccessFile(path, options, file, context);
  }
  auto opened = std::make_unique<File>(source_, *object, *SizeOfObject(*object));
  const absl::Status status = opened->Prepare();
  *file = std::move(opened);
  return ToIoStatus(status);
}

rocksdb::IOStatus ColumnarObjects::NewWritableFile(const std::string& path,
                                                   const rocksdb::FileOptions& options,
                                                   std::unique_ptr<rocksdb::FSWritableFile>* file,
                                                   rocksdb::IODebugContext* context) {
  Forget(path);
  return target()->NewWritableFile(path, options, file, context);
}

rocksdb::IOStatus ColumnarObjects::GetFileSize(const std::string& path,
                                               const rocksdb::IOOptions& options, uint64_t* size,
                                               rocksdb::IODebugContext* context) {
  const std::optional<std::string> object = ObjectOf(path);
  if (!object.has_value()) {
    return target()->GetFileSize(path, options, size, context);
  }
  *size = *SizeOfObject(*object);
  return rocksdb::IOStatus::OK();
}

rocksdb::IOStatus ColumnarObjects::GetChildren(const std::string& directory,
                                               const rocksdb::IOOptions& options,
                                               std::vector<std::string>* names,
                                               rocksdb::IODebugContext* context) {
  const rocksdb::IOStatus status = target()->GetChildren(directory, options, names, context);
  for (std::string& name : *names) {
    if (name.ends_with(kSign)) {
      name.resize(name.size() - kSign.size());
    }
  }
  return status;
}

rocksdb::IOStatus ColumnarObjects::DeleteFile(const std::string& path,
                                              const rocksdb::IOOptions& options,
                                              rocksdb::IODebugContext* context) {
  if (const std::optional<std::string> object = ObjectOf(path)) {
    source_->cache.Remove(*object, *SizeOfObject(*object));
  }
  std::error_code error;
  const bool was_object = fs::remove(SignOf(path), error);
  const rocksdb::IOStatus status = target()->DeleteFile(path, options, context);
  return was_object ? rocksdb::IOStatus::OK() : status;
}

}  // namespace varve
