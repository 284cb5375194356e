#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string_view>

#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

class InvalidConditionsTest : public SessionFixture {
 protected:
  void SetUp() override {
    SessionFixture::SetUp();
    ASSERT_THAT(Run("CREATE TABLE x (i BIGINT); INSERT INTO x VALUES (1), (2)"),
                ElementsAre("CREATE TABLE", "INSERT 0 2"));
  }
};

TEST_F(InvalidConditionsTest, AParameterWithoutAValueIsRefusedAndChangesNothing) {
  for (const std::string_view statement : {
           "DELETE FROM x WHERE i = $1",
           "DELETE FROM x WHERE i = $0",
           "DELETE FROM x WHERE i = ANY ($1)",
           "UPDATE x SET i = 5 WHERE i > $2",
           "WITH gone AS (DELETE FROM x WHERE i = $1 RETURNING i) SELECT * FROM gone",
           "INSERT INTO x SELECT i FROM x WHERE i IN ($1, 1)",
           "EXPLAIN ANALYZE DELETE FROM x WHERE i = $1",
           "CREATE TABLE y AS SELECT * FROM x WHERE i = $1",
           "COPY (SELECT * FROM x WHERE i = $1) TO STDOUT",
           "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM x WHERE i = $1",
           "SELECT count(*) FROM x WHERE i = $1",
           "SELECT * FROM x WHERE i = $1 AND i = (SELECT max(i) FROM x)",
           "SELECT * FROM ducklake_data_file WHERE begin_snapshot <= $1",
           "SELECT * FROM ducklake_table AT (VERSION => $1)",
           "SELECT $name",
           "FROM x WHERE i = $1",
       }) {
    EXPECT_THAT(Run(statement), ElementsAre(StartsWith("ERROR 42P02"))) << statement;
  }
  EXPECT_THAT(Run("SELECT i FROM x ORDER BY i"), ElementsAre("1", "2", "SELECT 2"));
}

TEST_F(InvalidConditionsTest, AScanTakesNoConditionThatIsInvalid) {
  EXPECT_THAT(Run("DELETE FROM x WHERE i IS NOT UNKNOWN"), ElementsAre(StartsWith("ERROR 42804")));
  EXPECT_THAT(Run("DELETE FROM x WHERE other.x.i = 1"), ElementsAre(StartsWith("ERROR 42P01")));
  EXPECT_THAT(Run("SELECT other.x.* FROM public.x"), ElementsAre(StartsWith("ERROR 42P01")));
}

TEST_F(InvalidConditionsTest, APreparedStatementTakesItsValuesLater) {
  EXPECT_THAT(Run("PREPARE remove AS DELETE FROM x WHERE i = $1"), ElementsAre("PREPARE"));
  EXPECT_THAT(Run("EXECUTE remove($1)"), ElementsAre("ERROR 42P02: there is no parameter $1"));
  EXPECT_THAT(Run("EXECUTE remove(1)"), ElementsAre("DELETE 1"));
  EXPECT_THAT(Run("SELECT '$1' FROM x -- $2"), ElementsAre("$1", "SELECT 1"));
}

}  // namespace
}  // namespace varve::sql
