// Commands with --server: they print what they do with --catalog, for whom they may, and leave
// nothing behind.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <libpq-fe.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <regex>
#include <set>
#include <span>
#include <thread>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"
#include "tests/tools/served_catalog.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

using Words = std::vector<std::string>;

// What is asked of each command that a server runs for its clients.
const std::map<std::string, std::vector<Words>, std::less<>>& Calls() {
  static const auto& calls = *new std::map<std::string, std::vector<Words>, std::less<>>{
      {"log", {{}, {"--limit=3", "--format=json"}, {"--limit=x"}, {"--ref=nothing"}}},
      {"ls",
       {{"tables"}, {"files", "--at=60", "--format=csv"}, {"nothing"}, {"tables", "--at=999"}}},
      {"files", {{"nothing"}, {"nothing", "--where=a = 'it''s'"}}},
      {"scan",
       {{"data_file"},
        {"column", "--where=column_id < 5 and column_name <> 'it''s'", "--format=markdown"},
        {"column", "--where=nme < 5"},
        {"snapshot", "--count", "--path=memory"},
        {"snapshot", "--noread-only"},
        {"snap", "--columns=snapshot_id", "--limit=2"}}},
      {"get", {{"snapshot", "93"}, {"snapshot", "999"}, {"snapshot", "-1"}}},
      {"diff", {{"--from=10", "--to=93"}, {"--from=x"}, {}}},
      {"changes", {{}, {"--format=json"}, {"--from_snapshot=1"}}},
      {"stats", {{"relations", "--format=csv"}, {"tiers"}, {"nothing"}}},
      {"metrics", {{}}},
      {"doctor", {{}, {"--format=csv"}}},
      {"verify", {{}, {"--format=json"}}},
      {"abandoned", {{}, {"--from=x"}}},
      {"golden", {{}, {"--at=60"}, {"--ref=nothing"}, {"--check=/dev/null"}, {"--check="}}},
      {"pins", {{}}},
      {"audit", {{}, {"--limit=1"}}},
      {"gc", {{"plan", "--keep-last=10"}, {"plan"}}},
      {"excise", {{"plan"}, {"plan", "--format=csv"}}},
      {"expire", {{"5", "--dry-run"}, {"93", "--dry-run"}}},
      {"migrate", {{"--dry-run"}, {"--dry-run=true", "--to=7"}}},
  };
  return calls;
}

// They ask the server by themselves: of SQL, or functions of schema varve.
constexpr std::string_view kAskingThemselves[] = {
    "heal",  "promote",    "relocate", "retract", "restore", "sql",    "undrop",      "pin",
    "unpin", "flush",      "compact",  "repair",  "user",    "branch", "maintenance", "merge",
    "tag",   "checkpoint", "unmerge",  "iceberg", "why",     "adopt",  "erase"};
// They read the catalog, and write files where they run.
constexpr std::string_view kWritingFiles[] = {"clone", "export"};

