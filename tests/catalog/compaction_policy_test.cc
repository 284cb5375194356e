// Which relations a round of background compaction takes along.

#include "catalog/upkeep/compaction_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/strings.h"
#include "catalog/merged_rows.h"
#include "relations/relation_directory.h"
#include "tests/catalog/support/tiers_fixture.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::Not;

class CompactionPolicy : public TiersFixture {
 protected:
  // Leaves so many snapshots, and 40 rows of a dynamic relation, in L2. One more of each is new.
  CompactionNeed NeedAfter(int snapshots) {
    ReopenWithMemory();
    Rebuild();
    MustApply("create heap a bigint");
    std::string rows;
    for (int i = 0; i < 40; ++i) StrAppend(&rows, "insert heap ", i, "\n");
    for (int i = 1; i <= snapshots; ++i) StrAppend(&rows, "snapshot ", i, "\n");
    MustApply(rows);
    Flush(/*rows_per_pack=*/8192);
    CompactAll(/*rows_per_pack=*/8192);
    MustApply(StrCat("snapshot ", snapshots + 1, "\n insert heap 40"));
    const auto state = catalog_->LatestState();
    return FindCompactionNeed(*state, MergedRows(state->store.get()));
  }
};

TEST_F(CompactionPolicy, ASmallRelationJoinsEveryRoundButStartsNone) {
  const CompactionNeed need = NeedAfter(40);
  EXPECT_FALSE(need.is_due);
  EXPECT_THAT(need.relations, Contains(kSnapshot));
  EXPECT_THAT(need.relations,
              Not(Contains(catalog_->Current().relations().FindByName("heap")->id)));
}

TEST_F(CompactionPolicy, ALargeRelationIsNotRewrittenForOneRow) {
  EXPECT_THAT(NeedAfter(20'000).relations, Not(Contains(kSnapshot)));
}

}  // namespace
}  // namespace varve
