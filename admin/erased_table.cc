#include "admin/erased_table.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/replacements.h"
#include "relations/row_reader.h"

namespace varve::admin {
namespace {

struct LastVersion {
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  int64_t schema_id = 0;
  std::string name;
};

absl::StatusOr<std::map<int64_t, LastVersion>> ReadDroppedTables(const ReadView& view) {
  std::map<int64_t, LastVersion> tables;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kTable, {"table_id", "schema_id", "table_name"}, {.rows = ScanRows::kAllVersions},
      [&](const RowReader& row) {
        LastVersion& last = tables.try_emplace(row.Int(0), LastVersion{.end = 0}).first->second;
        if (row.end() < last.end) return;
        last = {row.begin(), row.end(), row.Int(1), std::string(row.Text(2))};
      }));
  std::erase_if(tables, [](const auto& table) { return IsCurrent(table.second.end); });
  return tables;
}

// A dropped table is found by the names of its last snapshot, which may have expired.
absl::StatusOr<TableName> ResolveName(const ReadView& latest, std::string_view name,
                                      const std::map<int64_t, LastVersion>& dropped) {
  VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(latest));
  absl::StatusOr<TableName> table = names->FindTable(name);
  for (auto one = dropped.rbegin(); absl::IsNotFound(table.status()) && one != dropped.rend();
       ++one) {
    const LastVersion& last = one->second;
    NamePath path = names->PathOf(last.schema_id);
    path.push_back(last.name);
    if (EqualsIgnoreCase(name, last.name) || EqualsIgnoreCase(name, PathText(path))) {
      table = TableName{.id = one->first,
                        .schema_id = last.schema_id,
                        .name = last.name,
                        .path = std::move(path)};
    }
  }
  return table;
}

bool LiesInAny(const std::set<std::string>& folders, std::string_view path) {
  return std::ranges::any_of(folders,
                             [&](const std::string& one) { return path.starts_with(one); });
}

absl::Status AddPathsElsewhere(const ReadView& view, int64_t table, ErasedTable* erased) {
  const auto add = [&](std::string path) {
    if (!path.empty() && !erased->Owns(path)) erased->paths_elsewhere.insert(std::move(path));
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(ForEachFileRow(
        view, view.relations().FindById(relation), erased->directories,
        {.key_prefix = {Datum::Int64(table)}},
        [&](const RowReader& /*row*/, std::string path) { return add(std::move(path)); }));
  }
  VARVE_ASSIGN_OR_RETURN(const auto replacements, ReadReplacementsAfter(*view.state(), table, 0));
  for (const proto::Replacement& replacement : replacements) {
    for (const proto::FileName& file : replacement.replaced()) {
      VARVE_RETURN_IF_ERROR(
          add(erased->directories.Resolve(table, file.path(), file.is_relative()).value_or("")));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ErasedTable> ErasedTable::Find(const ReadView& latest, std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const auto dropped, ReadDroppedTables(latest));
  VARVE_ASSIGN_OR_RETURN(const TableName named, ResolveName(latest, name, dropped));
  ErasedTable erased{.name = PathText(named.path), .tables = {named}};
  for (const auto& [id, last] : dropped) {
    if (id != named.id && last.schema_id == named.schema_id &&
        EqualsIgnoreCase(last.name, named.name)) {
      erased.tables.emplace_back(named).id = id;
    }
  }
  VARVE_ASSIGN_OR_RETURN(erased.directories, TableDirectories::Load(latest.state()));
  const auto& folder_of = erased.directories.directories();
  for (const TableName& table : erased.tables) {
    if (folder_of.contains(table.id)) erased.folders.insert(folder_of.at(table.id));
  }
  for (const auto& [id, folder] : folder_of) {
    if (!erased.folders.contains(folder) && LiesInAny(erased.folders, folder)) {
      erased.inner_folders.insert(folder);
    }
  }
  for (const TableName& table : erased.tables) {
    VARVE_RETURN_IF_ERROR(AddPathsElsewhere(latest, table.id, &erased));
  }
  return erased;
}

bool ErasedTable::Owns(std::string_view path) const {
  return (LiesInAny(folders, path) && !LiesInAny(inner_folders, path)) ||
         paths_elsewhere.contains(ToAbsl(path));
}

}  // namespace varve::admin
