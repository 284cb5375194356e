// Replays recorded sessions of real clients to PostgreSQL 15 and to Varve, and prints in what their
// answers and final tables differ.
//
//   varve_replay session.jsonl.zst …                the library alone, in this process
//   varve_replay --to=127.0.0.1:5477 session …      a server, with an empty lake, or with
//                                                   --lakes where several databases were recorded
//
// The exit code is 0 when there is no difference but those of --accepted. Statements with ctid are
// given the other server's row positions.

#include <gflags/gflags.h>

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <regex>
#include <set>

#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/statement_log.h"
#include "tests/interchange/postgres_server.h"
#include "tests/server/messages.h"
#include "tests/server/replay/answer.h"
#include "tests/server/replay/recording.h"
#include "tests/server/replay/wire.h"
#include "tiers/large_change.h"

DEFINE_string(to, "",
              "HOST:PORT of a server with an empty lake; default: a session of the library");
DEFINE_string(accepted, VARVE_SOURCE_DIR "/tests/server/replay/accepted_differences.txt",
              "differences that are meant to be");
DEFINE_uint64(show, 40, "print at most so many kinds of differences");
DEFINE_uint64(until, 0, "stop at this line of the recording; 0: at its end");
DEFINE_bool(all_changes_large, false, "take the shortcuts of large commits in every commit");
DEFINE_bool(native_plans, false, "also report each query that Varve leaves to the general engine");
DEFINE_bool(verbose, false, "print each difference, with its statement");

namespace varve {
namespace {

struct Accepted {
  std::string aspect;  // "*": any
  std::regex statement;
};

// Lines "aspect<blank>regular expression of the statement's shape", comments with #.
std::vector<Accepted> ReadAccepted() {
  std::vector<Accepted> accepted;
  std::ifstream file(FLAGS_accepted);
  for (std::string line; std::getline(file, line);) {
    const size_t blank = line.find(' ');
    if (!line.empty() && line[0] != '#' && blank != std::string::npos) {
      accepted.push_back(
          {.aspect = line.substr(0, blank), .statement = std::regex(line.substr(blank + 1))});
    }
  }
  return accepted;
}

// Row positions of PostgreSQL as the other server has them, by table.
class Positions {
 public:
  void Note(const std::string& sql, CtidRows expected, CtidRows found) {
    last_table_ = TableOf(sql);
    // Rows that differ in nothing else stay in their order.
    const auto by_row = [](const auto& a, const auto& b) { return a.first < b.first; };
    std::stable_sort(expected.begin(), expected.end(), by_row);
    std::stable_sort(found.begin(), found.end(), by_row);
    for (size_t i = 0; i < std::min(expected.size(), found.size()); ++i) {
      known_[last_table_][TextOf(expected[i].second)] = TextOf(found[i].second);
    }
  }
  // The same messages for the other server.
  std::string Translate(const RecordedEvent& event) const {
    const bool is_copy_data = !event.bytes.empty() && event.bytes[0] == 'd';
    if (!is_copy_data && event.sql.find("ctid IN") == std::string::npos) {
      return event.bytes;
    }
    const auto known = known_.find(is_copy_data ? last_table_ : TableOf(event.sql));
    if (known == known_.end()) {
      return event.bytes;
    }
    std::vector<std::pair<std::string, std::string>> replacements;
    for (const auto& [from, to] : known->second) {
      // Within COPY data the length of a value must stay.
      if (!is_copy_data || from.size() == to.size()) {
        replacements.emplace_back(is_copy_data ? from : StrCat("'", from, "'"),
                                  is_copy_data ? to : StrCat("'", to, "'"));
      }
    }
    return is_copy_data ? absl::StrReplaceAll(event.bytes, replacements)
                        : QueryMessage(absl::StrReplaceAll(event.sql, replacements));
  }

 private:
  // "(0,12)", also from the six bytes of the binary format.
  static std::string TextOf(const std::string& value) {
    if (value.size() != 6 || value[0] == '(') {
      return value;
    }
    return StrCat("(", LoadBigEndian<uint32_t>(value.data()), ",",
                  LoadBigEndian<uint16_t>(value.data() + 4), ")");
  }
  static std::string TableOf(const std::string& sql) {
    static const std::regex from_table("FROM (\"?\\w+\"?\\.)?\"?(\\w+)\"?");
    std::smatch match;
    return std::regex_search(sql, match, from_table) ? match[2].str() : "";
  }

