#include "refs/merge/parquet_rewriter.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <span>
#include <system_error>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "interchange/duckdb/duckdb_connection.h"

namespace varve {
namespace {

constexpr std::string_view kStampColumn = "_ducklake_internal_snapshot_id";
// A Parquet file ends with the size of its footer (4 bytes, little-endian) and one of these.
constexpr std::string_view kParquetMagic = "PAR1";
constexpr std::string_view kEncryptedParquetMagic = "PARE";

int64_t ParquetFooterSize(std::string_view file) {
  int64_t size = 0;
  for (size_t i = 1; i <= sizeof(uint32_t); ++i) {
    size = size << 8 | static_cast<uint8_t>(file[file.size() - kParquetMagic.size() - i]);
  }
  return size;
}

// One file, in a folder that nobody else uses.
class Restamping {
 public:
  Restamping(DuckDbConnection* duckdb, const std::string& folder)
      : duckdb_(*duckdb),
        folder_(folder),
        original_(folder + "/original.parquet"),
        rows_(StrCat("read_parquet(", QuoteSqlString(original_), ", hive_partitioning = false)")) {}

  // Returns the copy; nullopt: the file has no snapshot numbers.
  absl::StatusOr<std::optional<std::string>> Run(std::string_view bytes, SnapshotId fork,
                                                 int64_t shift) {
    std::ofstream original(original_, std::ios::binary);
    original << bytes;
    original.close();
    if (!original) return absl::UnavailableError(StrCat("cannot write ", original_));
    // One thread cuts row groups where DuckLake's writer does; DuckLake 1.1 stores their number.
    VARVE_RETURN_IF_ERROR(
        duckdb_.Execute(StrCat("SET threads = 1; SET temp_directory = ", QuoteSqlString(folder_))));
    VARVE_ASSIGN_OR_RETURN(const bool is_stamped, IsStamped());
    if (!is_stamped) return std::nullopt;
    VARVE_ASSIGN_OR_RETURN(const std::string options, CopyOptions());
    const std::string path = folder_ + "/copy.parquet";
    VARVE_RETURN_IF_ERROR(duckdb_.Execute(
        StrCat("COPY (SELECT * REPLACE (", kStampColumn, " + if(", kStampColumn, " > ", fork, ", ",
               shift, ", 0)::BIGINT AS ", kStampColumn, ") FROM ", rows_, ") TO ",
               QuoteSqlString(path), " (", options, ")")));
    std::ifstream file(path, std::ios::binary);
    std::string copy(std::istreambuf_iterator<char>(file), {});
    if (!copy.ends_with(kParquetMagic)) return absl::UnavailableError("cannot read " + path);
    return copy;
  }

 private:
  using Pairs = std::vector<std::pair<std::string, std::string>>;

  absl::StatusOr<Pairs> QueryPairs(const std::string& sql) {
    Pairs pairs;
    VARVE_RETURN_IF_ERROR(duckdb_.Query(sql, [&](std::span<const SourceValue> row) {
      pairs.emplace_back(row[0].text, row[1].text);
      return absl::OkStatus();
    }));
    return pairs;
  }

  // DuckLake's rule (DuckLakeDeleteFilter::ScanDeleteFile). Iceberg has another third column.
  absl::StatusOr<bool> IsStamped() {
    VARVE_ASSIGN_OR_RETURN(
        const Pairs columns,
        QueryPairs(StrCat("SELECT column_name, column_type FROM (DESCRIBE FROM ", rows_, ")")));
    if (columns.size() < 2 || columns.size() > 3 || columns[0].second != "VARCHAR" ||
        columns[1].second != "BIGINT") {
      return absl::FailedPreconditionError("it does not have the columns of a delete file");
    }
    return columns.size() == 3 && columns[2].first == kStampColumn && columns[2].second == "BIGINT";
  }

  absl::StatusOr<std::string> CopyOptions() {
    const std::string file = QuoteSqlString(original_);
    const std::pair<std::string_view, std::string> kept[] = {
        {"FIELD_IDS", StrCat("SELECT name, field_id::VARCHAR FROM parquet_schema(", file,
                             ") WHERE field_id IS NOT NULL AND type IS NOT NULL")},
        {"KV_METADATA", StrCat("SELECT decode(key), 'from_hex(''' || hex(value) || ''')' FROM "
                               "parquet_kv_metadata(",
                               file, ")")}};
    std::string options = "FORMAT parquet";
    for (const auto& [option, query] : kept) {
      VARVE_ASSIGN_OR_RETURN(const Pairs pairs, QueryPairs(query));
      std::vector<std::string> entries;
      for (const auto& [name, expression] : pairs) {
        entries.push_back(StrCat(QuoteSqlString(name), ": ", expression));
      }
      if (!entries.empty()) StrAppend(&options, ", ", option, " {", StrJoin(entries, ", "), "}");
    }
    return options;
  }

  DuckDbConnection& duckdb_;
  const std::string folder_;
  const std::string original_;
  const std::string rows_;  // a table expression
};

absl::StatusOr<std::optional<std::string>> Restamp(std::string_view bytes, SnapshotId fork,
                                                   int64_t shift) {
  if (!bytes.ends_with(kParquetMagic)) {
    return absl::FailedPreconditionError(
        bytes.ends_with(kEncryptedParquetMagic) ? "it is encrypted" : "it is not a Parquet file");
  }
  std::error_code error;
  std::string folder = std::filesystem::temp_directory_path(error) / "varve-merge-XXXXXX";
  if (error || ::mkdtemp(folder.data()) == nullptr) {
    return absl::ErrnoToStatus(error ? error.value() : errno, "cannot make a temporary folder");
  }
  const absl::Cleanup remove = [&] { std::filesystem::remove_all(folder, error); };
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DuckDbConnection> duckdb, DuckDbConnection::Open());
  return Restamping(duckdb.get(), folder).Run(bytes, fork, shift);
}

}  // namespace

absl::StatusOr<std::optional<DeleteFileRewriter::Written>> ParquetRewriter::Rewrite(
    const Request& request) const {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder,
                         DataFolder::Open(request.data_path, open_bucket_));
  VARVE_ASSIGN_OR_RETURN(const std::string original, folder->Read(request.from));
  const absl::StatusOr<std::optional<std::string>> copy =
      Restamp(original, request.fork, request.shift);
  if (!copy.ok()) {
    // DuckDB's errors, which come as Internal, are about the file.
    return absl::Status(
        absl::IsInternal(copy.status()) ? absl::StatusCode::kFailedPrecondition
                                        : copy.status().code(),
        StrCat("cannot rewrite the delete file '", request.from, "': ", MessageOf(copy.status())));
  }
  if (!copy->has_value()) return std::nullopt;
  const std::string& bytes = **copy;
  VARVE_RETURN_IF_ERROR(folder->Create(request.to, bytes, request.from));
  return Written{.bytes = static_cast<int64_t>(bytes.size()),
                 .footer_size = ParquetFooterSize(bytes)};
}

absl::Status ParquetRewriter::Discard(const std::string& copy) const {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DataFolder> folder,
                         DataFolder::Open(copy.substr(0, copy.rfind('/') + 1), open_bucket_));
  return folder->Remove(copy);
}

}  // namespace varve
