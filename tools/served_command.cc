#include "tools/served_command.h"

#include <algorithm>
#include <cstdio>
#include <memory>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "tools/lake_reports.h"
#include "tools/operation_command.h"
#include "tools/schema_flag.h"
#include "tools/server_flag.h"
#include "tools/stdout.h"

namespace varve {
namespace {

constexpr std::string_view kExitTag = "EXIT ";

// The process reads the catalog on behalf of any reader.
absl::Status CheckOnlyPlans(const CommandLine& line) {
  VARVE_ASSIGN_OR_RETURN(const OperationRequest request, RequestOf(line));
  const absl::StatusOr<admin::Call> call =
      admin::Call::Bind(*request.operation, request.arguments, admin::Notation::kCommandLine);
  // The process reports invalid arguments itself, with their exit code.
  if (call.ok() &&
      (call->needs_write_access() || !admin::Authorize({.lake_role = Role::kReader}, *call).ok())) {
    return UsageError(StrCat("varve.command only reads; use SELECT * FROM varve.",
                             request.operation->name, "(...)"));
  }
  return absl::OkStatus();
}

bool AsksForBackup(CommandLine line) {
  if (WordsOf(line) == WordsToListSchemas()) return true;
  TakeSchemaFlag(&line);
  return WordsOf(line) == WordsToSendFiles();
}

}  // namespace

std::vector<std::string> WordsToListSchemas() {
  return {"checkpoint", "--metadata_schema=public", "--", "create", std::string(kSchemasDirectory)};
}

std::vector<std::string> WordsToSendFiles() {
  return {"checkpoint", "--", "create", "-"};
}

absl::Status CheckServed(const CommandLine& line) {
  if (line.command == nullptr || line.help || line.version ||
      line.command->served == Served::kNot) {
    return UsageError(StrCat("a server does not run varve ",
                             line.command == nullptr ? "without a command" : line.command->name));
  }
  if (line.command->served == Served::kSending && !AsksForBackup(line)) {
    return UsageError(
        "a server keeps no checkpoints; run 'varve checkpoint create DIR --server=HOST:PORT' on "
        "the machine that is to keep it");
  }
  if (line.command->served == Served::kPlanning) {
    VARVE_RETURN_IF_ERROR(CheckOnlyPlans(line));
  }
  for (const CommandLine::Flag& flag : line.flags) {
    if (flag.name == "check") return UsageError("--check: a server reads no file for its clients");
    if (flag.name == "catalog" || flag.name == "lakes" || flag.name == "server") {
      return UsageError(StrCat("--", flag.name, ": the lake is the one of the connection"));
    }
  }
  return absl::OkStatus();
}

std::vector<std::string> WordsOf(const CommandLine& line) {
  std::vector<std::string> words = {std::string(line.command->name)};
  for (const CommandLine::Flag& flag : line.flags) {
    words.push_back(StrCat("--", flag.name, "=", flag.value));
  }
  words.emplace_back("--");
  words.insert(words.end(), line.arguments.begin(), line.arguments.end());
  return words;
}

absl::StatusOr<ExitCode> RunWordsOn(PostgresConnection* server,
                                    const std::vector<std::string>& words,
                                    absl::FunctionRef<absl::Status(std::string_view bytes)> write) {
  std::vector<std::string> constants;
  constants.reserve(words.size());
  for (const std::string& word : words) {
    constants.push_back(QuoteSqlString(word));
  }
  server->OnNotice([](std::string_view line_of_error) {
    std::fputs(StrCat(line_of_error, "\n").c_str(), stderr);
  });
  VARVE_RETURN_IF_ERROR(AsOfServer(server->CopyOut(
      StrCat("COPY (SELECT varve.command(", StrJoin(constants, ", "), ")) TO STDOUT"), write)));
  const std::string_view tag = server->copy_tag();
  const std::optional<int> code =
      tag.starts_with(kExitTag) ? ParseNumber<int>(tag.substr(kExitTag.size())) : std::nullopt;
  if (!code.has_value()) {
    return absl::InternalError(StrCat("the server did not say how the command ended: ", tag));
  }
  return static_cast<ExitCode>(*code);
}

absl::StatusOr<ExitCode> RunServed(const CommandLine& line) {
  CommandLine asked = line;
  std::erase_if(asked.flags, [](const CommandLine::Flag& flag) { return flag.name == "server"; });
  VARVE_RETURN_IF_ERROR(CheckServed(asked));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<PostgresConnection> connection,
                         ConnectToServer(ReadingConninfo()));
  Stdout out;
  VARVE_ASSIGN_OR_RETURN(const ExitCode code,
                         RunWordsOn(connection.get(), WordsOf(asked),
                                    [&](std::string_view bytes) { return out.Write(bytes); }));
  VARVE_RETURN_IF_ERROR(out.Flush());
  return code;
}

}  // namespace varve
