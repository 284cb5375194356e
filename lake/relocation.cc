#include "lake/relocation.h"

#include <optional>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/audit.h"
#include "catalog/lineage.h"
#include "catalog/ref_state.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/clone_path.h"
#include "lake/commit_pipeline.h"
#include "lake/files/file_gate.h"
#include "lake/files/ownership.h"
#include "lake/files/relocations.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Sets one column of a row.
absl::Status SetText(RowTransaction* rows, const RelationRef& relation, const RowReader& row,
                     std::string_view column, std::string_view text) {
  const RowVersion version = {.handle = row.handle(), .begin = row.begin()};
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> values, rows->Read(relation, version));
  if (!values.has_value()) {
    return absl::InternalError(StrCat(relation->name, " ", row.Key(), " was changed twice"));
  }
  values->SetBytes(*relation->columns.Find(column), text);
  return rows->Update(relation, version, values->values());
}

absl::Status MoveDataPath(RowTransaction* rows, Relocation* relocation) {
  const RelationRef relation = rows->directory()->FindById(kMetadata);
  VARVE_RETURN_IF_ERROR(ForEachRow(*rows, relation, {"key", "value", "scope"},
                                   {.with_handles = true},
                                   [&](const RowReader& row) -> absl::Status {
                                     if (row.Text(0) != "data_path" || !row.IsNull(2)) {
                                       return absl::OkStatus();
                                     }
                                     relocation->from = row.Text(1);
                                     return SetText(rows, relation, row, "value", relocation->to);
                                   }));
  return relocation->from.empty()
             ? absl::FailedPreconditionError("the catalog says nowhere where its files lie")
             : absl::OkStatus();
}

// Paths that do not continue the data path.
absl::Status MoveWholePaths(RowTransaction* rows, Relocation* relocation) {
  PathAliases aliases(relocation->from);
  for (const RelationId id :
       {kSchema, kTable, kDataFile, kDeleteFile, kFilesScheduledForDeletion}) {
    const RelationRef relation = rows->directory()->FindById(id);
    VARVE_RETURN_IF_ERROR(
        ForEachRow(*rows, relation, {"path", "path_is_relative"},
                   {.rows = ScanRows::kAllVersions, .with_handles = true},
                   [&](const RowReader& row) -> absl::Status {
                     if (row.Bool(1, /*if_null=*/true)) return absl::OkStatus();
                     const std::string path = aliases.AsListed(row.Text(0));
                     if (!path.starts_with(relocation->from)) return absl::OkStatus();
                     ++relocation->paths;
                     return SetText(rows, relation, row, "path",
                                    StrCat(relocation->to, path.substr(relocation->from.size())));
                   }));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Relocation> Relocate(Catalog* catalog, std::string_view data_path, bool dry_run,
                                    bool visits_target) {
  if (data_path.empty() || data_path.find('\0') != std::string_view::npos ||
      !IsValidUtf8(data_path)) {
    return absl::InvalidArgumentError("a data path is a text that is not empty");
  }
  Relocation relocation;
  relocation.to = data_path.ends_with('/') ? std::string(data_path) : StrCat(data_path, "/");
  RowTransaction rows(catalog);
  if (const absl::Status refs = CheckHasNoRefs(*rows.base().state(), "relocate"); !refs.ok()) {
    return absl::FailedPreconditionError(
        StrCat(MessageOf(refs), "; a symbolic link at the former path needs no relocation"));
  }
  VARVE_RETURN_IF_ERROR(MoveDataPath(&rows, &relocation));
  if (relocation.from == relocation.to) {
    return relocation;
  }
  VARVE_ASSIGN_OR_RETURN(const auto directories, TableDirectories::Load(rows.base().state()));
  if (directories.is_clone()) {
    VARVE_RETURN_IF_ERROR(
        CheckCloneStaysApart(rows.base(), directories, relocation.to, CloneStep::kRelocation));
  }
  VARVE_RETURN_IF_ERROR(MoveWholePaths(&rows, &relocation));
  if (dry_run) {
    return relocation;
  }
  // The files in the former place are orphans now, which a backup or a recovery may need.
  if (FoldersOverlap(relocation.from, relocation.to)) {
    ForgetFiles(&rows, /*commit=*/nullptr);
  }
  VARVE_RETURN_IF_ERROR(CarryOwnership(*catalog, relocation.to, &rows));
  StoreFormerDataPath(relocation.from, relocation.to, &rows);
  const AuditEntry entry{
      .time = absl::Now(),
      .actor = ThisActor(),
      .action = "relocate",
      .object = relocation.to,
      .detail = StrCat("from ", relocation.from, ", ", relocation.paths, " whole paths")};
  VARVE_RETURN_IF_ERROR(RunCommitPipeline(
      *catalog, {.origin = CommitOrigin::kRelocate, .audit = [&] { return std::vector{entry}; }},
      &rows));
  VARVE_ASSIGN_OR_RETURN(const auto committed, rows.Commit());
  catalog->listener<Relocations>().Add(committed.csn, relocation.from, relocation.to);
  // If the files are not there yet, the server claims the folder later.
  if (!ReadLineage(*catalog).value_or(proto::Lineage()).recorded_data_path().empty()) {
    ClaimDataPath(catalog).IgnoreError();
  } else if (visits_target) {
    ClaimDataPathOnce(*catalog);
  }
  return relocation;
}

}  // namespace varve
