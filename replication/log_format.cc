#include "replication/log_format.h"

#include "base/status.h"
#include "base/strings.h"
#include "store/batch_bytes.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

// No protobuf message begins with a zero byte. The second is the format.
constexpr size_t kBatchPrefixSize = 2;

std::string_view CatalogSuffix(uint32_t format) {
  switch (format) {
    case kFormatWithRefs: return " in format 2 (it has branches or tags; use a newer varve)";
    case kFormatWithDerivedRefs:
      return " in format 3 (it has derived branches or tags; use a newer varve)";
    default: return "";
  }
}

}  // namespace

absl::StatusOr<std::string> PackBatch(const proto::CommittedBatch& committed) {
  VARVE_ASSIGN_OR_RETURN(const bool creates_ref,
                         PutsDefaultKeyWithPrefix(committed.batch(), kRefKeyPrefix));
  std::string packed;
  if (creates_ref) {
    VARVE_ASSIGN_OR_RETURN(const bool is_derived,
                           PutsDefaultKeyWithPrefix(committed.batch(), kDerivedRefsKey));
    packed = {'\0', static_cast<char>(is_derived ? kFormatWithDerivedRefs : kFormatWithRefs)};
  }
  committed.AppendToString(&packed);
  return packed;
}

bool UnpackBatch(std::string_view packed, proto::CommittedBatch* committed) {
  if (CreatesRef(packed)) packed.remove_prefix(kBatchPrefixSize);
  return committed->ParseFromArray(packed.data(), static_cast<int>(packed.size()));
}

uint32_t FormatOfBatch(std::string_view packed) {
  if (packed.size() < kBatchPrefixSize || packed[0] != 0) return kFormatVersion;
  return static_cast<unsigned char>(packed[1]);
}

bool CreatesRef(std::string_view packed) {
  return !CatalogSuffix(FormatOfBatch(packed)).empty();
}

std::string CatalogField(std::string_view uuid, std::string_view packed) {
  return StrCat(uuid, CatalogSuffix(FormatOfBatch(packed)));
}

std::string_view UuidIn(std::string_view catalog_field) {
  for (const uint32_t format : {kFormatWithRefs, kFormatWithDerivedRefs}) {
    const std::string_view suffix = CatalogSuffix(format);
    if (catalog_field.ends_with(suffix)) catalog_field.remove_suffix(suffix.size());
  }
  return catalog_field;
}

}  // namespace varve
