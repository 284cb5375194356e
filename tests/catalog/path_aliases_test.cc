#include "catalog/upkeep/path_aliases.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace varve {
namespace {

TEST(FoldersOverlapTest, EverySpellingOfAPlaceOverlapsEveryOther) {
  const std::vector<std::vector<std::string>> places = {
      {"/b/", "file:///b/", "file://localhost/b/", "/b/./"},
      {"s3://b/", "s3a://b/", "S3://b/", "r2://b/"},
      {"s3://b/", "gs://b/", "gcs://b/"},
      {"az://b/", "azure://b/", "abfss://b/", "az://one.blob.core.windows.net/b/",
       "abfss://b@ONE.dfs.core.windows.net/"}};
  for (const std::vector<std::string>& spellings : places) {
    for (const std::string& one : spellings) {
      for (const std::string& other : spellings) {
        SCOPED_TRACE(testing::Message() << one << " and " << other);
        EXPECT_TRUE(FoldersOverlap(one + "lake/", other + "lake/"));
        EXPECT_TRUE(FoldersOverlap(one, other + "lake/"));
        EXPECT_FALSE(FoldersOverlap(one + "lake/", other + "lake2/"));
      }
    }
  }
}

TEST(FoldersOverlapTest, NamedServicesAndAccountsAreApart) {
  EXPECT_FALSE(FoldersOverlap("gs://b/", "r2://b/"));
  EXPECT_FALSE(FoldersOverlap("s3://b/", "az://b/"));
  EXPECT_FALSE(FoldersOverlap("s3://b/", "b/"));
  EXPECT_FALSE(
      FoldersOverlap("az://one.blob.core.windows.net/b/", "abfss://b@one2.dfs.core.windows.net/"));
}

}  // namespace
}  // namespace varve
