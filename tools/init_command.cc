// varve init: an empty catalog.

#include <gflags/gflags.h>

#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "lake/files/storage_access.h"
#include "relations/ducklake_version.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/store_copy.h"

DEFINE_string(data_path, "", "where the lake keeps its files");
DEFINE_bool(encrypted, false, "have clients encrypt the data files");

namespace varve {
namespace {

absl::StatusOr<ExitCode> RunInit(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const std::string path, CatalogPath());
  NewCatalogOptions options;
  VARVE_ASSIGN_OR_RETURN(options.data_path, ChosenDataPath(path));
  options.encrypted = FLAGS_encrypted;
  options.ducklake_version =
      FLAGS_ducklake_version.empty() ? std::string(kCommonDuckLake) : FLAGS_ducklake_version;
  VARVE_RETURN_IF_ERROR(MakeCatalogAt(
      path, [&](const std::string& directory) { return CreateCatalog(directory, options); }));
  CreateDataFolder(options.data_path);
  std::fprintf(stderr, "created an empty catalog at %s\n", path.c_str());
  std::fputs(options.ducklake_version == "1.0"
                 ? "its lake is DuckLake 1.0, which needs DuckDB 1.5 or later\n"
                 : "its lake is DuckLake 1.1, which needs DuckDB 2.0 or later; for DuckDB 1.5, "
                   "create it with --ducklake-version=1.0\n",
             stderr);
  return kExitOk;
}

}  // namespace

Command InitCommand() {
  return {.name = "init",
          .summary = "create a catalog with an empty lake",
          .details = "The path must not exist.",
          .flags = {kCatalogFlag,
                    {"data_path", "PATH", "location of the data files; default: CATALOG.files/"},
                    {"encrypted", "", "have clients encrypt the data files"},
                    {"ducklake_version", "1.0|1.1", "DuckDB before 2.0 needs 1.0; default: 1.0"}},
          .run = RunInit};
}

}  // namespace varve
