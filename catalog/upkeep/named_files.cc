#include "catalog/upkeep/named_files.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/change_feed.h"
#include "catalog/file_search.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/ref_files.h"

namespace varve {
namespace {

uint64_t HashOf(std::string_view path) {
  return std::hash<std::string_view>()(path);
}

std::optional<int64_t> IntAt(const ColumnVector& column, size_t row) {
  return column.is_null(row) ? std::nullopt : std::optional<int64_t>(column.int64s()[row]);
}

bool BoolAt(const ColumnVector& column, size_t row, bool if_null) {
  return column.is_null(row) ? if_null : column.bools()[row] != 0;
}

// The columns of data_file or delete_file that PathsInUse looks at.
std::vector<size_t> FileColumns(const RelationSchema& relation) {
  return {*relation.unique_column, *relation.columns.Find("table_id"),
          *relation.columns.Find("path"), *relation.columns.Find("path_is_relative")};
}

// False: no row of the table names one of the full paths.
absl::StatusOr<bool> MayNameAny(const RowTransaction& rows, const RelationSchema& relation,
                                int64_t table, const TableDirectories& directories,
                                const absl::flat_hash_set<std::string>& paths) {
  const std::string folder = directories.Resolve(table, "", /*is_relative=*/true).value_or("");
  std::vector<Datum> spellings;
  for (const std::string_view path : paths) {
    spellings.push_back(Datum::Bytes(path));
    if (path.starts_with(folder)) spellings.push_back(Datum::Bytes(path.substr(folder.size())));
  }
  const Term is_spelling{
      .column = *relation.columns.Find("path"), .op = Comparison::kIn, .constants = Row(spellings)};
  bool is_found = false;
  VARVE_RETURN_IF_ERROR(ForEachMatchingFile(CommitView(&rows), relation.id, table, is_spelling,
                                            [&](const VisitedRow& /*row*/) {
                                              is_found = true;
                                              return absl::OkStatus();
                                            }));
  return is_found;
}

}  // namespace

absl::Status ForEachNamedFile(const ReadView& view, const TableDirectories& directories,
                              absl::FunctionRef<void(std::string_view path, NamedBy by)> visit) {
  PathAliases aliases(directories.data_path());
  const auto visit_spellings = [&](std::string_view path, NamedBy by) {
    visit(path, by);
    if (const std::optional<std::string> plain = aliases.Respell(path)) visit(*plain, by);
  };
  VARVE_ASSIGN_OR_RETURN(const std::vector<RefFile> of_refs, FilesOfRefs(*view.state()));
  for (const RefFile& file : of_refs) visit_spellings(file.path, NamedBy::kRef);
  return ForEachFileRow(view, directories, [&](const RowReader& /*row*/, std::string_view path) {
    visit_spellings(path, NamedBy::kRow);
    return absl::OkStatus();
  });
}

absl::Status ForEachKnownFile(const ReadView& view,
                              absl::FunctionRef<void(std::string_view)> visit) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(const auto queue, ReadDeletionQueue(*view.state(), directories));
  for (const QueuedFile& file : queue) visit(file.path);
  return ForEachNamedFile(view, directories,
                          [&](std::string_view path, NamedBy /*by*/) { visit(path); });
}

absl::StatusOr<std::vector<std::string>> FindOrphans(
    const ReadView& view, std::span<const std::string> stored,
    absl::FunctionRef<bool(std::string_view path)> is_deletable) {
  // By file name where that is unique: a row may spell the folder in another way.
  const auto key_of = [](std::string_view path) {
    return ToAbsl(IsClientFile(path) ? FileNameOf(path) : WithoutFileScheme(path));
  };
  absl::flat_hash_set<std::string> unknown;
  for (const std::string& path : stored) {
    if (is_deletable(path)) unknown.emplace(key_of(path));
  }
  VARVE_RETURN_IF_ERROR(
      ForEachKnownFile(view, [&](std::string_view path) { unknown.erase(key_of(path)); }));
  std::vector<std::string> orphans;
  std::ranges::copy_if(stored, std::back_inserter(orphans),
                       [&](const std::string& path) { return unknown.contains(key_of(path)); });
  return orphans;
}

absl::Status RemoveNamedFiles(const RowTransaction& rows, const TableDirectories& directories,
                              const NameSearch& search, absl::flat_hash_set<std::string>* paths) {
  std::vector<std::vector<Datum>> prefixes;
  for (const int64_t table : search.tables) prefixes.push_back({Datum::Int64(table)});
  if (search.reads_other_tables) prefixes.emplace_back();
  const bool reports = search.on_found != nullptr;
  for (const std::vector<Datum>& prefix : prefixes) {
    for (const RelationId id : kFileRelations) {
      const RelationRef relation = rows.directory()->FindById(id);
      if (paths->empty() || relation->absent || (id == kDataFile && !search.reads_data_files))
        continue;
      if (!prefix.empty()) {
        VARVE_ASSIGN_OR_RETURN(
            const bool may_name,
            MayNameAny(rows, *relation, prefix.front().int64_value(), directories, *paths));
        if (!may_name) continue;
      }
      VARVE_RETURN_IF_ERROR(ForEachFileRow(
          rows, relation, directories, {.key_prefix = prefix, .with_handles = reports},
          [&](const RowReader& row, const std::string& path) {
            const bool is_found = row.begin() < row.end() && paths->erase(path) > 0;
            return is_found && reports ? search.on_found(relation, row) : absl::OkStatus();
          }));
    }
  }
  return absl::OkStatus();
}

