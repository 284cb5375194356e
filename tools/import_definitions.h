// Creates the views, sequences, indexes, defaults and comments of an imported catalog.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <vector>

#include "interchange/tables/source_database.h"

namespace varve {

// Runs the statements of each definition in one transaction on the catalog at `path`, which nobody
// else may have open. Returns the names of those that succeeded, and adds the others, with their
// errors, to `left_behind`.
std::vector<std::string> CreateDefinitions(const std::string& path,
                                           std::vector<SourceObject> definitions,
                                           std::vector<SourceObject>* left_behind);

}  // namespace varve
