// Rows that are asked for without ORDER BY.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <string_view>

#include "base/strings.h"

#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::ElementsAre;

class RowOrder : public SessionFixture {
 protected:
  void AddFiles(std::string_view snapshot, std::initializer_list<std::string_view> files) {
    EXPECT_THAT(
        Run(StrCat("INSERT INTO ducklake_snapshot VALUES (", snapshot, ", now(), 0, 9, 9)")),
        ElementsAre("INSERT 0 1"));
    for (const std::string_view file : files) {
      EXPECT_THAT(Run(StrCat("INSERT INTO ducklake_data_file (data_file_id, table_id, "
                             "begin_snapshot) VALUES (",
                             file, ", ", snapshot, ")")),
                  ElementsAre("INSERT 0 1"));
    }
  }
};

TEST_F(RowOrder, AFewFilesOfSeveralTablesComeAsTheyWereAdded) {
  AddFiles("1", {"10, 5", "11, 4"});
  AddFiles("2", {"12, 3", "13, 5"});
  // 10 and 13 are merged, and begin as 10 did.
  EXPECT_THAT(Run("INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot) VALUES "
                  "(14, 5, 1)"),
              ElementsAre("INSERT 0 1"));
  EXPECT_THAT(Run("SELECT data_file_id, table_id FROM ducklake_data_file"),
              ElementsAre("10|5", "11|4", "12|3", "13|5", "14|5", "SELECT 5"));
  EXPECT_THAT(Run("COPY (SELECT table_id FROM ducklake_data_file) TO STDOUT"),
              ElementsAre("5", "4", "3", "5", "5", "COPY 5"));
  EXPECT_THAT(Run("SELECT data_file_id FROM ducklake_data_file WHERE table_id < 5 LIMIT 1"),
              ElementsAre("11", "SELECT 1"));
  EXPECT_THAT(Run("SELECT table_id FROM ducklake_data_file LIMIT 3"),
              ElementsAre("5", "4", "3", "SELECT 3"));
  EXPECT_THAT(Run("SELECT data_file_id FROM ducklake_data_file ORDER BY table_id, data_file_id"),
              ElementsAre("12", "11", "10", "13", "14", "SELECT 5"));
}

TEST_F(RowOrder, TheRangeOfAllCtidsIsAPlainScan) {
  AddFiles("1", {"10, 5", "11, 4"});
  const std::string files = "SELECT data_file_id FROM ducklake_data_file WHERE ";
  const std::string all = "ctid BETWEEN '(0,0)'::tid AND '(4294967295,0)'::tid AND ";
  EXPECT_THAT(Run(StrCat(files, all, "table_id > 0")), ElementsAre("10", "11", "SELECT 2"));
  EXPECT_EQ(Run(StrCat("EXPLAIN ", files, all, "table_id = 4")),
            Run(StrCat("EXPLAIN ", files, "table_id = 4")));
  EXPECT_THAT(Run("SELECT max(relpages) FROM pg_class"), ElementsAre("1", "SELECT 1"));
}

TEST_F(RowOrder, VersionsOfSeveralColumnsComeByTheirBegin) {
  AddFiles("1", {"1, 1"});
  AddFiles("2", {"2, 1"});
  for (const char* const column :
       {"1, 1, 2, 1, 'a'", "2, 1, 2, 2, 'b'", "1, 2, NULL, 1, 'c'", "2, 2, NULL, 2, 'd'"}) {
    EXPECT_THAT(Run(StrCat("INSERT INTO ducklake_column (column_id, begin_snapshot, end_snapshot, "
                           "column_order, column_name, table_id) VALUES (",
                           column, ", 1)")),
                ElementsAre("INSERT 0 1"));
  }
  EXPECT_THAT(Run("SELECT column_name, ctid FROM ducklake_column"),
              ElementsAre("a|(0,1)", "b|(0,2)", "c|(0,3)", "d|(0,4)", "SELECT 4"));
}

}  // namespace
}  // namespace varve::sql
