// Branches and tags.

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "admin/call.h"
#include "admin/chosen_snapshot.h"
#include "admin/phrases.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_state.h"
#include "lake/files/ownership.h"
#include "refs/branch_doubts.h"
#include "refs/lifecycle.h"
#include "refs/open_refs.h"
#include "refs/ref_id.h"
#include "refs/ref_name.h"
#include "refs/ref_summary.h"

namespace varve::admin {
namespace {

std::string ExpiryOf(const Ref& ref) {
  return ref.expires.has_value() ? FormatTimestamp(*ref.expires) : "";
}

std::vector<std::string> RefRow(const Ref& ref) {
  return {ref.name, std::string(ref.kind()), StrCat(ref.snapshot), ExpiryOf(ref),
          StrCat(IdOfRef(ref))};
}

absl::StatusOr<std::shared_ptr<const Ref>> FindNamedRef(const Call& call, const Context& context,
                                                        const Catalog& main, bool is_tag) {
  const std::string name = call.Text(kName.name);
  auto found = FindRefOfKind(*main.LatestState(), name, is_tag);
  VARVE_RETURN_IF_ERROR(WithoutOtherRefs(found.status(), name, context));
  VARVE_RETURN_IF_ERROR(CheckIdOfRef(context.IdOf(name), **found));
  return found;
}

// Brings the list of clones in the data path up to date. After a failure, the server's next survey
// of the ownership does that.
void NoteIfOfClone(const Ref& ref, const Context& context, Catalog* main) {
  if (ref.name.starts_with(kCloneTagPrefix) && !context.worker_program.empty()) {
    ClaimDataPath(main).IgnoreError();
  }
}

template <bool kIsTag>
absl::StatusOr<Report> RunCreateRef(const Call& call, const Context& context, Catalog* main) {
  RefRequest request{.name = call.Text(kName.name),
                     .is_tag = kIsTag,
                     .lifetime = call.Duration("lifetime"),
                     .replaces = call.Boolean("replace"),
                     .source = SourceOfNewRef(call, context)};
  request.source_id = context.IdOf(request.source);
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*main->LatestState()), kNoLake));
  std::shared_ptr<Catalog> source;
  if (!request.source.empty()) {
    VARVE_ASSIGN_OR_RETURN(source, OpenRef(main, request.source));
    VARVE_RETURN_IF_ERROR(source->Refresh());
  }
  const Catalog& origin = source ? *source : *main;
  VARVE_ASSIGN_OR_RETURN(request.snapshot, ChosenSnapshot(call, origin));
  VARVE_RETURN_IF_ERROR(
      CheckNeedsNoRepair(origin, "create a branch or tag", request.snapshot.value_or(kNoEnd)));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const Ref> ref, CreateRef(main, request));
  NoteIfOfClone(*ref, context, main);
  const std::string_view lake = DatabaseName::Split(context.database).lake;
  return Report{.rows = {RefRow(*ref)},
                .conclusion = {StrCat("created ", ref->Label(), " at snapshot ", ref->snapshot,
                                      source ? " of " + source->LatestState()->ref->Label() : "",
                                      ref->expires.has_value() ? " until " : "", ExpiryOf(*ref),
                                      "; attach it with dbname=", lake.empty() ? "lake" : lake, "@",
                                      ref->name)}};
}

template <bool kIsTag>
absl::StatusOr<Report> RunDropRef(const Call& call, const Context& context, Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const auto ref, FindNamedRef(call, context, *main, kIsTag));
  VARVE_ASSIGN_OR_RETURN(const uint64_t files, DropRef(main, *ref));
  NoteIfOfClone(*ref, context, main);
  Report report{.rows = {RefRow(*ref)}, .conclusion = {StrCat("dropped ", ref->Label())}};
  if (files > 0) {
    StrAppend(&report.conclusion.back(), "; ", Counted(files, "file"), " scheduled for deletion");
  }
  return report;
}

template <bool kIsTag>
absl::StatusOr<Report> RunExtendRef(const Call& call, const Context& context, Catalog* main) {
  if (call.Has("lifetime") == call.Boolean("forever")) {
    return absl::InvalidArgumentError("give either --for=DURATION or --forever");
  }
  VARVE_ASSIGN_OR_RETURN(const auto found, FindNamedRef(call, context, *main, kIsTag));
  VARVE_ASSIGN_OR_RETURN(const auto ref, SetLifetime(main, *found, call.Duration("lifetime")));
  return Report{.rows = {RefRow(*ref)},
                .conclusion = {StrCat(ref->Label(), " stays until ",
                                      ref->expires ? ExpiryOf(*ref) : "it is dropped")}};
}

