// What clients ask about the database itself, answered as a PostgreSQL 15 with the same tables
// does.
//
// psql is asked for its statements while the test runs; those of drivers are written here in their
// manner: the same relations, joins and functions.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <map>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "base/status.h"
#include "base/strings.h"
#include "interchange/export.h"
#include "sql/session.h"
#include "sql/transaction/database.h"
#include "sql/values/value_format.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/sql/table_text.h"

namespace varve::sql {
namespace {

constexpr Oid kFirstUserOid = 16384;  // these differ from server to server

// "#" for an oid that PostgreSQL gave out itself.
std::string Masked(Oid type, std::string text) {
  const std::optional<Oid> oid = type == kOidOid ? ParseNumber<Oid>(text) : std::nullopt;
  return oid.value_or(0) >= kFirstUserOid ? "#" : text;
}

class ClientQueriesTest : public CatalogFixture {
 protected:
  void SetUp() override {
    CatalogFixture::SetUp();
    postgres_ = ConnectToNewDatabase(&conninfo_);
    ASSERT_NE(postgres_, nullptr);
    const auto exported =
        ExportCatalog(catalog_->Current(), StrCat("postgres:", conninfo_), {.history = true});
    ASSERT_TRUE(exported.ok()) << exported.status();
    catalog_.reset();
    const auto database = Database::Open(path(), {});
    ASSERT_TRUE(database.ok()) << database.status();
    auto session = Session::Open(
        *database, {.user = "varve", .database = Theirs("SELECT current_database()").at(0)});
    ASSERT_TRUE(session.ok()) << session.status();
    session_ = *std::move(session);
    for (const bool is_ours : {false, true}) {
      const std::string query =
          "SELECT relname || ' ' || oid::text FROM pg_class WHERE oid >= 16384";
      for (const std::string& row : is_ours ? Ours(query) : Theirs(query)) {
        const size_t space = row.find(' ');
        (is_ours ? our_oids_ : their_oids_)[row.substr(0, space)] = row.substr(space + 1);
      }
    }
  }

  std::vector<std::string> Theirs(const std::string& query) {
    const absl::StatusOr<PostgresResult> result = postgres_->Query(query);
    EXPECT_TRUE(result.ok()) << result.status() << "\n" << query;
    std::vector<std::string> rows;
    for (int row = 0; result.ok() && row < result->rows(); ++row) {
      std::vector<std::string> values;
      for (int i = 0; i < PQnfields(result->get()); ++i) {
        values.push_back(result->is_null(row, i) ? "NULL"
                                                 : Masked(PQftype(result->get(), i),
                                                          std::string(result->text(row, i))));
      }
      rows.push_back(StrJoin(values, "|"));
    }
    std::sort(rows.begin(), rows.end());
    return rows;
  }

