#include "interchange/clone_rows.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/clone_path.h"
#include "store/store_format.h"

namespace varve {
namespace {

void FillSetting(const RelationSchema& metadata, std::string_view key, std::string_view value,
                 std::span<Datum> row) {
  std::ranges::fill(row, Datum::Null());
  row[*metadata.columns.Find("key")] = Datum::Bytes(key);
  row[*metadata.columns.Find("value")] = Datum::Bytes(value);
}

}  // namespace

absl::StatusOr<CloneRows> CloneRows::Make(const ReadView& origin, std::string data_path) {
  if (data_path.empty() || data_path.find('\0') != std::string::npos || !IsValidUtf8(data_path)) {
    return absl::InvalidArgumentError("the data path is empty, or no valid UTF-8 text");
  }
  if (data_path.back() != '/') {
    data_path.push_back('/');
  }
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, TableDirectories::Load(origin.state()));
  VARVE_RETURN_IF_ERROR(CheckCloneStaysApart(origin, directories, data_path, CloneStep::kCreation));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> uuid,
                         origin.state()->GetDefault(kUuidKey));
  return CloneRows(std::move(directories), std::move(data_path), uuid.value_or(""));
}

bool CloneRows::Adapt(const RelationSchema& relation, std::span<Datum> row) {
  const auto at = [&](std::string_view column) -> Datum& {
    return row[*relation.columns.Find(column)];
  };
  const auto text = [&](std::string_view column) {
    return at(column).is_null() ? std::string_view() : at(column).bytes();
  };
  const auto is_relative = [&] {
    return at("path_is_relative").is_null() || at("path_is_relative").bool_value();
  };
  switch (relation.id) {
    case kMetadata:
      if (at("scope").is_null() && text("key") == "data_path") {
        at("value") = Datum::Bytes(data_path_);
      }
      return !at("scope").is_null() ||
             (text("key") != kCloneOfSetting && text("key") != kReadablePathsSetting);
    case kSchema:
    case kTable:
      // One that keeps its files elsewhere gets a directory below the new data path.
      if (!is_relative()) {
        const std::string_view id_column = relation.id == kSchema ? "schema_id" : "table_id";
        scratch_ =
            StrCat(relation.id == kSchema ? "schema-" : "table-", at(id_column).int64_value(), "/");
        at("path") = Datum::Bytes(scratch_);
        at("path_is_relative") = Datum::Bool(true);
      }
      return true;
    case kDataFile:
    case kDeleteFile: {
      const std::optional<int64_t> table =
          at("table_id").is_null() ? std::nullopt : std::optional(at("table_id").int64_value());
      std::optional<std::string> path = directories_.Resolve(table, text("path"), is_relative());
      if (path.has_value()) {
        scratch_ = *std::move(path);
        at("path") = Datum::Bytes(scratch_);
        at("path_is_relative") = Datum::Bool(false);
      }
      return true;
    }
    case kFilesScheduledForDeletion: return false;
    default: return true;
  }
}

void CloneRows::SetOrigin(const RelationSchema& metadata, std::span<Datum> row) const {
  FillSetting(metadata, kCloneOfSetting, origin_, row);
}

void CloneRows::SetReadablePaths(const RelationSchema& metadata, std::span<Datum> row) {
  scratch_ = StrJoin(directories_.readable_roots(), "\n");
  FillSetting(metadata, kReadablePathsSetting, scratch_, row);
}

}  // namespace varve
