// --metadata-schema: which of a database's lakes a command is about (catalog/lake_choice.h).
//
// Thread-safety: call after the command line was parsed, before other threads start.
#pragma once

#include <gflags/gflags_declare.h>

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "tools/command.h"
#include "tools/command_line.h"

DECLARE_string(metadata_schema);

namespace varve {

inline constexpr CommandFlag kSchemaFlag = {
    "metadata_schema", "NAME", "the lake's METADATA_SCHEMA, if the database has several lakes"};

// Removes the flag, and returns its value.
std::optional<std::string> TakeSchemaFlag(CommandLine* line);

// Makes --catalog the directory or URL of that schema's catalog. Usage error: there is no such
// schema, or several lakes. A damaged catalog is left for the command to report or repair.
absl::Status SelectLake(const std::optional<std::string>& schema);
// The schema to which that has led; public if --catalog has stayed as it was.
const std::string& SelectedSchema();

}  // namespace varve
