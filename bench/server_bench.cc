// What clients wait for: the statements that DuckDB sends to a lake's catalog, over TCP and libpq,
// turn by turn to Varve's server and to PostgreSQL 15, which have the same catalog. `times` is
// Varve's median over PostgreSQL's.

#include <arpa/inet.h>
#include <benchmark/benchmark.h>
#include <libpq-fe.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <iostream>
#include <thread>

#include "base/strings.h"
#include "bench/bench_catalog.h"
#include "bench/duckdb_table.h"
#include "bench/lake_catalog.h"
#include "bench/must.h"
#include "bench/write_rows.h"
#include "interchange/export.h"
#include "server/lake_service.h"
#include "server/server.h"
#include "sql/session.h"
#include "sql/transaction/database.h"
#include "tests/interchange/postgres_server.h"

namespace varve::bench {
namespace {

using Clock = std::chrono::steady_clock;

[[noreturn]] void Die(std::string_view what) {
  std::cerr << "bench: " << what << "\n";
  std::exit(1);
}

// A client like DuckDB's: simple queries, and COPY in binary.
class Client {
 public:
  explicit Client(const std::string& conninfo) : connection_(PQconnectdb(conninfo.c_str())) {
    if (PQstatus(connection_) != CONNECTION_OK) {
      Die(PQerrorMessage(connection_));
    }
  }
  ~Client() { PQfinish(connection_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // All answers of a message, taken to their end. False: an error, which failure() tells.
  bool Try(const std::string& text) {
    bytes_ = 0;
    failure_.clear();
    if (PQsendQuery(connection_, text.c_str()) != 1) {
      Die(PQerrorMessage(connection_));
    }
    while (PGresult* const result = PQgetResult(connection_)) {
      Take(result);
      PQclear(result);
    }
    return failure_.empty();
  }
  void Run(const std::string& text) {
    if (!Try(text)) {
      Die(StrCat(failure_, "in: ", text.substr(0, 300)));
    }
  }
  // One number.
  int64_t Ask(const std::string& text) {
    PGresult* const result = PQexec(connection_, text.c_str());
    if (PQresultStatus(result) != PGRES_TUPLES_OK || PQntuples(result) != 1) {
      Die(PQerrorMessage(connection_));
    }
    const int64_t number = std::atoll(PQgetvalue(result, 0, 0));
    PQclear(result);
    return number;
  }
  // Of the last message's rows, and of its error.
  size_t bytes() const { return bytes_; }
  const std::string& failure() const { return failure_; }

 private:
  void Take(const PGresult* result) {
    switch (PQresultStatus(result)) {
      case PGRES_TUPLES_OK:
        for (int row = 0; row < PQntuples(result); ++row) {
          for (int column = 0; column < PQnfields(result); ++column) {
            bytes_ += static_cast<size_t>(PQgetlength(result, row, column));
          }
        }
        return;
      case PGRES_COPY_OUT: {
        char* data = nullptr;
        int size = 0;
        while ((size = PQgetCopyData(connection_, &data, 0)) > 0) {
          bytes_ += static_cast<size_t>(size);
          PQfreemem(data);
        }
        return;
      }
      case PGRES_COMMAND_OK: return;
      default: failure_ = PQresultErrorMessage(result);
    }
  }

  PGconn* connection_;
  size_t bytes_ = 0;
  std::string failure_;
};

int FreePort() {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof(address);
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), size) != 0 ||
      ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    Die("no free port");
  }
  ::close(listener);
  return ntohs(address.sin_port);
}

std::string CopyOfLake(const std::string& name) {
  std::string path = FreshPath(name);
  std::filesystem::copy(LakeCatalog(), path, std::filesystem::copy_options::recursive);
  return path;
}

// The lake of lake_catalog.h behind both servers.
struct Servers {
  std::unique_ptr<LakeService> service;
  std::unique_ptr<Server> varve;
  std::unique_ptr<PostgresServer> postgres;
  std::string varve_conninfo;
  std::string postgres_conninfo;
};

const Servers& StartServers() {
  static const Servers* const servers = [] {
    auto* made = new Servers;  // NOLINT(cppcoreguidelines-owning-memory): until the process ends
    auto service = LakeService::Open({.catalog = CopyOfLake("served")});
    CheckOk(service);
    made->service = *std::move(service);
    auto varve = Server::Start(made->service.get(), {.listen = "127.0.0.1:0"});
    CheckOk(varve);
    made->varve = *std::move(varve);
    made->varve_conninfo =
        StrCat("host=127.0.0.1 user=varve dbname=lake port=", made->varve->port());

    // As Debian installs it, with memory for the whole catalog.
    auto postgres =
        PostgresServer::Start({"listen_addresses=127.0.0.1", StrCat("port=", FreePort()),
                               "shared_buffers=1GB", "max_wal_size=8GB"});
    CheckOk(postgres);
    made->postgres = *std::move(postgres);
    const auto database = made->postgres->CreateDatabase();
    CheckOk(database);
    const auto lake = OpenOrDie(LakeCatalog());
    CheckOk(ExportCatalog(lake->Current(), StrCat("postgres:", *database), {.history = true}));
    made->postgres_conninfo = StrCat(*database, " host=127.0.0.1");
    Client(made->postgres_conninfo).Run("VACUUM ANALYZE");
    return made;
  }();
  return *servers;
}

double Seconds(Clock::time_point begin) {
  return std::chrono::duration<double>(Clock::now() - begin).count();
}

// --- Statements, one after the other

// What both servers are asked in round 0, 1, …; rounds of writing differ in their ids.
using Statement = std::function<std::string(int64_t round)>;

Statement Always(std::string text) {
  return [text = std::move(text)](int64_t /*round*/) { return text; };
}

void Served(benchmark::State& state, const Statement& statement) {
  const Servers& servers = StartServers();
  Client varve(servers.varve_conninfo);
  Client postgres(servers.postgres_conninfo);
  static int64_t round = 0;  // of all statements: ids are given out once
  const auto ask = [&](Client* client, const std::string& text) {
    const auto begin = Clock::now();
    client->Run(text);
    return Seconds(begin);
  };
  std::vector<double> of_varve;
  std::vector<double> of_postgres;
  for (int64_t warm_up = 0; warm_up < 2; ++warm_up, ++round) {
    ask(&varve, statement(round));
    ask(&postgres, statement(round));
  }
  for (auto _ : state) {
    const std::string text = statement(round++);
    of_varve.push_back(ask(&varve, text));
    of_postgres.push_back(ask(&postgres, text));
    if (varve.bytes() != postgres.bytes()) {
      state.SkipWithError("the answers differ");
      return;
    }
    state.SetIterationTime(of_varve.back());
  }
  state.counters["varve_us"] = Median(&of_varve) * 1e6;
  state.counters["postgres_us"] = Median(&of_postgres) * 1e6;
  state.counters["times"] = Median(&of_varve) / Median(&of_postgres);
}

// DuckDB asks for a table's columns and keys in one statement.
constexpr const char* kTableInCatalog = R"(
SELECT n.oid, c.relname, a.attname, t.typname, a.atttypmod, a.attnum, a.attnotnull, NULL AS key
FROM pg_class c JOIN pg_namespace n ON c.relnamespace = n.oid JOIN pg_attribute a ON a.attrelid = c.oid
JOIN pg_type t ON a.atttypid = t.oid
WHERE a.attnum > 0 AND c.relkind IN ('r', 'v') AND n.nspname = 'public' AND c.relname = 'ducklake_data_file'
UNION ALL
SELECT n.oid, c.relname, NULL, NULL, NULL, NULL, NULL, k.conkey::text
FROM pg_class c JOIN pg_namespace n ON c.relnamespace = n.oid JOIN pg_constraint k ON k.conrelid = c.oid
WHERE k.contype IN ('p', 'u') AND n.nspname = 'public' AND c.relname = 'ducklake_data_file'
ORDER BY 1, 2, 6)";

