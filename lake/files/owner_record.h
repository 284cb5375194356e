// The file `_varve_owner` of a data path, which names one catalog for each lake that lies there.
// It is a JSON array of records:
//
//   {"id": of its lineage, "lake": the UUID of its first schema, and for a clone "/" and its own,
//    "home": its path or URL, for people, "time": microseconds since 1970,
//    "adopted": whether it has taken the lake from another}
//
// `_varve_owner.copies` has the same form, and names the lakes' other catalogs: copies and former
// owners. Copies never write the first file, so they undo no adoption.
//
// `_varve_owner.clones` has that form too, and lists the owner's tags that keep files for clones:
// "id" is the tag's name, and "time" is when it was created. A backup from before a clone lacks its
// tag, and learns of the clone only from this file.
//
// A record stays when a new catalog takes its home, because the old one may only have moved, or
// have a backup. An adoption by the new one removes it.
//
// Thread-safety: one thread. Ownership: keeps its connections.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/read_view.h"
#include "catalog/retention.pb.h"
#include "objects/data_folder.h"

namespace varve {

inline constexpr std::string_view kOwnerRecordName = "_varve_owner";
// Begins the name of the tag that keeps the files of a clone.
inline constexpr std::string_view kCloneTagPrefix = "clone/";

struct OwnerRecord {
  std::string id;
  std::string lake;
  std::string home;
  int64_t time = 0;
  bool adopted = false;
};

absl::StatusOr<std::string> DataPathOfView(const ReadView& view);
// The `home` that a record gives this catalog.
std::string LocationOfCatalog(const Catalog& main);

// Whether the record names the place where `catalog`, or its main, is.
bool IsAtHomeOf(const OwnerRecord& record, const Catalog& catalog);

// What a catalog finds in the file.
struct FoundRecords {
  std::optional<OwnerRecord> own;   // of its lake
  std::vector<OwnerRecord> others;  // of other lakes with the same data path, and their copies
  std::vector<OwnerRecord> copies;  // the other catalogs of its lake, but for the owner
};

class OwnerRecordFile {
 public:
  // The file in `folder`, for the lake that `view` shows. Sends no request.
  static absl::StatusOr<OwnerRecordFile> In(std::string_view folder, const ReadView& view,
                                            const proto::Lineage& lineage);

  // DataLoss: it is not one that this release understands.
  absl::StatusOr<FoundRecords> Read() const;
  // Keeps the records of other lakes. AlreadyExists: another catalog has been the first to claim.
  absl::Status Write(const Catalog& main, bool adopts) const;
  // Writes only what is new.
  absl::Status NoteCopy(const Catalog& main) const;
  // Makes the lake's list of clones equal to the tags of `main`, whose record is `owner`.
  absl::Status NoteClones(const Catalog& main, const OwnerRecord& owner) const;
  // `owner` is the lake's record, unless that is missing or malformed.
  // FailedPrecondition: the lake has a listed clone whose tag `main` lacks.
  absl::Status CheckKnowsClones(const Catalog& main, const std::optional<OwnerRecord>& owner) const;

 private:
  OwnerRecordFile() = default;

  std::unique_ptr<DataFolder> folder_;
  std::string path_;
  std::string lake_;
  proto::Lineage lineage_;
};

absl::StatusOr<FoundRecords> ReadOwnerRecords(std::string_view folder, const ReadView& view,
                                              const proto::Lineage& lineage);

}  // namespace varve
