#include "objects/data_bucket.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <thread>

#include "tests/objects/support/intercepted_store.h"
#include "tests/objects/support/memory_store.h"

namespace varve {
namespace {

class BucketBreakers : public ::testing::Test {
 protected:
  BucketBreakers() {
    line_.Set([this](const StoreRequest& request) {
      ++requests_;
      return !is_down_ && request.name != "damaged" && StoreLine::Passes(request);
    });
  }

  // As each lake does, through a connection of its own.
  absl::Status Put(std::string_view name) {
    return BucketBreaker::Guard(std::make_unique<InterceptedStore>(bucket_, &line_))
        ->Put(name, "x");
  }
  absl::Status PutInBackground(std::string_view name = "file") {
    const BucketBreaker::Scope scope(&breaker_);
    return Put(name);
  }

  const std::shared_ptr<MemoryStore> bucket_ = std::make_shared<MemoryStore>();
  std::atomic<bool> is_down_ = false;
  std::atomic<int> requests_ = 0;
  StoreLine line_;
  BucketBreaker breaker_;
};

TEST_F(BucketBreakers, AnOutageCostsOneRequestAndOneProbe) {
  is_down_ = true;
  for (int lake = 0; lake < 20; ++lake) EXPECT_TRUE(absl::IsUnavailable(PutInBackground()));
  EXPECT_EQ(requests_, 2);
  breaker_.ProbeAll();
  is_down_ = false;
  EXPECT_TRUE(absl::IsUnavailable(PutInBackground()));
  EXPECT_TRUE(Put("of a client").ok());
  breaker_.ProbeAll();
  requests_ = 0;
  EXPECT_TRUE(PutInBackground().ok());
  breaker_.ProbeAll();
  EXPECT_EQ(requests_, 1);
}

TEST_F(BucketBreakers, OneFailingObjectIsNoOutage) {
  EXPECT_TRUE(absl::IsUnavailable(PutInBackground("damaged")));
  EXPECT_TRUE(PutInBackground().ok());
}

TEST_F(BucketBreakers, AProbeEndsAnOutageThatRacesHaveLeft) {
  std::thread lane([&] {
    for (int i = 0; i < 50; ++i) PutInBackground().IgnoreError();
  });
  for (int i = 0; i < 50; ++i) {
    is_down_ = i % 2 == 0;
    PutInBackground().IgnoreError();
    breaker_.ProbeAll();
  }
  lane.join();
  breaker_.ProbeAll();
  EXPECT_TRUE(PutInBackground().ok());
}

}  // namespace
}  // namespace varve
