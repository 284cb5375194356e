// The columns that hold ids which DuckLake counts over a whole lake, by where it keeps the next
// one.
//
// Thread-safety: constants.
#pragma once

#include <string_view>

#include "relations/relation.h"

namespace varve {

struct IdColumn {
  RelationId relation = 0;
  std::string_view column;
};

// ducklake_snapshot.next_catalog_id. Not ducklake_column_mapping: the specification puts it here,
// the client numbers it with files.
inline constexpr IdColumn kCatalogIds[] = {{kSchema, "schema_id"},
                                           {kTable, "table_id"},
                                           {kView, "view_id"},
                                           {kMacro, "macro_id"},
                                           {kPartitionInfo, "partition_id"},
                                           {kSortInfo, "sort_id"}};
// ducklake_snapshot.next_file_id
inline constexpr IdColumn kFileIds[] = {{kDataFile, "data_file_id"},
                                        {kDeleteFile, "delete_file_id"},
                                        {kFilesScheduledForDeletion, "data_file_id"},
                                        {kColumnMapping, "mapping_id"}};

// The files of a dropped branch are scheduled for deletion with ids from here on, which no counter
// gives out: main has given the branch's own ids to other files. So are files that no row has
// named.
inline constexpr int64_t kFirstDiscardedFileId = int64_t{1} << 62;
constexpr bool IsDiscardedFile(RelationId relation, int64_t id) {
  return relation == kFilesScheduledForDeletion && id >= kFirstDiscardedFileId;
}

}  // namespace varve
