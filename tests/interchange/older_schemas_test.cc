// Rows that were inlined under an older schema are read by clients as before, whatever history is
// given up: three random lakes of the real client, and what clean-ups once destroyed in them.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "base/strings.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/expire.h"
#include "catalog/upkeep/gc.h"
#include "lake/transaction.h"
#include "lake/verify/verify.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/catalog/support/client_reading.h"
#include "tests/interchange/interchange_fixtures.h"

namespace varve {
namespace {

using testing::Contains;
using testing::Each;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

std::vector<std::string> ErrorTextsOf(const Catalog& catalog) {
  std::vector<std::string> errors;
  const auto summary = Verify(catalog.Current(), {}, [&](const Finding& finding) {
    // DuckDB has left the bounds of a widened column in one of the lakes.
    if (finding.severity == Severity::kError && finding.rule != "bounds-of-former-type") {
      errors.push_back(StrCat(finding.rule, " ", finding.relation, " ", finding.key));
    }
  });
  EXPECT_TRUE(summary.ok()) << summary.status();
  return errors;
}

class OlderSchemas : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    catalog_ =
        ImportAndOpen(StrCat("csv:", VARVE_SOURCE_DIR, "/golden/data/older-schemas/", GetParam()),
                      place_ / "catalog");
    ASSERT_NE(catalog_, nullptr);
    before_ = ReadInlinedAsClient(catalog_->Current());
    ASSERT_THAT(before_, Not(IsEmpty()));
    ASSERT_THAT(before_, Each(Not(HasSubstr("cannot"))));
    ASSERT_THAT(ErrorTextsOf(*catalog_), IsEmpty());
  }
  static void ExpectNoError(const Catalog& catalog) {
    EXPECT_THAT(ErrorTextsOf(catalog), IsEmpty());
  }

  std::vector<SnapshotId> Snapshots() const {
    std::vector<SnapshotId> snapshots;
    for (const std::string& id : ScanTexts(catalog_->Current(), "snapshot", {.columns = {{0}}})) {
      snapshots.push_back(std::stoull(id));
    }
    return snapshots;
  }

  TemporaryDirectory place_;
  std::unique_ptr<Catalog> catalog_;
  std::vector<std::string> before_;
};

TEST_P(OlderSchemas, AreReadAfterAnExcision) {
  for (const size_t keep : {8, 3, 1}) {
    ASSERT_TRUE(ApplyGc(catalog_.get(), {.keep_last = keep}).ok());
    const auto result = Excise(catalog_.get(), {.rows_per_step = 7});
    ASSERT_TRUE(result.ok()) << result.status();
    EXPECT_EQ(ReadInlinedAsClient(catalog_->Current()), before_) << "the last " << keep;
    ExpectNoError(*catalog_);
  }
}

TEST_P(OlderSchemas, AreReadAfterEveryStepOfAnExcision) {
  ASSERT_TRUE(ApplyGc(catalog_.get(), {.keep_last = 1}).ok());
  ExciseOptions options{.rows_per_step = 1};
  int steps = 0;
  options.on_progress = [&](uint64_t /*rows*/, uint64_t /*versions*/) {
    if (++steps % 10 == 0) {
      EXPECT_EQ(ReadInlinedAsClient(catalog_->Current()), before_) << "step " << steps;
    }
  };
  ASSERT_TRUE(Excise(catalog_.get(), options).ok());
  EXPECT_GT(steps, 10);
}

TEST_P(OlderSchemas, AreReadAfterAnExpiry) {
  std::vector<SnapshotId> snapshots = Snapshots();
  snapshots.pop_back();
  ASSERT_TRUE(Expire(catalog_.get(), snapshots).ok());
  EXPECT_EQ(ReadInlinedAsClient(catalog_->Current()), before_);
  ExpectNoError(*catalog_);
}

TEST_P(OlderSchemas, AreReadInExportsOfSnapshots) {
  const std::vector<SnapshotId> snapshots = Snapshots();
  int exports = 0;
  for (size_t i = 0; i < snapshots.size(); i += 7) {
    const SnapshotId at = snapshots[i];
    const absl::StatusOr<ReadView> view = catalog_->At(at);
    ASSERT_TRUE(view.ok()) << view.status();
    const std::string directory = place_ / StrCat("at", at);
    const absl::Status status = ExportCatalog(*view, "csv:" + directory).status();
    if (absl::IsFailedPrecondition(status)) {  // a merged file holds rows of later snapshots
      continue;
    }
    ASSERT_TRUE(status.ok()) << status;
    ++exports;
    const std::unique_ptr<Catalog> exported =
        ImportAndOpen("csv:" + directory, place_ / StrCat("catalog", at));
    ASSERT_NE(exported, nullptr);
    EXPECT_EQ(ReadInlinedAsClient(exported->Current()), ReadInlinedAsClient(*view)) << at;
    ExpectNoError(*exported);
  }
  EXPECT_GT(exports, 0);
}

