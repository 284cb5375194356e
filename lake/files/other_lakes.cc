#include "lake/files/other_lakes.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/lineage.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/lake_storage.h"
#include "lake/files/owner_record.h"
#include "objects/file_probe.h"
#include "objects/object_store.h"
#include "tiers/path_time.h"

namespace varve {
namespace {

// A catalog leaves its own record behind when it is relocated.
bool NamesAnother(const FoundRecords& found, const proto::Lineage& lineage) {
  return !found.others.empty() || (found.own.has_value() && found.own->id != lineage.id());
}

// A copy writes files of its own, although it is not of another lake.
bool HasOtherWriter(const FoundRecords& found, const proto::Lineage& lineage) {
  return NamesAnother(found, lineage) || !found.copies.empty();
}

// Up to the root or the bucket. Each ends with a slash.
void AddFoldersAbove(std::string_view folder, std::set<std::string>* above) {
  const std::optional<ObjectPath> object = SplitObjectPath(folder);
  const size_t root = object.has_value() ? object->bucket_url.size() : 0;
  for (size_t end = folder.find('/', root);
       end != std::string_view::npos && end + 1 < folder.size(); end = folder.find('/', end + 1)) {
    above->emplace(folder.substr(0, end + 1));
  }
}

// As the path is spelled, and without its links and dots.
std::set<std::string> FoldersAbove(std::string_view path) {
  std::set<std::string> above;
  AddFoldersAbove(path, &above);
  if (!SplitObjectPath(path).has_value()) {
    std::error_code error;
    const std::filesystem::path plain = std::filesystem::canonical(path, error);
    if (!error) AddFoldersAbove(plain.string(), &above);
  }
  return above;
}

// By the name alone, which is unique and which no relocation changes.
std::string BorrowedFileKey(std::string_view path) {
  return StrCat("borrowed_file/", FileNameOf(path));
}

absl::Status RefuseOrphanSearch(std::string_view folder) {
  return absl::FailedPreconditionError(
      StrCat("another lake has files in ", folder,
             ", which DuckDB would take for orphans; once every lake in the files ",
             kOwnerRecordName, "* is gone, delete those files there and run 'varve adopt'"));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> FindNestedLakes(const Catalog& catalog,
                                                         const ReadView& view,
                                                         std::span<const std::string> stored) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  std::vector<std::string> nested;
  for (const std::string& path : stored) {
    if (!FileNameOf(path).starts_with(kOwnerRecordName)) continue;
    std::string folder = path.substr(0, path.size() - FileNameOf(path).size());
    if (folder.size() <= data_path.size() + 1 || std::ranges::count(nested, folder) > 0) continue;
    const absl::StatusOr<FoundRecords> found = ReadOwnerRecords(folder, view, lineage);
    if (!found.ok() || HasOtherWriter(*found, lineage)) nested.push_back(std::move(folder));
  }
  return nested;
}

absl::StatusOr<std::optional<std::string>> FindEnclosingLake(const Catalog& catalog,
                                                             const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  for (const std::string& folder : FoldersAbove(data_path)) {
    // The server's rights may end at the data path.
    const absl::StatusOr<FoundRecords> found = ReadOwnerRecords(folder, view, lineage);
    if (absl::IsUnavailable(found.status())) {
      if (lineage.recorded_data_path() == data_path) return found.status();
      break;
    }
    if (found.ok() ? HasOtherWriter(*found, lineage) : absl::IsDataLoss(found.status()))
      return folder;
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<std::string>> FindForeignFile(const Catalog& catalog,
                                                           const ReadView& view,
                                                           std::span<const std::string> orphans) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  if (lineage.relocated() == 0) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  const std::string& former = lineage.relocated_from();
  FileProbe probe;
  for (const std::string& orphan : orphans) {
    if (TimeOfPath(orphan).value_or(0) > lineage.relocated() / 1'000) continue;
    assert(orphan.starts_with(data_path));
    const bool is_of_former_path =
        !former.empty() &&
        (orphan.starts_with(former) ||
         (IsClientFile(orphan) &&
          probe.Exists(StrCat(former, orphan.substr(data_path.size()))).value_or(false)));
    if (!is_of_former_path) return orphan;
  }
  return std::nullopt;
}

std::string ExplainForeignFile(std::string_view path) {
  return StrCat(path, " may be another lake's, from before the relocation of this one; ",
                "run 'varve adopt' if no other lake has files in the data path");
}

void NoteBorrowedFile(std::string_view path, Commit* commit) {
  assert(IsClientFile(path));
  commit->PutDefault(BorrowedFileKey(path), "");
}

absl::StatusOr<FileHolder> HolderOfOtherLakes(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  const auto is_of_another = [=, known = std::make_shared<std::map<std::string, bool>>()](
                                 const std::string& folder) {
    const auto [entry, is_new] = known->try_emplace(folder);
    if (is_new) {
      const absl::StatusOr<FoundRecords> found = ReadOwnerRecords(folder, view, lineage);
      entry->second = found.ok()
                          ? NamesAnother(*found, lineage)
                          : absl::IsUnavailable(found.status()) || absl::IsDataLoss(found.status());
    }
    return entry->second;
  };
  const auto needs = [=,
                      aliases = std::make_shared<PathAliases>(data_path)](const FileInQueue& file) {
    if (!IsClientFile(file.path)) return false;
    if (aliases->AsListed(file.path).starts_with(data_path)) {
      const auto note = view.state()->GetDefault(BorrowedFileKey(file.path));
      if (note.ok() && !note->has_value()) return false;
    }
    return std::ranges::any_of(FoldersAbove(WithoutFileScheme(file.path)), is_of_another);
  };
  return FileHolder{.description = "the lake in whose data path it lies",
                    .release = "delete it by hand once that lake does not need it",
                    .needs = needs};
}

absl::Status CheckIsAloneInDataPath(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  const absl::StatusOr<std::unique_ptr<DataFolder>> folder = OpenLakeFolder(view);
  const absl::StatusOr<std::vector<std::string>> stored =
      folder.ok() ? (*folder)->List() : folder.status();
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  if (absl::IsUnavailable(stored.status())) {
    return lineage.recorded_data_path() == data_path ? stored.status() : absl::OkStatus();
  }
  const FoundRecords found = ReadOwnerRecords(data_path, view, lineage).value_or(FoundRecords());
  if (!found.others.empty()) {
    return RefuseOrphanSearch(data_path);
  }
  VARVE_ASSIGN_OR_RETURN(const auto enclosing, FindEnclosingLake(catalog, view));
  if (enclosing.has_value()) return RefuseOrphanSearch(*enclosing);
  if (!stored.ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto nested, FindNestedLakes(catalog, view, *stored));
  if (!nested.empty()) return RefuseOrphanSearch(nested.front());
  if (lineage.relocated() == 0) return absl::OkStatus();  // without reading every file row
  VARVE_ASSIGN_OR_RETURN(const auto orphans, FindOrphans(view, *stored, MayClientDelete));
  VARVE_ASSIGN_OR_RETURN(const auto foreign, FindForeignFile(catalog, view, orphans));
  return foreign.has_value() ? absl::FailedPreconditionError(ExplainForeignFile(*foreign))
                             : absl::OkStatus();
}

absl::Status CheckHasNoCopy(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(view));
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  const FoundRecords found = ReadOwnerRecords(data_path, view, lineage).value_or(FoundRecords());
  if (found.copies.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(StrCat("the catalog ", found.copies.front().home,
                                              " uses the same files; once it is gone, delete ",
                                              data_path, kOwnerRecordName, ".copies"));
}

}  // namespace varve
