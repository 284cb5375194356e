// varve user: who may log in to 'varve serve'.

#include <gflags/gflags.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <iostream>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "server/lake_service.h"
#include "server/users.h"
#include "tools/commands.h"
#include "tools/display_width.h"
#include "tools/flags.h"

DEFINE_string(role, "", "reader, writer, maintainer or admin");
DEFINE_string(lake, "", "the lake a role is for");

namespace varve {
namespace {

// A line of standard input, which a terminal does not show.
absl::StatusOr<std::string> ReadPassword(const std::string& prompt) {
  const bool is_terminal = ::isatty(STDIN_FILENO) != 0;
  termios shown{};
  if (is_terminal) {
    std::fprintf(stderr, "%s: ", prompt.c_str());
    ::tcgetattr(STDIN_FILENO, &shown);
    termios hidden = shown;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
  }
  std::string password;
  const bool has_line = static_cast<bool>(std::getline(std::cin, password));
  if (is_terminal) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
    std::fputc('\n', stderr);
  }
  if (!has_line) {
    return UsageError("no password came on standard input");
  }
  return password;
}

absl::StatusOr<ScramVerifier> AskForPassword(const std::string& user) {
  VARVE_ASSIGN_OR_RETURN(const std::string password,
                         ReadPassword(StrCat("password of ", OneLine(user))));
  if (::isatty(STDIN_FILENO) != 0) {
    VARVE_ASSIGN_OR_RETURN(const std::string again, ReadPassword("again"));
    if (again != password) {
      return UsageError("the passwords are not the same; nothing was changed");
    }
  }
  absl::StatusOr<ScramVerifier> verifier = MakeScramVerifier(password);
  VARVE_RETURN_IF_ERROR(AsUsageError(verifier.status()));
  return verifier;
}

absl::StatusOr<Role> ChosenRole(std::string_view otherwise) {
  const std::string_view name = FLAGS_role.empty() ? otherwise : std::string_view(FLAGS_role);
  const std::optional<Role> role = ParseRole(name);
  if (!role.has_value()) {
    return UsageError(StrCat("--role=", name, ": expected reader, writer, maintainer or admin"));
  }
  return *role;
}

// The catalog that has the users: that of a single lake, or the one beside many.
absl::Status ChooseCatalog() {
  if (FLAGS_lakes.empty()) {
    return absl::OkStatus();
  }
  FLAGS_catalog = UsersCatalogOf(FLAGS_lakes);
  std::error_code error;
  return std::filesystem::exists(FLAGS_catalog, error) ? absl::OkStatus()
                                                       : CreateBlankCatalog(FLAGS_catalog);
}

absl::StatusOr<ExitCode> List() {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_ASSIGN_OR_RETURN(const std::vector<User> users, ListUsers(*catalog));
  Stdout out;
  const auto writer = MakeResultWriter(
      format, {{"name"}, {"role"}, {"lake"}, {"created", TypeKind::kTimestampTz}}, &out);
  for (const User& user : users) {
    const Datum created = Datum::Int64(absl::ToUnixMicros(user.created));
    if (user.grants.empty()) {
      VARVE_RETURN_IF_ERROR(
          writer->Row(std::array<Datum, 4>{Datum::Bytes(user.name), Datum(), Datum(), created}));
    }
    for (const UserGrant& grant : user.grants) {
      VARVE_RETURN_IF_ERROR(writer->Row(std::array<Datum, 4>{
          Datum::Bytes(user.name), Datum::Bytes(kRoleNames[static_cast<size_t>(grant.role)]),
          TextUnlessEmpty(grant.lake), created}));
    }
  }
  VARVE_RETURN_IF_ERROR(writer->Finish());
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

absl::Status Change(const std::string& action, const std::string& name) {
  if (action == "add") {
    VARVE_ASSIGN_OR_RETURN(const Role role, ChosenRole("writer"));
    VARVE_ASSIGN_OR_RETURN(const ScramVerifier verifier, AskForPassword(name));
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForWriting());
    return AddUser(catalog.get(), name, verifier, {.role = role, .lake = FLAGS_lake});
  }
  if (action == "passwd") {
    VARVE_ASSIGN_OR_RETURN(const ScramVerifier verifier, AskForPassword(name));
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForWriting());
    return SetPassword(catalog.get(), name, verifier);
  }
  std::optional<Role> role;
  if (action == "grant" && FLAGS_role != "none") {
    VARVE_ASSIGN_OR_RETURN(role, ChosenRole(""));
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForWriting());
  return action == "grant" ? SetGrant(catalog.get(), name, FLAGS_lake, role)
                           : DropUser(catalog.get(), name);
}

absl::StatusOr<ExitCode> RunUser(const std::vector<std::string>& arguments) {
  const std::string& action = arguments[0];
  const bool is_list = action == "list";
  if (!is_list && action != "add" && action != "passwd" && action != "grant" && action != "drop") {
    return UsageError(
        StrCat("varve user knows add, passwd, grant, drop and list, not '", action, "'"));
  }
  if (arguments.size() != (is_list ? 1 : 2)) {
    return UsageError(is_list ? std::string("varve user list takes no name")
                              : StrCat("varve user ", action, " needs the name of a user"));
  }
  VARVE_RETURN_IF_ERROR(ChooseCatalog());
  if (is_list) {
    return List();
  }
  const absl::Status status = Change(action, arguments[1]);
  if (absl::IsUnavailable(status)) {
    const std::string_view why = MessageOf(status);
    return absl::UnavailableError(
        StrCat(why.substr(0, why.find("; ask it")),
               "; if that is a server, say it there in SQL: CREATE USER, GRANT"));
  }
  VARVE_RETURN_IF_ERROR(AsUsageError(status));
  return kExitOk;
}

}  // namespace

Command UserCommand() {
  return {
      .name = "user",
      .arguments = "add|passwd|grant|drop|list [NAME]",
      .summary = "say who may log in to 'varve serve', and what they may do",
      .details =
          "add, passwd     take the password from the terminal, or a line of standard input\n"
          "grant           changes the role, for one lake with --lake; --role=none takes it away\n"
          "drop, list\n"
          "A reader reads; a writer writes, too; a maintainer also pins and gives up snapshots; "
          "an\n"
          "admin does everything. Once there is a user, clients have to log in as one.",
      .flags = {kCatalogFlag,
                {"lakes", "DIR", "the users of this folder of lakes, instead of --catalog"},
                {"role", "ROLE", "reader, writer, maintainer or admin; of a new user: writer"},
                {"lake", "NAME", "for this lake alone; default: for all"},
                kSyncFlag,
                kFormatFlag},
      .min_arguments = 1,
      .max_arguments = 2,
      .run = RunUser};
}

}  // namespace varve
