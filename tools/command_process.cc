#include "tools/command_process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>  // NOLINT(modernize-deprecated-headers): POSIX has more in it than C++
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/spawn.h"
#include "base/status.h"
#include "base/strings.h"
#include "replication/columnar_objects.h"
#include "server/replies.h"
#include "sql/values/sql_error.h"
#include "store/open_stores.h"
#include "tools/command_line.h"
#include "tools/served_command.h"

namespace varve {
namespace {

// Each may take the memory of a catalog's MemRowSets.
constexpr int kMostProcesses = 16;
constexpr size_t kPieceSize = size_t{64} << 10;
// How often it is asked whether the command is to end while it says nothing.
constexpr int kPatienceMilliseconds = 100;
// How the variables begin that say how a store is reached. PATH is for the
// credential_process of a profile.
constexpr std::string_view kStoreVariables[] = {
    "AWS_",        "AZURE_STORAGE_", "GS_",          "R2_",       "HOME=",    "PATH=",
    "http_proxy=", "https_proxy=",   "HTTPS_PROXY=", "no_proxy=", "NO_PROXY="};

std::atomic<int> running_processes = 0;

class Pipe {
 public:
  Pipe() {
    if (::pipe2(ends_.data(), O_CLOEXEC) != 0) {
      ends_ = {-1, -1};
    }
  }
  ~Pipe() {
    CloseWriteEnd();
    CloseReadEnd();
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  bool is_open() const { return ends_[0] >= 0; }
  int read_end() const { return ends_[0]; }
  int write_end() const { return ends_[1]; }
  void CloseReadEnd() { Close(&ends_[0]); }
  void CloseWriteEnd() { Close(&ends_[1]); }

 private:
  static void Close(int* end) {
    if (*end >= 0) {
      ::close(std::exchange(*end, -1));
    }
  }
  std::array<int, 2> ends_;
};

class CommandProcess : public sql::RunningStatement {
 public:
  explicit CommandProcess(ProgramCommand command) : command_(std::move(command)) {
    ++running_processes;
  }
  ~CommandProcess() override {
    if (process_ > 0) {
      ::kill(process_, SIGKILL);
      Wait();
    }
    --running_processes;
  }

  absl::Status Start(const std::vector<std::string>& words) {
    if (!out_.is_open() || !error_.is_open()) {
      return absl::ResourceExhaustedError(
          "the server has no file descriptors left to run a command");
    }
    VARVE_RETURN_IF_ERROR(CheckStoreIsInPlace(command_.catalog));
    std::vector<std::string> line = {"varve", StrCat("--catalog=", command_.catalog)};
    if (!command_.ref.empty()) {
      line.push_back(StrCat("--ref=", command_.ref));
    }
    line.insert(line.end(), words.begin(), words.end());
    std::vector<std::string> environment = {StrCat(kServedVariable, "=1")};
    KeepVariables(kLibraryVariables, &environment);
    const bool probes_files = words.front() == "abandoned" || words.front() == "doctor" ||
                              std::ranges::any_of(words, [](const std::string& word) {
                                return word.starts_with("--files=");
                              });
    if (probes_files || !ColumnarObjects::FilesOf(command_.catalog).empty()) {
      KeepVariables(kStoreVariables, &environment);
    }
    const int error = Spawn(PointersTo(&line).data(), PointersTo(&environment).data());
    out_.CloseWriteEnd();
    error_.CloseWriteEnd();
    return error == 0
               ? absl::OkStatus()
               : absl::ResourceExhaustedError(StrCat("the server cannot run a command: ",
                                                     std::generic_category().message(error)));
  }

  sql::Delivery delivery() const override { return sql::Delivery::kCopyOut; }
  std::span<const sql::ResultColumn> columns() const override { return {}; }
  bool is_binary_copy() const override { return false; }
  absl::StatusOr<bool> Next(ColumnBatch* /*batch*/) override { return false; }
  absl::Status Write(std::string_view /*bytes*/) override { return absl::OkStatus(); }

