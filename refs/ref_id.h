// What clients tell a ref from its namesakes by, and a branch's states from each other.
//
// Commit numbers start again in a lake that is dropped and created, and repeat after lost commits.
// So an id includes the time of the ref's creation. Those that release 0.4 showed, which are the
// bare fork, are still accepted.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/strings.h"
#include "catalog/ref_set.h"

namespace varve {

inline int64_t IdOfRef(const Ref& ref) {
  return absl::ToUnixMicros(ref.created) + static_cast<int64_t>(ref.fork);
}

inline bool IsIdOfRef(std::string_view id, const Ref& ref) {
  return id == StrCat(IdOfRef(ref)) || id == StrCat(ref.fork);
}

// NotFound if an id is given and is not that of the ref.
inline absl::Status CheckIdOfRef(std::optional<std::string_view> id, const Ref& ref) {
  if (!id.has_value() || IsIdOfRef(*id, ref)) return absl::OkStatus();
  return absl::NotFoundError(
      StrCat(ref.Label(), " has been replaced or updated, or never had this id"));
}

// `csn` is the branch's last commit.
inline std::string StateOfBranch(const Ref& branch, Csn csn) {
  return StrCat(IdOfRef(branch), ".", csn);
}

inline bool IsStateOfBranch(std::string_view state, const Ref& branch, Csn csn) {
  const std::string_view id = state.substr(0, state.find('.'));
  return IsIdOfRef(id, branch) && state == StrCat(id, ".", csn);
}

}  // namespace varve
