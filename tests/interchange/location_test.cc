#include "interchange/location.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

TEST(Location, OnlyPostgresWithoutASchemaTakesTheDefault) {
  EXPECT_EQ(WithDefaultSchema("postgres:dbname=a", "x"), "postgres:dbname=a?schema=x");
  EXPECT_EQ(WithDefaultSchema("postgres://h/a?port=1&schema=y", "x"),
            "postgres://h/a?port=1&schema=y");
  EXPECT_EQ(WithDefaultSchema("duckdb:a", "x"), std::nullopt);
}

}  // namespace
}  // namespace varve
