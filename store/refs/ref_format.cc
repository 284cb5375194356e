#include "store/refs/ref_format.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/coding.h"
#include "store/committer_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr std::string_view kOwnKeyPrefix = "own/";

// Of the `default` family. The feed's start and the manifest are written when a ref is created.
constexpr auto kInheritedKeys = std::to_array<std::string_view>(
    {kFormatKey, kUuidKey, kLastCsnKey, kLastSnapshotKey, kRetainFromKey, kDraftReachKey,
     kNextRelationKey, kNextRowNumberKey});
constexpr auto kInheritedPrefixes = std::to_array<std::string_view>(
    {kRelationKeyPrefix, kDroppedKeyPrefix, kPinKeyPrefix, kCommitterKeyPrefix});

}  // namespace

std::string OwnPrefix(Csn fork) {
  std::string prefix(kOwnKeyPrefix);
  PutBigEndian<uint64_t>(&prefix, fork);
  return prefix;
}

std::string OwnKey(Csn fork, Family family, std::string_view key) {
  return (OwnPrefix(fork) += static_cast<char>(family)) += key;
}

std::string KeptKey(Family family, std::string_view key) {
  return (std::string(kKeptKeyPrefix) += static_cast<char>(family)) += key;
}

std::string EncodeOwnValue(std::optional<std::string_view> value) {
  return std::string(1, static_cast<char>(value.has_value())) += value.value_or("");
}

std::optional<std::string_view> DecodeOwnValue(std::string_view stored) {
  if (stored.empty() || stored.front() == 0) return std::nullopt;
  return stored.substr(1);
}

bool IsInherited(Family family, std::string_view key) {
  return family != Family::kDefault || std::ranges::count(kInheritedKeys, key) > 0 ||
         std::ranges::any_of(kInheritedPrefixes,
                             [&](std::string_view prefix) { return key.starts_with(prefix); });
}

bool IsStamped(Family family, std::string_view key) {
  if (family == Family::kDefault) return key.starts_with(kCommitterKeyPrefix);
  if (family != Family::kLive) return true;
  uint32_t relation = 0;
  return GetBigEndian(&key, &relation) && (relation & kIndexRelation) == 0;
}

std::optional<Csn> StampOf(Family family, std::string_view key, std::string_view value) {
  if (!IsStamped(family, key)) return std::nullopt;
  if (family == Family::kDefault) {
    const std::optional<StoredCommitter> committer = DecodeCommitter(value);
    return committer.has_value() ? std::optional(committer->csn) : std::nullopt;
  }
  if (family == Family::kChanges) {
    ChangesKeyParts parts;
    return ParseChangesKey(key, &parts) ? std::optional(parts.csn) : std::nullopt;
  }
  StoredVersion version;
  const bool is_parsed =
      family == Family::kLive ? ParseLive(key, value, &version) : ParseEnded(key, value, &version);
  return is_parsed ? std::optional(version.csn) : std::nullopt;
}

std::optional<KeptValues> KeptValues::Parse(Family family, std::string_view key,
                                            std::string_view stored) {
  KeptValues kept(family, key);
  while (!stored.empty()) {
    KeptValue next;
    uint64_t length = 0;
    if (!GetVarint64(&stored, &next.until) || !GetVarint64(&stored, &length) ||
        length > stored.size() + 1) {
      return std::nullopt;
    }
    if (length > 0) {
      next.value = stored.substr(0, length - 1);
      stored.remove_prefix(length - 1);
    }
    kept.Add(next);
  }
  return kept;
}

absl::StatusOr<KeptValues> KeptValues::ParsePair(std::string_view kept_key,
                                                 std::string_view stored) {
  const size_t family_at = kKeptKeyPrefix.size();
  if (kept_key.size() > family_at) {
    const auto family = static_cast<Family>(kept_key[family_at]);
    if (auto kept = Parse(family, kept_key.substr(family_at + 1), stored)) return *std::move(kept);
  }
  return absl::DataLossError("a value that main keeps for refs is malformed");
}

std::string KeptValues::Serialize() const {
  std::string stored;
  for (const KeptValue& kept : values_) {
    PutVarint64(&stored, kept.until);
    PutVarint64(&stored, kept.value.has_value() ? kept.value->size() + 1 : 0);
    stored += kept.value.value_or("");
  }
  return stored;
}

Csn KeptValues::WrittenAt(const KeptValue& kept) const {
  return kept.value.has_value() ? StampOf(family_, key_, *kept.value).value_or(0) : 0;
}

std::optional<KeptValue> KeptValues::At(Csn fork) const {
  const auto found = std::ranges::upper_bound(values_, fork, {}, &KeptValue::until);
  if (found == values_.end()) return std::nullopt;
  return WrittenAt(*found) <= fork ? *found : KeptValue{.until = found->until};
}

std::optional<Csn> KeptValues::FirstForkOf(size_t index, std::span<const Csn> forks) const {
  const Csn from = std::max(index == 0 ? 0 : values_[index - 1].until, WrittenAt(values_[index]));
  const auto fork = std::ranges::lower_bound(forks, from);
  return fork != forks.end() && *fork < values_[index].until ? std::optional(*fork) : std::nullopt;
}

bool KeptValues::Prune(std::span<const Csn> forks) {
  std::vector<KeptValue> needed;
  for (size_t i = 0; i < values_.size(); ++i) {
    if (FirstForkOf(i, forks).has_value()) needed.push_back(values_[i]);
  }
  return std::exchange(values_, std::move(needed)).size() != values_.size();
}

}  // namespace varve