std::string Copy(std::string_view query) {
  return StrCat("COPY (", query, ") TO STDOUT (FORMAT \"binary\")");
}

std::string NewestSnapshot() {
  return Copy(
      "SELECT snapshot_id, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot "
      "WHERE snapshot_id = (SELECT MAX(snapshot_id) FROM ducklake_snapshot)");
}

// The files of the largest table that a range of its first column can be in, as DuckDB plans a
// scan: with the bounds, and the deletes of each file.
std::string FilesOfTable(int64_t snapshot, std::string_view bounds) {
  const auto visible = [&](std::string_view of) {
    return StrCat(snapshot, " >= ", of, "begin_snapshot AND (", snapshot, " < ", of,
                  "end_snapshot OR ", of, "end_snapshot IS NULL)");
  };
  return StrCat(
      "WITH c1 AS (SELECT data_file_id, min_value, max_value FROM ducklake_file_column_stats "
      "WHERE table_id = 0 AND column_id = 1) "
      "SELECT f.data_file_id, f.path, f.file_size_bytes, f.footer_size, f.row_id_start, "
      "f.record_count, "
      "d.path AS deletes FROM ducklake_data_file f LEFT JOIN c1 ON c1.data_file_id = "
      "f.data_file_id "
      "LEFT JOIN (SELECT * FROM ducklake_delete_file WHERE table_id = 0 AND ",
      visible(""), ") d ON d.data_file_id = f.data_file_id WHERE f.table_id = 0 AND ",
      visible("f."), bounds);
}

