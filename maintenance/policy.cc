#include "maintenance/policy.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/civil_time.h"
#include "absl/time/clock.h"
#include "base/datetime/interval_fields.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/audit.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "lake/definitions.h"
#include "lake/option_values.h"
#include "maintenance/worker_limits.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr std::string_view kPausedOption = "varve_maintenance_paused";

// DuckLake's option, and that of COPY.
constexpr auto kParquetOptions = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"parquet_compression", "compression"},
    {"parquet_compression_level", "compression_level"},
    {"parquet_version", "parquet_version"},
    {"parquet_row_group_size", "row_group_size"},
});

absl::Status BadOption(std::string_view key, std::string_view value, std::string_view expected) {
  return absl::InvalidArgumentError(
      StrCat("the lake's setting ", key, " is '", value, "', which is not ", expected));
}

absl::Status UnknownOption(std::string_view key) {
  return absl::FailedPreconditionError(
      StrCat("the option ", ShownName(key),
             " is unknown, so maintenance changes nothing; use a newer varve, or delete the "
             "option from ducklake_metadata"));
}

}  // namespace

absl::StatusOr<LakeOptions> LakeOptions::Read(const ReadView& view) {
  LakeOptions options;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kMetadata, {"key", "scope", "scope_id", "value"}, {}, [&](const RowReader& row) {
        options.values_[{std::string(row.Text(0)), std::string(row.Text(1)), row.Int(2, -1)}] =
            row.Text(3);
        if (!IsKnownOption(row.Text(0))) options.unknown_keys_.emplace(row.Text(0));
      }));
  return options;
}

const std::string* LakeOptions::Find(std::string_view key, int64_t table,
                                     std::optional<int64_t> schema) const {
  const auto scopes = std::to_array<std::pair<std::string, int64_t>>(
      {{"table", table}, {"schema", schema.value_or(-1)}, {"", -1}});
  for (const auto& [scope, id] : scopes) {
    const auto found = values_.find({std::string(key), scope, id});
    if (found != values_.end()) return &found->second;
  }
  return nullptr;
}

absl::Status LakeOptions::CheckAreKnown(int64_t table, std::optional<int64_t> schema) const {
  for (const std::string& key : unknown_keys_) {
    if (Find(key, table, schema) != nullptr) return UnknownOption(key);
  }
  return absl::OkStatus();
}

absl::Status LakeOptions::CheckAllAreKnown() const {
  return unknown_keys_.empty() ? absl::OkStatus() : UnknownOption(*unknown_keys_.begin());
}

absl::StatusOr<std::optional<absl::Duration>> LakeOptions::Age(std::string_view key,
                                                               absl::Time now) const {
  const std::string* const setting = Find(key);
  if (setting == nullptr || setting->empty()) return std::nullopt;
  const Interval interval = ParseAge(*setting).value_or(Interval{.micros = -1});
  if (interval.months < 0 || interval.days < 0 || interval.micros < 0) {
    return BadOption(key, *setting, "an interval such as '90 minutes' or '6 months'");
  }
  // As in SQL, a month before 31 March is the last day of February.
  const absl::CivilDay today = absl::ToCivilDay(now, absl::UTCTimeZone());
  const absl::CivilMonth month = absl::CivilMonth(today) - interval.months;
  const absl::CivilDay then =
      std::min(absl::CivilDay(month) + (today.day() - 1), absl::CivilDay(month + 1) - 1);
  return absl::Hours(24 * (today - then + interval.days)) + absl::Microseconds(interval.micros);
}

absl::StatusOr<std::optional<int64_t>> LakeOptions::Bytes(std::string_view key, int64_t table,
                                                          int64_t schema) const {
  const std::string* const value = Find(key, table, schema);
  if (value == nullptr) return std::nullopt;
  const std::optional<int64_t> bytes = ParseNumber<int64_t>(*value);
  if (bytes < 0) return BadOption(key, *value, "a number of bytes");
  return bytes;
}

