#include "lake/migrate/migration.h"

#include <array>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_queue.h"
#include "catalog/replacements.h"
#include "lake/migrate/steps.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

// The steps that may refuse come first.
constexpr auto kSteps = std::to_array<absl::Status (*)(const Migration&)>({
    RenameInlinedColumns,
    MarkPartitionMappings,
    MovePartialMax,
    CompleteSchemaVersions,
    CompleteColumnDefaults,
    ClearDoubtfulBounds,
    DescribeVersion,
});

absl::StatusOr<DuckLakeVersion> TargetVersion(std::string_view to) {
  if (to != "1.0" && to != "1.1") {
    return absl::InvalidArgumentError(
        StrCat("a catalog can be migrated to DuckLake 1.0 or 1.1, not to '", to, "'"));
  }
  return ParseDuckLakeVersion(to, "the target");
}

absl::StatusOr<MigrationReport> Run(const ReadView& view, std::string_view to, Commit* commit) {
  VARVE_ASSIGN_OR_RETURN(DuckLakeVersion target, TargetVersion(to));
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(view));
  VARVE_ASSIGN_OR_RETURN(DuckLakeVersion from,
                         ParseDuckLakeVersion(version, view.state()->store->path()));
  MigrationReport report{.from = from.text, .to = target.text};
  if (from.release > target.release) {
    return absl::FailedPreconditionError(StrCat("the catalog is of DuckLake ", from.text,
                                                ", and there is no way back to ", target.text));
  }
  if (from.text == target.text) {
    return report;
  }
  const Migration migration{.view = view,
                            .from = std::move(from),
                            .to = std::move(target),
                            .writer = MigrationWriter(commit),
                            .report = &report};
  for (const auto& step : kSteps) {
    VARVE_RETURN_IF_ERROR(step(migration));
  }
  return report;
}

}  // namespace

absl::Status MigrationWriter::Overwrite(const RelationRef& relation, std::string_view handle,
                                        const SnapshotInterval& interval,
                                        std::span<const Datum> values) const {
  if (commit_ == nullptr) {
    return absl::OkStatus();
  }
  std::string payload;
  AppendPayload(*relation, values, &payload);
  return commit_->OverwriteStored(relation, handle, interval, payload);
}

absl::Status MigrationWriter::Erase(const RelationRef& relation, std::string_view handle,
                                    const SnapshotInterval& interval) const {
  return commit_ == nullptr
             ? absl::OkStatus()
             : commit_->EraseStored(relation, handle, interval.begin, interval.end).status();
}

absl::Status MigrationWriter::Insert(const RelationRef& relation,
                                     std::span<const Datum> row) const {
  return commit_ == nullptr ? absl::OkStatus()
                            : commit_->Insert(relation, PaddedRow(*relation, Row(row)).values());
}

absl::Status MigrationWriter::Put(const RelationRef& relation, std::span<const Datum> row) const {
  return commit_ == nullptr ? absl::OkStatus()
                            : commit_->Put(relation, PaddedRow(*relation, Row(row)).values());
}

absl::Status MigrationWriter::Drop(const RelationSchema& dynamic) const {
  return commit_ == nullptr ? absl::OkStatus() : commit_->DropRelation(dynamic.name);
}

absl::Status MigrationWriter::Describe(std::vector<RelationSchema> relations) const {
  return commit_ == nullptr ? absl::OkStatus() : commit_->DescribeRelations(std::move(relations));
}

absl::StatusOr<MigrationReport> PlanMigration(const ReadView& view, std::string_view to) {
  return Run(view, to, nullptr);
}

absl::StatusOr<MigrationReport> MigrateCatalog(Catalog* catalog, std::string_view to) {
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(catalog->Current()));
  if (version == to) {
    return MigrationReport{.from = version, .to = version};
  }
  MigrationReport report;
  const auto prepare = [&](Commit& commit) -> absl::Status {
    const ReadView view(commit.base_state(), commit.last_snapshot());
    VARVE_ASSIGN_OR_RETURN(report, Run(view, to, &commit));
    VARVE_RETURN_IF_ERROR(DropAllReplacements(&commit));  // their rows are not migrated
    report.csn = commit.csn();
    return AppendAudit(&commit, {.time = absl::Now(),
                                 .actor = ThisActor(),
                                 .action = "migrate",
                                 .detail = StrCat("DuckLake ", report.from, " to ", report.to)});
  };
  VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = prepare, .reads_widely = true}));
  return report;
}

}  // namespace varve
