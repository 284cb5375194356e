#include "catalog/catalog_set.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "store/open_stores.h"
#include "store/whole_removal.h"

namespace varve {
namespace {

class LocalCatalogSet : public CatalogSet {
 public:
  LocalCatalogSet(std::string directory, OpenCatalogAt open)
      : directory_(std::move(directory)), open_(std::move(open)) {}

  absl::Status Open(const LakeSchema& schema) {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<Catalog> catalog, open_(schema.PathIn(directory_)));
    SetMember(schema, std::move(catalog));
    return absl::OkStatus();
  }

  absl::Status Create(const LakeSchema& schema) override {
    VARVE_RETURN_IF_ERROR(CreateBlankCatalog(schema.PathIn(directory_)));
    return Open(schema);
  }

  absl::Status Drop(const LakeSchema& schema) override {
    VARVE_RETURN_IF_ERROR(RemoveWholeDirectory(schema.PathIn(directory_)));
    SetMember(schema, nullptr);
    return absl::OkStatus();
  }

 private:
  const std::string directory_;
  const OpenCatalogAt open_;
};

}  // namespace

std::string LakeSchema::Folder() const {
  std::string folder = StrCat(number, ".");
  for (const char c : name) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-') {
      folder += c;
    } else {
      StrAppend(&folder, "%", absl::Hex(static_cast<unsigned char>(c), absl::kZeroPad2));
    }
  }
  return folder;
}

std::optional<LakeSchema> LakeSchema::OfFolder(std::string_view folder) {
  const size_t dot = std::min(folder.find('.'), folder.size());
  LakeSchema schema{.number = ParseNumber<uint32_t>(folder.substr(0, dot)).value_or(0), .name = ""};
  for (size_t i = dot + 1; i < folder.size(); ++i) {
    if (folder[i] == '%') {
      const std::string_view digits = folder.substr(i + 1, 2);
      uint8_t byte = 0;  // if they are no number, Folder() differs below
      std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16);
      schema.name += static_cast<char>(byte);
      i += 2;
    } else {
      schema.name += folder[i];
    }
  }
  return schema.number > 0 && schema.Folder() == folder ? std::optional(schema) : std::nullopt;
}

std::string LakeSchema::PathIn(const std::string& directory) const {
  return number == 0 ? directory : StrCat(directory, "/", kSchemasDirectory, "/", Folder());
}

std::vector<LakeSchema> SchemasIn(const std::string& directory) {
  std::vector<LakeSchema> schemas;
  std::error_code error;
  for (std::filesystem::directory_iterator it(StrCat(directory, "/", kSchemasDirectory), error),
       end;
       !error && it != end; it.increment(error)) {
    if (std::optional<LakeSchema> schema = LakeSchema::OfFolder(it->path().filename().string())) {
      schemas.push_back(*std::move(schema));
    }
  }
  return schemas;
}

CatalogSet::Members CatalogSet::members() const {
  Update();
  const std::lock_guard lock(members_mutex_);
  return members_;
}

bool CatalogSet::IsClosing(const LakeSchema& schema) const {
  const std::lock_guard lock(members_mutex_);
  return !members_->empty() && IsStoreOpen(schema.PathIn(members_->front().catalog->path()));
}

bool CatalogSet::SetMember(const LakeSchema& schema, std::shared_ptr<Catalog> catalog) const {
  Members before;  // a catalog that closes does so without the lock
  const std::lock_guard lock(members_mutex_);
  const auto is_it = [&](const Member& member) { return member.schema == schema; };
  const auto known = std::find_if(members_->begin(), members_->end(), is_it);
  if (catalog == (known == members_->end() ? nullptr : known->catalog)) {
    return false;
  }
  auto next = std::make_shared<std::vector<Member>>(*members_);
  std::erase_if(*next, is_it);
  if (catalog != nullptr) {
    const auto place = std::find_if(next->begin(), next->end(), [&](const Member& member) {
      return member.schema.number > schema.number;
    });
    next->insert(place, {.schema = schema, .catalog = std::move(catalog)});
  }
  before = std::exchange(members_, std::move(next));
  return true;
}

absl::StatusOr<std::shared_ptr<CatalogSet>> OpenCatalogSet(const std::string& directory,
                                                           OpenCatalogAt open) {
  auto set = std::make_shared<LocalCatalogSet>(directory, std::move(open));
  VARVE_RETURN_IF_ERROR(set->Open(LakeSchema()));
  for (const LakeSchema& schema : SchemasIn(directory)) {
    VARVE_RETURN_IF_ERROR(set->Open(schema));
  }
  return set;
}

}  // namespace varve