INSTANTIATE_TEST_SUITE_P(Histories, OlderSchemas,
                         testing::Values("history-1", "history-14", "history-17"),
                         [](const auto& test) {
                           std::string name = test.param;
                           name.erase(std::remove(name.begin(), name.end(), '-'), name.end());
                           return name;
                         });

// --- What DuckLake cannot do, and a native transaction can ---------------------------------------

class OlderSchemasOfObjects : public CatalogFixture {
 protected:
  // Table 1 of schema 2 with column a, and a row inlined under its first schema version.
  void SetUp() override {
    CatalogFixture::SetUp();
    const std::vector<ColumnDefinition> columns = {{.name = "a", .type = "int64"}};
    Do([&](Transaction& lake) { return lake.CreateSchema("s").status(); });
    Do([&](Transaction& lake) {
      schema_ = *lake.FindSchema("s");
      return lake.CreateTable(schema_, "t", columns).status();
    });
    const std::vector<std::vector<NullableText>> rows = {{"7"}};
    Do([&](Transaction& lake) {
      table_ = *lake.FindTable(schema_, "t");
      return lake.InsertInlined(table_, rows).status();
    });
  }
  void Do(const std::function<absl::Status(Transaction&)>& work) {
    const auto result = RunInTransaction(catalog_.get(), work);
    ASSERT_TRUE(result.ok()) << result.status();
  }
  void KeepTheLastSnapshot() {
    ASSERT_TRUE(ApplyGc(catalog_.get(), {.keep_last = 1}).ok());
    ASSERT_TRUE(Excise(catalog_.get()).ok());
  }

  int64_t schema_ = 0;
  int64_t table_ = 0;
};

TEST_F(OlderSchemasOfObjects, ATableThatMovedKeepsTheSchemaItCameFrom) {
  Do([&](Transaction& lake) { return lake.MoveTable(table_, 0); });
  Do([&](Transaction& lake) { return lake.DropSchema(schema_); });
  Do([&](Transaction& lake) { return lake.RenameColumn(table_, 1, "b"); });
  const std::vector<std::string> before = ReadInlinedAsClient(catalog_->Current());
  ASSERT_THAT(before, Contains(HasSubstr("b=7")));
  KeepTheLastSnapshot();
  EXPECT_EQ(ReadInlinedAsClient(catalog_->Current()), before);
  EXPECT_THAT(ErrorTextsOf(*catalog_), IsEmpty());
  // With the table the schema goes, too.
  Do([&](Transaction& lake) { return lake.DropTable(table_); });
  KeepTheLastSnapshot();
  EXPECT_THAT(ScanTexts(catalog_->Current(), "schema", {.rows = ScanRows::kAllVersions}),
              SizeIs(1));
}

TEST_F(OlderSchemasOfObjects, ASchemaThatWasDroppedAndRestoredKeepsItsFirstLife) {
  const SnapshotId whole = catalog_->Current().snapshot();
  Do([&](Transaction& lake) { return lake.DropTable(table_); });
  Do([&](Transaction& lake) { return lake.DropSchema(schema_); });
  Do([&](Transaction& lake) { return lake.RestoreSchema(schema_, whole); });
  const std::vector<std::string> before = ReadInlinedAsClient(catalog_->Current());
  ASSERT_THAT(before, Not(IsEmpty()));
  ASSERT_THAT(before, Each(Not(HasSubstr("cannot"))));
  KeepTheLastSnapshot();
  EXPECT_EQ(ReadInlinedAsClient(catalog_->Current()), before);
  EXPECT_THAT(ErrorTextsOf(*catalog_), IsEmpty());
}

// What verify says of a catalog that an older clean-up went over.
TEST_F(OlderSchemasOfObjects, VerifyNamesWhatIsLost) {
  Do([&](Transaction& lake) { return lake.RenameColumn(table_, 1, "b"); });
  const std::vector<std::string> column =
      ScanTexts(catalog_->Current(), "column", {.columns = {{1}}, .rows = ScanRows::kAllVersions});
  ASSERT_THAT(column, SizeIs(2));
  const std::string begin = column[0].substr(0, column[0].find(' '));
  MustApply(StrCat("erase column ", table_, " | 1 @ ", begin));
  EXPECT_THAT(ErrorTextsOf(*catalog_), Contains(HasSubstr("inlined-schema-lost")));
}

}  // namespace
}  // namespace varve
