#include "catalog/lake_version.h"

#include <array>
#include <optional>

#include "base/status.h"
#include "base/strings.h"
#include "relations/ducklake_version.h"

namespace varve {

absl::StatusOr<std::string> LakeVersion(const ReadView& view) {
  const RelationRef metadata = view.relations().FindById(kMetadata);
  const std::array<Datum, 3> key = {Datum::Bytes("version"), Datum::Null(), Datum::Null()};
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, view.Get(*metadata, key));
  const size_t value = *metadata->columns.Find("value");
  return row.has_value() && !row->values[value].is_null() ? std::string(row->values[value].bytes())
                                                          : std::string();
}

absl::Status CheckVersionIsKnown(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(view));
  if (version.empty() || ParseDuckLakeVersion(version, "").ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("the lake has DuckLake version '", version,
             "', which this release does not know, so it neither maintains nor repairs it; use a "
             "newer varve"));
}

bool IsOpenToDuckDb15(std::string_view version) {
  constexpr int kRelease10 = 10;
  const absl::StatusOr<DuckLakeVersion> parsed = ParseDuckLakeVersion(version, "");
  return parsed.ok() && parsed->release <= kRelease10;
}

}  // namespace varve
