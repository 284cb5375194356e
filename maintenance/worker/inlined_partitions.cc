#include "maintenance/worker/inlined_partitions.h"

#include <algorithm>
#include <cassert>
#include <climits>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/ducklake_type.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/bucket_hash.h"
#include "lake/partition_transform.h"
#include "maintenance/partition_keys.h"
#include "maintenance/worker/inlined_staging.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {
namespace {

// As DuckDB names it. Its merge fails if the files of a partition lie in different folders.
std::string FolderNameOf(const proto::FoldPartitionKey& key, const std::string& column,
                         std::set<std::string>* taken) {
  const auto takes = [&](const std::string& name) {
    return taken->insert(AsciiStrToLower(name)).second;
  };
  const std::string transform = AsciiStrToLower(key.transform());
  std::string name = transform == "identity" ? column : transform.substr(0, transform.find('('));
  if (takes(name)) return name;
  const std::string longer = StrCat(name, "_", column);
  name = longer;
  for (int number = 2; !takes(name); ++number) name = StrCat(longer, "_", number);
  return name;
}

// DuckDB inlines a row even if no file system would take the name of its folder.
bool CanHaveFolder(const proto::FoldJob& job, std::string_view folder) {
  const bool is_local = job.directory().starts_with('/') || job.directory().starts_with("file:");
  const std::vector<std::string> names = absl::StrSplit(ToAbsl(folder), '/');
  const auto fits = [](const std::string& name) { return name.size() <= NAME_MAX; };
  return job.has_partition_folders() && (!is_local || std::ranges::all_of(names, fits));
}

// Only the ducklake extension has the hash function of buckets. `value`: the column, in its type.
absl::Status AddHashes(DuckDbConnection* duckdb, const proto::FoldInput& input,
                       const proto::FoldColumn& column, const std::string& value) {
  const Type type = OrderedType(column.type()).value();
  std::vector<std::pair<std::string, int64_t>> hashes;
  VARVE_RETURN_IF_ERROR(
      duckdb->Query(StrCat("SELECT DISTINCT ", value, "::VARCHAR FROM ",
                           ReadParquet({input.file()}), " WHERE ", value, " IS NOT NULL"),
                    [&](std::span<const SourceValue> row) -> absl::Status {
                      std::string scratch;
                      Datum parsed;
                      VARVE_RETURN_IF_ERROR(ParseBound(type, row[0].text, &scratch, &parsed));
                      const std::optional<uint32_t> hash = BucketHash(type, parsed);
                      if (!hash.has_value()) {
                        return absl::FailedPreconditionError(StrCat(
                            "the bucket of a value of column ", column.name(), " is not known"));
                      }
                      hashes.emplace_back(row[0].text, *hash & kBucketBits);
                      return absl::OkStatus();
                    }));
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<DuckDbRows> rows,
      DuckDbRows::Create(duckdb, {DuckDbRows::Column::kText, DuckDbRows::Column::kInteger}));
  for (const auto& [text, hash] : hashes) {
    rows->SetBytes(0, text);
    rows->SetInteger(1, hash);
    VARVE_RETURN_IF_ERROR(rows->EndRow());
  }
  VARVE_RETURN_IF_ERROR(rows->Flush());
  return duckdb->Execute(StrCat("INSERT INTO ", kHashTable, " SELECT ",
                                QuoteSqlString(column.type()), ", c0, c1 FROM varve_rows"));
}

}  // namespace

absl::StatusOr<std::vector<RowPartition>> FindPartitions(DuckDbConnection* duckdb,
                                                         const proto::FoldJob& job) {
  if (job.partition_keys().empty()) return std::vector<RowPartition>(1);
  assert(job.inputs_size() == 1);
  const proto::FoldInput& input = job.inputs(0);
  std::vector<std::string> values;
  std::vector<std::string> folders;
  std::set<std::string> names;
  VARVE_RETURN_IF_ERROR(duckdb->Execute(
      StrCat("CREATE OR REPLACE TEMP TABLE ", kHashTable, " (", kHashColumns, ")")));
  for (const proto::FoldPartitionKey& key : job.partition_keys()) {
    const auto column = std::ranges::find(input.columns(), key.column_id(), &proto::FoldColumn::id);
    assert(column != input.columns().end());
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(*column));
    const std::string value = StrCat(QuoteSqlName(column->name()), "::", type);
    const std::optional<std::string> sql = PartitionKeySql(key.transform(), column->type(), value);
    if (sql.has_value() && PartitionTransform::Parse(key.transform())->buckets > 0) {
      VARVE_RETURN_IF_ERROR(AddHashes(duckdb, input, *column, value));
    }
    values.push_back(StrCat("(", sql.value_or("error('unknown transform')"), ")::VARCHAR"));
    folders.push_back(StrCat("url_encode(",
                             QuoteSqlString(FolderNameOf(key, column->name(), &names)),
                             ") || '=' || coalesce(url_encode(", values.back(),
                             "), '__HIVE_DEFAULT_PARTITION__') || '/'"));
  }
  // In hexadecimal digits, a value of any text can stand in a condition.
  const std::string label = StrCat("hex([", StrJoin(values, ", "), "]::VARCHAR)");
  std::vector<RowPartition> partitions;
  VARVE_RETURN_IF_ERROR(duckdb->Query(
      StrCat("SELECT DISTINCT ", label, ", ", StrJoin(folders, " || "), ", ", StrJoin(values, ", "),
             " FROM ", ReadParquet({input.file()}), " ORDER BY 1"),
      [&](std::span<const SourceValue> row) {
        RowPartition& partition = partitions.emplace_back();
        partition.condition = StrCat(label, " = '", row[0].text, "'");
        if (CanHaveFolder(job, row[1].text)) partition.model.set_folder(std::string(row[1].text));
        for (const SourceValue& value : row.subspan(2)) {
          proto::FoldValue& stated = *partition.model.add_partition_values();
          if (value.kind != SourceValue::Kind::kNull) stated.set_text(std::string(value.text));
        }
        return absl::OkStatus();
      }));
  return partitions;
}

}  // namespace varve
