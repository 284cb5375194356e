#include "iceberg/derived_folder.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/coding.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "objects/s3_signature.h"

namespace varve::iceberg {
namespace {

// Raise it when the same inputs give a file with another meaning.
constexpr int kDerivedFormat = 1;
constexpr size_t kHashDigits = 32;

// With its hash. nullopt: it is somebody else's.
std::optional<std::pair<std::string, DerivedFile>> ParseDerivedName(std::string_view name) {
  const std::vector<std::string> parts =
      absl::StrSplit(ToAbsl(name.substr(0, name.find('.'))), '-');
  if (parts.size() != 4 || parts[1].size() != kHashDigits) return std::nullopt;
  const auto snapshot = ParseNumber<SnapshotId>(parts[0]);
  const auto rows = ParseNumber<int64_t>(parts[2]);
  const auto bytes = ParseNumber<int64_t>(parts[3]);
  if (!snapshot.has_value() || !rows.has_value() || !bytes.has_value()) return std::nullopt;
  return std::pair(parts[1], DerivedFile{.bytes = *bytes, .rows = *rows, .snapshot = *snapshot});
}

}  // namespace

FileKey& FileKey::Add(std::string_view text) {
  Add(text.size()).parts_.append(text);
  return *this;
}

FileKey& FileKey::Add(uint64_t number) {
  PutVarint64(&parts_, number);
  return *this;
}

std::string FileKey::Hash() const {
  return Sha256Hex(StrCat(kDerivedFormat, suffix_, ":", parts_)).substr(0, kHashDigits);
}

DerivedFolder::DerivedFolder(std::unique_ptr<DataFolder> storage, std::string path)
    : storage_(std::move(storage)), path_(std::move(path)) {
  assert(path_.ends_with('/'));
}

absl::Status DerivedFolder::List(absl::Time now) {
  assert(storage_ != nullptr);
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> paths, storage_->ListFolder(path_));
  auto known = std::exchange(files_, {});
  by_hash_.clear();
  for (const std::string& path : paths) {
    auto parsed = ParseDerivedName(std::string_view(path).substr(path_.size()));
    if (!parsed.has_value()) continue;
    auto& [hash, listed] = *parsed;
    listed.path = path;
    listed.last_named = now;
    const auto earlier = known.extract(path);
    files_[path] = earlier.empty() ? std::make_shared<DerivedFile>(listed) : earlier.mapped();
    if (!path.ends_with(DataFolder::kPartialSuffix)) by_hash_[hash] = files_[path];
  }
  for (const auto& [path, file] : known) file->is_gone = true;
  return absl::OkStatus();
}

absl::StatusOr<DerivedFile> DerivedFolder::Ensure(const FileKey& key,
                                                  absl::FunctionRef<absl::StatusOr<NewFile>()> make,
                                                  Files* named) {
  const std::string hash = key.Hash();
  std::shared_ptr<DerivedFile> file = by_hash_[hash].lock();
  if (file == nullptr || file->is_gone) {
    VARVE_ASSIGN_OR_RETURN(const NewFile made, make());
    file = std::make_shared<DerivedFile>(
        DerivedFile{.path = StrCat(path_, made.snapshot, "-", hash, "-", made.rows, "-",
                                   made.bytes.size(), key.suffix()),
                    .bytes = std::ssize(made.bytes),
                    .rows = made.rows,
                    .snapshot = made.snapshot,
                    .last_named = SteadyNow()});
    if (storage_ != nullptr) VARVE_RETURN_IF_ERROR(storage_->Put(file->path, made.bytes));
    by_hash_[hash] = files_[file->path] = file;
  }
  named->insert(file);
  return *file;
}

bool DerivedFolder::Exists(const std::string& path) const {
  assert(storage_ != nullptr);
  return storage_->ReadRange(path, 0, 1).ok();
}

bool DerivedFolder::HasFilesUnnamedSince(absl::Time time) const {
  return std::ranges::any_of(files_,
                             [&](const auto& entry) { return entry.second->last_named < time; });
}

absl::Status DerivedFolder::RemoveFilesUnnamedSince(absl::Time time) {
  assert(storage_ != nullptr);
  absl::Status status;
  std::erase_if(files_, [&](const auto& entry) {
    DerivedFile& file = *entry.second;
    if (!status.ok() || file.last_named >= time) return false;
    file.is_gone = true;  // also if the answer is lost
    status = storage_->Remove(file.path);
    return true;
  });
  return status;
}

}  // namespace varve::iceberg