// A client's commit: `files` new files of a table, with statistics of `columns` columns.
Statement Commit(int64_t files, int64_t columns) {
  return [files, columns](int64_t round) {
    const int64_t snapshot = kLakeSnapshots + 1 + round;
    const int64_t first = 100'000'000 + round * kLargeFiles;
    std::string rows;
    std::string statistics;
    for (int64_t i = 0; i < files; ++i) {
      const DataFile file = FileToWrite(0, first + i, columns);
      StrAppend(&rows, i == 0 ? "" : ",", "(", first + i, ",1,", snapshot, ",NULL,NULL,'",
                file.path, "',true,'parquet',", file.record_count, ",", file.file_size_bytes, ",",
                file.footer_size, ",", (first + i) * kRowsOfFile, ",NULL,NULL,NULL,NULL)");
      for (const ColumnStatistics& column : file.columns) {
        StrAppend(&statistics, statistics.empty() ? "" : ",", "(", first + i, ",1,",
                  column.column_id, ",", *column.column_size_bytes, ",", *column.value_count,
                  ",0,'", *column.min_value, "','", *column.max_value, "',NULL,NULL)");
      }
    }
    return StrCat("BEGIN; INSERT INTO ducklake_snapshot VALUES (", snapshot, ", NOW(), 1, 1100, ",
                  first + files, "); INSERT INTO ducklake_data_file VALUES ", rows,
                  "; INSERT INTO ducklake_file_column_stats VALUES ", statistics,
                  "; INSERT INTO ducklake_snapshot_changes VALUES (", snapshot,
                  ", 'inserted_into_table:1', NULL, NULL, NULL); COMMIT");
  };
}

// Statistics of a file for each row, in one statement, as clients that commit many files send them.
Statement InsertStatistics(int64_t rows) {
  return [rows](int64_t round) {
    std::string values;
    for (int64_t i = 0; i < rows; ++i) {
      StrAppend(
          &values, i == 0 ? "" : ",", "(", 2'000'000'000 + round * rows + i, ",2,1,", 20'000 + i,
          ",5000,0,'", i * kRowsOfFile, "','", (i + 1) * kRowsOfFile,
          " and what a text column has for its greatest value, up to a hundred bytes',NULL,NULL)");
    }
    return StrCat("INSERT INTO ducklake_file_column_stats VALUES ", values);
  };
}

// --- Many writers

struct Committed {
  int64_t commits = 0;
  int64_t refused = 0;  // tries that a client has to make again
};