  absl::StatusOr<std::vector<std::string>> Run(const std::string& query) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<StatementRef> statements, session_->Parse(query));
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RunningStatement> running,
                           session_->Execute(statements.at(0), {}, true));
    std::vector<std::string> rows;
    ColumnBatch batch;
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const bool more, running->Next(&batch));
      if (!more) {
        break;
      }
      for (size_t row = 0; row < batch.num_rows(); ++row) {
        std::vector<std::string> values;
        for (size_t i = 0; i < batch.num_columns(); ++i) {
          const PgType& type = running->columns()[i].type;
          std::string text = "NULL";
          if (!batch.column(i).is_null(row)) {
            text.clear();
            AppendValueText(type, batch.column(i).at(row), {}, &text);
          }
          values.push_back(Masked(type.oid, std::move(text)));
        }
        rows.push_back(StrJoin(values, "|"));
      }
    }
    VARVE_RETURN_IF_ERROR(running->Finish().status());
    std::sort(rows.begin(), rows.end());
    return rows;
  }

  std::vector<std::string> Ours(const std::string& query) {
    const absl::StatusOr<std::vector<std::string>> rows = Run(query);
    const absl::Status ended = session_->EndMessage(rows.status());
    EXPECT_TRUE(rows.ok() && ended.ok()) << rows.status() << "\n" << query;
    return rows.value_or(std::vector<std::string>());
  }

  // A statement that names relations by PostgreSQL's oids, with ours instead.
  std::string WithOurOids(const std::string& query) const {
    std::vector<std::pair<std::string, std::string>> replacements;
    for (const auto& [name, oid] : their_oids_) {
      if (const auto ours = our_oids_.find(name); ours != our_oids_.end()) {
        replacements.emplace_back(StrCat("'", oid, "'"), StrCat("'", ours->second, "'"));
      }
    }
    return absl::StrReplaceAll(query, replacements);
  }

  // What psql asks PostgreSQL for a command.
  std::vector<std::string> StatementsOfPsql(const std::string& command) const {
    const std::string shell = StrCat("psql -X -E -d '", conninfo_, "' -c '", command, "' 2>&1");
    std::string output;
    FILE* pipe = ::popen(shell.c_str(), "r");
    EXPECT_NE(pipe, nullptr);
    char part[4096];
    for (size_t size = 0; (size = std::fread(part, 1, sizeof(part), pipe)) > 0;) {
      output.append(part, size);
    }
    EXPECT_EQ(::pclose(pipe), 0) << output;
    output = absl::StrReplaceAll(output, {{"/*", "**"}, {"*/\n", "**\n"}});  // psql 17's marks
    constexpr std::string_view kBegin = "********* QUERY **********\n";
    constexpr std::string_view kEnd = "**************************\n";
    std::vector<std::string> statements;
    size_t begin = output.find(kBegin);
    while (begin != std::string::npos) {
      begin += kBegin.size();
      const size_t end = output.find(kEnd, begin);
      statements.push_back(output.substr(begin, end - begin));
      begin = output.find(kBegin, end);
    }
    return statements;
  }

  std::string conninfo_;
  std::unique_ptr<PostgresConnection> postgres_;
  std::unique_ptr<Session> session_;
  std::map<std::string, std::string> their_oids_;
  std::map<std::string, std::string> our_oids_;
};

// Without \dx: PostgreSQL brings the extension plpgsql, which is not here.
constexpr std::string_view kPsqlCommands = R"(
\d
\dt
\di
\dv
\ds
\dm
\dn
\dT
\df
\du
\dp
\d ducklake_snapshot
\d ducklake_metadata
\d ducklake_snapshot_pkey
\d+ ducklake_table
\dt duck*
\dRp
\dy
\dD
\dd
\des
\db
\dA
\dP
\dX
\dE
)";

TEST_F(ClientQueriesTest, PsqlSeesTheSameRelations) {
  std::istringstream commands{std::string(kPsqlCommands)};
  for (std::string command; std::getline(commands, command);) {
    if (command.empty()) {
      continue;
    }
    const std::vector<std::string> statements = StatementsOfPsql(command);
    EXPECT_FALSE(statements.empty()) << command;
    for (const std::string& statement : statements) {
      EXPECT_EQ(Ours(WithOurOids(statement)), Theirs(statement)) << command << "\n" << statement;
    }
  }
}

