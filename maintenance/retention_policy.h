// For how long a lake keeps snapshots and files: the server's flags and DuckLake's options as one
// (docs/life-of-a-file.md). Holders come on top (catalog/upkeep/file_holders.h).
//
// Thread-safety: value types.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/gc.h"

namespace varve {

// --keep-last and --older-than; at most one.
struct RetentionFlags {
  std::optional<uint64_t> keep_last;
  std::optional<absl::Duration> older_than;

  bool empty() const { return !keep_last.has_value() && !older_than.has_value(); }
};

struct RetentionPolicy {
  // Without `obeys_options`, expire_older_than is left to the clients.
  // InvalidArgument: an option is no interval.
  static absl::StatusOr<RetentionPolicy> Read(const ReadView& view, const RetentionFlags& flags,
                                              bool obeys_options, absl::Time now);

  // A snapshot expires by any of them; with none, all stay.
  std::vector<GcRequest> expiries;
  absl::Duration grace_period;  // of a scheduled file
  // Snapshots and files go at most a tenth of their age late.
  absl::Duration time_between_runs;
};

// FailedPrecondition: the lake has an option or a column type that this release does not know,
// which may need snapshots or files in a way of its own.
absl::Status CheckMayDestroy(const ReadView& view);

}  // namespace varve
