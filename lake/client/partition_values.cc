#include "lake/client/partition_values.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/client/row_edits.h"
#include "lake/guard/violation.h"

namespace varve {
namespace {

using FileAndKey = std::pair<int64_t, int64_t>;
// By the value that was sent for them.
using KeysOfValues = std::multimap<std::string, int64_t, std::less<>>;

// The keys of the same column as `key`, with the values that the file's folders give them.
absl::StatusOr<KeysOfValues> ReadKeysFromPath(const CommitView& commit, const VisitedRow& file,
                                              int64_t key) {
  std::map<int64_t, std::pair<int64_t, std::string>> keys;  // the column and the transform
  VARVE_RETURN_IF_ERROR(
      commit.ForEachRow(CommitView::Side::kAfter, kPartitionColumn, {file.Int("partition_id")},
                        VersionSet::kLive, [&](const VisitedRow& row) {
                          keys[row.Int("partition_key_index")] = {
                              row.Int("column_id"), std::string(row.Text("transform"))};
                          return absl::OkStatus();
                        }));
  std::map<std::string, std::string> in_path;
  for (const auto folder : absl::StrSplit(ToAbsl(file.Text("path")), '/')) {
    in_path.insert(std::pair<std::string, std::string>(absl::StrSplit(folder, '=')));
  }
  KeysOfValues found;
  for (const auto& [index, one] : keys) {
    if (keys.contains(key) && one.first == keys.at(key).first && in_path.contains(one.second)) {
      found.emplace(in_path.at(one.second), index);
    }
  }
  return found;
}

}  // namespace

absl::Status AssignRepeatedPartitionValues(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  std::map<FileAndKey, int> counts;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kFilePartitionValue, [&](const VisitedRow& value) {
    ++counts[{value.Key(2), value.Key(1)}];
    return absl::OkStatus();
  }));
  std::erase_if(counts, [](const auto& entry) { return entry.second == 1; });
  if (counts.empty()) return absl::OkStatus();
  std::map<FileAndKey, KeysOfValues> keys;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) -> absl::Status {
        for (auto repeated = counts.lower_bound({file.Key(1), INT64_MIN});
             repeated != counts.end() && repeated->first.first == file.Key(1); ++repeated) {
          VARVE_ASSIGN_OR_RETURN(keys[repeated->first],
                                 ReadKeysFromPath(commit, file, repeated->first.second));
        }
        return absl::OkStatus();
      }));
  RowEdits edits;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kFilePartitionValue, [&](const VisitedRow& value) {
    const auto of_file = keys.find({value.Key(2), value.Key(1)});
    if (of_file == keys.end()) return absl::OkStatus();
    const auto key = of_file->second.find(value.Text("partition_value"));
    if (key == of_file->second.end()) {
      return RefusalFor(InvalidCommit(
          "partition-values",
          StrCat("data file ", value.Key(2), " has several values of one partition key"),
          "add the file with DuckDB 2.0"));
    }
    edits.Update(value, {{"partition_key_index", Datum::Int64(key->second)}});
    of_file->second.erase(key);
    return absl::OkStatus();
  }));
  return edits.ApplyTo(rows);
}

}  // namespace varve
