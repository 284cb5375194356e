// The time with which requests to one service are signed.
//
// S3, STS, Cloud Storage and Azure refuse a signature whose time is far from theirs, and send their
// own in the Date header of the refusal. This clock is the machine's until that happens, and the
// service's afterwards.
//
// Thread-safety: any thread.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/time/time.h"
#include "objects/http_client.h"

namespace varve {

class ServiceClock {
 public:
  absl::Time Now() const;

  // Adopts the service's time if `answer` refuses a request whose `signed_at` is far from it.
  // Returns whether it did, in which case the request is worth signing again.
  bool CorrectBy(const HttpAnswer& answer, absl::Time signed_at);

 private:
  std::atomic<int64_t> offset_seconds_ = 0;
};

}  // namespace varve
