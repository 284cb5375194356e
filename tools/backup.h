// 'varve checkpoint create': a backup of a database with all its metadata schemas, or of one of
// them.
#pragma once

#include <gflags/gflags_declare.h>

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "interchange/checkpoint/checkpoint.h"
#include "tools/exit_codes.h"
#include "tools/progress.h"

DECLARE_bool(copy);

namespace varve {

CheckpointOptions OptionsShowing(std::string_view label, Progress* progress);
void PrintCheckpoint(std::string_view what, const CheckpointSummary& summary);

absl::StatusOr<ExitCode> CreateBackup(const std::string& directory);

}  // namespace varve
