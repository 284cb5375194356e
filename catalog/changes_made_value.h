// How a list of changes is stored in ducklake_snapshot_changes.changes_made.
#pragma once

#include <string_view>

#include "base/datum.h"

namespace varve {

// An empty list is NULL: a client that retries a commit joins the lists with commas, and cannot
// parse two commas in a row. The value borrows `list`.
inline Datum ChangesMadeValue(std::string_view list) {
  return list.empty() ? Datum() : Datum::Bytes(list);
}

}  // namespace varve
