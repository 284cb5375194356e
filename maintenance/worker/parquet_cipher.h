// Encrypts and decrypts whole Parquet files as DuckDB does: every page header, every page and the
// footer is a module of AES-GCM with one key, and has no additional authenticated data.
//
// The embedded DuckDB cannot do it: it has no secure cipher for writing, and parquet_schema() takes
// no key. So the worker's queries see plain files only. Memory holds one column chunk at a time.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve {

// Keys are in Base64, as the catalog has them.
struct EncryptedParquet {
  std::string key;
  int64_t bytes = 0;
  int64_t footer_bytes = 0;
};

// With a new random key. Bloom filters and page indexes are left out.
absl::StatusOr<EncryptedParquet> EncryptParquet(const std::string& from, const std::string& to);

// Replaces the file. Nothing happens if the key is empty or the file is not encrypted.
// FailedPrecondition: the key is wrong, or the file is corrupt.
absl::Status DecryptParquet(const std::string& file, const std::string& key);
// The same for the footer_bytes before a file's trailer.
absl::StatusOr<std::string> DecryptFooter(std::string_view footer, const std::string& key);

}  // namespace varve
