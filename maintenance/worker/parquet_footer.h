// A plain Parquet file and its footer, read without DuckDB.
//
// Thread-safety: one thread. Memory: the footer, about twenty times while it is parsed.
#pragma once

#include <cstdint>
#include <fstream>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "maintenance/worker/parquet_format.h"

namespace varve::parquet {

struct Leaf {
  int64_t field_id = -1;  // -1: none
  Storage storage = Storage::kBytes;
  size_t width = 0;  // of a value in bytes; 0: it varies
  // The type of DuckDB that holds its values exactly, and that DuckDB writes as the same logical
  // type. Empty: there is none.
  std::string type;
  uint32_t most_repetition = 0;
  // By definition level: how many nodes of its path exist. Unlike the level, this does not depend
  // on which of them are required, or on how many levels its lists have in the file.
  std::vector<uint32_t> depths;
};

struct Chunk {
  Codec codec = Codec::kNone;
  int64_t offset = 0;
  int64_t bytes = 0;
  int64_t entries = 0;  // values, NULLs and empty lists
};

struct RowGroup {
  int64_t rows = 0;
  std::vector<Chunk> chunks;  // one for each leaf
};

// The field ids of the leaves that have values but no bounds in a row group before the last.
absl::StatusOr<std::set<int64_t>> FindUnboundedFields(std::string_view footer_bytes);

// The greatest value of an INT64 leaf, by the bounds of its row groups; nullopt: the file has no
// such leaf, or states no bounds.
absl::StatusOr<std::optional<int64_t>> FindGreatestInteger(std::string_view footer_bytes,
                                                           int64_t field_id);

absl::StatusOr<size_t> CountLeaves(std::string_view footer_bytes);

class File {
 public:
  // FailedPrecondition: it is no Parquet file.
  static absl::StatusOr<File> Open(const std::string& path);

  const std::vector<Leaf>& leaves() const { return leaves_; }  // in the order of the schema
  const std::vector<RowGroup>& row_groups() const { return row_groups_; }
  int64_t size() const { return size_; }
  absl::StatusOr<std::string> ReadFooter();
  // Fewer bytes where the file ends.
  absl::StatusOr<std::string> Read(int64_t offset, int64_t size);

  // Writes the footer again, without the Bloom filters of the chosen leaves. Returns by how many
  // bytes it has shrunk.
  static absl::StatusOr<int64_t> RemoveBloomFilters(const std::string& path,
                                                    absl::FunctionRef<bool(const Leaf&)> is_chosen);

 private:
  explicit File(const std::string& path)
      : stream_(path, std::ios::binary | std::ios::ate), size_(stream_.tellg()) {}

  std::ifstream stream_;
  int64_t size_;
  std::vector<Leaf> leaves_;
  std::vector<RowGroup> row_groups_;
};

}  // namespace varve::parquet
