#include "iceberg/derived_folder.h"

#include <xxhash.h>
#include <algorithm>

#include <cassert>
#include <filesystem>
#include <optional>
#include <system_error>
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
  const auto number = ParseNumber<int64_t>(parts[0]);
  const auto rows = ParseNumber<int64_t>(parts[2]);
  const auto bytes = ParseNumber<int64_t>(parts[3]);
  if (!number.has_value() || !rows.has_value() || !bytes.has_value()) return std::nullopt;
  return std::pair(parts[1], DerivedFile{.bytes = *bytes, .rows = *rows});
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

uint64_t FileKey::Number() const {
  return XXH3_64bits(parts_.data(), parts_.size());
}

DerivedFolder::DerivedFolder(std::unique_ptr<DataFolder> storage, std::string path)
    : storage_(std::move(storage)), path_(std::move(path)) {
  assert(path_.ends_with('/'));
}

absl::Status DerivedFolder::List() {
  assert(storage_ != nullptr);
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> paths, storage_->ListFolder(path_));
  auto known = std::exchange(files_, {});
  by_hash_.clear();
  for (const std::string& path : paths) {
    auto parsed = ParseDerivedName(std::string_view(path).substr(path_.size()));
    if (!parsed.has_value()) continue;
    auto& [hash, file] = *parsed;
    file.path = path;
    files_[path] = {.file = std::move(file), .unnamed_since = known[path].unnamed_since};
    if (!path.ends_with(DataFolder::kPartialSuffix)) by_hash_[hash] = path;
  }
  return absl::OkStatus();
}

bool DerivedFolder::Exists(const std::string& path) const {
  assert(storage_ != nullptr);
  return storage_->ReadRange(path, 0, 1).ok();
}

absl::StatusOr<std::string> DerivedFolder::Read(const std::string& path) const {
  assert(storage_ != nullptr);
  return storage_->Read(path);
}

absl::StatusOr<DerivedFile> DerivedFolder::Ensure(
    const FileKey& key, absl::FunctionRef<absl::StatusOr<NewFile>()> make) {
  const std::string hash = key.Hash();
  if (const auto known = files_.find(by_hash_[hash]); known != files_.end()) {
    known->second.unnamed_since.reset();
    return known->second.file;
  }
  VARVE_ASSIGN_OR_RETURN(const NewFile made, make());
  const bool is_local = !made.local_path.empty();
  DerivedFile file{.bytes = is_local ? made.local_size : std::ssize(made.bytes), .rows = made.rows};
  file.path = StrCat(path_, made.number, "-", hash, "-", file.rows, "-", file.bytes, key.suffix());
  if (storage_ != nullptr) {
    VARVE_RETURN_IF_ERROR(is_local ? storage_->PutFile(made.local_path, file.path)
                                   : storage_->Put(file.path, made.bytes));
  }
  std::error_code ignored;
  if (is_local) std::filesystem::remove(made.local_path, ignored);
  by_hash_[hash] = file.path;
  files_[file.path] = {.file = file};
  return file;
}

absl::StatusOr<DerivedFile> DerivedFolder::Write(std::string_view suffix, int64_t number,
                                                 std::string bytes) {
  const FileKey key = FileKey(suffix).Add(bytes);
  return Ensure(key, [&]() -> absl::StatusOr<NewFile> {
    return NewFile{.bytes = std::move(bytes), .number = number};
  });
}

bool DerivedFolder::IsNamedAfter(std::string_view path, std::string_view bytes) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const auto parsed = ParseDerivedName(name);
  const std::string_view suffix = name.substr(std::min(name.find('.'), name.size()));
  return parsed.has_value() && parsed->first == FileKey(suffix).Add(bytes).Hash();
}

std::vector<std::string> DerivedFolder::FindUnnamed(const std::set<std::string>& named,
                                                    absl::Duration period) {
  const absl::Time now = SteadyNow();
  std::vector<std::string> unnamed;
  for (auto& [path, listed] : files_) {
    std::optional<absl::Time>& since = listed.unnamed_since;
    since = named.contains(path) ? std::nullopt : std::optional(since.value_or(now));
    if (since.has_value() && now - *since >= period) unnamed.push_back(path);
  }
  return unnamed;
}

DerivedFolder::Unnamed DerivedFolder::unnamed() const {
  Unnamed unnamed;
  for (const auto& [path, listed] : files_) {
    if (listed.unnamed_since.has_value()) unnamed[path] = *listed.unnamed_since;
  }
  return unnamed;
}

void DerivedFolder::SetUnnamed(const Unnamed& unnamed) {
  assert(files_.empty());
  for (const auto& [path, since] : unnamed) files_[path].unnamed_since = since;
}

std::vector<std::string> DerivedFolder::paths() const {
  std::vector<std::string> paths;
  paths.reserve(files_.size());
  for (const auto& [path, listed] : files_) paths.push_back(path);
  return paths;
}

absl::Status DerivedFolder::Remove(const std::vector<std::string>& paths) {
  assert(storage_ != nullptr);
  for (const std::string& path : paths) {
    files_.erase(path);  // also if the answer is lost
    VARVE_RETURN_IF_ERROR(storage_->Remove(path));
  }
  return absl::OkStatus();
}

}  // namespace varve::iceberg