  // Waits until something came, or both pipes have ended. What came on standard error is in the
  // client's output by then, which may have enough.
  absl::StatusOr<bool> NextCopyData(std::string* bytes, std::vector<size_t>* ends) override {
    while (out_.read_end() >= 0 || error_.read_end() >= 0) {
      if (command_.has_to_end()) {
        return sql::MakeError(sql::sqlstate::kQueryCanceled,
                              "canceling statement due to user request");
      }
      std::array<pollfd, 2> pipes = {pollfd{.fd = out_.read_end(), .events = POLLIN},
                                     pollfd{.fd = error_.read_end(), .events = POLLIN}};
      ::poll(pipes.data(), pipes.size(), kPatienceMilliseconds);
      if (pipes[1].revents != 0) {
        TakeErrors();
        return true;
      }
      if (pipes[0].revents != 0 && Read(&out_, bytes)) {
        ends->push_back(bytes->size());
        return true;
      }
    }
    return false;
  }

  absl::StatusOr<std::string> Finish() override {
    const int status = Wait();
    if (!WIFEXITED(status)) {
      return absl::InternalError(
          StrCat("the command was ended by signal ", WTERMSIG(status), " on the server"));
    }
    return StrCat("EXIT ", WEXITSTATUS(status));
  }

 private:
  // Returns an errno.
  int Spawn(char** arguments, char** environment) {
    // The program that runs, also after another one was installed in its place.
    const int error = SpawnProcess({.program = kThisProgram,
                                    .arguments = arguments,
                                    .environment = environment,
                                    .output = out_.write_end(),
                                    .error = error_.write_end()},
                                   &process_);
    process_ = error == 0 ? process_ : -1;
    return error;
  }

  // Appends what there is; false, and the pipe is closed: it has ended.
  static bool Read(Pipe* pipe, std::string* bytes) {
    const size_t before = bytes->size();
    bytes->resize(before + kPieceSize);
    ssize_t size = 0;
    do {
      size = ::read(pipe->read_end(), bytes->data() + before, kPieceSize);
    } while (size < 0 && errno == EINTR);
    bytes->resize(before + static_cast<size_t>(std::max<ssize_t>(size, 0)));
    if (size <= 0) {
      pipe->CloseReadEnd();
    }
    return size > 0;
  }

  // Tells each line that is whole.
  void TakeErrors() {
    const bool has_ended = !Read(&error_, &error_text_);
    size_t begin = 0;
    for (size_t end = 0; (end = error_text_.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
      command_.notice(std::string_view(error_text_).substr(begin, end - begin));
    }
    error_text_.erase(0, begin);
    if (!error_text_.empty() && (has_ended || error_text_.size() > kPieceSize)) {
      command_.notice(std::exchange(error_text_, ""));
    }
  }

  int Wait() {
    int status = 0;
    while (::waitpid(process_, &status, 0) < 0 && errno == EINTR) {
    }
    process_ = -1;
    return status;
  }

  const ProgramCommand command_;
  Pipe out_;
  Pipe error_;
  std::string error_text_;  // a line that is not whole yet
  pid_t process_ = -1;
};

}  // namespace

absl::StatusOr<std::unique_ptr<sql::RunningStatement>> StartCommandProcess(ProgramCommand command) {
  VARVE_ASSIGN_OR_RETURN(const CommandLine line, ReadCommandLine(command.words));
  VARVE_RETURN_IF_ERROR(CheckServed(line));
  if (!command.ref.empty() && std::ranges::count(line.flags, "ref", &CommandLine::Flag::name) > 0) {
    return UsageError("--ref: the connection names a branch or tag already");
  }
  if (!command.ref.empty() &&
      std::ranges::count(line.command->flags, "ref", &CommandFlag::name) == 0) {
    return UsageError(StrCat("varve ", line.command->name,
                             " applies to the whole lake; connect to it without @", command.ref));
  }
  if (line.command->served == Served::kSending) {
    VARVE_RETURN_IF_ERROR(command.may_copy_files);
    LogInfo(StrCat(command.actor, " requested a backup of ", command.catalog));
  }
  auto process = std::make_unique<CommandProcess>(std::move(command));
  if (running_processes > kMostProcesses) {
    return sql::MakeError(
        protocol_state::kTooManyConnections,
        StrCat("the server runs ", kMostProcesses, " commands for its clients already; try again"));
  }
  VARVE_RETURN_IF_ERROR(process->Start(WordsOf(line)));
  return process;
}

}  // namespace varve
