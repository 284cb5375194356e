// A table's history as Iceberg's table metadata, format version 2.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <string_view>

#include "iceberg/table_history.h"

namespace varve::iceberg {

// JSON. Requires: the history has a snapshot.
std::string WriteTableMetadata(const TableHistory& history, std::string_view location);

}  // namespace varve::iceberg
