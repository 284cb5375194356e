#include "admin/call.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/cord.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "lake/files/storage_access.h"
#include "lake/revived_files.h"
#include "maintenance/maintenance.h"
#include "maintenance/worker_row_merger.h"
#include "refs/open_refs.h"
#include "refs/ref_name.h"
#include "relations/relation_directory.h"
#include "replication/shared_catalog_set.h"

namespace varve::admin {
namespace {

constexpr char kSqlStatePayload[] = "varve.admin.sqlstate";

absl::Status WrongArguments(const Operation& operation, Notation notation, std::string_view what) {
  return WithSqlState(absl::InvalidArgumentError(StrCat(notation == Notation::kSql ? "varve." : "",
                                                        operation.name, " ", what)),
                      kWrongArguments);
}

absl::Status UnknownArgument(const Operation& operation, Notation notation, std::string_view name) {
  std::vector<std::string_view> known;
  for (const Parameter& parameter : operation.parameters) {
    known.push_back(parameter.name);
  }
  return WrongArguments(operation, notation,
                        name.empty() ? "takes no positional argument"
                                     : StrCat("has no argument ", name, DidYouMean(name, known)));
}

std::string InvalidValue(const Parameter& parameter, Notation notation, std::string_view value) {
  const ValueType& type = *parameter.type;
  if (notation == Notation::kJson) {
    return StrCat(parameter.name, " is '", value, "': expected ", type.expected);
  }
  if (notation == Notation::kCommandLine && !parameter.is_positional) {
    std::string flag(parameter.flag_name());
    std::ranges::replace(flag, '_', '-');
    return StrCat("--", flag, "=", value, ": expected ", type.expected);
  }
  const std::string named = notation == Notation::kSql ? StrCat(parameter.name, " => ") : "";
  return StrCat(named, "'", value, "' is no ", type.noun);
}

absl::StatusOr<Caller> CallerFor(const Call& call, const Context& context) {
  if (call.Has(kRef.name)) return context.CallerOn(call.Text(kRef.name));
  if (call.operation().on_ref != OnRef::kRunsOnMain) return context.caller;
  return context.CallerOn(call.Has(kName.name) ? call.Text(kName.name) : std::string(kMainRef));
}

absl::Status AuthorizeOnMain(const Call& call, const Context& context) {
  const Operation& operation = call.operation();
  if (operation.on_ref != OnRef::kRunsOnMain || !operation.role_on_main.has_value()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const Caller caller, context.CallerOn(kMainRef));
  if (caller.lake_role >= operation.role_on_main) return absl::OkStatus();
  return absl::PermissionDeniedError(
      StrCat("permission denied: this needs the role ",
             kRoleNames[static_cast<size_t>(*operation.role_on_main)], " on main"));
}

absl::Status CheckMeansMain(const Call& call, const Context& context) {
  const DatabaseName database = DatabaseName::Split(context.database);
  if (!call.operation().publishes || database.is_main() || call.Text(kName.name) == database.ref) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      StrCat("cannot execute ", call.operation().name, " through '", database.ref,
             "': it would act on main; run it on the lake itself"));
}

// A restore or a tag needs files that hold no later changes. Where none are left, they are made.
absl::StatusOr<Report> RunWithCuts(const Call& call, const Context& context,
                                   std::shared_ptr<Catalog> catalog) {
  std::optional<ReadView> hold;  // keeps clean-ups from the files that are made
  for (std::set<int64_t> cut_tables;;) {
    absl::StatusOr<Report> report = call.operation().run(call, context, catalog.get());
    const std::optional<NeededCut> cut = NeededCutOf(report.status());
    if (!cut.has_value() || !cut_tables.insert(cut->table).second) return report;
    const auto refusal = [&](std::string_view remark) {
      return absl::FailedPreconditionError(StrCat(MessageOf(report.status()), ". ", remark));
    };
    if (context.worker_program.empty()) return refusal("In a catalog-only lake, no file is cut");
    if (context.forbids_new_files) return refusal("With --forbid-new-files, no file is cut");
    if (call.is_dry_run()) return refusal("Without --dry-run, the file is cut first");
    context.release_turn();
    if (!hold.has_value()) hold = catalog->Current();
    if (const std::string source = SourceOfNewRef(call, context); !source.empty()) {
      VARVE_ASSIGN_OR_RETURN(catalog, OpenRef(catalog, source));
    }
    const absl::Status status =
        CutTable(catalog.get(), cut->table, cut->snapshot,
                 {.worker_program = context.worker_program, .is_cancelled = context.is_cancelled});
    if (!status.ok()) return refusal(StrCat("The file cannot be cut: ", MessageOf(status)));
    VARVE_ASSIGN_OR_RETURN(catalog, context.open_lake());
  }
}

}  // namespace

absl::StatusOr<Call> Call::Bind(const Operation& operation, std::vector<Argument> arguments,
                                Notation notation) {
  Call call(operation);
  for (Argument& argument : arguments) {
    const Parameter* const parameter = operation.FindParameter(argument.name);
    if (parameter == nullptr) {
      return UnknownArgument(operation, notation, argument.name);
    }
    if (!parameter->is_list && call.Has(parameter->name)) {
      return WrongArguments(operation, notation, "takes each argument once");
    }
    if (parameter->type->accepts != nullptr && !parameter->type->accepts(argument.value)) {
      return absl::InvalidArgumentError(InvalidValue(*parameter, notation, argument.value));
    }
    call.arguments_.push_back({std::string(parameter->name), std::move(argument.value)});
  }
  for (const Parameter& parameter : operation.parameters) {
    if (parameter.is_required && !call.Has(parameter.name)) {
      return WrongArguments(
          operation, notation,
          StrCat("needs the ", parameter.name, " argument: ", parameter.type->expected));
    }
  }
  return call;
}

