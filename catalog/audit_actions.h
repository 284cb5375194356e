// How the audit log names merges, which are never taken for abandoned commits, and undos.
#pragma once

#include <string_view>

namespace varve {

inline constexpr std::string_view kMergeAction = "merge branch";
inline constexpr std::string_view kUnmergeAction = "unmerge";
inline constexpr std::string_view kUnmergeRowsAction = "unmerge rows";
inline constexpr std::string_view kRetractAction = "retract";
inline constexpr std::string_view kRestoreAuditAction = "restore";

// Whether the commit takes changes back in a snapshot of its own.
constexpr bool IsUndoAction(std::string_view action) {
  return action == kRestoreAuditAction || action == kUnmergeAction || action == kUnmergeRowsAction;
}

}  // namespace varve
