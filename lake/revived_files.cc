#include "lake/revived_files.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <map>
#include <sstream>
#include <string_view>
#include <system_error>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/cord.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/definitions.h"
#include "lake/flushed_deletes.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr absl::string_view kNeededCutPayload = "varve/needed-cut";

using FileKey = std::pair<RelationId, int64_t>;

// The files of one table that begin at or before the snapshot, while its replacements are undone.
class TableRevival {
 public:
  TableRevival(const FileRevival* context, int64_t table) : context_(*context), table_(table) {}

  absl::Status Run(RevivedFiles* result) {
    VARVE_RETURN_IF_ERROR(ReadStoredFiles());
    if (FurthestFile() == nullptr) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(
        std::vector<proto::Replacement> replacements,
        ReadReplacementsAfter(*context_.latest().state(), table_, context_.snapshot()));
    // A cut names a stored file, so it is undone before the commit that wrote that file.
    std::erase_if(replacements, [&](const proto::Replacement& replacement) {
      return replacement.is_cut() && replacement.last_snapshot() != context_.snapshot();
    });
    std::ranges::stable_sort(replacements, {}, &proto::Replacement::is_cut);
    for (size_t i = replacements.size(); i > 0 && FurthestFile() != nullptr; --i) {
      VARVE_RETURN_IF_ERROR(TryUndo(replacements[i - 1]));
    }
    if (const File* const file = FurthestFile()) {
      if (!result->obstacle.has_value() || result->obstacle->last < file->last) {
        result->obstacle = {
            .path = file->path, .name = file->name, .last = file->last, .table = table_};
      }
    } else {
      MoveTo(result);
    }
    return absl::OkStatus();
  }

 private:
  struct File {
    std::string path;  // the full path
    std::string name;  // the path in its row
    int64_t data_file = 0;
    bool is_partial = false;  // it has a partial_max
    SnapshotId last = 0;      // no later snapshot has rows or deletes in it
    std::optional<Row> revived;
  };
  using Files = std::map<FileKey, File>;

  std::string PathOf(std::string_view path, bool is_relative) const {
    return context_.directories().Resolve(table_, path, is_relative).value_or(std::string(path));
  }

  // Requires: the data file of a delete file is in `files` or in `files_`, if it is anywhere.
  absl::Status AddFile(const RelationSchema& relation, Row row, bool is_revived, Files* files) {
    const auto number = [&](std::string_view column) { return IdOf(relation, row, column); };
    const auto begin = static_cast<SnapshotId>(*number("begin_snapshot"));
    if (begin > context_.snapshot()) return absl::OkStatus();
    const int64_t id = row[*relation.unique_column].int64_value();
    const std::optional<int64_t> partial_max = number("partial_max");
    File file{.path = PathOf(TextOf(relation, row, "path"), IsRelative(relation, row)),
              .name = TextOf(relation, row, "path"),
              .data_file = number("data_file_id").value_or(-1),
              .is_partial = partial_max.has_value(),
              .last = static_cast<SnapshotId>(std::max<int64_t>(partial_max.value_or(0), 0))};
    const auto has_partial_data_file = [&](const Files& among) {
      const auto found = among.find({kDataFile, file.data_file});
      return found != among.end() && found->second.is_partial;
    };
    if (relation.id == kDeleteFile && !file.is_partial &&
        (has_partial_data_file(*files) || has_partial_data_file(files_))) {
      const FlushedDeletes flushed{.id = id,
                                   .table_id = table_,
                                   .begin = begin,
                                   .count = number("delete_count").value_or(0)};
      VARVE_ASSIGN_OR_RETURN(file.last,
                             LastFlushedDelete(context_.latest(), flushed, context_.snapshot()));
    }
    // What has ended by then is only read in the past, where clients filter by snapshot.
    if (std::cmp_less_equal(number("end_snapshot").value_or(INT64_MAX), context_.snapshot())) {
      file.last = 0;
    }
    if (is_revived) {
      file.revived = std::move(row);
    } else {
      stored_.insert({relation.id, id});
    }
    files->insert_or_assign({relation.id, id}, std::move(file));
    return absl::OkStatus();
  }