// Clients that each add files to a table of their own, as DuckLake commits: with the number after
// the newest snapshot, and again if another had it first.
Committed CommitsOf(const std::string& conninfo, int64_t writers, std::chrono::seconds duration) {
  static int64_t runs = 0;  // each has ids of its own
  const int64_t first_file = 1'000'000'000 * ++runs;
  std::atomic<int64_t> commits = 0;
  std::atomic<int64_t> refused = 0;
  std::vector<std::thread> threads;
  const auto end = Clock::now() + duration;
  for (int64_t writer = 0; writer < writers; ++writer) {
    threads.emplace_back([&, writer] {
      Client client(conninfo);
      for (int64_t number = 0; Clock::now() < end;) {
        client.Run("BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        const int64_t snapshot = 1 + client.Ask("SELECT MAX(snapshot_id) FROM ducklake_snapshot");
        const int64_t file = first_file + writer * 10'000'000 + number;
        const bool written = client.Try(
            StrCat("INSERT INTO ducklake_snapshot VALUES (", snapshot,
                   ", NOW(), 1, 1100, 1100000000); ", "INSERT INTO ducklake_data_file VALUES (",
                   file, ",", 2 + writer, ",", snapshot, ",NULL,NULL,'", PathOfFile(writer, number),
                   "',true,'parquet',5000,36822,611,", number * kRowsOfFile,
                   ",NULL,NULL,NULL,NULL); INSERT INTO ducklake_snapshot_changes VALUES (",
                   snapshot, ", 'inserted_into_table:", 2 + writer, "', NULL, NULL, NULL)"));
        if (written && client.Try("COMMIT")) {
          ++commits;
          ++number;
        } else {
          ++refused;
          client.Run("ROLLBACK");
        }
      }
    });
  }
  for (std::thread& thread : threads) {
    thread.join();
  }
  return {commits, refused};
}

void ServedWriters(benchmark::State& state) {
  constexpr std::chrono::seconds kDuration(5);
  const Servers& servers = StartServers();
  for (auto _ : state) {
    const Committed varve = CommitsOf(servers.varve_conninfo, state.range(0), kDuration);
    const Committed postgres = CommitsOf(servers.postgres_conninfo, state.range(0), kDuration);
    const auto seconds = static_cast<double>(kDuration.count());
    state.SetIterationTime(seconds);
    state.counters["varve_commits_s"] = static_cast<double>(varve.commits) / seconds;
    state.counters["varve_refused"] = static_cast<double>(varve.refused);
    state.counters["postgres_commits_s"] = static_cast<double>(postgres.commits) / seconds;
    state.counters["postgres_refused"] = static_cast<double>(postgres.refused);
    state.counters["times"] =
        static_cast<double>(varve.commits) / static_cast<double>(postgres.commits);
  }
}

// --- A session without a server

std::unique_ptr<sql::Session> OpenSession() {
  static const auto database = [] {
    auto opened = sql::Database::Open(CopyOfLake("sessions"), {});
    CheckOk(opened);
    CheckOk((*opened)->lakes().front()->catalog->WaitForMemory());
    return *std::move(opened);
  }();
  auto session = sql::Session::Open(database, {});
  CheckOk(session);
  return *std::move(session);
}

// A statement as a session takes it in, runs and answers it, without sockets. Returns the rows of a
// query.
uint64_t RunInSession(sql::Session* session, const std::string& text) {
  const auto statements = session->Parse(text);
  CheckOk(statements);
  ColumnBatch batch;
  std::string bytes;
  std::vector<size_t> ends;
  uint64_t rows = 0;
  for (const sql::StatementRef& statement : *statements) {
    const auto running = session->Execute(statement, {}, statement == statements->back());
    CheckOk(running);
    const bool copies = (*running)->delivery() == sql::Delivery::kCopyOut;
    for (bool has_more = (*running)->delivery() != sql::Delivery::kNothing; has_more;) {
      const auto more = copies ? (*running)->NextCopyData(&bytes, &ends) : (*running)->Next(&batch);
      CheckOk(more);
      has_more = *more;
      rows += copies || !has_more ? 0 : batch.num_rows();
    }
    CheckOk((*running)->Finish());
  }
  CheckOk(session->EndMessage(absl::OkStatus()));
  return rows;
}

void InSession(benchmark::State& state, const Statement& statement) {
  const auto session = OpenSession();
  static int64_t round = 0;
  for (auto _ : state) {
    RunInSession(session.get(), statement(round++));
  }
}

// The file list of the largest table, beside a DuckDB that has the catalog in tables of its own. As
// many threads as there are processors for both.
void FileListAgainstDuckDb(benchmark::State& state) {
  const std::string file = StrCat(FreshPath("duck"), ".db");
  CheckOk(ExportCatalog(OpenOrDie(LakeCatalog())->Current(), StrCat("duckdb:", file),
                        {.history = true}));
  const auto duckdb = DuckDb::Open(file, static_cast<int>(std::thread::hardware_concurrency()));
  CheckOk(duckdb);
  const auto session = OpenSession();
  const std::string query = FilesOfTable(kLakeSnapshots, "");
  std::vector<double> ours;
  std::vector<double> theirs;
  for (auto _ : state) {
    auto begin = Clock::now();
    const uint64_t rows = RunInSession(session.get(), query);
    ours.push_back(Seconds(begin));
    uint64_t rows_of_duckdb = 0;
    begin = Clock::now();
    CheckOk((*duckdb)->Query(query,
                             [&](const DuckDb::Chunk& chunk) { rows_of_duckdb += chunk.rows(); }));
    theirs.push_back(Seconds(begin));
    if (rows != rows_of_duckdb) {
      state.SkipWithError("the answers differ");
      return;
    }
    state.counters["files"] = static_cast<double>(rows);
    state.SetIterationTime(ours.back());
  }
  state.counters["varve_ms"] = Median(&ours) * 1e3;
  state.counters["duckdb_ms"] = Median(&theirs) * 1e3;
  state.counters["times"] = Median(&ours) / Median(&theirs);
}
BENCHMARK(FileListAgainstDuckDb)->Iterations(21)->UseManualTime()->Unit(benchmark::kMillisecond);

// --- All of it

// Of what reads first: after the writers the two catalogs differ.
bool RegisterAll() {
  struct Named {
    const char* name;
    Statement statement;
    int64_t rounds;
  };
  const std::vector<Named> reading = {
      {"SelectOne", Always("SELECT 1"), 3000},
      {"RowByKey", Always("SELECT * FROM ducklake_snapshot WHERE snapshot_id = 77"), 2000},
      {"NewestSnapshot", Always(NewestSnapshot()), 2000},
      {"FewRows",
       Always(Copy("SELECT snapshot_id, snapshot_time FROM ducklake_snapshot WHERE snapshot_id IN "
                   "('9', '10')")),
       2000},
      {"TableInCatalog", Always(kTableInCatalog), 200},
      {"FilesInRange",
       Always(Copy(FilesOfTable(kLakeSnapshots,
                                " AND (c1.data_file_id IS NULL OR (c1.min_value::bigint <= 5000 "
                                "AND c1.max_value::bigint >= 4000))"))),
       10},
      {"FilesOfTable", Always(Copy(FilesOfTable(kLakeSnapshots, ""))), 10},
      {"FilesInThePast", Always(Copy(FilesOfTable(kLakeSnapshots / 2, ""))), 10},
      {"StatisticsByColumn",
       Always(Copy("SELECT column_id, count(*), sum(value_count), max(max_value) FROM "
                   "ducklake_file_column_stats GROUP BY column_id ORDER BY column_id")),
       5},
      {"AllFiles",
       Always(Copy("SELECT path, file_size_bytes, record_count FROM ducklake_data_file WHERE "
                   "end_snapshot IS NULL")),
       10},
      {"AllVersions",
       Always(Copy("SELECT begin_snapshot, partition_id, table_id, data_file_id, file_size_bytes, "
                   "end_snapshot, "
                   "record_count, row_id_start, mapping_id, partial_max, path, path_is_relative, "
                   "footer_size "
                   "FROM ducklake_data_file")),
       10},
  };
  const std::vector<Named> writing = {
      {"CommitOneFile", Commit(1, kSmallColumns), 300},
      {"CommitHundredFiles", Commit(100, kLargeColumns), 30},
      {"CommitThousandFiles", Commit(kLargeFiles, kLargeColumns), 10},
      {"InsertEightThousandRows", InsertStatistics(8'000), 20},
      {"InsertSeventeenMegabytes", InsertStatistics(125'000), 4},
  };
  const auto served = [](const Named& named) {
    benchmark::RegisterBenchmark(
        StrCat("Served/", named.name).c_str(),
        [statement = named.statement](benchmark::State& state) { Served(state, statement); })
        ->Iterations(named.rounds)
        ->UseManualTime()
        ->Unit(benchmark::kMicrosecond);
  };
  for (const Named& named : reading) {
    benchmark::RegisterBenchmark(
        StrCat("InSession/", named.name).c_str(),
        [statement = named.statement](benchmark::State& state) { InSession(state, statement); })
        ->Unit(benchmark::kMicrosecond);
  }
  std::for_each(reading.begin(), reading.end(), served);
  std::for_each(writing.begin(), writing.end(), served);
  benchmark::RegisterBenchmark("InSession/CommitOneFile", [](benchmark::State& state) {
    InSession(state, Commit(1, kSmallColumns));
  })->Unit(benchmark::kMicrosecond);
  benchmark::RegisterBenchmark("ServedWriters", ServedWriters)
      ->Arg(1)
      ->Arg(16)
      ->Iterations(1)
      ->UseManualTime();
  return true;
}
const bool kRegistered = RegisterAll();

}  // namespace
}  // namespace varve::bench
