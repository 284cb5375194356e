#include "replication/log_news.h"

#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <set>
#include <string>

#include "base/strings.h"
#include "replication/log.pb.h"

namespace varve {
namespace {

// Heartbeats are missed for any time, and writers restart.
TEST(LogNews, AFollowerLearnsOfEveryLogThatHasGrownAndMostlyOfNoOther) {
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): the same history each time
  auto writer = std::make_unique<LogNews>([] {});
  int wakes = 0;
  LogNews follower([&] { ++wakes; });
  absl::Time now = absl::UnixEpoch();
  std::set<std::string> grown;
  int exact = 0;
  for (int step = 0; step < 5'000; ++step) {
    now += absl::Seconds(random() % 15);
    if (random() % 200 == 0) writer = std::make_unique<LogNews>([] {});
    for (auto entries = random() % 3; entries > 0; --entries) {
      writer->NoteEntry(*grown.insert(StrCat("lake", random() % 20)).first, now);
    }
    proto::RecentEntries news;
    writer->Tell(now, &news);
    if (random() % 4 != 0) continue;
    wakes = 0;
    follower.Hear(news);
    follower.Hear(news);
    const LogNews::Grown heard = follower.Take();
    ASSERT_EQ(wakes, heard.are_all || !grown.empty() ? 1 : 0);
    if (!heard.are_all) {
      ASSERT_EQ(heard.logs, grown);
      ++exact;
    }
    grown.clear();
  }
  EXPECT_GT(exact, 1'000);
}

TEST(LogNews, OnlyTheFirstEntryAfterAPauseIsUrgent) {
  LogNews news([] {});
  const absl::Time start = absl::UnixEpoch();
  EXPECT_TRUE(news.NoteEntry("a", start));
  proto::RecentEntries told;
  news.Tell(start, &told);
  EXPECT_FALSE(news.has_untold());
  EXPECT_FALSE(news.NoteEntry("a", start + absl::Seconds(5)));
  EXPECT_TRUE(news.has_untold());
  EXPECT_TRUE(news.NoteEntry("a", start + absl::Seconds(20)));
}

}  // namespace
}  // namespace varve
