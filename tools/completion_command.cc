// varve completion: what shells complete, and the manual page, made from the program's own help.

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "base/version.h"
#include "tools/command_line.h"
#include "tools/commands.h"
#include "tools/exit_codes.h"
#include "tools/stdout.h"

namespace varve {
namespace {

// The text with a backslash, or something else, before each of some characters.
std::string Escaped(std::string_view text, std::string_view characters,
                    std::string_view escape = "\\") {
  std::string escaped;
  for (const char c : text) {
    if (characters.find(c) != std::string_view::npos) {
      escaped.append(escape);
    }
    escaped.push_back(c);
  }
  return escaped;
}

// Between single quotes of a shell.
std::string InQuotes(std::string_view text) {
  std::string quoted;
  for (const char c : text) {
    quoted.append(c == '\'' ? "'\\''" : std::string(1, c));
  }
  return quoted;
}

// "--at-time=", "--packs", "-c"
std::string Written(const CommandFlag& flag) {
  return flag.name.size() == 1 ? StrCat("-", flag.name)
                               : StrCat("--", DashedName(flag.name), flag.value.empty() ? "" : "=");
}

std::string ForBash() {
  std::string names;
  std::string cases;
  for (const Command& command : Commands()) {
    StrAppend(&names, names.empty() ? "" : " ", command.name);
    std::string flags;
    for (const CommandFlag& flag : command.flags) {
      StrAppend(&flags, flags.empty() ? "" : " ", Written(flag));
    }
    StrAppend(&cases, "      ", command.name, ") words='", flags, "' ;;\n");
  }
  return StrCat(
      "# Completes the commands and flags of varve in bash.\n"
      "_varve() {\n"
      "  local current=\"${COMP_WORDS[COMP_CWORD]}\" words=''\n"
      "  COMPREPLY=()\n"
      "  if ((COMP_CWORD == 1)) || { ((COMP_CWORD == 2)) && [[ ${COMP_WORDS[1]} == help ]]; }; "
      "then\n"
      "    words='",
      names,
      "'\n"
      "  elif [[ $current == -* ]]; then\n"
      "    case ${COMP_WORDS[1]} in\n",
      cases,
      "    esac\n"
      "  fi\n"
      "  COMPREPLY=($(compgen -W \"$words\" -- \"$current\"))\n"
      "  if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == *= ]]; then\n"
      "    compopt -o nospace 2>/dev/null\n"
      "  fi\n"
      "}\n"
      "complete -o default -F _varve varve\n");
}

std::string ForZsh() {
  std::string names;
  std::string cases;
  const auto text = [](std::string_view plain) { return InQuotes(Escaped(plain, "[]:\\")); };
  for (const Command& command : Commands()) {
    StrAppend(&names, "    '", command.name, ":", text(command.summary), "'\n");
    StrAppend(&cases, "    ", command.name, ")\n      _arguments -s ");
    for (const CommandFlag& flag : command.flags) {
      StrAppend(&cases, "'", Written(flag), "[", text(flag.help), "]",
                flag.value.empty() ? "" : StrCat(":", text(flag.value), ":_files"),
                "' \\\n        ");
    }
    StrAppend(&cases, "'*:argument:_files' ;;\n");
  }
  return StrCat(
      "#compdef varve\n"
      "# Completes the commands and flags of varve in zsh.\n"
      "_varve() {\n"
      "  local -a commands=(\n",
      names,
      "  )\n"
      "  if (( CURRENT == 2 )) || [[ $words[2] == help ]]; then\n"
      "    _describe command commands\n"
      "    return\n"
      "  fi\n"
      "  local name=$words[2]\n"
      "  shift words\n"
      "  (( CURRENT-- ))\n"
      "  case $name in\n",
      cases,
      "  esac\n"
      "}\n"
      "if [[ $funcstack[1] == _varve ]]; then _varve \"$@\"; else compdef _varve varve; fi\n");
}

std::string ForFish() {
  std::string text = "# Completes the commands and flags of varve in fish.\n";
  for (const Command& command : Commands()) {
    StrAppend(&text, "complete -c varve -n __fish_use_subcommand -f -a ", command.name, " -d '",
              Escaped(command.summary, "\\'"), "'\n");
    for (const CommandFlag& flag : command.flags) {
      StrAppend(&text, "complete -c varve -n '__fish_seen_subcommand_from ", command.name, "' ",
                flag.name.size() == 1 ? "-s " : "-l ", DashedName(flag.name),
                flag.value.empty() ? "" : " -r", " -d '", Escaped(flag.help, "\\'"), "'\n");
    }
  }
  return text;
}

// In the language of man pages, where a line that begins with a dot is a request.
std::string ManText(std::string_view text) {
  std::string escaped;
  bool at_start = true;
  for (const char c : text) {
    if (at_start && (c == '.' || c == '\'')) {
      escaped.append("\\&");
    }
    escaped.append(c == '\\' ? "\\e" : c == '-' ? "\\-" : std::string(1, c));
    at_start = c == '\n';
  }
  return escaped;
}

std::string ForMan() {
  std::string text =
      StrCat(".TH VARVE 1 \"\" \"varve ", kVarveVersion,
             "\"\n.SH NAME\nvarve \\- a catalog server for DuckLake\n"
             ".SH SYNOPSIS\n.B varve\n.I COMMAND\n[\\fIARGUMENTS\\fR] [\\fIFLAGS\\fR]\n"
             ".SH DESCRIPTION\nKeeps every schema, table, column and data file of a lake with the "
             "snapshots at which it began and ended,\nserves them to DuckDB, and reads, compares, "
             "restores, checks and repairs them.\n.SH COMMANDS\n");
  for (const Command& command : Commands()) {
    StrAppend(&text, ".SS \"varve ", command.name, command.arguments.empty() ? "" : " ",
              ManText(Escaped(command.arguments, "\"", "\"")), "\"\n", ManText(command.summary),
              ".\n");
    if (!command.details.empty()) {
      StrAppend(&text, ".PP\n", ManText(command.details), "\n");
    }
    for (const CommandFlag& flag : command.flags) {
      StrAppend(&text, ".TP\n\\fB", ManText(Written(flag)), "\\fR",
                flag.name.size() == 1 ? " " : "", "\\fI", ManText(flag.value), "\\fR\n",
                ManText(flag.help), "\n");
    }
  }
  StrAppend(&text,
            ".SH ENVIRONMENT\n.TP\nVARVE_CATALOG\nthe catalog, where \\-\\-catalog is not "
            "given\n.TP\nVARVE_DUCKDB_LIBRARY\nDuckDB's library, where it is not beside the "
            "program\n.TP\nPGUSER, PGPASSWORD\ncredentials for a server\n.SH \"EXIT STATUS\"\n");
  for (const ExitCodeMeaning& code : kExitCodes) {
    StrAppend(&text, ".TP\n", static_cast<int>(code.code), "\n", ManText(code.meaning), "\n");
  }
  return text;
}

struct Form {
  std::string_view name;
  std::string (*make)();
};
constexpr Form kForms[] = {{"bash", ForBash}, {"zsh", ForZsh}, {"fish", ForFish}, {"man", ForMan}};

absl::StatusOr<ExitCode> RunCompletion(const std::vector<std::string>& arguments) {
  std::vector<std::string_view> names;
  for (const Form& form : kForms) {
    names.push_back(form.name);
    if (form.name == arguments[0]) {
      Stdout out;
      VARVE_RETURN_IF_ERROR(out.Write(form.make()));
      VARVE_RETURN_IF_ERROR(out.Flush());
      return kExitOk;
    }
  }
  return UsageError(
      StrCat("there is completion for bash, zsh and fish, and the manual page (man), "
             "not '",
             arguments[0], "'", DidYouMean(arguments[0], names)));
}

}  // namespace

Command CompletionCommand() {
  return {.name = "completion",
          .arguments = "bash|zsh|fish|man",
          .summary = "print a shell completion script or the man page",
          .details =
              "For the current shell:  source <(varve completion bash)\n"
              "'make install' and the Debian package install all four.",
          .min_arguments = 1,
          .max_arguments = 1,
          .run = RunCompletion};
}

}  // namespace varve
