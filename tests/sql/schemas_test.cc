// Schemas, each of which is a lake of its own.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

class Schemas : public SessionFixture {
 protected:
  void SetUp() override {
    SessionFixture::SetUp();
    for (const char* const schema : {"a", "b"}) {
      ASSERT_THAT(Run(StrCat("CREATE SCHEMA ", schema)), ElementsAre("CREATE SCHEMA"));
      ASSERT_THAT(Run(StrCat("CREATE TABLE ", schema, ".t(i int)")), ElementsAre("CREATE TABLE"));
    }
    ASSERT_THAT(Run("CREATE TABLE t(i int)"), ElementsAre("CREATE TABLE"));
  }
  std::vector<std::string> Names() {
    return Run("SELECT nspname FROM pg_namespace WHERE nspname IN ('a', 'b') ORDER BY 1");
  }
};

TEST_F(Schemas, SeveralAreDroppedInOneTransaction) {
  const std::unique_ptr<Session> writer = NewSession();
  RunOn(writer.get(), "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM a.t");
  EXPECT_THAT(Run("BEGIN; DROP SCHEMA a CASCADE; DROP SCHEMA IF EXISTS b CASCADE; "
                  "INSERT INTO t VALUES (7)"),
              ElementsAre("BEGIN", "DROP SCHEMA", "DROP SCHEMA", "INSERT 0 1"));
  EXPECT_THAT(RunOn(writer.get(), "SELECT nspname FROM pg_namespace WHERE nspname = 'b'"),
              ElementsAre("b", "SELECT 1"))
      << "not before it is committed";
  EXPECT_THAT(Run("COMMIT"), ElementsAre("COMMIT"));
  EXPECT_THAT(Names(), ElementsAre("SELECT 0"));
  EXPECT_THAT(Run("SELECT i FROM t"), ElementsAre("7", "SELECT 1"));
  EXPECT_THAT(RunOn(writer.get(), "INSERT INTO a.t VALUES (1); COMMIT"),
              ElementsAre("INSERT 0 1", StartsWith("ERROR")))
      << "what is written to a schema that is gone is not lost unsaid";
}

TEST_F(Schemas, OneIsChangedByATransaction) {
  EXPECT_THAT(Run("BEGIN; INSERT INTO a.t VALUES (1); INSERT INTO b.t VALUES (1)"),
              ElementsAre("BEGIN", "INSERT 0 1", "INSERT 0 1"));
  EXPECT_THAT(Run("COMMIT"),
              ElementsAre(StartsWith("ERROR 0A000: a transaction cannot change both")));
  EXPECT_THAT(Run("SELECT count(*) FROM a.t"), ElementsAre("0", "SELECT 1"));
}

}  // namespace
}  // namespace varve::sql
