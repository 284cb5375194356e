// Who keeps a lake's files, and who may delete them.
#include <optional>
#include <string>
#include <vector>

#include "admin/call.h"
#include "admin/file_keepers.h"
#include "admin/operation.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/files/needed_files.h"
#include "lake/files/ownership.h"

namespace varve::admin {
namespace {

constexpr ValueType kKeptThing = {"subject", "a snapshot id or a file", ValueType::Json::kInteger};

absl::StatusOr<Report> RunWhy(const Call& call, const Context& context, Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*catalog->LatestState()), kNoLake));
  const std::string subject = call.Text("subject");
  if (call.Has("subject") && subject.empty()) {
    return absl::InvalidArgumentError("the file's name is empty; leave it out for the whole lake");
  }
  const std::optional<SnapshotId> snapshot = ParseNumber<SnapshotId>(subject);
  VARVE_ASSIGN_OR_RETURN(const std::vector<Keeper> keepers,
                         snapshot.has_value()
                             ? KeepersOfSnapshot(*catalog, *snapshot, context.retention)
                             : KeepersOfFiles(*catalog, subject));
  if (keepers.empty() && !subject.empty()) {
    return absl::NotFoundError(StrCat("the lake knows no file '", subject,
                                      "'; if it is in the data path, it is an orphan"));
  }
  Report report;
  for (const Keeper& keeper : keepers) {
    const bool has_bytes = !snapshot.has_value() && keeper.bytes.has_value();
    report.rows.push_back({keeper.name, snapshot.has_value() ? "" : StrCat(keeper.files),
                           has_bytes ? StrCat(*keeper.bytes) : "", keeper.release});
  }
  if (keepers.empty()) report.conclusion = {"the lake has no files"};
  return report;
}

absl::StatusOr<Report> RunAdopt(const Call& call, const Context& context, Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*catalog->LatestState()), kNoLake));
  Report report;
  const absl::StatusOr<std::vector<std::string>> warnings = CheckNeededFiles(
      catalog->Current(), call.Boolean("allow_missing_files"), [&](uint64_t done, uint64_t total) {
        context.progress("looking for files", done, total, 0);
      });
  if (!warnings.ok()) {
    return absl::Status(warnings.status().code(),
                        StrCat("this catalog may be out of date: ", MessageOf(warnings.status())));
  }
  report.warnings = *warnings;
  VARVE_ASSIGN_OR_RETURN(const Adoption adoption, Adopt(catalog));
  if (!adoption.unreachable.ok()) {
    report.warnings.push_back(StrCat("no owner record was written, so no other catalog is fenced: ",
                                     MessageOf(adoption.unreachable)));
  }
  if (!adoption.former_unreachable.ok()) {
    report.warnings.push_back(
        StrCat("a catalog in the former data path is not fenced, and may delete the added files "
               "outside it: ",
               MessageOf(adoption.former_unreachable)));
  }
  const bool was_owner = adoption.was_owner;
  const std::string& former = adoption.former;
  report.rows = {{was_owner ? "unchanged" : "adopted", former}};
  report.conclusion = {
      was_owner
          ? "this catalog owns the lake's files already"
          : StrCat("this catalog now owns the lake's files",
                   former.empty() ? ""
                                  : StrCat("; ", former, " no longer deletes in this data path"))};
  return report;
}

}  // namespace

std::vector<Operation> FileOperations() {
  return {
      {.name = "why",
       .parameters = {{.name = "subject", .type = &kKeptThing, .is_positional = true}},
       .role = Role::kMaintainer,
       .access = Access::kReadOnServer,
       .columns = {{"holder"},
                   {"files", TypeKind::kInt64},
                   {"bytes", TypeKind::kInt64, /*is_byte_size=*/true},
                   {"release"}},
       .run = RunWhy,
       .help = {.arguments = "[FILE|SNAPSHOT]",
                .summary = "show what keeps a file or a snapshot, and the bytes of each holder",
                .details = R"(
Without an argument, lists every holder with the files and bytes that it keeps. A file
counts for each of its holders. FILE is a path or its last parts.)"}},
      {.name = "adopt",
       .parameters = {{"allow_missing_files", &kBoolean, "",
                       "adopt although files of the current tables are missing"}},
       .role = Role::kAdmin,
       .columns = {{"outcome"}, {"former_owner"}},
       .run = RunAdopt,
       .layout = Layout::kLines,
       .help = {.summary = "make this catalog the one that deletes the lake's files", .details = R"(
An import, a restored backup, a recovery and a copy delete no file until they adopt the
lake. The former owner then deletes no file any more.
Run it once no other catalog needs the files. It is refused while the lake has a clone
whose tag this catalog lacks, as an import or an older backup does.)"}},
  };
}

}  // namespace varve::admin
