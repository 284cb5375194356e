// Tells whether an object store answers, from the requests that are sent to it anyway.
//
// Reads and writes are judged apart, because a bucket policy or a quota may refuse only one kind.
//
// Thread-safety: any thread. Ownership: owns the store that it wraps.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "objects/object_store.h"

namespace varve {

class WatchedStore : public ObjectStore {
 public:
  explicit WatchedStore(std::unique_ptr<ObjectStore> store) : store_(std::move(store)) {}

  // Unavailable: for some seconds, every request of that kind has failed or has got no answer.
  absl::Status CheckReads() const { return reads_.Check(url()); }
  absl::Status CheckWrites() const { return writes_.Check(url()); }

  const std::string& url() const override { return store_->url(); }
  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override;
  absl::Status Put(std::string_view name, std::string_view bytes) override;
  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override;
  // These may take long on a sound store, or are sent too seldom to show its recovery.
  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    return store_->GetRange(name, offset, size);
  }
  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    return store_->List(prefix);
  }
  absl::Status Delete(std::string_view name) override { return store_->Delete(name); }
  absl::Status Upload(std::string_view name, const std::string& file) override {
    return store_->Upload(name, file);
  }
  absl::Status Download(std::string_view name, const std::string& file) override {
    return store_->Download(name, file);
  }

 private:
  class Requests {
   public:
    void Begin(size_t bytes);
    void End(const absl::Status& outcome);
    absl::Status Check(std::string_view url) const;

   private:
    mutable Mutex mutex_;
    // When the first request since the last success is overdue, by SteadyNow.
    absl::Time due_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteFuture();
    std::string failure_ ABSL_GUARDED_BY(mutex_);  // of the last request; empty: it succeeded
  };

  const std::unique_ptr<ObjectStore> store_;
  Requests reads_;
  Requests writes_;
};

}  // namespace varve