FileRowReader::FileRowReader(const RelationRef& relation)
    : decoder_(relation, FileColumns(*relation)) {}

absl::StatusOr<FileRowReader::File> FileRowReader::Read(const ReclaimableRow& row) {
  Datum values[4];
  VARVE_RETURN_IF_ERROR(
      decoder_.Decode(row.handle, row.begin, row.end, row.payload, &scratch_, values));
  File file;
  file.id = values[0].is_null() ? 0 : values[0].int64_value();
  if (!values[1].is_null()) {
    file.table_id = values[1].int64_value();
  }
  file.path = values[2].is_null() ? std::string_view() : values[2].bytes();
  file.is_relative = values[3].is_null() || values[3].bool_value();
  return file;
}

absl::StatusOr<PathsInUse> PathsInUse::Find(const std::shared_ptr<const CatalogState>& state,
                                            const RetainedSnapshots& retained) {
  PathsInUse paths;
  paths.csn_ = state->csn;
  VARVE_ASSIGN_OR_RETURN(paths.directories_, TableDirectories::Load(state));
  VARVE_RETURN_IF_ERROR(paths.CollectReclaimable(state, retained));
  const ReadView view(state, state->last_snapshot);
  if (paths.hashes_.empty()) return paths;
  VARVE_RETURN_IF_ERROR(
      ForEachFileRow(view, paths.directories_, [&](const RowReader& row, std::string path) {
        if (row.IsNull(0) || !paths.ids_.contains(row.Int(0))) paths.Note(std::move(path));
        return absl::OkStatus();
      }));
  return paths;
}

absl::Status PathsInUse::CollectReclaimable(const std::shared_ptr<const CatalogState>& state,
                                            const RetainedSnapshots& retained) {
  FileRowReader data_files(state->directory->FindById(kDataFile));
  FileRowReader delete_files(state->directory->FindById(kDeleteFile));
  return ForEachReclaimable(
      {.state = state, .sets = {&retained, 1}, .only_files = true},
      [&](const ReclaimableRow& row) -> absl::Status {
        FileRowReader& reader = row.relation->id == kDataFile ? data_files : delete_files;
        VARVE_ASSIGN_OR_RETURN(const FileRowReader::File file, reader.Read(row));
        ids_.insert(file.id);
        const std::optional<std::string> path =
            directories_.Resolve(file.table_id, file.path, file.is_relative);
        if (!path.has_value()) {
          return absl::OkStatus();
        }
        if (!hashes_.insert(HashOf(*path)).second) {
          repeated_.insert(*path);
        }
        return absl::OkStatus();
      });
}

void PathsInUse::Note(std::string whole_path) {
  if (hashes_.contains(HashOf(whole_path))) in_use_.insert(std::move(whole_path));
}

absl::Status PathsInUse::CatchUp(const std::shared_ptr<const CatalogState>& state) {
  if (state->csn <= csn_ || hashes_.empty()) {
    csn_ = std::max(csn_, state->csn);
    return absl::OkStatus();
  }
  const ReadView view(state, state->last_snapshot);
  bool loaded = false;
  for (const RelationId id : {kDataFile, kDeleteFile}) {
    const RelationRef relation = state->directory->FindById(id);
    VARVE_ASSIGN_OR_RETURN(
        const std::unique_ptr<ChangeReader> changes,
        Changes(view, csn_, state->csn,
                {.relations = {id}, .columns = FileColumns(*relation), .with_ranges = false}));
    ChangeBatch batch;
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const bool more, changes->Next(&batch));
      if (!more) {
        break;
      }
      for (size_t row = 0; row < batch.num_rows(); ++row) {
        if (batch.kinds[row] == FeedKind::kErased || batch.columns.column(2).is_null(row)) {
          continue;
        }
        const std::optional<int64_t> table = IntAt(batch.columns.column(1), row);
        if (!loaded && table.has_value() && !directories_.directories().contains(*table)) {
          VARVE_ASSIGN_OR_RETURN(directories_, TableDirectories::Load(state));
          loaded = true;
        }
        Note(directories_
                 .Resolve(table, batch.columns.column(2).bytes(row),
                          BoolAt(batch.columns.column(3), row, true))
                 .value_or(""));
      }
    }
  }
  csn_ = state->csn;
  return absl::OkStatus();
}

bool PathsInUse::Take(std::string_view whole_path) {
  if (in_use_.contains(whole_path)) {
    return false;
  }
  if (const auto it = repeated_.find(whole_path); it != repeated_.end()) {
    in_use_.insert(*it);
    repeated_.erase(it);
  }
  return true;
}

}  // namespace varve