  std::map<std::string, std::map<std::string, std::string>> known_;
  std::string last_table_;
};

// Counts differences by the shape of their statements, and keeps the first of each.
class Report {
 public:
  void Add(int line, const std::string& sql, const Difference& difference) {
    if (difference.text.find("C: 25P02") != std::string::npos) {
      ++consequences_;
      return;
    }
    const std::string shape = StatementShape(sql, 220);
    const auto is_accepted = [&](const std::string& aspect) {
      return std::ranges::any_of(accepted_, [&](const Accepted& accepted) {
        return (accepted.aspect == "*" || accepted.aspect == aspect) &&
               std::regex_search(shape, accepted.statement);
      });
    };
    const auto is_accepted_column = [&](const std::string& name) {
      return is_accepted(StrCat("column:", name));
    };
    if (is_accepted(difference.aspect) ||
        (!difference.columns.empty() &&
         std::ranges::all_of(difference.columns, is_accepted_column))) {
      ++accepted_differences_;
      return;
    }
    Kind& kind = kinds_[StrCat(difference.aspect, ": ", shape)];
    if (kind.count++ == 0) {
      kind.first = StrCat("line ", line, ": ", difference.text);
      order_.push_back(&*kinds_.find(StrCat(difference.aspect, ": ", shape)));
    }
    ++differences_;
    if (FLAGS_verbose) {
      std::printf("line %d: %s\n    %s\n", line, difference.text.c_str(),
                  sql.substr(0, 2'000).c_str());
    }
  }
  // Whether there was none.
  bool Print(size_t requests) const {
    size_t shown = 0;
    for (const auto* const entry : order_) {
      if (shown++ == FLAGS_show) {
        std::printf("… and %zu kinds more\n", order_.size() - FLAGS_show);
        break;
      }
      std::printf("%zu × %s\n      %s\n", entry->second.count, entry->first.c_str(),
                  entry->second.first.c_str());
    }
    std::printf("%zu requests, %zu differences of %zu kinds, %zu accepted\n", requests,
                differences_, kinds_.size(), accepted_differences_);
    if (consequences_ > 0) {
      std::printf("%zu requests found their transaction failed by one of these\n", consequences_);
    }
    return requests > 0 && differences_ == 0 && consequences_ == 0;
  }

 private:
  struct Kind {
    size_t count = 0;
    std::string first;
  };
  const std::vector<Accepted> accepted_ = ReadAccepted();
  std::map<std::string, Kind> kinds_;
  std::vector<const std::pair<const std::string, Kind>*> order_;
  size_t differences_ = 0;
  size_t accepted_differences_ = 0;
  size_t consequences_ = 0;
};

struct Pair {
  std::unique_ptr<Wire> expected;
  std::unique_ptr<Wire> found;
  std::string sql;          // the last statement
  bool logs_in = false;     // the next answer of the recording is that to the login
  bool is_lost = false;     // the second server has ended the connection
  bool skips_copy = false;  // … does not take the COPY data that the first one takes
};

// Whether the server asks for COPY data.
bool WantsCopyData(std::string_view answer) {
  const std::vector<std::string> told = Told(answer);
  return !told.empty() && told.back() == "G";
}

// pg_attribute.attndims, which DuckDB asks for as ndim, is a smallint from PostgreSQL 16 on.
Answer InTypesOf15(Answer answer) {
  for (AnswerPart& part : answer.parts) {
    if (part.what == "columns") absl::StrReplaceAll({{" ndim 21/2/", " ndim 23/4/"}}, &part.text);
  }
  return answer;
}

class Replay {
 public:
  // `new_database` makes one for the first server; the second has them all.
  using NewDatabase = std::function<absl::StatusOr<std::string>()>;
  Replay(Target* expected, Target* found, NewDatabase new_database)
      : expected_(expected), found_(found), new_database_(std::move(new_database)) {}

  absl::Status Run(const std::vector<RecordedEvent>& events) {
    for (const RecordedEvent& event : events) {
      if (FLAGS_until > 0 && static_cast<uint64_t>(event.line) > FLAGS_until) {
        break;
      }
      if (const absl::Status status = Do(event); !status.ok()) {
        return absl::Status(status.code(),
                            StrCat("line ", event.line, ": ", std::string(status.message())));
      }
    }
    pairs_.clear();
    explainer_.reset();
    return absl::OkStatus();
  }

  // The tables both have in the end.
  absl::Status CompareTables() {
    for (const auto& [recorded, database] : databases_) {
      VARVE_RETURN_IF_ERROR(Connect(0, database, ""));
      VARVE_RETURN_IF_ERROR(CompareTablesOfDatabase());
    }
    return absl::OkStatus();
  }

  bool Print() const { return report_.Print(requests_); }

 private:
  absl::Status CompareTablesOfDatabase() {
    VARVE_ASSIGN_OR_RETURN(
        const Answer tables,
        AskBoth("SELECT schemaname, tablename FROM pg_tables WHERE schemaname NOT IN "
                "('pg_catalog', 'information_schema') ORDER BY 1, 2"));
    for (const AnswerPart& part : tables.parts) {
      for (const std::vector<std::string>& row : part.rows) {
        VARVE_RETURN_IF_ERROR(
            AskBoth(StrCat("SELECT * FROM \"", row[0], "\".\"", row[1], "\"")).status());
      }
    }
    return absl::OkStatus();
  }

  absl::Status Connect(int connection, const std::string& database, const std::string& settings) {
    Pair& pair = pairs_[connection];
    pair = Pair();
    VARVE_ASSIGN_OR_RETURN(pair.expected, expected_->Connect());
    VARVE_ASSIGN_OR_RETURN(pair.found, found_->Connect());
    const std::string startup = StartupMessage("varve", database, settings);
    VARVE_RETURN_IF_ERROR(pair.expected->Send(startup));
    VARVE_RETURN_IF_ERROR(pair.found->Send(startup));
    VARVE_RETURN_IF_ERROR(pair.expected->Receive().status());
    return pair.found->Receive().status();
  }

  absl::Status ConnectExplainer(const std::string& database) {
    VARVE_ASSIGN_OR_RETURN(explainer_, found_->Connect());
    VARVE_RETURN_IF_ERROR(explainer_->Send(StartupMessage("varve", database)));
    return explainer_->Receive().status();
  }

  // Explains the first query of each shape. It does so on a connection of its own, so that the
  // recorded session stays as it was.
  absl::Status CheckPlanIsNative(int line, const std::string& sql) {
    constexpr std::string_view kCopy = "COPY (";
    const size_t end = sql.rfind(") TO STDOUT");
    if (!sql.starts_with(kCopy) || end == std::string::npos) return absl::OkStatus();
    const std::string query = sql.substr(kCopy.size(), end - kCopy.size());
    const std::string shape = StatementShape(query, query.size());
    if (explained_.contains(shape)) return absl::OkStatus();
    VARVE_RETURN_IF_ERROR(explainer_->Send(QueryMessage(StrCat("EXPLAIN ", query))));
    VARVE_ASSIGN_OR_RETURN(const std::string plan, explainer_->Receive());
    // Its table may not be committed yet.
    if (plan.find("C42P01") != std::string::npos) return absl::OkStatus();
    explained_.insert(shape);
    if (plan.starts_with('E')) {
      report_.Add(line, sql, {.aspect = "plan", .text = StrJoin(Told(plan), ", ")});
    } else if (plan.find("DuckDB") != std::string::npos) {
      report_.Add(line, sql, {.aspect = "plan", .text = "it has no native plan"});
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Answer> AskBoth(const std::string& sql) {
    const RecordedEvent ask{.kind = RecordedEvent::Kind::kSend,
                            .connection = 0,
                            .bytes = QueryMessage(sql),
                            .sql = sql};
    VARVE_RETURN_IF_ERROR(Do(ask));
    return Listen(0, 0);
  }

  absl::Status Do(const RecordedEvent& event) {
    Pair& pair = pairs_[event.connection];
    switch (event.kind) {
      case RecordedEvent::Kind::kConnect:
        if (!databases_.contains(event.database)) {
          VARVE_ASSIGN_OR_RETURN(databases_[event.database], new_database_());
        }
        VARVE_RETURN_IF_ERROR(Connect(event.connection, databases_[event.database], event.bytes));
        pairs_[event.connection].logs_in = true;
        if (FLAGS_native_plans) VARVE_RETURN_IF_ERROR(ConnectExplainer(databases_[event.database]));
        return absl::OkStatus();
      case RecordedEvent::Kind::kClose: pairs_.erase(event.connection); return absl::OkStatus();
      case RecordedEvent::Kind::kSend:
        if (pair.expected == nullptr) {
          return absl::OkStatus();
        }
        if (!event.sql.empty()) {
          pair.sql = event.sql;
        }
        VARVE_RETURN_IF_ERROR(pair.expected->Send(event.bytes));
        return pair.is_lost || pair.skips_copy ? absl::OkStatus()
                                               : pair.found->Send(positions_.Translate(event));
      case RecordedEvent::Kind::kAnswer:
        if (pair.expected == nullptr || std::exchange(pair.logs_in, false)) {
          return absl::OkStatus();
        }
        return Listen(event.connection, event.line).status();
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Answer> Listen(int connection, int line) {
    Pair& pair = pairs_[connection];
    VARVE_ASSIGN_OR_RETURN(const std::string expected, pair.expected->Receive());
    Answer answer = InTypesOf15(ParseAnswer(expected, pair.sql));
    if (pair.is_lost || std::exchange(pair.skips_copy, false)) {
      return answer;
    }
    ++requests_;
    const absl::StatusOr<std::string> found = pair.found->Receive();
    if (!found.ok()) {
      report_.Add(line, pair.sql,
                  {.aspect = "end", .text = std::string(MessageOf(found.status()))});
      pair.is_lost = true;
      return answer;
    }
    pair.skips_copy = WantsCopyData(expected) && !WantsCopyData(*found);
    if (!WantsCopyData(expected) && WantsCopyData(*found)) {
      VARVE_RETURN_IF_ERROR(pair.found->Send(ClientMessage('f', std::string_view("\0", 1))));
      VARVE_RETURN_IF_ERROR(pair.found->Receive().status());
    }
    if (const std::optional<Difference> difference =
            Compare(answer, ParseAnswer(*found, pair.sql), pair.sql);
        difference.has_value()) {
      report_.Add(line, pair.sql, *difference);
    }
    if (CtidRows ctids = CtidsOf(expected, pair.sql); !ctids.empty()) {
      positions_.Note(pair.sql, std::move(ctids), CtidsOf(*found, pair.sql));
    }
    if (explainer_ != nullptr) VARVE_RETURN_IF_ERROR(CheckPlanIsNative(line, pair.sql));
    return answer;
  }

  Target* const expected_;
  Target* const found_;
  const NewDatabase new_database_;
  std::map<std::string, std::string> databases_;  // by their names in the recording
  std::map<int, Pair> pairs_;
  std::unique_ptr<Wire> explainer_;  // This is null without --native_plans.
  std::set<std::string> explained_;
  Positions positions_;
  Report report_;
  size_t requests_ = 0;
};

std::string ValueOf(const std::string& conninfo, std::string_view name) {
  const size_t begin = conninfo.find(StrCat(name, "=")) + name.size() + 1;
  return conninfo.substr(begin, conninfo.find(' ', begin) - begin);
}

absl::StatusOr<bool> ReplayFile(const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RecordedEvent> events, ReadRecording(path));
  VARVE_ASSIGN_OR_RETURN(PostgresServer* const postgres, PostgresServer::Shared());
  VARVE_ASSIGN_OR_RETURN(const std::string conninfo, postgres->CreateDatabase());
  const std::unique_ptr<Target> expected =
      SocketTarget(StrCat(ValueOf(conninfo, "host"), "/.s.PGSQL.5432"));
  const auto new_database = [&]() -> absl::StatusOr<std::string> {
    VARVE_ASSIGN_OR_RETURN(const std::string created, postgres->CreateDatabase());
    return ValueOf(created, "dbname");
  };
  const std::string directory =
      StrCat(std::filesystem::temp_directory_path().string(), "/varve-replay-", ::getpid());
  std::filesystem::remove_all(directory);
  std::unique_ptr<Target> found =
      FLAGS_to.empty() ? LibraryTarget(directory) : SocketTarget(FLAGS_to);
  const absl::Time begin = absl::Now();
  Replay replay(expected.get(), found.get(), new_database);
  const absl::Status status = replay.Run(events);
  const absl::Status compared = status.ok() ? replay.CompareTables() : status;
  std::printf("== %s, %.1f s\n", path.c_str(), absl::ToDoubleSeconds(absl::Now() - begin));
  const bool is_equal = replay.Print();
  found.reset();
  std::filesystem::remove_all(directory);
  VARVE_RETURN_IF_ERROR(compared);
  return is_equal;
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, /*remove_flags=*/true);
  if (FLAGS_all_changes_large) varve::SetRowsOfLargeChange(0);
  bool is_equal = true;
  for (int i = 1; i < argc; ++i) {
    const absl::StatusOr<bool> result = varve::ReplayFile(argv[i]);
    if (!result.ok()) {
      std::fprintf(stderr, "%s\n", result.status().ToString().c_str());
    }
    is_equal = is_equal && result.value_or(false);
  }
  return is_equal ? 0 : 1;
}