  absl::Status ReadStoredFiles() {
    for (const RelationId id : kFileRelations) {
      const RelationRef relation = context_.latest().relations().FindById(id);
      VARVE_ASSIGN_OR_RETURN(
          RowReader rows,
          RowReader::Open(context_.latest(), relation,
                          {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table_)}}));
      while (rows.valid()) {
        Row row = rows.Copy();
        named_.insert(PathOf(TextOf(*relation, row, "path"), IsRelative(*relation, row)));
        VARVE_RETURN_IF_ERROR(AddFile(*relation, std::move(row), /*is_revived=*/false, &files_));
        VARVE_RETURN_IF_ERROR(rows.Next());
      }
    }
    return absl::OkStatus();
  }

  // Of those that span the snapshot; null: there is none.
  const File* FurthestFile() const {
    const File* furthest = nullptr;
    for (const auto& [key, file] : files_) {
      if (file.last > (furthest == nullptr ? context_.snapshot() : furthest->last))
        furthest = &file;
    }
    return furthest;
  }

  // One that spans the snapshot is withdrawn in its turn, and need not exist.
  absl::StatusOr<bool> IsAnyGone(const Files& revived) const {
    std::vector<std::string> paths;
    for (const auto& [key, file] : revived) {
      if (file.last > context_.snapshot()) continue;
      if (context_.FindQueued(file.path) == nullptr && !named_.contains(file.path)) return true;
      paths.push_back(file.path);
    }
    VARVE_ASSIGN_OR_RETURN(
        const FileSearch search,
        FileGate::FindMissing(context_.catalog(), context_.latest(), std::move(paths)));
    return !search.missing.empty();
  }

  // The replacing files that matter at the snapshot. Empty unless all of them are there.
  std::set<FileKey> FindReplacing(const proto::Replacement& replacement) const {
    std::set<FileKey> keys;
    for (const proto::FileName& name : replacement.replacing()) {
      if (name.begin() > context_.snapshot()) continue;
      const auto file = files_.find({name.relation(), name.id()});
      if (file == files_.end() || file->second.path != PathOf(name.path(), name.is_relative())) {
        return {};
      }
      keys.insert(file->first);
    }
    return keys;
  }

  absl::Status TryUndo(const proto::Replacement& replacement) {
    const std::set<FileKey> replacing = FindReplacing(replacement);
    if (replacing.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const proto::ErasedRows erased,
                           ReadErasedRows(*context_.latest().state(), replacement));
    VARVE_ASSIGN_OR_RETURN(std::vector<RowsOfRelation> relations,
                           DecodeErasedRows(context_.latest().relations(), erased));
    Files revived;
    std::vector<RowsOfRelation> others;
    for (RowsOfRelation& rows : relations) {
      const RelationSchema& relation = *rows.relation;
      if (relation.id != kDataFile && relation.id != kDeleteFile) {
        others.push_back(std::move(rows));
        continue;
      }
      for (Row& row : rows.rows) {
        VARVE_RETURN_IF_ERROR(AddFile(relation, std::move(row), /*is_revived=*/true, &revived));
      }
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_incomplete, IsAnyGone(revived));
    if (is_incomplete) return absl::OkStatus();
    std::erase_if(files_, [&](const auto& entry) {
      return replacing.contains(entry.first) ||
             replacing.contains({kDataFile, entry.second.data_file});
    });
    files_.merge(revived);
    std::ranges::move(others, std::back_inserter(others_));
    return absl::OkStatus();
  }

  // The column that names the data file which the relation's rows belong to, if any.
  static std::optional<size_t> DataFileColumn(const RelationSchema& relation) {
    if (!relation.dynamic) return relation.columns.Find("data_file_id");
    const std::optional<InlinedName> name = ParseInlinedName(relation.name);
    return name.has_value() && name->has_deletes() ? relation.columns.Find("file_id")
                                                   : std::nullopt;
  }

  void MoveTo(RevivedFiles* result) {
    for (const FileKey& key : stored_) {
      const auto file = files_.find(key);
      if (file == files_.end() || file->second.revived.has_value()) result->withdrawn.insert(key);
    }
    for (const RelationId id : kFileRelations) {
      RowsOfRelation rows{.relation = context_.latest().relations().FindById(id)};
      for (auto& [key, file] : files_) {
        if (key.first != id || !file.revived.has_value()) continue;
        rows.rows.push_back(*std::move(file.revived));
        using enum ReturningFile::Record;
        result->files.push_back(
            {file.path, context_.FindQueued(file.path) == nullptr ? kNamed : kQueued});
      }
      result->rows.push_back(std::move(rows));
    }
    for (RowsOfRelation& rows : others_) {
      if (const std::optional<size_t> column = DataFileColumn(*rows.relation)) {
        std::erase_if(rows.rows, [&](const Row& row) {
          return row[*column].is_null() ||
                 !files_.contains({kDataFile, row[*column].int64_value()});
        });
      }
      result->rows.push_back(std::move(rows));
    }
  }

  const FileRevival& context_;
  const int64_t table_;
  Files files_;
  std::vector<RowsOfRelation> others_;      // the revived rows that are no files
  std::set<FileKey> stored_;                // the files that `files_` began with
  absl::flat_hash_set<std::string> named_;  // by any stored row
};

