// The ids of the columns of added files. DuckLake has a mapping for each file, and Iceberg one for
// the table, so theirs must agree.
//
// Thread-safety: one thread. Ownership: borrows the view.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/file_columns.h"

namespace varve::iceberg {

class NameMapping {
 public:
  explicit NameMapping(const ReadView* view) : view_(*view) {}

  // Refuses a file that disagrees with an earlier one, or with its own field ids. The names of
  // earlier files keep their ids. Requires: the file has a mapping.
  absl::StatusOr<FileColumns> Add(const TableFile& file, const ParquetColumns& columns,
                                  const TableSchema& schema);

  // Requires: the file has a mapping.
  absl::Status AddHiveValues(const TableFile& file, HiveValues* values);

  bool empty() const { return ids_.empty(); }
  Json ToJson(int64_t parent = kNoParent) const;

 private:
  // A row of ducklake_name_mapping.
  struct Source {
    int64_t id = 0;
    int64_t parent = kNoParent;
    std::string name;
    int64_t target = 0;
    bool is_partition = false;
  };
  struct Walk {
    const std::vector<Source>& sources;
    const TableSchema& schema;
    std::string_view path;
    FileColumns found;
  };

  absl::StatusOr<const std::vector<Source>*> SourcesOf(int64_t mapping);
  absl::Status AddFields(const ParquetColumns& columns, std::string_view parent_type,
                         const Source& parent, Walk* walk);

  const ReadView& view_;
  std::map<int64_t, std::vector<Source>> mappings_;
  std::map<int64_t, std::map<std::string, int64_t>> ids_;  // by the parent's id and the name
  int64_t next_spare_id_ = kFirstSpareFieldId;  // for columns that DuckLake does not read
};

}  // namespace varve::iceberg