bool Call::needs_write_access() const {
  return operation_->access == Access::kWrite ||
         (operation_->access == Access::kWriteUnlessDryRun && !is_dry_run());
}

std::vector<std::string> Call::List(std::string_view name) const {
  std::vector<std::string> values;
  for (const Argument& argument : arguments_) {
    if (argument.name == name) {
      values.push_back(argument.value);
    }
  }
  return values;
}

std::string Call::Text(std::string_view name) const {
  const auto found = std::ranges::find(arguments_, name, &Argument::name);
  return found == arguments_.end() ? "" : found->value;
}

absl::Status Authorize(const Caller& caller, Role needed, Target target) {
  const bool is_server_wide = target == Target::kUsers || target == Target::kServer;
  const std::optional<Role> held = is_server_wide ? caller.server_role : caller.lake_role;
  if (held.has_value() && *held >= needed) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError(StrCat(
      "permission denied: this needs the role ", kRoleNames[static_cast<size_t>(needed)],
      is_server_wide ? " of all lakes" : "",
      held.has_value() ? StrCat(", and you are ", kRoleNames[static_cast<size_t>(*held)]) : ""));
}

absl::Status Authorize(const Caller& caller, const Call& call) {
  const Operation& operation = call.operation();
  if (operation.is_allowed_on_self && !caller.user.empty() &&
      call.Text(kName.name) == caller.user) {
    return absl::OkStatus();
  }
  if (operation.publishes && caller.has_merge_privilege()) return absl::OkStatus();
  const Role needed =
      call.is_dry_run() ? operation.dry_run_role.value_or(operation.role) : operation.role;
  absl::Status status = Authorize(caller, needed, operation.target);
  if (status.ok() || !operation.publishes) return status;
  return absl::PermissionDeniedError(
      StrCat(MessageOf(status), "; the privilege MERGE on the branch would do too"));
}

absl::Status Authorize(const Caller& caller, const std::vector<UserEdit>& edits) {
  const bool needs_no_right = std::ranges::all_of(edits, [&](const UserEdit& edit) {
    return edit.action == kEndGrantsAction ||
           (edit.action == kSetPasswordAction && edit.name == caller.user);
  });
  return needs_no_right ? absl::OkStatus() : Authorize(caller, Role::kAdmin, Target::kUsers);
}

std::optional<std::string> Context::IdOf(std::string_view ref) const {
  return ref == DatabaseName::Split(database).ref ? ref_id : std::nullopt;
}

std::string SourceOfNewRef(const Call& call, const Context& context) {
  if (call.operation().FindParameter(kSource.name) == nullptr) return "";
  std::string source(DatabaseName::Split(context.database).ref);
  if (source == call.Text(kName.name)) source = kMainRef;
  if (call.Has(kSource.name)) source = call.Text(kSource.name);
  return source == kMainRef ? "" : source;
}

absl::Status WithoutOtherRefs(const absl::Status& error, std::string_view ref,
                              const Context& context) {
  if (!absl::IsNotFound(error) || context.CallerOn(kMainRef).value_or(Caller()).may_connect()) {
    return error;
  }
  return absl::NotFoundError(StrCat("there is no branch or tag '", ref, "'"));
}

absl::StatusOr<Report> Run(const Call& call, const Context& context) {
  const Operation& operation = call.operation();
  VARVE_ASSIGN_OR_RETURN(const Caller caller, CallerFor(call, context));
  VARVE_RETURN_IF_ERROR(Authorize(caller, call));
  VARVE_RETURN_IF_ERROR(AuthorizeOnMain(call, context));
  VARVE_RETURN_IF_ERROR(CheckMeansMain(call, context));
  if (call.needs_write_access()) {
    if (context.replication != nullptr && context.replication->is_standby()) {
      return WithSqlState(absl::FailedPreconditionError(
                              StrCat("cannot execute ", operation.name,
                                     ": this server is a follower; run it on the writer")),
                          kReadOnly);
    }
    VARVE_RETURN_IF_ERROR(context.write_refusal);
  }
  std::shared_ptr<Catalog> catalog;
  if (operation.target == Target::kLake) {
    VARVE_ASSIGN_OR_RETURN(catalog, context.open_lake());
    if (catalog->main() != nullptr && operation.on_ref != OnRef::kRuns) {
      return absl::FailedPreconditionError(StrCat("cannot execute ", operation.name, " on ",
                                                  catalog->LatestState()->ref->Label(),
                                                  "; run it on the lake itself"));
    }
  } else if (operation.target == Target::kUsers) {
    catalog = context.users;
  }
  const std::string actor = context.caller.actor.empty() ? ThisActor() : context.caller.actor;
  const ActorScope scope(actor);
  return RunWithCuts(call, context, std::move(catalog));
}

absl::Status CheckMayUseDataPath(const Context& context, std::string_view doing) {
  return context.worker_program.empty() ? RefuseWithoutStorage(doing) : absl::OkStatus();
}

std::unique_ptr<RowMerger> RowMergerFor(const Context& context, const Catalog& catalog) {
  if (context.worker_program.empty()) return nullptr;
  return MakeWorkerRowMerger(
      MainOf(catalog),
      {.worker_program = context.worker_program,
       .write_obstacle = context.forbids_new_files ? "the server runs with --forbid-new-files" : "",
       .is_cancelled = context.is_cancelled});
}

absl::Status WithSqlState(absl::Status error, std::string_view state) {
  error.SetPayload(kSqlStatePayload, absl::Cord(ToAbsl(state)));
  return error;
}

std::string SqlStateOf(const absl::Status& error) {
  return std::string(error.GetPayload(kSqlStatePayload).value_or(absl::Cord()));
}

}  // namespace varve::admin
