// varve sql: statements over the catalog, from the command line, a script or a prompt.

#include <gflags/gflags.h>
#include <semaphore.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <iostream>
#include <sstream>
#include <thread>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/general_engine.h"
#include "tools/commands.h"
#include "tools/directory_server.h"
#include "tools/flags.h"
#include "tools/line_editor.h"
#include "tools/server_flag.h"
#include "tools/sql_completion.h"
#include "tools/sql_shell.h"

DEFINE_string(c, "", "a statement");
DEFINE_string(f, "", "a script");
DEFINE_uint64(query_memory_mb, 0, "memory for queries");

namespace varve {
namespace {

// Ctrl-C while statements run: cancels them. The handler may do next to nothing, so a thread of its
// own tells the session.
class CancelOnInterrupt {
 public:
  explicit CancelOnInterrupt(sql::Session* session) {
    sem_init(&interrupts_, 0, 0);
    waiter_ = std::thread([this, session] {
      while (true) {
        while (sem_wait(&interrupts_) != 0 && errno == EINTR) {
        }
        if (ends_) {
          return;
        }
        session->Cancel();
      }
    });
    struct sigaction action {};
    action.sa_handler = [](int) { sem_post(&interrupts_); };
    sigemptyset(&action.sa_mask);
    action.sa_flags = SA_RESTART;
    sigaction(SIGINT, &action, &before_);
  }
  ~CancelOnInterrupt() {
    sigaction(SIGINT, &before_, nullptr);
    ends_ = true;
    sem_post(&interrupts_);
    waiter_.join();
  }
  CancelOnInterrupt(const CancelOnInterrupt&) = delete;
  CancelOnInterrupt& operator=(const CancelOnInterrupt&) = delete;

 private:
  static inline sem_t interrupts_;
  std::atomic<bool> ends_ = false;
  struct sigaction before_ {};
  std::thread waiter_;
};

std::string HistoryFile() {
  // NOLINTBEGIN(concurrency-mt-unsafe): nothing sets them
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  // NOLINTEND(concurrency-mt-unsafe)
  if (state != nullptr && *state == '/') {
    return StrCat(state, "/varve/history");
  }
  return home != nullptr && *home == '/' ? StrCat(home, "/.local/state/varve/history") : "";
}

// The lines of the prompt.
class PromptLines : public LineSource {
 public:
  PromptLines(SqlShell* shell, const SqlConnection* connection)
      : shell_(*shell),
        completion_(connection),
        editor_({.history_file = HistoryFile(), .complete = [this](std::string_view before) {
                   return completion_.Complete(shell_.begun(), before);
                 }}) {}

  std::optional<std::string> Next() override {
    if (lines_.empty() && !ReadLines()) {
      return std::nullopt;
    }
    std::string line = std::move(lines_.front());
    lines_.pop_front();
    return line;
  }

 private:
  // What comes from the history may be several lines. false: at the end.
  bool ReadLines() {
    completion_.Forget();
    for (;;) {
      // A statement of several lines is one entry.
      if (shell_.begun().empty() && !entry_.empty()) {
        editor_.Remember(std::exchange(entry_, ""));
      }
      std::string text;
      switch (editor_.Read(shell_.Prompt(), &text)) {
        case LineEditor::Outcome::kLine: break;
        case LineEditor::Outcome::kGivenUp: shell_.ForgetBegun(); continue;
        case LineEditor::Outcome::kEnd: std::puts(""); return false;
      }
      if (text.find_first_not_of(" \t\n") != std::string::npos) {
        StrAppend(&entry_, entry_.empty() ? "" : "\n", text);
      }
      std::istringstream lines(text + "\n");
      for (std::string line; std::getline(lines, line);) {
        lines_.push_back(std::move(line));
      }
      return true;
    }
  }

  SqlShell& shell_;
  SqlCompletion completion_;
  LineEditor editor_;
  std::deque<std::string> lines_;
  std::string entry_;
};

absl::StatusOr<ExitCode> RunPrompt(SqlConnection* connection, OutputFormat format) {
  SqlShell shell(connection, {.format = format, .is_interactive = true});
  const CancelOnInterrupt cancel(&connection->session());
  std::puts("SQL statements end with a semicolon; \\? lists the meta-commands.");
  PromptLines lines(&shell, connection);
  return shell.Run({.lines = &lines, .ends_at_error = false});
}

void PrintNotice(std::string_view notice) {
  std::fprintf(stderr, "varve: %.*s\n", static_cast<int>(notice.size()), notice.data());
}

absl::StatusOr<std::unique_ptr<SqlConnection>> OpenConnection() {
  if (IsServed()) {
    VARVE_ASSIGN_OR_RETURN(const std::string conninfo, ServerConninfo());
    return SqlConnection::OpenServed(conninfo, PrintNotice);
  }
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  const std::optional<DirectoryServer> server = FindDirectoryServer(path);
  // The server would not apply --query-memory-mb. And in the directory of another schema, "public"
  // names that schema's lake, but on the server the main one.
  if (server.has_value() && server->schema == kPublicSchema && FLAGS_query_memory_mb == 0) {
    if (auto served = SqlConnection::OpenServed(server->conninfo, PrintNotice); served.ok()) {
      return served;
    }
  }
  return SqlConnection::Open(PrintNotice);  // other users than the owner can still read
}

absl::StatusOr<ExitCode> RunSql(const std::vector<std::string>& /*arguments*/) {
  if (!FLAGS_c.empty() && !FLAGS_f.empty()) {
    return UsageError("-c and -f are mutually exclusive");
  }
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  sql::GeneralEngine::LimitMemory(FLAGS_query_memory_mb << 20);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<SqlConnection> connection, OpenConnection());
  SqlShell shell(connection.get(), {.format = format});
  if (!FLAGS_c.empty()) {
    std::istringstream text(FLAGS_c);
    StreamLines lines(&text);
    StreamLines data(&std::cin);
    return shell.Run({.lines = &lines, .data = &data});
  }
  if (!FLAGS_f.empty() && FLAGS_f != "-") {
    std::ifstream file(FLAGS_f, std::ios::binary);
    if (!file) {
      return absl::NotFoundError(StrCat("cannot read the script ", FLAGS_f));
    }
    StreamLines lines(&file);
    return shell.Run({.lines = &lines, .name = FLAGS_f});
  }
  if (FLAGS_f.empty() && ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0) {
    return RunPrompt(connection.get(), format);
  }
  std::ios::sync_with_stdio(false);
  StreamLines lines(&std::cin);
  return shell.Run({.lines = &lines, .name = "standard input"});
}

}  // namespace

Command SqlCommand() {
  return {
      .name = "sql",
      .summary = "query or modify the catalog in SQL",
      .details =
          "Without -c or -f, reads standard input or opens a prompt, where \\? lists the\n"
          "meta-commands. Tables have their DuckLake names, and schema varve adds snapshots,\n"
          "files, changes(from, to) and more. For time travel, add AT (VERSION => 12).\n"
          "COPY reads local CSV files, and writes local CSV and Parquet files.\n"
          "If a server has the catalog open, it runs the statements. Otherwise writes fail while\n"
          "another process has the catalog open for writing.",
      .flags = {kCatalogFlag,
                kServerFlag,
                {"c", "STATEMENT", "run these statements, separated by semicolons"},
                {"f", "FILE", "run a script; -: standard input"},
                {"query_memory_mb", "N", "query memory; default: a quarter of available memory"},
                kFormatFlag,
                kSyncFlag},
      .run = RunSql};
}

}  // namespace varve
