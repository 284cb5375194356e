#include "interchange/clone.h"

#include <memory>

#include "base/status.h"
#include "base/strings.h"
#include "interchange/export.h"
#include "interchange/import.h"
#include "store/work_directory.h"

namespace varve {
namespace {

constexpr std::string_view kCloningSuffix = ".cloning";

}  // namespace

absl::StatusOr<CloneSummary> CloneCatalog(const ReadView& origin, const std::string& path,
                                          const CloneOptions& options) {
  if (options.data_path.empty()) {
    return absl::InvalidArgumentError("a clone needs a data path of its own");
  }
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<WorkDirectory> work,
                         WorkDirectory::Create(path, kCloningSuffix, "a clone"));
  const auto report = [&](std::string_view what, uint64_t rows) {
    if (options.on_progress) {
      options.on_progress(what, rows);
    }
  };
  const std::string rows = StrCat("csv:", work->path(), "/rows");
  ExportOptions export_options = {.history = true, .clone_data_path = options.data_path};
  export_options.on_progress = [&](const ExportProgress& at) { report("reading", at.rows); };
  VARVE_ASSIGN_OR_RETURN(ExportSummary exported, ExportCatalog(origin, rows, export_options));
  ImportOptions import_options = {.keep_anomalies = true};  // those that the origin has
  import_options.is_new_lake = true;
  import_options.on_progress = [&](const ImportProgress& at) { report("writing", at.rows); };
  VARVE_ASSIGN_OR_RETURN(const ImportSummary summary,
                         ImportCatalog(rows, work->target(), import_options));
  return CloneSummary{.rows = summary.load.rows,
                      .last_snapshot = summary.load.last_snapshot,
                      .tables_without_compaction = std::move(exported.tables_without_compaction)};
}

}  // namespace varve
