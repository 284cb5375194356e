// Random queries over the small catalog, answered by the general engine and by a PostgreSQL 15 that
// has the same rows.
//
// VARVE_QUERY_COUNT says how many (300 if not set); VARVE_TEST_SEED repeats a run.

#include <gtest/gtest.h>
#include <libpq-fe.h>

#include <algorithm>
#include <cstdlib>

#include "base/strings.h"
#include "catalog/catalog.h"
#include "interchange/export.h"
#include "interchange/import.h"
#include "interchange/postgres/postgres_connection.h"
#include "lake/files/ownership.h"
#include "sql/values/sql_error.h"
#include "tests/interchange/postgres_server.h"
#include "tests/seed.h"
#include "tests/sql/general_queries.h"
#include "tests/sql/query_generator.h"
#include "tests/store/support/temp_dir.h"

namespace varve::sql {
namespace {

// Names and oids of columns, then the sorted rows; or the SQLSTATE of an error.
std::string AnswerOf(PGconn* connection, const std::string& query) {
  PGresult* result = PQexec(connection, query.c_str());
  std::string answer;
  if (PQresultStatus(result) != PGRES_TUPLES_OK) {
    answer = StrCat("ERROR ", PQresultErrorField(result, PG_DIAG_SQLSTATE));
  } else {
    for (int i = 0; i < PQnfields(result); ++i) {
      StrAppend(&answer, PQfname(result, i), " ", FormatType({PQftype(result, i)}), "\n");
    }
    std::vector<std::string> rows;
    for (int row = 0; row < PQntuples(result); ++row) {
      std::string& line = rows.emplace_back();
      for (int i = 0; i < PQnfields(result); ++i) {
        StrAppend(&line, PQgetisnull(result, row, i) != 0 ? "\\N" : PQgetvalue(result, row, i),
                  "|");
      }
    }
    std::sort(rows.begin(), rows.end());
    answer += StrJoin(rows, "\n");
  }
  PQclear(result);
  return answer;
}

std::string AnswerOf(GeneralQueries* queries, const std::string& query) {
  const absl::StatusOr<QueryAnswer> result = queries->Run(query, {}, RowStyle::kPlain);
  if (!result.ok()) {
    return StrCat("ERROR ", SqlErrorOf(result.status()).state);
  }
  std::string answer;
  for (const std::string& column : result->columns) {
    StrAppend(&answer, column, "\n");
  }
  std::vector<std::string> rows = result->rows;
  std::sort(rows.begin(), rows.end());
  return answer + StrJoin(rows, "\n");
}

TEST(RandomQueries, AreAnsweredAsByPostgres) {
  const TempDir place;
  const std::string path = place / "catalog";
  ASSERT_TRUE(
      ImportCatalog(StrCat("csv:", VARVE_SOURCE_DIR, "/golden/data/ducklake-small"), path, {})
          .ok());
  const absl::StatusOr<PostgresServer*> server = PostgresServer::Shared();
  ASSERT_TRUE(server.ok()) << server.status();
  absl::StatusOr<std::string> conninfo = (*server)->CreateDatabase();
  ASSERT_TRUE(conninfo.ok()) << conninfo.status();
  {
    // Letters beyond ASCII have an upper and a lower case.
    const auto admin = PostgresConnection::Connect(*conninfo);
    ASSERT_TRUE(admin.ok()) << admin.status();
    ASSERT_TRUE((*admin)
                    ->Query("CREATE DATABASE questions TEMPLATE template0 LC_COLLATE 'C' "
                            "LC_CTYPE 'C.UTF-8'")
                    .ok());
    const size_t name = conninfo->find("dbname=") + 7;
    conninfo->replace(name, std::min(conninfo->find(' ', name), conninfo->size()) - name,
                      "questions");
    const auto catalog = Catalog::Open(path);
    ASSERT_TRUE(catalog.ok()) << catalog.status();
    ASSERT_TRUE(Adopt(catalog->get()).ok());  // otherwise computed rows hold its files
    const auto exported = ExportCatalog(
        (*catalog)->Current(), StrCat("postgres:", *conninfo, "?schema=lake"), {.history = true});
    ASSERT_TRUE(exported.ok()) << exported.status();
  }
  PGconn* connection = PQconnectdb(conninfo->c_str());
  ASSERT_EQ(PQstatus(connection), CONNECTION_OK);
  PQclear(PQexec(connection,
                 "SET search_path = lake; SET timezone = 'UTC'; SET statement_timeout = '2s'"));
  absl::StatusOr<std::unique_ptr<GeneralQueries>> queries = GeneralQueries::Open(path);
  ASSERT_TRUE(queries.ok()) << queries.status();

  const char* given = std::getenv("VARVE_QUERY_COUNT");
  const int count = given == nullptr ? 300 : std::atoi(given);
  int answered = 0;
  int failures = 0;
  for (int i = 0; i < count && failures < 10; ++i) {
    const uint64_t seed = TestSeed() + static_cast<uint64_t>(i);
    const std::string query = QueryGenerator(seed).Next();
    const std::string expected = AnswerOf(connection, query);
    if (expected == "ERROR 57014" || expected == "ERROR 0A000") {
      continue;  // takes long, or is a FULL JOIN that PostgreSQL has no way for
    }
    answered += expected.starts_with("ERROR") ? 0 : 1;
    const std::string actual = AnswerOf(queries->get(), query);
    if (actual != expected) {
      ++failures;
      ADD_FAILURE() << "seed " << seed << ": " << query << "\nPostgreSQL:\n"
                    << expected.substr(0, 2000) << "\nVarve:\n"
                    << actual.substr(0, 2000);
    }
  }
  PQfinish(connection);
  EXPECT_GT(answered, count / 2);
}

}  // namespace
}  // namespace varve::sql
