// Rewrites Parquet delete files with the embedded DuckDB, which sees only a private temporary
// folder: never a path that a client chose. Only in builds with SQL.
//
// Thread-safety: any thread; every call has a DuckDB and connections of its own.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "objects/data_folder.h"
#include "refs/merge/delete_file_rewriter.h"

namespace varve {

class ParquetRewriter : public DeleteFileRewriter {
 public:
  explicit ParquetRewriter(DataFolder::BucketOpener open_bucket = OpenObjectStore)
      : open_bucket_(std::move(open_bucket)) {}

  // Errors: those of DataFolder; FailedPrecondition (encrypted, or no Parquet delete file).
  absl::StatusOr<std::optional<Written>> Rewrite(const Request& request) const override;
  absl::Status Discard(const std::string& copy) const override;

 private:
  const DataFolder::BucketOpener open_bucket_;
};

}  // namespace varve