// In the manner of DuckDB, JDBC, npgsql, SQLAlchemy and sqlx, in this order.
TEST_F(ClientQueriesTest, DriversSeeTheSameRelations) {
  const std::vector<std::string> queries = {
      R"(SELECT n.oid, c.relname, c.relpages < 2, a.attname, t.typname, a.atttypmod, a.attnum,
                a.attnotnull, NULL AS contype, NULL AS conkey
         FROM pg_class c JOIN pg_namespace n ON c.relnamespace = n.oid
              JOIN pg_attribute a ON a.attrelid = c.oid JOIN pg_type t ON a.atttypid = t.oid
              LEFT JOIN pg_description d ON d.objoid = c.oid AND d.objsubid = a.attnum
         WHERE a.attnum > 0 AND c.relkind IN ('r', 'v') AND n.nspname = 'public'
         UNION ALL
         SELECT n.oid, c.relname, NULL, NULL, NULL, NULL, NULL, NULL, k.contype, k.conkey
         FROM pg_class c JOIN pg_namespace n ON c.relnamespace = n.oid
              JOIN pg_constraint k ON k.conrelid = c.oid
         WHERE c.relkind IN ('r', 'v') AND k.contype IN ('p', 'u') AND n.nspname IN ('public')
         ORDER BY 1, 2, 7)",
      R"(SELECT current_database() AS catalog, n.nspname, c.relname,
                CASE c.relkind WHEN 'r' THEN 'TABLE' WHEN 'v' THEN 'VIEW' END AS kind,
                obj_description(c.oid, 'pg_class') AS remarks
         FROM pg_catalog.pg_class c, pg_catalog.pg_namespace n
         WHERE c.relnamespace = n.oid AND n.nspname LIKE 'public' AND c.relname LIKE 'ducklake%'
           AND c.relkind = 'r')",
      R"(SELECT a.attname, a.atttypid, format_type(a.atttypid, a.atttypmod), a.attnotnull,
                pg_get_expr(d.adbin, d.adrelid) AS fallback,
                row_number() OVER (PARTITION BY a.attrelid ORDER BY a.attnum) AS place
         FROM pg_attribute a LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
         WHERE a.attrelid = 'ducklake_data_file'::regclass AND a.attnum > 0
           AND NOT a.attisdropped)",
      R"(SELECT k.relname, a.attname, (k.part).n AS place
         FROM (SELECT c.relname, i.indrelid, information_schema._pg_expandarray(i.indkey) AS part
               FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
               WHERE i.indisprimary AND c.relname LIKE 'duck%') k
              JOIN pg_attribute a ON a.attrelid = k.indrelid AND a.attnum = (k.part).x)",
      R"(SELECT n.nspname, t.typname, t.oid, t.typtype, p.proname, e.typname AS element
         FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace
              LEFT JOIN pg_proc p ON p.oid = t.typreceive LEFT JOIN pg_type e ON e.oid = t.typelem
         WHERE t.typtype IN ('b', 'r', 'd') AND t.typrelid = 0 AND t.oid < 10000)",
      R"(SELECT c.conname, a.attname, c.conkey
         FROM pg_constraint c JOIN pg_attribute a
              ON a.attrelid = c.conrelid AND a.attnum = ANY(c.conkey)
         WHERE c.contype = 'p' AND c.connamespace = 'public'::regnamespace)",
      R"(SELECT a.attname
         FROM pg_attribute a
              JOIN (SELECT unnest(i.indkey) AS number, generate_subscripts(i.indkey, 1) AS place
                    FROM pg_index i WHERE i.indrelid = 'ducklake_snapshot'::regclass) k
              ON a.attnum = k.number
         WHERE a.attrelid = 'ducklake_snapshot'::regclass ORDER BY k.place)",
      R"(SELECT table_name, column_name, data_type, is_nullable FROM information_schema.columns
         WHERE table_schema = 'public' ORDER BY table_name, ordinal_position)",
      R"(SELECT to_regclass('public.ducklake_table') IS NOT NULL, to_regclass('nothing') IS NULL)",
      R"(SELECT 'ducklake_view'::regclass, 'int8'::regtype::oid, 1259::regclass)",
  };
  for (const std::string& query : queries) {
    EXPECT_EQ(Ours(query), Theirs(query)) << query;
  }
}

TEST_F(ClientQueriesTest, NamesOfNothingAreErrorsInPostgresWords) {
  EXPECT_EQ(Run("SELECT 'nothing'::regclass").status().message(),
            "relation \"nothing\" does not exist");
}

}  // namespace
}  // namespace varve::sql
