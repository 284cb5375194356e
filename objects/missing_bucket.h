// The error by which a store says that its bucket or container does not exist.
//
// It is not NotFound, which callers take to mean that an object is missing.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"

namespace varve {

inline constexpr char kMissingBucketPayload[] = "varve/missing-bucket";

inline absl::Status MissingBucketError(const std::string& message) {
  absl::Status error = absl::FailedPreconditionError(message);
  error.SetPayload(kMissingBucketPayload, absl::Cord());
  return error;
}

inline bool IsMissingBucket(const absl::Status& status) {
  return status.GetPayload(kMissingBucketPayload).has_value();
}

}  // namespace varve
