// Catalogs kept in DuckDB files: read, written as DuckLake's clients expect them, and refused with
// the way round.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstring>
#include <filesystem>

#include "base/strings.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "tests/interchange/export_test_rows.h"
#include "tests/interchange/interchange_fixtures.h"

namespace varve {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

// Runs statements on a file, attached as lake; the texts of the last one's rows.
std::vector<std::string> RunInDuckDb(const std::string& path,
                                     const std::vector<std::string>& statements) {
  std::vector<std::string> rows;
  const absl::StatusOr<std::unique_ptr<DuckDbConnection>> connection = DuckDbConnection::Open();
  EXPECT_TRUE(connection.ok()) << connection.status();
  if (!connection.ok()) {
    return rows;
  }
  EXPECT_TRUE((*connection)->Execute(StrCat("ATTACH '", path, "' AS lake")).ok());
  for (const std::string& statement : statements) {
    rows.clear();
    if (statement.starts_with("IMPORT DATABASE")) {  // many statements, which are never prepared
      const absl::Status status = (*connection)->Execute(statement);
      EXPECT_TRUE(status.ok()) << statement << ": " << status;
      continue;
    }
    const absl::Status status =
        (*connection)->Query(statement, [&](std::span<const SourceValue> row) {
          std::vector<std::string> values;
          for (const SourceValue& value : row) {
            values.push_back(value.kind == SourceValue::Kind::kNull      ? "NULL"
                             : value.kind == SourceValue::Kind::kInteger ? StrCat(value.integer)
                                                                         : std::string(value.text));
          }
          rows.push_back(StrJoin(values, "|"));
          return absl::OkStatus();
        });
    EXPECT_TRUE(status.ok()) << statement << ": " << status;
  }
  return rows;
}

// The tiny catalog in a DuckDB file, by way of Varve itself.
void WriteTinyDuckDb(const TemporaryDirectory& place, const std::string& path) {
  WriteTinyCatalog(place / "tiny_csv");
  const std::unique_ptr<Catalog> catalog =
      ImportAndOpen("csv:" + (place / "tiny_csv"), place / "tiny_catalog");
  ASSERT_NE(catalog, nullptr);
  const absl::StatusOr<ExportSummary> exported =
      ExportCatalog(catalog->Current(), "duckdb:" + path, {.history = true});
  ASSERT_TRUE(exported.ok()) << exported.status();
}

TEST(DuckDbSource, RefusesAFileThatIsNotThereOrNoDuckDbOrNoDuckLake) {
  const TemporaryDirectory place;
  EXPECT_THAT(ImportError("duckdb:" + (place / "no.db")), HasSubstr("no such file"));
  EXPECT_THAT(ImportError("duckdb:" + place.path()), HasSubstr("is a directory"));
  WriteFile(place / "text.db", std::string(20'000, 'x'));
  EXPECT_THAT(ImportError("duckdb:" + (place / "text.db")), HasSubstr("is not a DuckDB file"));
  RunInDuckDb(place / "other.db", {"CREATE TABLE lake.main.orders (id INTEGER)"});
  EXPECT_THAT(ImportError("duckdb:" + (place / "other.db")),
              HasSubstr("is a DuckDB file but no DuckLake catalog"));
}

TEST(DuckDbSource, NamesTheWayRoundForAFileOfANewerDuckDb) {
  const TemporaryDirectory place;
  const std::string path = place / "new.db";
  RunInDuckDb(path, {"CREATE TABLE lake.main.t (i INTEGER)"});
  // The header: a checksum of the rest, "DUCK", the number of the format.
  constexpr size_t kHeader = 4096;
  constexpr size_t kFormat = 12;
  std::string file = ReadFile(path);
  file[kFormat] = 120;
  uint64_t checksum = 5381;
  for (size_t at = sizeof(checksum); at < kHeader; at += sizeof(checksum)) {
    uint64_t word = 0;
    std::memcpy(&word, file.data() + at, sizeof(word));
    checksum ^= word * 0xbf58476d1ce4e5b9;
  }
  std::memcpy(file.data(), &checksum, sizeof(checksum));
  WriteFile(path, file);
  EXPECT_THAT(ImportError("duckdb:" + path),
              AllOf(HasSubstr("is of another DuckDB than"), HasSubstr("version number 120"),
                    HasSubstr("EXPORT DATABASE 'DIR' (FORMAT csv), then csv:DIR")));
}

TEST(DuckDbSource, TakesTheTypesThereAre) {
  const TemporaryDirectory place;
  const std::string path = place / "lake.db";
  WriteTinyDuckDb(place, path);
  RunInDuckDb(path, {"CREATE TABLE lake.main.ducklake_inlined_data_1_1 (row_id BIGINT, "
                     "begin_snapshot BIGINT, end_snapshot BIGINT, l INTEGER[], s STRUCT(a BLOB, "
                     "b VARCHAR), u UBIGINT, t TIMESTAMP WITH TIME ZONE, j JSON, b BLOB)",
                     "INSERT INTO lake.main.ducklake_inlined_data_1_1 VALUES (0, 1, NULL, [1, "
                     "NULL], {'a': 'x'::BLOB, 'b': NULL}, 18446744073709551615, '2026-01-01 "
                     "05:30:00+05:30', '[1]', '\\x00y'::BLOB)"});
  const std::unique_ptr<Catalog> catalog = ImportAndOpen("duckdb:" + path, place / "catalog");
  ASSERT_NE(catalog, nullptr);
  EXPECT_THAT(AllRows(catalog->Current()).at("ducklake_inlined_data_1_1"),
              Contains("'0'|'1'|NULL|'[1, NULL]'|'{'a': x, 'b': NULL}'|'18446744073709551615'|"
                       "'2026-01-01 00:00:00+00'|'[1]'|'\\x0079'"));
}

TEST(DuckDbTarget, DeclaresTheTypesDuckLakeDeclares) {
  const TemporaryDirectory place;
  // Of a lake that was kept in PostgreSQL, which has no such types.
  const std::unique_ptr<Catalog> catalog =
      ImportAndOpen("csv:" + SmallCatalogDirectory(), place / "catalog");
  ASSERT_NE(catalog, nullptr);
  const std::string path = place / "x.db";
  ASSERT_TRUE(ExportCatalog(catalog->Current(), "duckdb:" + path, {.history = true}).ok());
  EXPECT_FALSE(std::filesystem::exists(path + ".wal"));
  const auto types_of = [&](std::string_view table) {
    return RunInDuckDb(path, {StrCat("SELECT string_agg(column_name || ' ' || data_type, ', ' "
                                     "ORDER BY column_index) FROM duckdb_columns() "
                                     "WHERE database_name = 'lake' AND table_name = '",
                                     table, "'")});
  };
  EXPECT_THAT(types_of("ducklake_snapshot"),
              ElementsAre("snapshot_id BIGINT, snapshot_time TIMESTAMP WITH TIME ZONE, "
                          "schema_version BIGINT, next_catalog_id BIGINT, next_file_id BIGINT"));
  EXPECT_THAT(
      types_of("ducklake_inlined_data_7_7"),
      ElementsAre("row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, b BOOLEAN, "
                  "ti TINYINT, si SMALLINT, i INTEGER, bi BIGINT, hi HUGEINT, uti UTINYINT, "
                  "usi USMALLINT, ui UINTEGER, ubi UBIGINT, f FLOAT, d DOUBLE, de DECIMAL(38,10), "
                  "s VARCHAR, bl BLOB, dt DATE, tm TIME, ts TIMESTAMP, "
                  "tstz TIMESTAMP WITH TIME ZONE, tsns TIMESTAMP_NS, u UUID, iv INTERVAL, j JSON"));
  EXPECT_THAT(RunInDuckDb(path, {"SELECT CAST(dt AS VARCHAR), CAST(tstz AS VARCHAR), bl, j "
                                 "FROM lake.main.ducklake_inlined_data_7_7 WHERE row_id = 0"}),
              ElementsAre(StrCat("0044-03-15 (BC)|infinity|",
                                 std::string("\0\xff"
                                             "ab",
                                             4),
                                 "|{\"k\":[1,2]}")));
}

TEST(DuckDbSource, RefusesInlinedVariantsInDuckLake10) {
  const TemporaryDirectory place;
  const std::string path = place / "lake.db";
  WriteTinyDuckDb(place, path);
  RunInDuckDb(
      path,
      {"INSERT INTO lake.main.ducklake_column (column_id, begin_snapshot, table_id, column_order, "
       "column_name, column_type, nulls_allowed) VALUES (2, 1, 1, 2, 'v', 'variant', true)",
       "CREATE TABLE lake.main.ducklake_inlined_data_1_1 (row_id BIGINT, begin_snapshot BIGINT, "
       "end_snapshot BIGINT, v VARIANT)",
       "INSERT INTO lake.main.ducklake_inlined_data_1_1 VALUES (0, 1, NULL, {'a': [1]}::VARIANT), "
       "(1, 1, NULL, '7'::VARIANT), (2, 1, NULL, 7::VARIANT)"});
  EXPECT_THAT(ImportError("duckdb:" + path),
              AllOf(HasSubstr("DuckLake 1.0 has inlined variants only in a DuckDB file"),
                    HasSubstr("ducklake_flush_inlined_data")));
  RunInDuckDb(path, {"UPDATE lake.main.ducklake_inlined_data_1_1 SET v = NULL"});
  EXPECT_NE(ImportAndOpen("duckdb:" + path, place / "catalog"), nullptr);
}

TEST(CsvTarget, MakesADirectoryForImportDatabaseOfALakeThatComesFromDuckDb) {
  const TemporaryDirectory place;
  const std::string path = place / "lake.db";
  WriteTinyDuckDb(place, path);
  RunInDuckDb(
      path,
      {"CREATE TABLE lake.main.ducklake_inlined_data_1_1 (row_id BIGINT, begin_snapshot "
       "BIGINT, end_snapshot BIGINT, b BLOB, s VARCHAR)",
       "INSERT INTO lake.main.ducklake_inlined_data_1_1 VALUES (0, 1, NULL, "
       "'\\x00y\\xFF\\x5C,'::BLOB, '\\N'), (1, 1, NULL, ''::BLOB, ''), (2, 1, NULL, NULL, NULL)"});
  const std::unique_ptr<Catalog> catalog = ImportAndOpen("duckdb:" + path, place / "catalog");
  ASSERT_NE(catalog, nullptr);
  const std::string directory = place / "out";
  ASSERT_TRUE(ExportCatalog(catalog->Current(), "csv:" + directory, {.history = true}).ok());

  constexpr std::string_view kRows =
      "SELECT row_id, hex(b), s FROM lake.main.ducklake_inlined_data_1_1 ORDER BY row_id";
  EXPECT_THAT(
      RunInDuckDb(place / "again.db",
                  {"USE lake", StrCat("IMPORT DATABASE '", directory, "'"), std::string(kRows)}),
      ElementsAre("0|0079FF5C2C|\\N", "1||", "2|NULL|NULL"));
  const std::unique_ptr<Catalog> again = ImportAndOpen("csv:" + directory, place / "again");
  ASSERT_NE(again, nullptr);
  EXPECT_EQ(AllRows(again->Current()), AllRows(catalog->Current()));
}

TEST(DuckDbTarget, LeavesNothingWhenThePlaceIsTaken) {
  const TemporaryDirectory place;
  WriteTinyCatalog(place / "csv");
  const std::unique_ptr<Catalog> catalog =
      ImportAndOpen("csv:" + (place / "csv"), place / "catalog");
  ASSERT_NE(catalog, nullptr);
  WriteFile(place / "taken", "mine");
  EXPECT_TRUE(absl::IsAlreadyExists(
      ExportCatalog(catalog->Current(), "duckdb:" + (place / "taken"), {}).status()));
  EXPECT_EQ(ReadFile(place / "taken"), "mine");
  EXPECT_THAT(place.Entries(), ElementsAre("catalog", "csv", "taken"));
}

}  // namespace
}  // namespace varve
