// The table of administrative operations. SQL, HTTP and the command line are generated from it
// (docs/decisions/0026-one-table-of-operations.md); call.h runs an entry.
//
// Thread-safety: the table is immutable and lives as long as the process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/users.h"
#include "admin/value_types.h"
#include "base/datum.h"
#include "base/type.h"

namespace varve::admin {

class Call;
struct Context;

struct Parameter {
  std::string_view name;  // in SQL and JSON
  const ValueType* type = &kText;
  std::string_view placeholder;  // of the value in the command's help; empty for booleans
  std::string_view help;         // empty: the command has no flag for it
  std::string_view flag;         // on the command line, if not `name`; JSON accepts both
  bool is_positional = false;    // takes the arguments without a name; at most one parameter does
  bool is_required = false;
  bool is_list = false;

  std::string_view flag_name() const { return flag.empty() ? name : flag; }
};

inline constexpr Parameter kName = {.name = "name", .is_positional = true, .is_required = true};
inline constexpr Parameter kDryRun = {"dry_run", &kBoolean, "",
                                      "preview the changes without applying them"};
// Every operation on a lake has it: DuckLake's METADATA_SCHEMA.
inline constexpr Parameter kMetadataSchema = {"metadata_schema"};

// Every operation that is OnRef::kRuns has it.
inline constexpr Parameter kRef = {"ref", &kText, "NAME", "run on this branch instead of main"};

inline constexpr Parameter kSource = {"source", &kText, "REF",
                                      "start from this branch or tag instead of main", "from"};

struct Column {
  std::string_view name;
  TypeKind type = TypeKind::kVarchar;  // or kInt64, or kTimestampTz
  bool is_byte_size = false;

  // The value of a cell, which it borrows. An empty number or time is NULL.
  Datum ValueOf(std::string_view cell) const;
};

struct Report {
  std::vector<std::string> warnings;
  std::vector<std::string> preface;            // lines before the rows
  std::vector<std::vector<std::string>> rows;  // as text, one cell for each column
  std::vector<std::string> conclusion;         // lines after the rows
  std::string http_message;                    // replaces the lines in the HTTP API, if set
};

enum class Target : uint8_t {
  kLake,         // Context::open_lake; the caller's role on the lake counts
  kUsers,        // the catalog that stores the users; the role on all lakes counts
  kServer,       // no catalog; the role on all lakes counts
  kReplication,  // no catalog; the role on the lake counts
};

// How the target's catalog must be open.
enum class Access : uint8_t {
  kRead,
  kReadOnServer,  // the catalog's server, if it has one, knows more
  kWrite,
  kWriteUnlessDryRun,
};

// What an operation on a lake does when it is called through LAKE@REF.
enum class OnRef : uint8_t {
  kRefused,
  kRuns,  // on the ref
  // It manages refs. The caller's role on the ref in its `name` argument counts; without one, on
  // main.
  kRunsOnMain,
};

// How the command prints a report. Remarks go to standard output with --format=table, and to
// standard error with other formats.
enum class Layout : uint8_t {
  kReport,             // lines as remarks; rows, but no empty table
  kReportIfRows,       // likewise, and no header without rows in any format
  kSummary,            // lines as remarks; rows only in formats other than table
  kRows,               // rows; lines on standard error
  kLines,              // likewise, but rows only if there are any, and not as a table
  kLinesUnlessDryRun,  // kReport for a dry run, otherwise kLines
};

// What a report means for the command's exit code.
enum class Verdict : uint8_t { kOk, kFindings, kDamaged };

// kFindings if the first cell of a row is "failed".
Verdict VerdictOfOutcomes(const Report& report);

struct Help {
  std::string_view arguments;  // "plan|apply"
  std::string_view summary;    // empty: the entry adds no command
  std::string_view details;
};

struct Operation {
  // varve.NAME() and POST /api/LAKE/NAME. An underscore separates the command from its action:
  // gc_plan is `varve gc plan`.
  std::string_view name;
  std::vector<Parameter> parameters;
  Role role = Role::kAdmin;
  std::optional<Role> dry_run_role;  // if a dry run needs less
  bool is_allowed_on_self = false;   // no role is needed if `name` is the caller's
  Target target = Target::kLake;
  Access access = Access::kWrite;
  // It conflicts with clients' commits, so it queues with them (catalog/commit_turn.h).
  bool takes_commit_turn = false;
  bool is_cancellable = false;  // it polls Context::is_cancelled
  std::vector<Column> columns;
  // `catalog` is the target's, or null.
  absl::StatusOr<Report> (*run)(const Call& call, const Context& context,
                                Catalog* catalog) = nullptr;
  Layout layout = Layout::kReport;
  Verdict (*verdict)(const Report& report) = nullptr;  // null: kOk
  Help help;                                           // in the first entry of a command
  OnRef on_ref = OnRef::kRefused;
  std::string_view alias;  // another name in SQL and HTTP
  // Needed as well with OnRef::kRunsOnMain: a new ref is a copy of main, and reports tell of it.
  std::optional<Role> role_on_main = Role::kReader;
  // It changes main by the branch that it names, so through a ref it may name only that ref. The
  // privilege MERGE on that branch stands for `role`.
  bool publishes = false;

  std::string_view command() const { return name.substr(0, name.find('_')); }
  // An empty name finds the positional parameter. Null if there is none.
  const Parameter* FindParameter(std::string_view parameter) const;
  const Parameter* FindFlag(std::string_view flag) const;
};

const std::vector<Operation>& Operations();
// Null if there is none of this name.
const Operation* FindOperation(std::string_view name);

// The sections of the table, one file each.
std::vector<Operation> PinOperations();
std::vector<Operation> RefOperations();
std::vector<Operation> MergeOperations();
std::vector<Operation> RetentionOperations();
std::vector<Operation> MaintenanceOperations();
std::vector<Operation> EraseOperations();
std::vector<Operation> FileOperations();
std::vector<Operation> RecoveryOperations();
std::vector<Operation> StorageOperations();
std::vector<Operation> ServerOperations();
std::vector<Operation> IcebergOperations();

}  // namespace varve::admin