// Only a table with a partial_max can have a file that spans the snapshot.
absl::StatusOr<std::set<int64_t>> TablesWithPartialFiles(const ReadView& latest,
                                                         SnapshotId snapshot) {
  std::set<int64_t> tables;
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(ForEachRow(latest, relation, {"table_id", "partial_max"},
                                     {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                       if (row.begin() <= snapshot && !row.IsNull(1)) {
                                         tables.insert(row.Int(0));
                                       }
                                     }));
  }
  return tables;
}

}  // namespace

absl::StatusOr<FileRevival> FileRevival::Open(const Catalog* catalog, const ReadView* latest,
                                              SnapshotId snapshot) {
  assert(latest->is_current() && snapshot <= latest->last_snapshot());
  FileRevival revival(catalog, latest, snapshot);
  VARVE_ASSIGN_OR_RETURN(revival.directories_, TableDirectories::Load(latest->state()));
  VARVE_ASSIGN_OR_RETURN(std::vector<QueuedFile> queue,
                         ReadDeletionQueue(*latest->state(), revival.directories_));
  for (QueuedFile& file : queue) {
    revival.queued_[std::move(file.path)].push_back(file.id);
    if (file.id.has_value()) revival.queued_ids_.insert(*file.id);
  }
  return revival;
}

absl::Status FileRevival::AddTable(int64_t table, RevivedFiles* result) const {
  return TableRevival(this, table).Run(result);
}

const std::vector<std::optional<int64_t>>* FileRevival::FindQueued(const std::string& path) const {
  const auto found = queued_.find(path);
  return found == queued_.end() ? nullptr : &found->second;
}

absl::StatusOr<RevivedFiles> ReviveFiles(const Catalog& catalog, const ReadView& latest,
                                         SnapshotId snapshot) {
  RevivedFiles result;
  if (snapshot == latest.last_snapshot()) return result;
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> tables, TablesWithPartialFiles(latest, snapshot));
  if (tables.empty()) return result;
  VARVE_ASSIGN_OR_RETURN(const FileRevival revival, FileRevival::Open(&catalog, &latest, snapshot));
  for (const int64_t table : tables) VARVE_RETURN_IF_ERROR(revival.AddTable(table, &result));
  return result;
}

absl::Status WithNeededCut(absl::Status refusal, const NeededCut& cut) {
  refusal.SetPayload(kNeededCutPayload, absl::Cord(ToAbsl(StrCat(cut.table, " ", cut.snapshot))));
  return refusal;
}

std::optional<NeededCut> NeededCutOf(const absl::Status& refusal) {
  const auto payload = refusal.GetPayload(kNeededCutPayload);
  if (!payload.has_value()) return std::nullopt;
  NeededCut cut;
  std::istringstream(std::string(*payload)) >> cut.table >> cut.snapshot;
  return cut;
}

}  // namespace varve
