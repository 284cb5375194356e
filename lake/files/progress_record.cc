#include "lake/files/progress_record.h"

#include <cassert>
#include <memory>
#include <string>

#include "absl/strings/numbers.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/files/owner_record.h"
#include "objects/data_bucket.h"
#include "objects/data_folder.h"
#include "objects/object_store.h"
#include "objects/s3_signature.h"

namespace varve {
namespace {

constexpr size_t kDigitsOfHash = 16;
constexpr uint64_t kLongestProgressRecord = 32;

std::string PathOfProgressRecord(std::string_view data_path, const proto::Lineage& lineage) {
  return StrCat(data_path, data_path.ends_with('/') ? "" : "/", kOwnerRecordName, ".",
                Sha256Hex(lineage.id()).substr(0, kDigitsOfHash));
}

}  // namespace

absl::StatusOr<Csn> ReadProgressRecord(std::string_view data_path, const proto::Lineage& lineage) {
  VARVE_ASSIGN_OR_RETURN(const auto folder, DataFolder::Open(data_path, OpenDataBucket));
  const absl::StatusOr<std::string> text =
      folder->ReadRange(PathOfProgressRecord(data_path, lineage), 0, kLongestProgressRecord);
  if (absl::IsUnavailable(text.status())) return text.status();
  Csn csn = 0;
  return text.ok() && absl::SimpleAtoi(*text, &csn) ? csn : 0;
}

absl::Status WriteProgressRecord(std::string_view data_path, const proto::Lineage& lineage) {
  assert(lineage.recorded_csn() > 0);
  VARVE_ASSIGN_OR_RETURN(const auto folder, DataFolder::Open(data_path, OpenDataBucket));
  return folder->Put(PathOfProgressRecord(data_path, lineage),
                     StrCat(lineage.recorded_csn(), "\n"));
}

}  // namespace varve
