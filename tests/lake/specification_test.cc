// Every type and option of DuckLake 1.0 and 1.1, listed here from the specification.

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string_view>

#include "base/ducklake_type.h"
#include "lake/option_values.h"

namespace varve {
namespace {

TEST(Specification, EveryTypeIsKnown) {
  const std::set<std::string_view> column_types = {
      "boolean",        "int8",        "int16",        "int32",        "int64",
      "int128",         "uint8",       "uint16",       "uint32",       "uint64",
      "uint128",        "float32",     "float64",      "decimal",      "date",
      "time",           "time_ns",     "timetz",       "timestamp",    "timestamptz",
      "timestamptz_ns", "timestamp_s", "timestamp_ms", "timestamp_us", "timestamp_ns",
      "interval",       "varchar",     "blob",         "json",         "uuid",
      "list",           "struct",      "map",          "variant",      "geometry",
      "null",           "unknown"};
  const std::set<std::string_view> geometry_kinds = {
      "point",        "linestring",   "polygon",      "multipoint",        "multilinestring",
      "multipolygon", "linestring z", "linestring_z", "geometrycollection"};
  std::set<std::string_view> loadable;
  std::set<std::string_view> others;
  for (const DuckLakeType& type : DuckLakeTypes()) {
    (IsClientColumnType(type.name) ? loadable : others).insert(type.name);
    EXPECT_EQ(FindDuckLakeType(type.name), &type);
  }
  EXPECT_EQ(loadable, column_types);
  EXPECT_EQ(others, geometry_kinds);
  EXPECT_TRUE(IsClientColumnType("decimal(38,10)"));
  EXPECT_FALSE(IsClientColumnType("float16"));
  EXPECT_EQ(FindDuckLakeType("float16"), nullptr);
}

TEST(Specification, EveryOptionIsKnown) {
  const std::map<std::string_view, std::string_view> values = {
      {"auto_compact", "false"},
      {"data_inlining_row_limit", "5"},
      {"delete_older_than", "7 days"},
      {"expire_older_than", "7 days"},
      {"hive_file_pattern", "true"},
      {"parquet_compression", "zstd"},
      {"parquet_compression_level", "3"},
      {"parquet_row_group_size", "1000"},
      {"parquet_row_group_size_bytes", "1000"},
      {"parquet_version", "V2"},
      {"per_thread_output", "true"},
      {"require_commit_message", "true"},
      {"rewrite_delete_threshold", "0.5"},
      {"skip_stats_columns", "2,5"},
      {"sort_on_insert", "false"},
      {"target_file_size", "1000"},
      {"write_deletion_vectors", "true"}};
  for (const auto& [option, value] : values) {
    EXPECT_TRUE(IsKnownOption(option)) << option;
    EXPECT_EQ(OptionToStore(option, value).value_or("refused"), value) << option;
    EXPECT_FALSE(OptionToStore(option, "no value").ok()) << option;
  }
  for (const std::string_view fixed : {"version", "created_by", "data_path", "encrypted"}) {
    EXPECT_TRUE(IsKnownOption(fixed)) << fixed;
  }
  EXPECT_FALSE(IsKnownOption("protected_snapshots"));
}

}  // namespace
}  // namespace varve