absl::StatusOr<TablePolicy> LakeOptions::PolicyOf(int64_t table,
                                                  std::optional<int64_t> schema) const {
  VARVE_RETURN_IF_ERROR(CheckAreKnown(table, schema));
  const std::string* const encrypted = Find("encrypted");
  TablePolicy policy{.is_paused = Find(kPausedOption, table) != nullptr,
                     .is_encrypted = encrypted != nullptr && *encrypted == "true"};
  const auto is_on = [&](std::string_view key, bool by_default) -> absl::StatusOr<bool> {
    const std::string* const value = Find(key, table, schema);
    bool result = by_default;
    if (value == nullptr || absl::SimpleAtob(*value, &result)) return result;
    return BadOption(key, *value, "a boolean");
  };
  VARVE_ASSIGN_OR_RETURN(const bool compacts, is_on("auto_compact", true));
  policy.is_exempt = !compacts;
  // A folder's name would show an encrypted lake's values.
  VARVE_ASSIGN_OR_RETURN(policy.has_partition_folders,
                         is_on("hive_file_pattern", !policy.is_encrypted));
  if (const std::string* const value = Find("target_file_size", table, schema)) {
    policy.target_bytes = ParseNumber<int64_t>(*value).value_or(0);
    if (policy.target_bytes <= 0) return BadOption("target_file_size", *value, "a number of bytes");
  }
  if (const std::string* const value = Find("rewrite_delete_threshold", table, schema)) {
    if (!absl::SimpleAtod(*value, &policy.deleted_share) ||
        !(policy.deleted_share >= 0 && policy.deleted_share <= 1)) {
      return BadOption("rewrite_delete_threshold", *value, "between 0 and 1");
    }
  }
  if (const std::string* const value = Find(kInliningOption, table, schema)) {
    policy.inlining_limit = ParseNumber<int64_t>(*value).value_or(-1);
    if (policy.inlining_limit < 0) return BadOption(kInliningOption, *value, "a number");
  }
  for (const auto& [key, of_copy] : kParquetOptions) {
    if (const std::string* const value = Find(key, table, schema)) {
      policy.copy_options[std::string(of_copy)] = *value;
    }
  }
  int64_t group_bytes = CurrentWorkerLimits().most_bytes_in_memory();
  if (const std::string* const value = Find("parquet_row_group_size_bytes", table, schema)) {
    group_bytes = std::min(group_bytes, ParseNumber<int64_t>(*value).value_or(0));
    if (group_bytes <= 0)
      return BadOption("parquet_row_group_size_bytes", *value, "a number of bytes");
  }
  policy.copy_options["row_group_size_bytes"] = StrCat(group_bytes, "B");
  if (const std::string* const value = Find("skip_stats_columns", table, schema)) {
    for (const auto item : absl::StrSplit(*value, ',', absl::SkipWhitespace())) {
      int64_t id = 0;
      if (!absl::SimpleAtoi(item, &id))
        return BadOption("skip_stats_columns", *value, "a list of ids");
      policy.unbounded_columns.insert(id);
    }
  }
  return policy;
}

bool IsMaintenancePaused(const Catalog& main) {
  const std::shared_ptr<const CatalogState> state = main.LatestState();
  bool is_paused = false;
  const absl::Status read = ForEachRow(
      ReadView(state, state->last_snapshot), kMetadata, {"key", "scope"}, {},
      [&](const RowReader& row) { is_paused |= row.Text(0) == kPausedOption && row.IsNull(1); });
  return read.ok() && is_paused;
}

absl::StatusOr<bool> SetMaintenancePaused(Catalog* catalog, const std::optional<TableName>& table,
                                          bool is_paused) {
  RowTransaction rows(catalog);
  const RelationRef metadata = rows.directory()->FindById(kMetadata);
  std::optional<std::string> stored;
  VARVE_RETURN_IF_ERROR(ForEachRow(rows, metadata, {"key", "scope_id"}, {.with_handles = true},
                                   [&](const RowReader& row) {
                                     if (row.Text(0) == kPausedOption &&
                                         row.Int(1, -1) == (table.has_value() ? table->id : -1)) {
                                       stored = row.handle();
                                     }
                                   }));
  if (stored.has_value() == is_paused) return false;
  const Row option =
      RowWith(*metadata, {{"key", Datum::Bytes(kPausedOption)},
                          {"value", Datum::Bytes("true")},
                          {"scope", table.has_value() ? Datum::Bytes("table") : Datum()},
                          {"scope_id", table.has_value() ? Datum::Int64(table->id) : Datum()}});
  VARVE_RETURN_IF_ERROR(is_paused ? rows.Insert(metadata, option.values())
                                  : rows.Delete(metadata, {.handle = *stored}));
  rows.SetAudit({{.time = absl::Now(),
                  .actor = ThisActor(),
                  .action = is_paused ? "pause maintenance" : "resume maintenance",
                  .object = table.has_value() ? PathText(table->path) : ""}});
  VARVE_RETURN_IF_ERROR(rows.Commit().status());
  return true;
}

}  // namespace varve
