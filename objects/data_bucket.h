// The buckets that hold lakes' data files, and a circuit breaker for threads that work for many
// lakes: one bucket that does not answer must not cost them a timeout for each.
//
// Thread-safety: any thread; a Scope belongs to the thread that makes it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "objects/object_store.h"

namespace varve {

// Opens the bucket with BucketBreaker::Guard. `url` is an ObjectPath::bucket_url. The process keeps
// one client for each bucket, so all callers share its connections and its cached credentials.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenDataBucket(std::string_view url);

class BucketBreaker {
 public:
  // Within it, requests to a guarded bucket that is down fail at once, with Unavailable. A bucket
  // is down once a request and a probe have failed in that way. Scopes do not nest.
  class Scope {
   public:
    explicit Scope(BucketBreaker* breaker);  // null: requests are sent as usual
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
  };

  // That of the current Scope, for threads that take over some of its work; null: none.
  static BucketBreaker* OfThread();
  static std::unique_ptr<ObjectStore> Guard(std::shared_ptr<ObjectStore> bucket);

  // Ends the outages of the buckets that answer again. It waits for the others' timeouts.
  void ProbeAll();
  // From then on, by SteadyNow, its requests fail with Cancelled; also those under way.
  void SetDeadline(absl::Time deadline);

 private:
  class GuardedBucket;
  struct Outage {
    std::shared_ptr<ObjectStore> bucket;
    std::string object;  // to probe
    std::string cause;
  };

  void RunUntilDeadline(absl::FunctionRef<void()> requests);
  absl::Status Admit(const std::shared_ptr<ObjectStore>& bucket, std::string_view object);
  // Begins or ends the bucket's outage. Errors: Unavailable, Cancelled.
  absl::Status Probe(const std::shared_ptr<ObjectStore>& bucket, std::string_view object);

  Mutex mutex_;
  absl::Time deadline_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteFuture();
  std::map<std::string, Outage> outages_ ABSL_GUARDED_BY(mutex_);  // by URL
};

}  // namespace varve
