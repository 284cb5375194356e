// Messages as clients send them, and as none should, to PostgreSQL 15 and to Varve: both must
// answer the same and leave the connection in the same state.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/strings.h"
#include "tests/server/both_servers.h"
#include "tests/server/messages.h"
#include "tests/server/replay/wire.h"

namespace varve {
namespace {

struct Case {
  std::string_view name;
  std::vector<std::string> requests;  // each is answered by ReadyForQuery, or ends the connection
};

std::string BindBinary(std::string_view value) {
  std::string body("\0\0\0\1\0\1\0\1", 8);  // no names; one format, binary; one value
  PutBigEndian(&body, static_cast<uint32_t>(value.size()));
  return ClientMessage('B', body.append(value).append("\0\0", 2));
}

std::string Prepared(std::string_view sql, const std::vector<std::string>& parameters = {}) {
  return ParseMessage("", sql) + BindMessage("", "", parameters) + DescribeMessage('P', "") +
         ExecuteMessage("") + SyncMessage();
}

const std::vector<Case>& Cases() {
  const std::string sync = SyncMessage();
  const std::string select = QueryMessage("SELECT 1");
  static const auto& cases = *new std::vector<Case>{
      {"several statements", {QueryMessage("SELECT 1; SELECT 2 AS b; SELECT 1/0; SELECT 3")}},
      {"nothing", {QueryMessage(""), QueryMessage(" ; "), Prepared("")}},
      {"syntax errors",
       {QueryMessage("SELEC 1"), QueryMessage("SELECT 1; SELEC"), Prepared("SELEC")}},
      {"a failed transaction",
       {QueryMessage("BEGIN; SELECT 1/0"), select, ParseMessage("", "SELECT 1") + sync,
        Prepared("ROLLBACK"), select}},
      {"transactions at the wrong time",
       {QueryMessage("COMMIT"), QueryMessage("BEGIN"), QueryMessage("BEGIN"),
        QueryMessage("ROLLBACK"), QueryMessage("ROLLBACK")}},
      {"parameters",
       {Prepared("SELECT $1::int + 1, $2::text", {"41", "x"}),
        Prepared("SELECT count(*) FROM ducklake_table WHERE table_id = ANY($1)", {"{1,2,3}"}),
        Prepared("SELECT table_name FROM ducklake_table WHERE table_id = $1::bigint", {"1"}),
        Prepared("SELECT key FROM ducklake_metadata WHERE key = $1 LIMIT $2", {"version", "1"})}},
      {"dollar signs that are no parameters",
       {Prepared("SELECT 'costs $5' AS a, $1::int AS \"$3\" /* $2 */", {"1"}),
        Prepared("SELECT $x$ $1 $x$ AS a$2"), Prepared("PREPARE later AS SELECT $1::int")}},
      {"types of parameters",
       {ParseMessage("a",
                     "SELECT table_id FROM ducklake_table WHERE table_name = $1 AND "
                     "begin_snapshot <= $2 LIMIT $3") +
            DescribeMessage('S', "a") + sync,
        ParseMessage("b", "INSERT INTO ducklake_metadata VALUES ($1, $2, $3, $4)") +
            DescribeMessage('S', "b") + sync,
        ParseMessage("c", "SELECT $1::date, $2::timestamptz, $3") + DescribeMessage('S', "c") +
            sync}},
      {"binary parameters",
       {ParseMessage("", "SELECT $1::int") + BindBinary(std::string("\0\0\0\7", 4)) +
        ExecuteMessage("") + sync}},
      {"too few parameters", {Prepared("SELECT $1::int"), select}},
      {"texts that are no UTF-8", {QueryMessage("SELECT '\xff'"), Prepared("SELECT '\xc3('")}},
      {"unknown names",
       {BindMessage("", "no") + sync, ExecuteMessage("no") + sync,
        DescribeMessage('S', "no") + sync, DescribeMessage('P', "no") + sync,
        CloseMessage('S', "no") + sync}},
      {"names that are taken",
       {ParseMessage("a", "SELECT 1") + ParseMessage("a", "SELECT 2") + sync, QueryMessage("BEGIN"),
        ParseMessage("", "SELECT 1") + BindMessage("p", "") + BindMessage("p", "") + sync}},
      {"two statements prepared as one", {ParseMessage("", "SELECT 1; SELECT 2") + sync}},
      {"a portal in parts",
       {QueryMessage("BEGIN"),
        ParseMessage("", "VALUES (1), (2), (3)") + BindMessage("p", "") + ExecuteMessage("p", 2) +
            sync,
        ExecuteMessage("p", 2) + ExecuteMessage("p", 2) + sync, QueryMessage("COMMIT"),
        ExecuteMessage("p") + sync}},
      {"a portal that is closed early",
       {QueryMessage("BEGIN"),
        ParseMessage("", "VALUES (1), (2), (3)") + BindMessage("p", "") + ExecuteMessage("p", 1) +
            CloseMessage('P', "p") + sync,
        select}},
      {"changes whose rows are not all fetched",
       {QueryMessage("CREATE TEMP TABLE kept (a int)"),
        ParseMessage("i", "INSERT INTO kept VALUES (1), (2) RETURNING a") + BindMessage("", "i") +
            ExecuteMessage("", 1) + sync,
        QueryMessage("BEGIN"), BindMessage("", "i") + ExecuteMessage("", 2) + sync,
        ParseMessage("", "SHOW client_encoding") + BindMessage("", "") + ExecuteMessage("", 1) +
            sync,
        QueryMessage("COMMIT"),
        BindMessage("", "i") + ExecuteMessage("", 1) + BindMessage("", "no") + sync,
        QueryMessage("SELECT count(*) FROM kept")}},
      {"a portal sees the rows of its Bind",
       {QueryMessage(
            "BEGIN; CREATE TABLE bound AS SELECT 1 AS a; CREATE TEMP TABLE mine AS SELECT 2 AS a"),
        ParseMessage("", "SELECT a FROM bound") + BindMessage("scan", "") +
            ParseMessage("", "SELECT a FROM mine") + BindMessage("temporary", "") +
            ParseMessage("", "SELECT a % 5, count(*) FROM bound GROUP BY 1") +
            BindMessage("general", "") + sync,
        QueryMessage("UPDATE bound SET a = 3; DELETE FROM mine"),
        ExecuteMessage("scan") + ExecuteMessage("temporary") + ExecuteMessage("general", 5) + sync,
        QueryMessage("ROLLBACK")}},
      {"rows without columns",
       {ParseMessage("", "SELECT") + BindMessage("", "") + DescribeMessage('P', "") +
        ExecuteMessage("") + sync}},
      {"a portal outlives no transaction",
       {ParseMessage("", "SELECT 1") + BindMessage("p", "") + sync, ExecuteMessage("p") + sync}},
      {"COPY out",
       {QueryMessage("COPY (SELECT 1, 'a') TO STDOUT"),
        Prepared("COPY (SELECT 1, 'a;b') TO STDOUT (FORMAT csv, DELIMITER ';')")}},
      {"COPY in",
       {QueryMessage("BEGIN"), QueryMessage("COPY ducklake_metadata (key, value) FROM STDIN"),
        ClientMessage('d', "a\tb") + ClientMessage('d', "c\n\\.\n") + ClientMessage('c'),
        QueryMessage("SELECT value FROM ducklake_metadata WHERE key = 'a'"),
        QueryMessage("ROLLBACK")}},
      {"COPY data without a COPY", {ClientMessage('d', "x") + ClientMessage('c') + select}},
      {"a query within a COPY",
       {QueryMessage("BEGIN"), QueryMessage("COPY ducklake_metadata FROM STDIN"), select}},
      {"messages cut short",
       {ClientMessage('B', "x") + sync, ClientMessage('E', std::string(1, '\0')) + sync,
        ClientMessage('Q', "SELECT 1"), ClientMessage('Q', std::string("SELECT 1\0x", 10))}},
      {"no message at all", {ClientMessage('z')}},
      {"no length", {std::string("Q\0\0\0\1", 5)}},
      {"prepared in SQL",
       {QueryMessage("PREPARE a AS SELECT 1"), QueryMessage("EXECUTE a"),
        QueryMessage("DEALLOCATE a"), QueryMessage("EXECUTE a")}},
      {"everything discarded",
       {ParseMessage("a", "SELECT 1") + sync, QueryMessage("DISCARD ALL"),
        BindMessage("", "a") + sync}},
      {"settings that clients follow",
       {QueryMessage("SET TimeZone TO 'Europe/Berlin'"),
        QueryMessage("BEGIN; SET application_name TO 'x'; ROLLBACK"),
        QueryMessage("SHOW TimeZone")}},
  };
  return cases;
}

// Everything a server says to the requests, and whether it ends the connection.
std::vector<std::string> Converse(uint16_t port, const Case& one) {
  const std::unique_ptr<Target> target = SocketTarget(StrCat("127.0.0.1:", port));
  absl::StatusOr<std::unique_ptr<Wire>> wire = target->Connect();
  EXPECT_TRUE(wire.ok()) << wire.status();
  EXPECT_TRUE((*wire)->Send(StartupMessage("varve", BothServers::Get().database)).ok());
  EXPECT_TRUE((*wire)->Receive().ok());
  std::vector<std::string> told;
  for (const std::string& request : one.requests) {
    EXPECT_TRUE((*wire)->Send(request).ok());
    // As many answers as there are requests that have one.
    const absl::StatusOr<std::string> answer = (*wire)->Receive();
    if (!answer.ok()) {
      told.emplace_back(answer.status().message());
      break;
    }
    for (std::string& message : Told(*answer)) {
      told.push_back(std::move(message));
    }
  }
  return told;
}

TEST(SameAnswersTest, AsPostgres) {
  ASSERT_EQ(BothServers::Get().error, "");
  for (const Case& one : Cases()) {
    EXPECT_EQ(Converse(BothServers::Get().varve_port, one),
              Converse(BothServers::Get().postgres_port, one))
        << one.name;
  }
}

}  // namespace
}  // namespace varve
