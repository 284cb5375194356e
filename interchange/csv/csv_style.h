// Recognizes two habits of CSV writers that change what a field means: a space after each
// delimiter, and quotes around every field, also around the text that stands for NULL.
//
// A habit counts only if the whole file keeps to it. The file is read to its end only if its header
// or its first row shows one.
//
// Thread-safety: free functions.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "interchange/csv/csv_reader.h"

namespace varve {

struct CsvStyle {
  bool has_spaces = false;
  bool quotes_null = false;
};

struct CsvStyleOptions {
  std::string_view null_text;
  // Whether spaces in the rows count without spaces in the header. They do in DuckLake's tables,
  // each of which has a column whose values never begin with a space.
  bool rows_suffice = false;
};

// For a file with a header. `name` is what messages call it. InvalidArgument: some fields follow a
// space and others do not, or a field has spaces that may belong to its value. A malformed record
// is left to the reading of the rows.
absl::StatusOr<CsvStyle> DetectCsvStyle(const std::string& path, const std::string& name,
                                        CsvOptions options, const CsvStyleOptions& style_options);

bool AreBlank(std::span<const CsvField> fields);

}  // namespace varve
