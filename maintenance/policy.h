// What a lake's options say about its maintenance (docs/maintenance.md, "Policy").
//
// Thread-safety: value types.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"

namespace varve {

struct TablePolicy {
  bool is_exempt = false;
  bool is_paused = false;
  bool is_encrypted = false;
  bool has_partition_folders = true;
  int64_t target_bytes = 512'000'000;
  double deleted_share = 0.1;
  int64_t inlining_limit = 10;                      // rows
  std::map<std::string, std::string> copy_options;  // of DuckDB's COPY
  std::set<int64_t> unbounded_columns;              // skip_stats_columns
};

class LakeOptions {
 public:
  static absl::StatusOr<LakeOptions> Read(const ReadView& view);

  // FailedPrecondition: the lake, or else the table or its schema, has an option that this release
  // does not know. It may forbid what maintenance would do.
  absl::Status CheckAreKnown(int64_t table = -1,
                             std::optional<int64_t> schema = std::nullopt) const;
  // The same for every table and schema.
  absl::Status CheckAllAreKnown() const;
  // Of an option that is an interval, such as "30 days"; nullopt: it is not set.
  // InvalidArgument: it is no interval.
  absl::StatusOr<std::optional<absl::Duration>> Age(std::string_view key, absl::Time now) const;
  // nullopt: it is not set. InvalidArgument: it is no number of bytes.
  absl::StatusOr<std::optional<int64_t>> Bytes(std::string_view key, int64_t table,
                                               int64_t schema) const;
  // InvalidArgument names the option that cannot be read; also the errors of CheckAreKnown.
  absl::StatusOr<TablePolicy> PolicyOf(int64_t table, std::optional<int64_t> schema) const;

 private:
  // The table's, else its schema's, else the lake's.
  const std::string* Find(std::string_view key, int64_t table = -1,
                          std::optional<int64_t> schema = std::nullopt) const;

  std::map<std::tuple<std::string, std::string, int64_t>, std::string> values_;  // key, scope, id
  std::set<std::string> unknown_keys_;
};

// For the whole lake.
bool IsMaintenancePaused(const Catalog& main);

// Pauses or resumes the schedule for one table, or for the lake. It is stored as an option, so it
// holds after a restart or failover. Returns false if it was so already.
absl::StatusOr<bool> SetMaintenancePaused(Catalog* catalog, const std::optional<TableName>& table,
                                          bool is_paused);

}  // namespace varve
