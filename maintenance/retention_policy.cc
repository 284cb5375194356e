#include "maintenance/retention_policy.h"

#include <algorithm>
#include <cassert>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/name_index.h"
#include "maintenance/policy.h"
#include "relations/row_reader.h"

namespace varve {

absl::StatusOr<RetentionPolicy> RetentionPolicy::Read(const ReadView& view,
                                                      const RetentionFlags& flags,
                                                      bool obeys_options, absl::Time now) {
  constexpr absl::Duration kDefaultGracePeriod = absl::Hours(48);
  constexpr absl::Duration kLongestBetweenRuns = absl::Hours(1);
  assert(!flags.keep_last.has_value() || !flags.older_than.has_value());
  RetentionPolicy policy{.grace_period = kDefaultGracePeriod,
                         .time_between_runs = kLongestBetweenRuns};
  if (!flags.empty()) {
    policy.expiries.push_back(
        {.keep_last = flags.keep_last, .older_than = flags.older_than, .now = now});
  }
  if (!obeys_options) return policy;
  VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(view));
  VARVE_ASSIGN_OR_RETURN(const auto of_snapshots, options.Age("expire_older_than", now));
  VARVE_ASSIGN_OR_RETURN(const auto of_files, options.Age("delete_older_than", now));
  if (of_snapshots.has_value()) policy.expiries.push_back({.older_than = of_snapshots, .now = now});
  policy.grace_period = of_files.value_or(kDefaultGracePeriod);
  policy.time_between_runs =
      std::min({kLongestBetweenRuns, of_snapshots.value_or(absl::InfiniteDuration()) / 10,
                policy.grace_period / 10});
  return policy;
}

absl::Status CheckMayDestroy(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(view));
  VARVE_RETURN_IF_ERROR(options.CheckAllAreKnown());
  return ForEachRow(view, kColumn, {"column_type"}, {.rows = ScanRows::kRetainedVersions},
                    [](const RowReader& column) {
                      if (FindDuckLakeType(column.Text(0)) != nullptr) return absl::OkStatus();
                      return absl::FailedPreconditionError(
                          StrCat("the column type ", ShownName(column.Text(0)),
                                 " is unknown, so maintenance removes nothing; use a newer varve"));
                    });
}

}  // namespace varve
