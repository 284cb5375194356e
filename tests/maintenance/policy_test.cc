#include "maintenance/policy.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/time/civil_time.h"
#include "lake/transaction.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

absl::Duration AgeOn(absl::CivilDay day, const std::string& interval) {
  const TempDir dir;
  EXPECT_EQ(Catalog::Init(dir / "catalog", {.data_path = dir / "data/"}), absl::OkStatus());
  const std::unique_ptr<Catalog> catalog = Catalog::Open(dir / "catalog", {}).value();
  Transaction transaction = BeginTransaction(catalog.get()).value();
  EXPECT_EQ(transaction.SetOption(OptionScope::kGlobal, 0, "expire_older_than", interval),
            absl::OkStatus());
  EXPECT_EQ(transaction.Commit().status(), absl::OkStatus());
  const absl::Time now = absl::FromCivil(day, absl::UTCTimeZone()) + absl::Milliseconds(1'900);
  return LakeOptions::Read(catalog->Current())
      ->Age("expire_older_than", now)
      .value()
      .value_or(absl::InfiniteDuration());
}

TEST(PolicyTest, AnAgeIsExactWithinASecond) {
  EXPECT_EQ(AgeOn(absl::CivilDay(2026, 3, 31), "0 seconds"), absl::ZeroDuration());
  EXPECT_EQ(AgeOn(absl::CivilDay(2026, 3, 31), "2 days 3 hours"), absl::Hours(51));
}

TEST(PolicyTest, MonthsAreSubtractedAsInSql) {
  EXPECT_EQ(AgeOn(absl::CivilDay(2026, 3, 15), "1 month"), absl::Hours(24 * 28));
  EXPECT_EQ(AgeOn(absl::CivilDay(2026, 3, 31), "1 month"), absl::Hours(24 * 31));
  EXPECT_EQ(AgeOn(absl::CivilDay(2028, 2, 29), "1 year"), absl::Hours(24 * 366));
}

}  // namespace
}  // namespace varve
