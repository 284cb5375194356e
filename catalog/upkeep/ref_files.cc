#include "catalog/upkeep/ref_files.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "catalog/ref_state.h"
#include "catalog/restore_guard.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/refs/ref_view.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr std::array kVersionFamilies = {Family::kLive, Family::kEnded};

// Reads stored rows of a file relation or of the deletion queue.
class RefFileDecoder {
 public:
  explicit RefFileDecoder(RelationRef relation)
      : relation_(std::move(relation)),
        columns_(ColumnsOf(*relation_)),
        decoder_(relation_, columns_) {}

  // Appends the file, unless its path cannot be resolved.
  absl::Status Append(Family family, std::string_view key, std::string_view value,
                      const TableDirectories& directories, RefFile file,
                      std::vector<RefFile>* files) {
    StoredVersion row;
    if (!(family == Family::kLive ? ParseLive(key, value, &row) : ParseEnded(key, value, &row))) {
      return MalformedPair(*relation_, key);
    }
    std::array<Datum, 6> values;
    const auto& [id, path, is_relative, table, bytes, mapping] = values;
    const bool is_queue = relation_->id == kFilesScheduledForDeletion;
    VARVE_RETURN_IF_ERROR(decoder_.Decode(row.handle, row.begin, row.end, row.payload, &scratch_,
                                          std::span(values).first(columns_.size())));
    if (path.is_null()) return absl::OkStatus();
    const bool relative = is_relative.is_null() || is_relative.bool_value();
    std::optional<std::string> whole =
        is_queue ? directories.FromScheduled(path.bytes(), relative)
                 : directories.Resolve(NumberOf(table), path.bytes(), relative);
    if (!whole.has_value()) return absl::OkStatus();
    file.id = NumberOf(id);
    file.path = *std::move(whole);
    file.bytes = NumberOf(bytes).value_or(0);
    // The queue has no mapping. A table that moves here brings the full paths of its files.
    file.is_foreign = is_queue ? !IsClientFile(file.path) : !mapping.is_null() || !relative;
    files->push_back(std::move(file));
    return absl::OkStatus();
  }

 private:
  static std::optional<int64_t> NumberOf(const Datum& value) {
    return value.is_null() ? std::nullopt : std::optional(value.int64_value());
  }

  static std::vector<size_t> ColumnsOf(const RelationSchema& relation) {
    const auto column = [&](std::string_view name) { return *relation.columns.Find(name); };
    if (relation.id == kFilesScheduledForDeletion) {
      return {column("data_file_id"), column("path"), column("path_is_relative")};
    }
    std::vector<size_t> columns = {*relation.unique_column, column("path"),
                                   column("path_is_relative"), column("table_id"),
                                   column("file_size_bytes")};
    if (relation.id == kDataFile) columns.push_back(column("mapping_id"));
    return columns;
  }

  const RelationRef relation_;
  const std::vector<size_t> columns_;
  const RowDecoder decoder_;
  DecodedHandle scratch_;
};

// Loads a ref's directories when its first file needs them: most refs have none.
class RefDirectories {
 public:
  // `read`: ReadRefState or ReadForkState.
  RefDirectories(const CatalogState& main, decltype(&ReadRefState) read)
      : main_(main), read_(read) {
    for (const auto& [name, ref] : *main.refs) refs_.emplace(ref->fork, ref.get());
  }

  // The oldest ref with this base.
  Csn ForkWithBase(Csn base) const {
    return std::ranges::find(refs_, base, [](const auto& entry) { return entry.second->base; })
        ->first;
  }

  absl::StatusOr<const TableDirectories*> Of(Csn fork) {
    if (!loaded_.contains(fork)) {
      VARVE_ASSIGN_OR_RETURN(auto state, read_(main_, *refs_.at(fork)));
      VARVE_ASSIGN_OR_RETURN(loaded_[fork], TableDirectories::Load(std::move(state)));
    }
    return &loaded_.at(fork);
  }

 private:
  const CatalogState& main_;
  decltype(&ReadRefState) const read_;
  std::map<Csn, const Ref*> refs_;
  std::map<Csn, TableDirectories> loaded_;
};

absl::Status AppendOwnRows(const CatalogState& main, Csn fork, RelationId relation, Family family,
                           RefDirectories* directories, std::vector<RefFile>* files) {
  RefFileDecoder decoder(main.directory->FindById(relation));
  const size_t prefix = OwnKey(fork, family, "").size();
  return ForEachWithPrefix(
      main, Family::kDefault, OwnKey(fork, family, RelationPrefix(relation)),
      [&](std::string_view key, std::string_view stored) -> absl::StatusOr<bool> {
        const std::optional<std::string_view> value = DecodeOwnValue(stored);
        if (!value.has_value()) return true;
        VARVE_ASSIGN_OR_RETURN(const TableDirectories* const known, directories->Of(fork));
        VARVE_RETURN_IF_ERROR(
            decoder.Append(family, key.substr(prefix), *value, *known, {.fork = fork}, files));
        return true;
      });
}