bool Has(std::span<const std::string_view> names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

// All commands, with the flags that their help lists.
const std::map<std::string, std::set<std::string>>& CommandsWithFlags() {
  static const auto& commands = *new std::map<std::string, std::set<std::string>>([] {
    std::map<std::string, std::set<std::string>> found;
    bool lists = false;
    for (const std::string& line : Lines(RunVarve("", {"help", "--all"}).out)) {
      if (line.ends_with(" commands:") || line.empty()) {
        lists = !line.empty();
      } else if (lists) {
        const std::string command = line.substr(2, line.find(' ', 2) - 2);
        std::set<std::string>& flags = found[command];
        for (const std::string& flag : Lines(RunVarve("", {"help", command}).out)) {
          if (flag.starts_with("  --")) {
            flags.insert(flag.substr(4, flag.find_first_of("= ", 4) - 4));
          }
        }
      }
    }
    return found;
  }());
  return commands;
}

// Numbers that a moment changes: of a disk that others use, too.
std::string WithoutMoments(const std::string& text) {
  return std::regex_replace(text, std::regex("(disk.*)"), "disk");
}

class ServedCommands : public ::testing::Test {
 protected:
  void SetUp() override {
    if (RunVarve("", {"help", "serve"}).exit_code != 0) {
      GTEST_SKIP() << "built without SQL";
    }
  }

  static Outcome Ask(const std::string& server, Words words) {
    words.push_back(StrCat("--server=", server));
    return RunVarve("", words);
  }

  const TempDir directory_;
};

TEST_F(ServedCommands, PrintTheSameAsBesideTheServer) {
  for (const auto& [command, calls] : Calls()) {
    for (Words words : calls) {
      words.insert(words.begin(), command);
      const Outcome here = RunVarve(ServedCatalog::SmallPath(), words);
      const Outcome there = Ask(ServedCatalog::Small().address(), words);
      const std::string what = StrJoin(words, " ");
      EXPECT_EQ(there.exit_code, here.exit_code) << what << "\n" << there.err;
      EXPECT_EQ(WithoutMoments(there.out), WithoutMoments(here.out)) << what;
      EXPECT_EQ(there.err, here.err) << what;
    }
  }
}

// Who adds a command that reads gives it --server, and a line above, or names it as an exception.
TEST_F(ServedCommands, AreAllThatRead) {
  for (const auto& [command, flags] : CommandsWithFlags()) {
    const bool reads = flags.contains("read-only");
    const bool is_run_there = Calls().contains(command);
    EXPECT_EQ(reads && !is_run_there, Has(kWritingFiles, command)) << command;
    EXPECT_EQ(flags.contains("server"), is_run_there || Has(kAskingThemselves, command)) << command;
  }
}

// A flag that named a file, or another catalog, would let clients read what is not theirs. Who adds
// one that does not, adds it here.
TEST_F(ServedCommands, HaveNoFlagsThatNameFiles) {
  const std::set<std::string> harmless = {"at",
                                          "at-time",
                                          "catalog",
                                          "lakes",  // refused, as --catalog is
                                          "check",  // likewise
                                          "changes-retention",
                                          "metadata-schema",
                                          "clean-read",
                                          "columns",
                                          "compact",
                                          "count",
                                          "dry-run",
                                          "explain",
                                          "files",
                                          "format",
                                          "from",
                                          "from-snapshot",
                                          "history",
                                          "keep-last",
                                          "limit",
                                          "log-time",
                                          "now",
                                          "older-than",
                                          "order",
                                          "path",
                                          "read-files",
                                          "read-only",
                                          "ref",
                                          "retain-from",
                                          "server",
                                          "slots",
                                          "step-rows",
                                          "sync",
                                          "to",
                                          "to-snapshot",
                                          "where",
                                          "memrowset-budget-mb"};
  for (const auto& [command, flags] : CommandsWithFlags()) {
    if (Calls().contains(command)) {
      for (const std::string& flag : flags) {
        EXPECT_THAT(harmless, Contains(flag)) << command;
      }
    }
  }
}

// --- What the program does not ask, but a client could ---

struct Closer {
  void operator()(PGconn* connection) const { PQfinish(connection); }
  void operator()(PGresult* result) const { PQclear(result); }
  void operator()(PGcancel* cancel) const { PQfreeCancel(cancel); }
};
using ClientConnection = std::unique_ptr<PGconn, Closer>;
using ClientResult = std::unique_ptr<PGresult, Closer>;

ClientConnection ConnectTo(const ServedCatalog& served, const std::string& more = "") {
  const std::string& address = served.address();
  ClientConnection connection(
      PQconnectdb(StrCat("host=127.0.0.1 dbname=lake gssencmode=disable port=",
                         address.substr(address.rfind(':') + 1), " ", more)
                      .c_str()));
  EXPECT_EQ(PQstatus(connection.get()), CONNECTION_OK) << PQerrorMessage(connection.get());
  return connection;
}

ClientResult Call(const ClientConnection& connection, const Words& words) {
  Words constants;
  for (const std::string& word : words) {
    constants.push_back(QuoteSqlString(word));
  }
  return ClientResult(PQexec(
      connection.get(),
      StrCat("COPY (SELECT varve.command(", StrJoin(constants, ", "), ")) TO STDOUT").c_str()));
}

TEST_F(ServedCommands, RefuseWhatIsNotTheLakesOwn) {
  const ClientConnection connection = ConnectTo(ServedCatalog::Small());
  for (const Words& words : std::vector<Words>{{"ls", "tables", "--catalog=/nowhere"},
                                               {"--catalog", "/nowhere", "ls", "tables"},
                                               {"ls", "tables", "--server=127.0.0.1:1"},
                                               {"ls", "tables", "--flagfile=/etc/passwd"},
                                               {"golden", "--check=/dev/null"},
                                               {"ls", "--help"},
                                               {"--version"},
                                               {"nothing"},
                                               {"export", "--to=csv:/tmp/out"},
                                               {"clone", "/tmp/out"},
                                               {"checkpoint", "create", "/tmp/out"},
                                               {"inspect", "/etc/passwd"},
                                               {"sql", "-f", "/etc/passwd"},
                                               {"user", "list"},
                                               {"gc", "apply"},
                                               {"expire", "5"},
                                               {"serve"}}) {
    const ClientResult result = Call(connection, words);
    EXPECT_EQ(PQresultStatus(result.get()), PGRES_FATAL_ERROR) << StrJoin(words, " ");
  }
}

// A catalog whose relation of settings prints as 64 MB, more than sockets and pipes hold.
std::string LargeCatalog() {
  static const auto directory = std::make_unique<TempDir>();
  static const std::string path = [] {
    std::string catalog = *directory / "catalog";
    EXPECT_EQ(RunVarve(catalog, {"init"}).exit_code, 0);
    const Outcome filled =
        RunVarve(catalog, {"sql", "-c",
                           "INSERT INTO ducklake_metadata SELECT 'k' || n, repeat('x', 1000), "
                           "NULL, NULL FROM generate_series(1, 64000) n"});
    EXPECT_EQ(filled.exit_code, 0) << filled.err;
    for (const char* tidied : {"flush", "compact"}) {  // else the server does it, in its memory
      EXPECT_EQ(RunVarve(catalog, {tidied}).exit_code, 0);
    }
    return catalog;
  }();
  return path;
}

class ServedLargeCatalog : public ServedCommands {
 protected:
  void SetUp() override {
    ServedCommands::SetUp();
    if (!IsSkipped()) {
      ::setenv("AWS_SECRET_ACCESS_KEY", "of the server", 1);
      served_ = std::make_unique<ServedCatalog>(Words{"--catalog=" + LargeCatalog()});
      ::unsetenv("AWS_SECRET_ACCESS_KEY");
    }
  }

  // The processes that the server runs.
  std::vector<std::string> Children() const {
    std::vector<std::string> children;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator("/proc", error)) {
      const std::string status = ReadFile(entry.path() / "status");
      if (status.starts_with("Name:\tllvm-symbolizer")) continue;  // a sanitizer's
      if (status.find(StrCat("\nPPid:\t", served_->process(), "\n")) != std::string::npos) {
        children.push_back(entry.path());
      }
    }
    return children;
  }
  // They stand still from now on.
  void SilenceChildren() const {
    for (const std::string& child : Children()) {
      ::kill(ParseNumber<int>(child.substr(strlen("/proc/"))).value(), SIGSTOP);
    }
  }
  void WaitForNoChildren() const {
    while (!Children().empty()) {  // CTest ends a test that waits in vain
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }
  int64_t MostMemoryOfServer() const {
    const std::string status = ReadFile(StrCat("/proc/", served_->process(), "/status"));
    const std::string_view field = "VmHWM:";
    const std::string_view rest =
        Trimmed(std::string_view(status).substr(status.find(field) + field.size()));
    return ParseNumber<int64_t>(rest.substr(0, rest.find(' '))).value_or(0) << 10;
  }

  // Takes what is left of a COPY, and returns the error it ends with.
  static std::string StateAtEnd(const ClientConnection& connection) {
    char* row = nullptr;
    while (PQgetCopyData(connection.get(), &row, /*async=*/0) > 0) {
      PQfreemem(row);
    }
    std::string state;
    while (PGresult* const next = PQgetResult(connection.get())) {
      const ClientResult result(next);
      if (const char* said = PQresultErrorField(next, PG_DIAG_SQLSTATE); said != nullptr) {
        state = said;
      }
    }
    return state;
  }

  std::unique_ptr<ServedCatalog> served_;
};

TEST_F(ServedLargeCatalog, PrintsMuchInLittleMemory) {
  // The server's jobs read the lake's options, which fills its block cache. So does this.
  EXPECT_EQ(
      Ask(served_->address(), {"sql", "-c", "SELECT max(length(value)) FROM ducklake_metadata"})
          .exit_code,
      0);
  const int64_t before = MostMemoryOfServer();
  const Words scan = {"scan", "metadata", "--format=csv"};
  const Outcome outcome = Ask(served_->address(), scan);
  EXPECT_GT(outcome.out.size(), size_t{64'000'000});
  EXPECT_TRUE(outcome.out == RunVarve(LargeCatalog(), scan).out);
  EXPECT_LT(MostMemoryOfServer() - before, int64_t{32} << 20);
}

TEST_F(ServedLargeCatalog, RefusesMoreThanItsMachineBears) {
  std::vector<ClientConnection> others;
  for (int i = 0; i < 16; ++i) {
    others.push_back(ConnectTo(*served_));
    ASSERT_EQ(PQresultStatus(Call(others.back(), {"scan", "metadata"}).get()), PGRES_COPY_OUT);
  }
  ExpectError(Ask(served_->address(), {"pins"}), 6,
              "the server runs 16 commands for its clients already; try again");
  others.clear();
  WaitForNoChildren();
  EXPECT_EQ(Ask(served_->address(), {"pins"}).exit_code, 0);
}

TEST_F(ServedLargeCatalog, EndsWhatIsCanceled) {
  const ClientConnection connection = ConnectTo(*served_);
  ASSERT_EQ(PQresultStatus(Call(connection, {"scan", "metadata"}).get()), PGRES_COPY_OUT);
  EXPECT_THAT(Children(), SizeIs(1));
  const std::unique_ptr<PGcancel, Closer> cancel(PQgetCancel(connection.get()));
  char error[256];
  ASSERT_EQ(PQcancel(cancel.get(), error, sizeof(error)), 1) << error;
  EXPECT_EQ(StateAtEnd(connection), "57014");
  EXPECT_THAT(Children(), IsEmpty());
  // The connection goes on.
  EXPECT_EQ(PQresultStatus(Call(connection, {"pins"}).get()), PGRES_COPY_OUT);
  EXPECT_EQ(StateAtEnd(connection), "");
}

TEST_F(ServedLargeCatalog, EndsWhatNobodyWaitsFor) {
  ClientConnection connection = ConnectTo(*served_);
  ASSERT_EQ(PQresultStatus(Call(connection, {"scan", "metadata"}).get()), PGRES_COPY_OUT);
  EXPECT_THAT(Children(), SizeIs(1));
  connection.reset();
  WaitForNoChildren();
}

TEST_F(ServedLargeCatalog, EndsWhatIsSilentWhenNobodyWaitsForIt) {
  ClientConnection connection = ConnectTo(*served_);
  ASSERT_EQ(PQresultStatus(Call(connection, {"scan", "metadata"}).get()), PGRES_COPY_OUT);
  SilenceChildren();
  // What it has said so far is taken, so that the server waits for it alone.
  for (int silent = 0; silent < 20; ++silent) {
    char* row = nullptr;
    while (PQgetCopyData(connection.get(), &row, /*async=*/1) > 0) {
      PQfreemem(row);
      silent = 0;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    PQconsumeInput(connection.get());
  }
  connection.reset();
  WaitForNoChildren();
}

TEST_F(ServedLargeCatalog, EndsWhatTakesTooLong) {
  const ClientConnection connection = ConnectTo(*served_, "options='-c statement_timeout=2000'");
  const ClientResult begun = Call(connection, {"scan", "metadata"});
  if (PQresultStatus(begun.get()) == PGRES_COPY_OUT) {  // else this machine is slow
    SilenceChildren();
    EXPECT_EQ(StateAtEnd(connection), "57014");
  } else {
    EXPECT_STREQ(PQresultErrorField(begun.get(), PG_DIAG_SQLSTATE), "57014");
  }
  EXPECT_THAT(Children(), IsEmpty());
}

TEST_F(ServedLargeCatalog, GivesItsProcessNothingButTheCatalog) {
  const ClientConnection connection = ConnectTo(*served_);
  ASSERT_EQ(PQresultStatus(Call(connection, {"scan", "metadata"}).get()), PGRES_COPY_OUT);
  const std::vector<std::string> children = Children();
  ASSERT_THAT(children, SizeIs(1));
  for (const auto& file : std::filesystem::directory_iterator(children[0] + "/fd")) {
    std::error_code error;
    const std::string target = std::filesystem::read_symlink(file, error);
    EXPECT_THAT(target, Not(StartsWith("socket:"))) << file.path();
  }
  const std::string environment = ReadFile(children[0] + "/environ");
  EXPECT_THAT(ReadFile(StrCat("/proc/", served_->process(), "/environ")), HasSubstr("SECRET"));
  EXPECT_THAT(environment, Not(HasSubstr("SECRET")));
}

// --- Whose lake it is ---

TEST_F(ServedCommands, ReadTheLakeOfTheConnectionForWhoMayReadIt) {
  const std::string lakes = directory_ / "lakes";
  std::filesystem::create_directories(lakes);
  std::filesystem::copy(SmallCatalog(), lakes + "/small", std::filesystem::copy_options::recursive);
  ASSERT_EQ(RunVarve(lakes + "/empty", {"init"}).exit_code, 0);
  for (const std::string& user : {"ana", "ben"}) {
    const Outcome added = RunVarve("",
                                   {"user", "add", user, "--lakes=" + lakes, "--role=reader",
                                    "--lake=" + std::string(user == "ana" ? "small" : "empty")},
                                   {.input = "secret\nsecret\n"});
    ASSERT_EQ(added.exit_code, 0) << added.err;
  }
  const ServedCatalog served({"--lakes=" + lakes});
  const auto log = [&](const std::string& user, const std::string& password,
                       const std::string& lake) {
    return RunVarve("", {"log", "--format=csv", StrCat("--server=", served.address(), "/", lake)},
                    {.environment = {{"PGUSER", user}, {"PGPASSWORD", password}}});
  };
  EXPECT_EQ(log("ana", "secret", "small").out,
            RunVarve(SmallCatalog(), {"log", "--format=csv"}).out);
  EXPECT_THAT(Lines(log("ben", "secret", "empty").out), SizeIs(2));
  EXPECT_THAT(
      log("ben", "secret", "small"),
      AllOf(::testing::Field(&Outcome::exit_code, 6), ::testing::Field(&Outcome::out, IsEmpty()),
            ::testing::Field(&Outcome::err, HasSubstr("permission denied"))));
  EXPECT_THAT(log("ana", "wrong", "small").err, HasSubstr("password authentication failed"));
}

TEST_F(ServedCommands, MakeNoLakeThatIsMissing) {
  const std::string lakes = directory_ / "lakes";
  const ServedCatalog served({"--lakes=" + lakes});
  ExpectError(Ask(served.address() + "/misspelt", {"log"}), 6,
              HasSubstr("database \"misspelt\" does not exist"));
  EXPECT_FALSE(std::filesystem::exists(lakes + "/misspelt"));
}

TEST_F(ServedCommands, ReadTheSchemaOfTheConnection) {
  const std::string catalog = directory_ / "catalog";
  ASSERT_EQ(RunVarve(catalog, {"init"}).exit_code, 0);
  const ServedCatalog served({"--catalog=" + catalog});
  ASSERT_EQ(Ask(served.address(), {"sql", "-c", "CREATE SCHEMA other"}).exit_code, 0);
  const std::string port = served.address().substr(served.address().rfind(':') + 1);
  const std::string here = StrCat("host=127.0.0.1 port=", port);
  EXPECT_EQ(Ask(here, {"log"}).exit_code, 0);
  ExpectError(Ask(here + " options='-c search_path=other'", {"log"}), 10, HasSubstr("no lake"));
}

}  // namespace
}  // namespace varve
