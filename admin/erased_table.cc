#include "admin/erased_table.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/replacements.h"
#include "iceberg/sweep.h"
#include "relations/row_reader.h"

namespace varve::admin {
namespace {

// The dropped tables that `name` has meant at some snapshot, with their names then; the newest
// first.
absl::StatusOr<std::vector<TableName>> FindDroppedTables(const ReadView& view,
                                                         std::string_view name) {
  const std::string text = AsciiStrToLower(name);
  std::set<int64_t> live;
  std::set<std::pair<SnapshotId, int64_t>, std::greater<>> versions;  // begin and table
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_id", "table_name"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     if (IsCurrent(row.end())) live.insert(row.Int(0));
                                     if (text.ends_with(AsciiStrToLower(row.Text(1))) ||
                                         text.ends_with('"')) {
                                       versions.emplace(row.begin(), row.Int(0));
                                     }
                                   }));
  std::vector<TableName> tables;
  for (const auto& [begin, id] : versions) {
    if (live.contains(id)) continue;
    VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(ReadView(view.state(), begin)));
    absl::StatusOr<TableName> table = names->FindTable(name);
    if (table.ok() && table->id == id && std::ranges::count(tables, id, &TableName::id) == 0) {
      tables.push_back(*std::move(table));
    }
  }
  return tables;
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

absl::Status AddRecord(const std::string& text, ErasedTable* erased) {
  const auto record = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  const auto add = [&](const char* field, auto& paths) {
    if (!record.contains(field)) return false;
    for (const nlohmann::json& path : record[field]) {
      if (!path.is_string()) return false;
      paths.insert(path.get<std::string>());
    }
    return true;
  };
  return add("folders", erased->folders) && add("derived_folders", erased->derived_folders) &&
                 add("paths", erased->paths_elsewhere)
             ? absl::OkStatus()
             : absl::DataLossError(
                   StrCat("the record of the erasure of ", erased->name, " cannot be read"));
}

}  // namespace

absl::StatusOr<ErasedTable> ErasedTable::Find(const ReadView& latest, std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(latest));
  absl::StatusOr<TableName> named = names->FindTable(name);
  if (named.ok() || absl::IsNotFound(named.status())) {
    VARVE_ASSIGN_OR_RETURN(const auto dropped, FindDroppedTables(latest, name));
    if (!named.ok() && !dropped.empty()) named = dropped.front();
    for (const TableName& other : dropped) {
      if (EqualsIgnoreCase(other.schema, named->schema)) continue;
      return absl::InvalidArgumentError(StrCat("'", name, "' is ambiguous: name ",
                                               PathText(named->path), " or the dropped table ",
                                               PathText(other.path)));
    }
  }
  ErasedTable erased{.name = named.ok() ? PathText(named->path) : std::string(name),
                     .record_key = StrCat("erasure/", AsciiStrToLower(name))};
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> record,
                         latest.state()->GetDefault(erased.record_key));
  if (named.ok()) {
    erased.tables = {*named};
    VARVE_ASSIGN_OR_RETURN(const auto predecessors, FindDroppedTables(latest, erased.name));
    std::ranges::copy_if(predecessors, std::back_inserter(erased.tables),
                         [&](const TableName& table) { return table.id != named->id; });
  } else if (!absl::IsNotFound(named.status()) || !record.has_value()) {
    return named.status();
  }
  if (record.has_value()) VARVE_RETURN_IF_ERROR(AddRecord(*record, &erased));
  VARVE_ASSIGN_OR_RETURN(erased.directories, TableDirectories::Load(latest.state()));
  const auto& folder_of = erased.directories.directories();
  for (const TableName& table : erased.tables) {
    if (folder_of.contains(table.id)) erased.folders.insert(folder_of.at(table.id));
    erased.derived_folders.insert(iceberg::DerivedFolderOf(erased.directories, table.id));
  }
  // They may be a predecessor's. While there are refs, the erasure has to be repeated anyway.
  if (latest.state()->refs->empty()) {
    VARVE_ASSIGN_OR_RETURN(std::set<std::string> others, iceberg::FindDerivedFoldersWithoutTable(
                                                             *latest.state(), erased.directories));
    erased.derived_folders.merge(others);
  }
  for (const auto& [id, folder] : folder_of) {
    if (erased.folders.contains(folder)) continue;
    erased.other_folders.insert(folder);
    if (LiesInAny(erased.folders, folder)) erased.inner_folders.insert(folder);
  }
  for (const TableName& table : erased.tables) {
    VARVE_RETURN_IF_ERROR(AddPathsElsewhere(latest, table.id, &erased));
  }
  return erased;
}

void ErasedTable::WriteRecord(Commit* commit) const {
  const nlohmann::json record = {
      {"folders", folders},
      {"derived_folders", derived_folders},
      {"paths", std::set(paths_elsewhere.begin(), paths_elsewhere.end())}};
  commit->PutDefault(record_key,
                     record.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void ErasedTable::DeleteRecord(Commit* commit) const {
  commit->PutDefault(record_key, std::nullopt);
}

bool ErasedTable::Owns(std::string_view path) const {
  return (LiesInAny(folders, path) && !LiesInAny(inner_folders, path)) ||
         paths_elsewhere.contains(ToAbsl(path));
}

bool ErasedTable::MayHaveOwned(std::string_view path) const {
  return !Owns(path) && !LiesInAny(other_folders, path);
}

}  // namespace varve::admin
