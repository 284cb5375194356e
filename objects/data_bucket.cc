#include "objects/data_bucket.h"

#include <cassert>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "objects/cancel_requests.h"

namespace varve {
namespace {

thread_local BucketBreaker* breaker_of_thread = nullptr;

class OpenBuckets {
 public:
  absl::StatusOr<std::shared_ptr<ObjectStore>> FindOrOpen(const std::string& url) {
    {
      const MutexLock lock(&mutex_);
      if (const auto found = buckets_.find(url); found != buckets_.end()) return found->second;
    }
    // This may wait for a source of credentials, which must not delay the other buckets.
    VARVE_ASSIGN_OR_RETURN(std::unique_ptr<ObjectStore> bucket, OpenObjectStore(url));
    const MutexLock lock(&mutex_);
    return buckets_.try_emplace(url, std::move(bucket)).first->second;
  }

 private:
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<ObjectStore>> buckets_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

class BucketBreaker::GuardedBucket : public ObjectStore {
 public:
  explicit GuardedBucket(std::shared_ptr<ObjectStore> bucket) : bucket_(std::move(bucket)) {}

  const std::string& url() const override { return bucket_->url(); }
  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    return Send(name, [&] { return bucket_->Create(name, bytes); });
  }
  absl::Status Put(std::string_view name, std::string_view bytes) override {
    return Send(name, [&] { return bucket_->Put(name, bytes); });
  }
  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    return Send(name, [&] { return bucket_->Get(name, most); });
  }
  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    return Send(name, [&] { return bucket_->GetRange(name, offset, size); });
  }
  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    return Send(prefix, [&] { return bucket_->List(prefix); });
  }
  absl::StatusOr<std::map<std::string, uint64_t>> ListSizes(std::string_view prefix) override {
    return Send(prefix, [&] { return bucket_->ListSizes(prefix); });
  }
  absl::StatusOr<std::vector<std::string>> ListDirectories(std::string_view prefix) override {
    return Send(prefix, [&] { return bucket_->ListDirectories(prefix); });
  }
  absl::Status Delete(std::string_view name) override {
    return Send(name, [&] { return bucket_->Delete(name); });
  }
  absl::Status Upload(std::string_view name, const std::string& file) override {
    return Send(name, [&] { return bucket_->Upload(name, file); });
  }
  absl::Status Download(std::string_view name, const std::string& file) override {
    return Send(name, [&] { return bucket_->Download(name, file); });
  }

 private:
  static const absl::Status& StatusIn(const absl::Status& result) { return result; }
  template <typename Value>
  static const absl::Status& StatusIn(const absl::StatusOr<Value>& result) {
    return result.status();
  }

  template <typename Request>
  std::invoke_result_t<Request> Send(std::string_view object, Request request) {
    if (breaker_of_thread == nullptr) return request();
    VARVE_RETURN_IF_ERROR(breaker_of_thread->Admit(bucket_, object));
    std::invoke_result_t<Request> result;
    breaker_of_thread->RunUntilDeadline([&] { result = request(); });
    if (absl::IsUnavailable(StatusIn(result)))
      breaker_of_thread->Probe(bucket_, object).IgnoreError();
    return result;
  }

  const std::shared_ptr<ObjectStore> bucket_;
};

absl::StatusOr<std::unique_ptr<ObjectStore>> OpenDataBucket(std::string_view url) {
  static auto& buckets = *new OpenBuckets();
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<ObjectStore> bucket, buckets.FindOrOpen(std::string(url)));
  return BucketBreaker::Guard(std::move(bucket));
}

BucketBreaker::Scope::Scope(BucketBreaker* breaker) {
  assert(breaker_of_thread == nullptr);
  breaker_of_thread = breaker;
}

BucketBreaker::Scope::~Scope() {
  breaker_of_thread = nullptr;
}

BucketBreaker* BucketBreaker::OfThread() {
  return breaker_of_thread;
}

std::unique_ptr<ObjectStore> BucketBreaker::Guard(std::shared_ptr<ObjectStore> bucket) {
  assert(bucket != nullptr);
  return std::make_unique<GuardedBucket>(std::move(bucket));
}

void BucketBreaker::SetDeadline(absl::Time deadline) {
  const MutexLock lock(&mutex_);
  deadline_ = deadline;
}

void BucketBreaker::RunUntilDeadline(absl::FunctionRef<void()> requests) {
  const auto is_late = [this] {
    const MutexLock lock(&mutex_);
    return SteadyNow() >= deadline_;
  };
  RunCancellably(is_late, requests);
}

absl::Status BucketBreaker::Admit(const std::shared_ptr<ObjectStore>& bucket,
                                  std::string_view object) {
  {
    const MutexLock lock(&mutex_);
    if (outages_.empty()) return absl::OkStatus();
    const auto outage = outages_.find(bucket->url());
    if (outage != outages_.end()) return absl::UnavailableError(outage->second.cause);
  }
  // Buckets of one service fail together, and a probe times out much sooner than a request.
  return Probe(bucket, object);
}

absl::Status BucketBreaker::Probe(const std::shared_ptr<ObjectStore>& bucket,
                                  std::string_view object) {
  // A missing neighbour: it needs the same rights, and one damaged object is no outage.
  absl::Status answer;
  RunUntilDeadline([&] { answer = bucket->GetRange(StrCat(object, ".probe"), 0, 1).status(); });
  if (absl::IsCancelled(answer)) return answer;
  const MutexLock lock(&mutex_);
  if (!absl::IsUnavailable(answer)) {
    if (outages_.erase(bucket->url()) > 0) LogInfo(StrCat(bucket->url(), " answers again"));
    return absl::OkStatus();
  }
  const Outage outage{
      .bucket = bucket, .object = std::string(object), .cause = std::string(MessageOf(answer))};
  if (outages_.try_emplace(bucket->url(), outage).second)
    LogWarning(StrCat("background jobs skip ", bucket->url(), " until it answers: ", outage.cause));
  return answer;
}

void BucketBreaker::ProbeAll() {
  std::map<std::string, Outage> outages;
  {
    const MutexLock lock(&mutex_);
    outages = outages_;
  }
  for (const auto& [url, outage] : outages) Probe(outage.bucket, outage.object).IgnoreError();
}

}  // namespace varve
