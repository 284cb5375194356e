// Rows as PostgreSQL prints them: (1,,"a b").
//
// Pure functions; any thread.
#pragma once

#include <span>
#include <string>

#include "base/datum.h"

namespace varve::sql {

// Requires: each field is a text or NULL.
std::string RecordText(std::span<const Datum> fields);

}  // namespace varve::sql
