// Scans that leave a MemRowSet out, against the row store.

#include "tiers/memory_zone_map.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "base/strings.h"
#include "tests/catalog/support/random_changes.h"
#include "tests/catalog/support/tiers_fixture.h"
#include "tests/seed.h"

namespace varve {
namespace {

class MemoryZoneMapTest : public TiersFixture {
 protected:
  // Returns whether memory was left out.
  bool ExpectSameAnswer(const RelationRef& relation, const Predicate& predicate) {
    const ReadView view = catalog_->Current();
    for (const ScanRows rows : {ScanOptions().rows, ScanRows::kRetainedVersions}) {
      const ScanOptions options = {.rows = rows, .predicate = predicate};
      EXPECT_EQ(AnswerOf(view, relation, options, ScanPath::kAuto),
                AnswerOf(view, relation, options, ScanPath::kRow))
          << relation->name << ": " << QuestionText(*relation, options);
    }
    return view.state()->memory->Find(relation->id)->zone_map->RulesOut(predicate);
  }

  bool IsLeftOutOfFiles(const std::string& condition) {
    const RelationRef files = BuiltinRelationById(kDataFile);
    return ExpectSameAnswer(files, *Predicate::Parse(condition, *files));
  }
};

TEST_F(MemoryZoneMapTest, MemoryIsReadWhereItHidesAMatchingRow) {
  NewCatalog();
  std::string inserts = "snapshot 1\n";
  std::string erasures;
  for (int id = 0; id < 1'100; ++id) {
    StrAppend(&inserts, "insert data_file ", id, " | 1 | 1 | - | - | f | true | parquet | ", id,
              "\n");
    if (id > 9) StrAppend(&erasures, "erase data_file 1 | ", id, " @ 1\n");
  }
  MustApply(inserts);
  Flush(100);
  CompactAll(100);
  MustApply("erase data_file 1 | 5 @ 1");
  EXPECT_FALSE(IsLeftOutOfFiles("record_count = 5"));
  EXPECT_TRUE(IsLeftOutOfFiles("record_count > 5"));
  EXPECT_TRUE(IsLeftOutOfFiles("end_snapshot is not null"));
  MustApply("snapshot 2\nend data_file 1 | 6 @ 2");
  EXPECT_FALSE(IsLeftOutOfFiles("end_snapshot = 2"));
  EXPECT_FALSE(IsLeftOutOfFiles("end_snapshot is null"));
  EXPECT_TRUE(IsLeftOutOfFiles("record_count > 6"));
  MustApply(erasures);  // so many that memory gets only their keys
  EXPECT_FALSE(IsLeftOutOfFiles("record_count > 6"));
}

TEST_F(MemoryZoneMapTest, RandomHistoriesGiveTheAnswersOfTheRowStore) {
  NewCatalog();
  Rebuild();
  RandomChanges history(TestSeed());
  int left_out = 0;
  for (int commit = 0; commit < 200; ++commit) {
    ASSERT_TRUE(catalog_->Apply(history.Next()).ok());
    const ReadView view = catalog_->Current();
    for (const auto& [id, memory] : view.state()->memory->relations) {
      const RelationRef relation = view.relations().FindById(id);
      for (size_t column = 0; column < relation->columns.num_columns(); ++column) {
        if (relation->columns.column(column).type.physical() != PhysicalType::kInt64) continue;
        Term term{.column = column, .op = static_cast<Comparison>(history.Below(9))};
        if (term.op != Comparison::kIsNull && term.op != Comparison::kIsNotNull) {
          term.constants = Row(std::array{Datum::Int64(static_cast<int64_t>(history.Below(12)))});
        }
        left_out += ExpectSameAnswer(relation, Predicate({term})) ? 1 : 0;
      }
    }
    if (history.Below(4) == 0) Flush();
    if (history.Below(20) == 0) CompactAll();
  }
  EXPECT_GT(left_out, 100);
}

}  // namespace
}  // namespace varve
