// Calling an administrative operation: every route binds its arguments and then calls Run.
//
// Thread-safety: values and free functions. A context's callbacks run on the thread that calls Run.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/caller.h"
#include "admin/operation.h"
#include "lake/guard/guard_mode.h"
#include "maintenance/retention_policy.h"

namespace varve {
class RowMerger;
class SharedCatalogSet;
}  // namespace varve

namespace varve::admin {

struct Argument {
  std::string name;  // of the parameter; empty: the positional one. A list repeats it.
  std::string value;
};

// How error messages write an argument.
enum class Notation : uint8_t { kSql, kJson, kCommandLine };

// An operation with arguments that match its parameters.
class Call {
 public:
  // InvalidArgument: an argument is unknown, repeated, missing, or not of its type.
  static absl::StatusOr<Call> Bind(const Operation& operation, std::vector<Argument> arguments,
                                   Notation notation);

  const Operation& operation() const { return *operation_; }
  const std::vector<Argument>& arguments() const { return arguments_; }  // all named
  bool is_dry_run() const { return Boolean(kDryRun.name); }
  bool needs_write_access() const;

  // An argument that was not given is empty, false or nullopt.
  bool Has(std::string_view name) const { return !List(name).empty(); }
  std::vector<std::string> List(std::string_view name) const;
  std::string Text(std::string_view name) const;
  bool Boolean(std::string_view name) const { return ParseBoolean(Text(name)).value_or(false); }
  std::optional<uint64_t> Number(std::string_view name) const {
    return ParseNumber<uint64_t>(Text(name));
  }
  std::optional<absl::Time> Time(std::string_view name) const { return ParseTime(Text(name)); }
  std::optional<absl::Duration> Duration(std::string_view name) const {
    return ParseDuration(Text(name));
  }

 private:
  explicit Call(const Operation& operation) : operation_(&operation) {}

  const Operation* operation_;
  std::vector<Argument> arguments_;
};

// Who calls, and what the operation may use.
struct Context {
  Caller caller;
  std::function<absl::StatusOr<std::shared_ptr<Catalog>>()> open_lake;
  std::shared_ptr<Catalog> users;
  SharedCatalogSet* replication = nullptr;  // null: not a server with --store
  std::function<bool()> is_cancelled = [] { return false; };
  // A `total` of 0 is unknown.
  std::function<void(std::string_view label, uint64_t done, uint64_t total, uint64_t rows)>
      progress = [](auto&&...) {};
  absl::Status write_refusal;  // if not OK, the answer to calls that need write access
  std::optional<Role> default_role = Role::kWriter;  // of a user that is created without one
  std::string database;  // of the connection; without its lake if the server has only one
  std::string metadata_schema = "public";  // of the lake that `open_lake` opens
  GuardMode guard = GuardMode::kRefuse;    // for merges
  RetentionFlags retention;                // of the server
  // The path of varve, which does the Parquet work. If it is empty, the lake is catalog-only.
  std::string worker_program;
  bool forbids_new_files = false;  // of merges, restores and cuts
  // Gives up the commit turn that `open_lake` has taken.
  std::function<void()> release_turn = [] {};
  // The caller with its rights on LAKE@ref, which need not exist. Null: as `caller` everywhere.
  std::function<absl::StatusOr<Caller>(std::string_view ref)> caller_on;
  std::optional<std::string> ref_id;  // of a connection to LAKE@REF~ID

  // That id, if `ref` names the connection's own ref: then it means no later one of that name.
  std::optional<std::string> IdOf(std::string_view ref) const;
  absl::StatusOr<Caller> CallerOn(std::string_view ref) const {
    return caller_on == nullptr ? caller : caller_on(ref);
  }
};

// The one role check. PermissionDenied names the role that is needed.
absl::Status Authorize(const Caller& caller, Role needed, Target target = Target::kLake);
// The same with the role that the table declares for the call.
absl::Status Authorize(const Caller& caller, const Call& call);
// The same for changes of users: an admin makes any, and a user changes its own password.
absl::Status Authorize(const Caller& caller, const std::vector<UserEdit>& edits);

// For an operation whose worker reads and writes in the data path. `doing`: "erase".
absl::Status CheckMayUseDataPath(const Context& context, std::string_view doing);

// Null in a program that has no worker.
std::unique_ptr<RowMerger> RowMergerFor(const Context& context, const Catalog& catalog);

// The ref that a call starts a new one from: its argument, else that of the connection, unless it
// replaces that. Empty: main, or the call creates none.
std::string SourceOfNewRef(const Call& call, const Context& context);

// The error of looking up a ref, without the names of others unless the caller may see them all.
absl::Status WithoutOtherRefs(const absl::Status& error, std::string_view ref,
                              const Context& context);

// Authorizes the call, and runs it in the caller's name.
absl::StatusOr<Report> Run(const Call& call, const Context& context);

// SQLSTATEs for errors that their status code does not identify.
inline constexpr std::string_view kWrongArguments = "42883";
inline constexpr std::string_view kReadOnly = "25006";
inline constexpr std::string_view kInvalidLakeSetting = "22007";
inline constexpr std::string_view kNoLake = "42P01";
absl::Status WithSqlState(absl::Status error, std::string_view state);
// Empty if the error has none.
std::string SqlStateOf(const absl::Status& error);

}  // namespace varve::admin
