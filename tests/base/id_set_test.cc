#include "base/id_set.h"

#include <gtest/gtest.h>

#include <numeric>
#include <random>
#include <set>
#include <vector>

namespace varve {
namespace {

TEST(IdSet, AgreesWithAnOrderedSet) {
  for (const int64_t first : {INT64_MIN, int64_t{-1000}, int64_t{1} << 40, INT64_MAX - 1999}) {
    std::mt19937_64 random(first);
    const auto draw = [&](size_t count) {
      std::vector<int64_t> ids(count);
      for (int64_t& id : ids) id = first + static_cast<int64_t>(random() % 2000);
      return ids;
    };
    const std::vector<int64_t> scattered = draw(300);
    std::vector<int64_t> run(600);
    std::iota(run.begin(), run.end(), first + 700);
    IdSet set(scattered);
    set.Add(run);
    std::set<int64_t> expected(scattered.begin(), scattered.end());
    expected.insert(run.begin(), run.end());

    std::vector<int64_t> probes = draw(3000);
    for (int64_t i = 0; i < 2000; ++i) probes.push_back(first + (i % 300 == 7 ? 2000 - i : i));
    std::vector<uint32_t> rows(probes.size());
    std::iota(rows.begin(), rows.end(), 0);
    rows.erase(rows.begin() + 3800);
    std::swap(rows[4000], rows[4900]);
    std::vector<uint32_t> members = rows;
    std::erase_if(members, [&](uint32_t row) { return !expected.contains(probes[row]); });
    rows.resize(set.Filter(probes, rows));
    EXPECT_EQ(rows, members);
    members.resize(probes.size());
    std::iota(members.begin(), members.end(), 0);
    std::erase_if(members, [&](uint32_t row) { return !expected.contains(probes[row]); });
    rows.resize(probes.size());
    rows.resize(set.Find(probes, rows));
    EXPECT_EQ(rows, members);
    for (const int64_t id : probes) ASSERT_EQ(set.Contains(id), expected.contains(id)) << id;
  }
}

}  // namespace
}  // namespace varve
