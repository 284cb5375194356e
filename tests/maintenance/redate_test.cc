#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/strings.h"
#include "gtest/gtest.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/parquet_patch.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

struct RedateCase {
  std::string snapshots;  // an expression of the position, `range`
  bool may_be_redated = false;
  bool is_patched = false;
};

class RedateTest : public testing::TestWithParam<RedateCase> {
 protected:
  // A worker's files have relative names.
  void SetUp() override { std::filesystem::current_path(folder_.path()); }
  void TearDown() override { std::filesystem::current_path(outside_); }

 private:
  const std::filesystem::path outside_ = std::filesystem::current_path();
  TempDir folder_;
};

TEST_P(RedateTest, OnlyLaterSnapshotsMove) {
  const std::unique_ptr<DuckDbConnection> duckdb = DuckDbConnection::Open().value();
  const auto numbers = [&](const std::string& query) {
    return QueryNumbers(duckdb.get(), query).value();
  };
  const std::string rows =
      StrCat("SELECT range AS pos, (", GetParam().snapshots, ")::BIGINT AS s FROM range(300000)");
  proto::FoldOutput output;
  output.set_delete_name("first.parquet");
  ASSERT_TRUE(WriteDeleteFile(duckdb.get(), rows, "data.parquet", &output, std::nullopt,
                              GetParam().may_be_redated)
                  .ok());
  if (GetParam().may_be_redated) {
    EXPECT_EQ(parquet::MapIntegersInPlace("first.parquet", 2, [](int64_t s) { return s; }).value(),
              GetParam().is_patched);
  }

  ASSERT_TRUE(RedateDeleteFile(duckdb.get(), 5, 1000, &output).ok());
  ASSERT_TRUE(RedateDeleteFile(duckdb.get(), 1005, int64_t{1} << 40, &output).ok());

  const std::string expected =
      StrCat("(SELECT pos, if(s < 5, s, s + 1000 + (1::BIGINT << 40)) AS s FROM (", rows, "))");
  const proto::FoldFile& file = output.deletes();
  const std::string found = StrCat(ReadParquet({file.file()}), " AS found(path, pos, s)");
  EXPECT_EQ(numbers("SELECT pos, s FROM " + found),
            numbers(StrCat("FROM ", expected, " ORDER BY 1")));
  const std::vector<int64_t> range = numbers("SELECT min(s), max(s) FROM " + expected);
  EXPECT_EQ(range, std::vector({file.first_snapshot(), file.last_snapshot()}));
  EXPECT_EQ(range,
            numbers(StrCat("SELECT min(stats_min_value::BIGINT), max(stats_max_value::BIGINT) "
                           "FROM parquet_metadata('",
                           file.file(), "') WHERE column_id = 2")));
  const std::string of_last = StrCat(" WHERE s = ", file.last_snapshot());
  EXPECT_EQ(numbers("SELECT count(*) FROM " + found + of_last),
            numbers("SELECT count(*) FROM " + expected + of_last));
  EXPECT_EQ(std::filesystem::file_size(file.file()), file.bytes());
  EXPECT_EQ(
      numbers(StrCat("SELECT footer_size::BIGINT FROM parquet_file_metadata('", file.file(), "')")),
      std::vector{file.footer_bytes()});
}

INSTANTIATE_TEST_SUITE_P(
    Forms, RedateTest,
    testing::Values(
        RedateCase{.snapshots = "3 + range % 5", .may_be_redated = true, .is_patched = true},
        RedateCase{
            .snapshots = "if(range < 200000, 4, 5)", .may_be_redated = true, .is_patched = true},
        RedateCase{.snapshots = "if(range < 200000, 7, range)", .may_be_redated = true},
        RedateCase{.snapshots = "3 + range % 5"}));

}  // namespace
}  // namespace varve
