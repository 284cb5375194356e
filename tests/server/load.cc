#include "tests/server/load.h"

#include <random>

#include "tests/seed.h"

namespace varve {
namespace {

constexpr const char* kNewestSnapshot =
    "SELECT snapshot_id, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot "
    "WHERE snapshot_id = (SELECT MAX(snapshot_id) FROM ducklake_snapshot)";

int64_t Number(const PqResult& result, int column) {
  return std::stoll(Cell(result, 0, column));
}

bool IsConnected(const PqConnection& connection) {
  return PQstatus(connection.get()) == CONNECTION_OK;
}

bool IsFine(const PqResult& result) {
  const ExecStatusType status = PQresultStatus(result.get());
  return status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK;
}

}  // namespace

void Load::MakeTables(uint16_t port) {
  const PqConnection connection = Connect(port);
  std::string tables;
  std::string columns;
  std::string statistics;
  for (int table = 1; table <= shape_.writers; ++table) {
    const char* const comma = table == 1 ? "" : ", ";
    tables += StrCat(comma, "(", table, ", '01a22bba-7d99-7417-aefe-", 100'000'000'000 + table,
                     "', 1, NULL, 0, 't", table, "', 't", table, "/', true)");
    columns += StrCat(comma, "(1, 1, NULL, ", table, ", 1, 'a', 'int64', true)");
    statistics += StrCat(comma, "(", table, ", 0, 0, 0)");
  }
  const PqResult made = Execute(
      connection,
      StrCat("BEGIN; INSERT INTO ducklake_snapshot VALUES (1, NOW(), 1, ", shape_.writers + 1,
             ", 0); INSERT INTO ducklake_table VALUES ", tables,
             "; INSERT INTO ducklake_column (column_id, begin_snapshot, end_snapshot, table_id, "
             "column_order, column_name, column_type, nulls_allowed) VALUES ",
             columns, "; INSERT INTO ducklake_table_stats VALUES ", statistics,
             "; INSERT INTO ducklake_schema_versions (begin_snapshot, schema_version) VALUES (1, 1)"
             "; INSERT INTO ducklake_snapshot_changes VALUES (1, 'created_table:\"main\".\"t1\"', "
             "NULL, NULL, NULL); COMMIT"));
  ASSERT_TRUE(IsFine(made)) << PQerrorMessage(connection.get());
}

bool Load::Succeeded(const PqConnection& connection, const PqResult& result) {
  if (IsFine(result)) {
    return true;
  }
  if (!IsConnected(connection)) {
    EXPECT_TRUE(server_may_die_) << PQerrorMessage(connection.get());
    stops_ = true;
    return false;
  }
  const std::string state = StateOf(result);
  EXPECT_TRUE(state == "23505" || state == "40001" ||
              (server_may_die_ && (state == "53100" || state == "58030" || state == "57P01")))
      << state << " " << PQerrorMessage(connection.get());
  return false;
}

void Load::Write(uint16_t port, int64_t table, uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto one_in = [&](uint64_t n) { return random() % n == 0; };
  PqConnection connection = TryConnect(port);
  std::vector<int64_t> live;
  while (Goes()) {
    if (one_in(50)) {
      connection = TryConnect(port);
    }
    if (!Succeeded(connection, Execute(connection, "BEGIN ISOLATION LEVEL REPEATABLE READ"))) {
      return;
    }
    const PqResult newest = Execute(connection, kNewestSnapshot);
    if (!Succeeded(connection, newest)) {
      return;
    }
    const int64_t snapshot = Number(newest, 0) + 1;
    const int64_t id = Number(newest, 3);
    // One file in four replaces another, with the same rows, as a client's compaction does.
    const bool replaces = !live.empty() && one_in(4);
    const int64_t replaced = replaces ? live.back() : 0;
    File file{.table = table, .rows = static_cast<int64_t>(1 + random() % 1000)};
    std::string more;
    if (replaces) {
      const std::scoped_lock lock(mutex_);
      file.rows = files_[replaced].rows;
      more = StrCat("UPDATE ducklake_data_file SET end_snapshot = ", snapshot,
                    " WHERE data_file_id = ", replaced, " AND end_snapshot IS NULL; ");
    } else {
      more = StrCat("UPDATE ducklake_table_stats SET record_count = record_count + ", file.rows,
                    ", next_row_id = next_row_id + ", file.rows,
                    ", file_size_bytes = file_size_bytes + 1000 WHERE table_id = ", table, "; ");
    }
    const PqResult written = Execute(
        connection,
        StrCat("INSERT INTO ducklake_snapshot VALUES (", snapshot, ", NOW(), ", Cell(newest, 0, 1),
               ", ", Cell(newest, 0, 2), ", ", id + 1, "); ", more,
               "INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, "
               "path_is_relative, file_format, record_count, file_size_bytes, footer_size, "
               "row_id_start) SELECT ",
               id, ", ", table, ", ", snapshot, ", 'f", id, ".parquet', true, 'parquet', ",
               file.rows, ", 1000, 100, ",
               replaces
                   ? StrCat("row_id_start FROM ducklake_data_file WHERE data_file_id = ", replaced)
                   : StrCat("next_row_id - ", file.rows,
                            " FROM ducklake_table_stats WHERE table_id = ", table),
               "; INSERT INTO ducklake_snapshot_changes VALUES (", snapshot,
               ", 'inserted_into_table:", table, "', NULL, NULL, NULL)"));
    if (!Succeeded(connection, written)) {
      ++conflicts_;
      Execute(connection, "ROLLBACK");
      continue;
    }
    if (one_in(30)) {  // a client that dies with its work undone
      connection = TryConnect(port);
      continue;
    }
    if (one_in(30)) {
      Execute(connection, "ROLLBACK");
      continue;
    }
    const PqResult committed = Execute(connection, "COMMIT");
    const std::scoped_lock lock(mutex_);
    if (Succeeded(connection, committed)) {
      ++commits_;
      files_[id] = file;
      if (replaces) {
        files_[replaced].is_live = false;
        live.pop_back();
      }
      live.push_back(id);
    } else if (!IsConnected(connection)) {
      maybe_[id] = file;
      if (replaces) {
        maybe_[replaced] = files_[replaced];
      }
    } else {
      ++conflicts_;
    }
  }
}

void Load::Read(uint16_t port) {
  const PqConnection connection = TryConnect(port);
  while (Goes()) {
    if (!Succeeded(connection, Execute(connection, "BEGIN ISOLATION LEVEL REPEATABLE READ"))) {
      return;
    }
    const PqResult newest = Execute(connection, kNewestSnapshot);
    const PqResult wrong = Execute(
        connection,
        "SELECT s.table_id, s.record_count, SUM(f.record_count) FROM ducklake_table_stats s "
        "JOIN ducklake_data_file f ON f.table_id = s.table_id WHERE f.end_snapshot IS NULL "
        "GROUP BY s.table_id, s.record_count HAVING s.record_count <> SUM(f.record_count)");
    if (!Succeeded(connection, newest) || !Succeeded(connection, wrong)) {
      return;
    }
    EXPECT_EQ(PQntuples(wrong.get()), 0)
        << "at snapshot " << Cell(newest, 0, 0) << " table " << Cell(wrong, 0, 0) << " has "
        << Cell(wrong, 0, 2) << " rows, and " << Cell(wrong, 0, 1) << " by its statistics";
    // What the snapshot shows now it has to show from here on; and an older one, what it did.
    int64_t snapshot = Number(newest, 0);
    for (int turn = 0; turn < 2; ++turn) {
      const PqResult now = Execute(
          connection,
          StrCat("SELECT COUNT(*), SUM(data_file_id), SUM(record_count) FROM ducklake_data_file "
                 "WHERE ",
                 snapshot, " >= begin_snapshot AND (", snapshot,
                 " < end_snapshot OR end_snapshot IS NULL)"));
      if (!Succeeded(connection, now)) {
        return;
      }
      const std::string text = StrCat(Cell(now, 0, 0), " ", Cell(now, 0, 1), " ", Cell(now, 0, 2));
      const std::scoped_lock lock(mutex_);
      const auto [shown, is_new] = shown_.emplace(snapshot, text);
      EXPECT_EQ(shown->second, text) << "at snapshot " << snapshot;
      snapshot = shown_.lower_bound(snapshot / 2)->first;
    }
    if (!Succeeded(connection, Execute(connection, "COMMIT"))) {
      return;
    }
    ++readings_;
  }
}

void Load::Idle(uint16_t port) {
  const PqConnection connection = TryConnect(port);
  while (Goes()) {
    if (!Succeeded(connection, Execute(connection, "SELECT 1"))) {
      return;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

void Load::Run(uint16_t port, std::chrono::milliseconds duration, bool server_may_die) {
  server_may_die_ = server_may_die;
  RunDuring(port, [&] {
    if (!server_may_die) AwaitProgress();
    std::this_thread::sleep_for(duration);
  });
}

void Load::RunUntilKilled(uint16_t port, std::chrono::milliseconds delay,
                          const std::function<void()>& kill) {
  server_may_die_ = true;
  RunDuring(port, [&] {
    AwaitProgress();
    std::this_thread::sleep_for(delay);
    kill();
  });
}

void Load::AwaitProgress() const {
  const int64_t commits = commits_;
  const int64_t readings = readings_;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (Goes() && (commits_ == commits || readings_ == readings)) {
    ASSERT_LT(std::chrono::steady_clock::now(), deadline) << "the clients make no progress";
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

void Load::RunDuring(uint16_t port, const std::function<void()>& wait) {
  stops_ = false;
  std::vector<std::thread> clients;
  for (int table = 1; table <= shape_.writers; ++table) {
    clients.emplace_back(
        [this, port, table] { Write(port, table, TestSeed() + static_cast<uint64_t>(table)); });
  }
  for (int reader = 0; reader < shape_.readers; ++reader) {
    clients.emplace_back([this, port] { Read(port); });
  }
  for (int idler = 0; idler < shape_.idlers; ++idler) {
    clients.emplace_back([this, port] { Idle(port); });
  }
  wait();
  stops_ = true;
  for (std::thread& client : clients) {
    client.join();
  }
}

void Load::ExpectNothingIsLost(uint16_t port) {
  const PqConnection connection = Connect(port);
  const PqResult rows = Execute(
      connection,
      "SELECT data_file_id, table_id, record_count, end_snapshot IS NULL FROM ducklake_data_file");
  ASSERT_TRUE(IsFine(rows)) << PQerrorMessage(connection.get());
  std::map<int64_t, File> found;
  for (int row = 0; row < PQntuples(rows.get()); ++row) {
    found[std::stoll(Cell(rows, row, 0))] = {.table = std::stoll(Cell(rows, row, 1)),
                                             .rows = std::stoll(Cell(rows, row, 2)),
                                             .is_live = Cell(rows, row, 3) == "t"};
  }
  for (const auto& [id, file] : files_) {
    const auto there = found.find(id);
    ASSERT_TRUE(there != found.end()) << "file " << id << " was committed and is lost";
    EXPECT_EQ(there->second.table, file.table) << "file " << id;
    EXPECT_EQ(there->second.rows, file.rows) << "file " << id;
    EXPECT_TRUE(there->second.is_live == file.is_live || maybe_.contains(id)) << "file " << id;
  }
  for (const auto& [id, file] : found) {
    EXPECT_TRUE(files_.contains(id) || maybe_.contains(id)) << "nobody committed file " << id;
    files_[id] = file;
  }
  maybe_.clear();
}

}  // namespace varve
