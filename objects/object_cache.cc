#include "objects/object_cache.h"

#include <xxhash.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/time/clock.h"
#include "base/coding.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "objects/together.h"

namespace varve {
namespace {

namespace fs = std::filesystem;

constexpr size_t kChecksumSize = sizeof(uint64_t);
constexpr std::string_view kWorkingPrefix = ".writing-";
// What another process left of a file that it was killed over.
constexpr auto kForgotten = std::chrono::hours(1);
// Blocks that lie so near to each other come in one request, with those between them.
constexpr uint64_t kNear = 2;
constexpr uint64_t kMostOfRun = 128;
// Others add to the directory, too: it is listed again when this part of the budget was added.
constexpr uint64_t kPartBetweenListings = 8;
constexpr int kMostDoublings = 5;
constexpr size_t kMostRemembered = 10'000;

uint64_t ChecksumOf(std::string_view bytes, const std::string& path) {
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), XXH3_64bits(name.data(), name.size()));
}

uint64_t SizeOfBlock(uint64_t object_size, uint64_t block) {
  return std::min(ObjectCache::kBlockSize, object_size - block * ObjectCache::kBlockSize);
}

// Copies what the ranges want of bytes of the object.
void Deliver(uint64_t offset, std::string_view bytes, std::span<const ObjectRange> ranges) {
  for (const ObjectRange& range : ranges) {
    const uint64_t from = std::max(offset, range.offset);
    const uint64_t to = std::min(offset + bytes.size(), range.offset + range.size);
    if (from < to) {
      std::copy_n(bytes.data() + (from - offset), to - from, range.to + (from - range.offset));
    }
  }
}

std::vector<uint64_t> BlocksOf(std::span<const ObjectRange> ranges) {
  std::vector<uint64_t> blocks;
  for (const ObjectRange& range : ranges) {
    for (uint64_t at = range.offset / ObjectCache::kBlockSize;
         at * ObjectCache::kBlockSize < range.offset + range.size; ++at) {
      blocks.push_back(at);
    }
  }
  std::ranges::sort(blocks);
  blocks.erase(std::unique(blocks.begin(), blocks.end()), blocks.end());
  return blocks;
}

}  // namespace

std::string ObjectCache::PathOf(const Source& source, uint64_t block) const {
  const std::string_view content =
      std::string_view(source.object).substr(source.object.rfind('/') + 1);
  return StrCat(options_.directory, "/", content, ".", block);
}

std::optional<std::string> ObjectCache::Find(const Source& source, uint64_t block) const {
  const std::string path = PathOf(source, block);
  std::string bytes(SizeOfBlock(source.size, block) + kChecksumSize, '\0');
  std::ifstream file(path, std::ios::binary);
  if (!file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()))) {
    return std::nullopt;
  }
  const auto checksum = LoadLittleEndian<uint64_t>(bytes.data() + bytes.size() - kChecksumSize);
  bytes.resize(bytes.size() - kChecksumSize);
  if (checksum != ChecksumOf(bytes, path)) {
    return std::nullopt;
  }
  std::error_code ignored;
  fs::last_write_time(path, fs::file_time_type::clock::now(), ignored);
  return bytes;
}

// A disk that is full, say, costs another request the next time.
void ObjectCache::Keep(const Source& source, uint64_t block, std::string_view bytes) {
  const std::string path = PathOf(source, block);
  const std::string working = StrCat(options_.directory, "/", kWorkingPrefix, RandomUuid());
  std::string checksum;
  PutLittleEndian(&checksum, ChecksumOf(bytes, path));
  std::ofstream file(working, std::ios::binary);
  file << bytes << checksum;
  file.close();
  std::error_code error;
  if (file) {
    fs::rename(working, path, error);
  }
  if (!file || error) {
    fs::remove(working, error);
    return;
  }
  size_ += bytes.size() + checksum.size();
  kept_since_ += bytes.size() + checksum.size();
}

void ObjectCache::MakeRoom() {
  const std::unique_lock lock(listing_, std::try_to_lock);
  if (!lock.owns_lock()) {
    return;  // somebody does
  }
  struct File {
    fs::file_time_type used;
    uint64_t size = 0;
    fs::path path;
  };
  std::vector<File> files;
  uint64_t total = 0;
  kept_since_ = 0;
  std::error_code error;
  for (fs::directory_iterator it(options_.directory, error), end; !error && it != end;
       it.increment(error)) {
    std::error_code gone;
    File file{.used = it->last_write_time(gone), .path = it->path()};
    file.size = gone ? 0 : it->file_size(gone);
    if (gone) {
      continue;
    }
    if (file.path.filename().string().starts_with(kWorkingPrefix)) {
      if (file.used < fs::file_time_type::clock::now() - kForgotten) {
        fs::remove(file.path, gone);
      }
      continue;
    }
    total += file.size;
    files.push_back(std::move(file));
  }
  if (total > options_.budget) {
    std::ranges::sort(files, {}, &File::used);
    const uint64_t wanted = options_.budget - options_.budget / kPartBetweenListings;
    for (const File& file : files) {
      if (total <= wanted) {
        break;
      }
      fs::remove(file.path, error);
      total -= file.size;
    }
  }
  size_ = total;
  is_listed_ = true;
}