template <bool kIsTag>
absl::StatusOr<Report> RunListRefs(const Call& /*call*/, const Context& /*context*/,
                                   Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefSummary> summaries,
                         SummarizeRefs(main->LatestState()));
  Report report;
  for (const RefSummary& summary : summaries) {
    const Ref& ref = *summary.ref;
    if (ref.is_tag != kIsTag) continue;
    report.rows.push_back({ref.name, StrCat(ref.snapshot), StrCat(summary.head),
                           StrCat(summary.ahead), StrCat(summary.behind),
                           StrCat(summary.bytes_held), ref.owner, FormatTimestamp(ref.created),
                           ExpiryOf(ref), StrCat(IdOfRef(ref))});
  }
  return report;
}

template <bool kIsTag>
std::vector<Operation> OperationsOfKind(const std::array<std::string_view, 4>& names, Help help) {
  const std::vector<Column> columns = {{"name"},
                                       {"kind"},
                                       {"snapshot", TypeKind::kInt64},
                                       {"expires", TypeKind::kTimestampTz},
                                       {"id", TypeKind::kInt64}};
  // A tag holds files back from clean-up as a pin does.
  const Role role = kIsTag ? Role::kMaintainer : Role::kWriter;
  const Parameter lifetime = {"lifetime", &kDuration, "DURATION",
                              "drop it after this time: 2h, 30m, 1d12h", "for"};
  return {{.name = names[0],
           .parameters = {kName,
                          lifetime,
                          {"replace", &kBoolean, "", "discard an existing one of this name"},
                          {"snapshot", &kSnapshotId, "S",
                           "start at snapshot S; default: the latest", "at"},
                          {"at_time", &kTime, "TIME",
                           "start at the snapshot as of TIME: '2026-11-30 08:40:00+00'"},
                          kSource},
           .role = role,
           .columns = columns,
           .run = RunCreateRef<kIsTag>,
           .layout = Layout::kLines,
           .help = help,
           .on_ref = OnRef::kRunsOnMain,
           .alias = kIsTag ? "create_tag" : "create_branch"},
          {.name = names[1],
           .role = Role::kReader,
           .access = Access::kRead,
           .columns = {{"name"},
                       {"snapshot", TypeKind::kInt64},
                       {"head", TypeKind::kInt64},
                       {"ahead", TypeKind::kInt64},
                       {"behind", TypeKind::kInt64},
                       {"bytes_held", TypeKind::kInt64, /*is_byte_size=*/true},
                       {"owner"},
                       {"created", TypeKind::kTimestampTz},
                       {"expires", TypeKind::kTimestampTz},
                       {"id", TypeKind::kInt64}},
           .run = RunListRefs<kIsTag>,
           .layout = Layout::kRows,
           .on_ref = OnRef::kRunsOnMain},
          {.name = names[2],
           .parameters = {kName},
           .role = role,
           .columns = columns,
           .run = RunDropRef<kIsTag>,
           .layout = Layout::kLines,
           .on_ref = OnRef::kRunsOnMain,
           .alias = kIsTag ? "drop_tag" : "drop_branch",
           .role_on_main = std::nullopt},
          {.name = names[3],
           .parameters = {kName, lifetime, {"forever", &kBoolean, "", "remove its lifetime"}},
           .role = role,
           .columns = columns,
           .run = RunExtendRef<kIsTag>,
           .layout = Layout::kLines,
           .on_ref = OnRef::kRunsOnMain,
           .role_on_main = std::nullopt}};
}

}  // namespace

std::vector<Operation> RefOperations() {
  std::vector<Operation> operations =
      OperationsOfKind<false>({"branch_create", "branch_list", "branch_drop", "branch_extend"},
                              {.arguments = "create|list|diff|update|extend|drop [NAME]",
                               .summary = "manage writable copies of the lake that share its files",
                               .details = R"(
A branch starts as the lake is now and copies nothing. Clients attach it with
dbname=LAKE@NAME. 'diff' shows its changes and conflicts, 'update' puts them on top
of main as it is now, and 'varve merge' publishes them. 'extend' sets a new lifetime.
'drop' discards it and schedules the files that it added for deletion.)"});
  for (Operation& operation :
       OperationsOfKind<true>({"tag_create", "tag_list", "tag_drop", "tag_extend"},
                              {.arguments = "create|list|extend|drop [NAME]",
                              .summary = "manage named, read-only states of the lake",
                              .details = R"(
Clients attach a tag with dbname=LAKE@NAME. It keeps its rows and files whatever
the lake expires, compacts or deletes.)"})) {
    operations.push_back(std::move(operation));
  }
  return operations;
}

}  // namespace varve::admin