// Also the files of main whose rows the ref has ended or scheduled.
absl::Status AppendWrittenFiles(const CatalogState& main, Csn fork, RefDirectories* directories,
                                std::vector<RefFile>* files) {
  for (const RelationId relation : {kDataFile, kDeleteFile, kFilesScheduledForDeletion}) {
    for (const Family family : kVersionFamilies) {
      VARVE_RETURN_IF_ERROR(AppendOwnRows(main, fork, relation, family, directories, files));
    }
  }
  return absl::OkStatus();
}

absl::Status AppendKeptRows(const CatalogState& main, RelationId relation, Family family,
                            RefDirectories* directories, std::vector<RefFile>* files) {
  const std::vector<Csn> bases = BasesOf(*main.refs);
  RefFileDecoder decoder(main.directory->FindById(relation));
  return ForEachWithPrefix(
      main, Family::kDefault, KeptKey(family, RelationPrefix(relation)),
      [&](std::string_view key, std::string_view stored) -> absl::StatusOr<bool> {
        VARVE_ASSIGN_OR_RETURN(const KeptValues kept, KeptValues::ParsePair(key, stored));
        for (size_t i = 0; i < kept.values().size(); ++i) {
          const std::optional<Csn> base = kept.FirstForkOf(i, bases);
          const std::optional<std::string_view>& value = kept.values()[i].value;
          if (!base.has_value() || !value.has_value()) continue;
          const Csn fork = directories->ForkWithBase(*base);
          VARVE_ASSIGN_OR_RETURN(const TableDirectories* const known, directories->Of(fork));
          VARVE_RETURN_IF_ERROR(
              decoder.Append(family, kept.key(), *value, *known, {.fork = fork}, files));
        }
        return true;
      });
}

// A restore registers old files again under new ids.
absl::Status RemoveFilesOf(const std::shared_ptr<const CatalogState>& state,
                           std::vector<RefFile>* files) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(state));
  absl::flat_hash_set<std::string> unknown;
  for (const RefFile& file : *files) unknown.insert(file.path);
  const ReadView view(state, state->last_snapshot);
  VARVE_RETURN_IF_ERROR(
      ForEachFileRow(view, directories, [&](const RowReader& /*row*/, const std::string& path) {
        unknown.erase(path);
        return absl::OkStatus();
      }));
  std::erase_if(*files, [&](const RefFile& file) { return !unknown.contains(file.path); });
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<RefFile>> OwnFilesOf(const CatalogState& main, const Ref& ref) {
  RefDirectories directories(main, ReadRefState);
  std::vector<RefFile> files;
  VARVE_RETURN_IF_ERROR(AppendWrittenFiles(main, ref.fork, &directories, &files));
  std::vector<RefFile> of_relatives;
  for (const auto& [name, other] : *main.refs) {
    if (other->family != ref.family || other->fork == ref.fork) continue;
    VARVE_RETURN_IF_ERROR(AppendWrittenFiles(main, other->fork, &directories, &of_relatives));
  }
  absl::flat_hash_set<std::string> shared;
  for (RefFile& file : of_relatives) shared.insert(std::move(file.path));
  std::erase_if(files, [&](const RefFile& file) { return shared.contains(file.path); });
  if (files.empty()) return files;
  // A file's id tells whether main had it at the fork.
  VARVE_ASSIGN_OR_RETURN(const auto fork, ReadForkState(main, ref));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters, ReadCounters(fork, fork->last_snapshot));
  std::erase_if(files, [&](const RefFile& file) {
    return file.id < counters.next_file_id || file.is_foreign;
  });
  VARVE_ASSIGN_OR_RETURN(const bool has_restored,
                         HasRestored(ViewOfRef(main, {.fork = ref.fork, .base = ref.base})));
  if (has_restored) VARVE_RETURN_IF_ERROR(RemoveFilesOf(fork, &files));
  // Main may have them from the merge of another branch.
  if ((!ref.merge_obstacle.empty() || ref.has_other_base()) && !files.empty()) {
    VARVE_RETURN_IF_ERROR(RemoveFilesOf(std::make_shared<const CatalogState>(main), &files));
  }
  return files;
}

absl::StatusOr<bool> HasAddedFiles(const CatalogState& main, const Ref& ref) {
  RefDirectories directories(main, ReadRefState);
  std::vector<RefFile> files;
  VARVE_RETURN_IF_ERROR(AppendWrittenFiles(main, ref.fork, &directories, &files));
  return std::ranges::any_of(files, &RefFile::is_foreign);
}

absl::StatusOr<std::vector<RefFile>> FilesOfRefs(const CatalogState& main) {
  std::vector<RefFile> files;
  if (main.refs->empty()) return files;
  RefDirectories directories(main, ReadRefState);
  for (const auto& [name, ref] : *main.refs) {
    VARVE_RETURN_IF_ERROR(AppendWrittenFiles(main, ref->fork, &directories, &files));
  }
  // Several refs share a kept row, and the first may be a tag from before its table.
  RefDirectories of_forks(main, ReadForkState);
  for (const RelationId relation : kFileRelations) {
    for (const Family family : kVersionFamilies) {
      VARVE_RETURN_IF_ERROR(AppendKeptRows(main, relation, family, &of_forks, &files));
    }
  }
  return files;
}

}  // namespace varve