absl::Status ObjectCache::CheckIsWorthAsking(const std::string& object) {
  const std::lock_guard lock(mutex_);
  const absl::Time now = SteadyNow();
  if (now < store_rests_until_) {
    return absl::UnavailableError(StrCat(store_->url(), " could not be reached a moment ago"));
  }
  const auto found = object_rests_until_.find(object);
  return found != object_rests_until_.end() && now < found->second
             ? absl::NotFoundError(
                   StrCat(store_->url(), "/", object, " was missing or damaged a moment ago"))
             : absl::OkStatus();
}

void ObjectCache::Note(const std::string& object, const absl::Status& status) {
  const std::lock_guard lock(mutex_);
  if (!status.ok() && !absl::IsNotFound(status) && !absl::IsDataLoss(status)) {
    // Of several requests that fail at once, one counts.
    if (const absl::Time now = SteadyNow(); now >= store_rests_until_) {
      failures_ = std::min(failures_ + 1, kMostDoublings);
      store_rests_until_ = now + options_.rest * (1 << (failures_ - 1));
    }
    return;
  }
  failures_ = 0;
  if (status.ok()) {
    return;
  }
  if (object_rests_until_.size() >= kMostRemembered) {
    object_rests_until_.clear();
  }
  object_rests_until_[object] = SteadyNow() + options_.rest_of_object;
}

absl::Status ObjectCache::Fetch(const Source& source, const Run& run) {
  const uint64_t offset = run.first * kBlockSize;
  const uint64_t size = std::min(run.end * kBlockSize, source.size) - offset;
  ++requests_;
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         store_->GetRange(source.object, offset, size));
  if (!bytes.has_value()) {
    return absl::NotFoundError(StrCat("there is no ", store_->url(), "/", source.object));
  }
  bytes_ += bytes->size();
  if (bytes->size() != size) {
    return absl::DataLossError(StrCat(store_->url(), "/", source.object, ": ", size, " bytes from ",
                                      offset, " on were asked for, ", bytes->size(), " came"));
  }
  Deliver(offset, *bytes, source.ranges);
  for (uint64_t block = run.first; block < run.end; ++block) {
    Keep(source, block,
         std::string_view(*bytes).substr((block - run.first) * kBlockSize, kBlockSize));
  }
  return absl::OkStatus();
}

absl::Status ObjectCache::Read(const std::string& object, uint64_t object_size,
                               std::span<const ObjectRange> ranges) {
  const Source source{.object = object, .size = object_size, .ranges = ranges};
  std::vector<Run> runs;
  for (const uint64_t block : BlocksOf(ranges)) {
    if (const std::optional<std::string> bytes = Find(source, block); bytes.has_value()) {
      ++hits_;
      Deliver(block * kBlockSize, *bytes, ranges);
      continue;
    }
    ++misses_;
    if (!runs.empty() && block <= runs.back().end + kNear &&
        block - runs.back().first < kMostOfRun) {
      runs.back().end = block + 1;
    } else {
      runs.push_back({.first = block, .end = block + 1});
    }
  }
  if (runs.empty()) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(CheckIsWorthAsking(object));
  std::error_code error;
  fs::create_directories(options_.directory, error);
  const absl::Status status =
      RunTogether(runs.size(), [&](size_t i) { return Fetch(source, runs[i]); });
  Note(object, status);
  if (!is_listed_ || size_ > options_.budget ||
      kept_since_ > options_.budget / kPartBetweenListings) {
    MakeRoom();
  }
  return status;
}

void ObjectCache::Remove(const std::string& object, uint64_t object_size) {
  const Source source{.object = object, .size = object_size, .ranges = {}};
  std::error_code ignored;
  for (uint64_t block = 0; block * kBlockSize < object_size; ++block) {
    fs::remove(PathOf(source, block), ignored);
  }
  is_listed_ = false;
}

void ObjectCache::Drop(const std::string& object, uint64_t object_size) {
  Remove(object, object_size);
  Note(object, absl::DataLossError(""));
}

ObjectCache::Counters ObjectCache::counters() {
  if (!is_listed_) {
    MakeRoom();
  }
  return {.requests = requests_, .bytes = bytes_, .hits = hits_, .misses = misses_, .size = size_};
}

}  // namespace varve
