// How branches and tags are stored (docs/decisions/0032-branches.md).
//
// A ref shows the row store as main had it at one commit, its *base*, with its own writes on top.
// Its *fork* is main's last commit before it was created, and identifies it. The two are the same
// unless it starts from another ref: it then has that one's base, and a copy of its own keys.
// All keys are in `default`:
//
//   key                                 value
//   ref/NAME                            StoredRef (catalog/refs.proto)
//   own/ | fork u64 | family u8 | key   1 | the value that the ref wrote; or 0: it deleted the key
//   kept/ | family u8 | key             the values that main has replaced and a base still shows,
//                                       oldest first: until varint | length + 1 varint | value
//   derived_refs                        empty; each commit that stores a derived ref writes it
//
// `until` is the commit that replaced the value; a length of 0 says that the key was absent. Most
// values are *stamped* with the commit that wrote them. A fork ignores later ones, so main's
// inserts of those keep nothing.
//
// Thread-safety: free functions on bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "mvcc/visibility.h"
#include "store/row_store.h"

namespace varve {

inline constexpr std::string_view kRefKeyPrefix = "ref/";
inline constexpr std::string_view kKeptKeyPrefix = "kept/";
inline constexpr std::string_view kDerivedRefsKey = "derived_refs";
// A ref's own copy of its StoredRef.
inline constexpr std::string_view kThisRefKey = "this_ref";

// What all own keys of a ref begin with, and those of one family.
std::string OwnPrefix(Csn fork);
std::string OwnKey(Csn fork, Family family, std::string_view key);
std::string KeptKey(Family family, std::string_view key);

// nullopt: the key is deleted. The result of DecodeOwnValue borrows from `stored`.
std::string EncodeOwnValue(std::optional<std::string_view> value);
std::optional<std::string_view> DecodeOwnValue(std::string_view stored);

// Whether refs show the key. Users, the audit log, replication state and the refs are main's alone.
bool IsInherited(Family family, std::string_view key);

bool IsStamped(Family family, std::string_view key);
// The commit that wrote the value; nullopt if the key is not stamped or the pair is malformed.
std::optional<Csn> StampOf(Family family, std::string_view key, std::string_view value);

struct KeptValue {
  Csn until = 0;
  std::optional<std::string_view> value;  // nullopt: the key was absent
};

// The values of one key. It borrows the key and the values.
class KeptValues {
 public:
  // nullopt: `stored` is malformed.
  static std::optional<KeptValues> Parse(Family family, std::string_view key,
                                         std::string_view stored);
  // The same of a stored pair, whose key is a KeptKey. DataLoss: it is malformed.
  static absl::StatusOr<KeptValues> ParsePair(std::string_view kept_key, std::string_view stored);
  std::string Serialize() const;

  std::string_view key() const { return key_; }
  const std::vector<KeptValue>& values() const { return values_; }
  // Requires: it is newer than all others.
  void Add(KeptValue value) { values_.push_back(value); }

  // What the key was at the fork; nullopt if main has not replaced it since.
  std::optional<KeptValue> At(Csn fork) const;
  // The oldest of the ascending `forks` that shows values()[index]; nullopt: none needs it.
  std::optional<Csn> FirstForkOf(size_t index, std::span<const Csn> forks) const;
  // Removes the values that none of the ascending `forks` needs. Returns whether there were any.
  bool Prune(std::span<const Csn> forks);

 private:
  KeptValues(Family family, std::string_view key) : family_(family), key_(key) {}
  // 0 if it has no stamp.
  Csn WrittenAt(const KeptValue& kept) const;

  Family family_;
  std::string_view key_;
  std::vector<KeptValue> values_;
};

}  // namespace varve
