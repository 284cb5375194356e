#include "tools/schema_flag.h"

#include <gflags/gflags.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_choice.h"
#include "objects/object_store.h"
#include "tools/flags.h"
#include "tools/served_command.h"
#include "tools/store_copy.h"

DEFINE_string(metadata_schema, "", "the METADATA_SCHEMA of the lake");

namespace varve {
namespace {

absl::StatusOr<std::shared_ptr<Catalog>> OpenLatestAt(const std::string& place) {
  if (IsStoreUrl(place)) return OpenStoreCopy(place, {});
  return OpenCatalogDirectory(place, {.read_only = true});
}

// A catalog that does not open may hold one, and a recovery may be of one that has been dropped.
bool MayHoldLake(const std::string& place) {
  const absl::StatusOr<std::shared_ptr<Catalog>> latest = OpenLatestAt(place);
  if (!latest.ok() || HoldsLake(**latest)) return true;
  if (!HasSlot() || !IsStoreUrl(place)) return false;
  const auto earlier = OpenStoreCopyAt(place, ChosenSlot(place).value_or(0), {});
  return earlier.ok() && HoldsLake(**earlier);
}

absl::StatusOr<std::string> ChooseAmong(const std::string& of_public,
                                        const std::vector<SchemaPlace>& others) {
  std::vector<std::string> with_lakes;
  if (!others.empty() && !MayHoldLake(of_public)) {
    for (const SchemaPlace& other : others) {
      if (MayHoldLake(other.place)) with_lakes.push_back(other.schema.name);
    }
  }
  return ChooseUnnamedLake(with_lakes);
}

std::string& SchemaOfSelection() {
  static auto* const name = new std::string(kPublicSchema);
  return *name;
}

}  // namespace

const std::string& SelectedSchema() {
  return SchemaOfSelection();
}

std::optional<std::string> TakeSchemaFlag(CommandLine* line) {
  std::optional<std::string> schema;
  std::erase_if(line->flags, [&](const CommandLine::Flag& flag) {
    if (flag.name == kSchemaFlag.name) schema = flag.value;
    return flag.name == kSchemaFlag.name;
  });
  return schema;
}

absl::Status SelectLake(const std::optional<std::string>& schema) {
  const absl::StatusOr<std::string> place = CatalogPath();
  if (!place.ok()) return absl::OkStatus();
  std::vector<SchemaPlace> others;
  // A server has chosen already, and has checked the user's rights there.
  if (secure_getenv(kServedVariable) == nullptr &&
      (IsStoreUrl(*place) || !SchemasIn(*place).empty())) {
    const absl::StatusOr<std::shared_ptr<Catalog>> of_public = OpenLatestAt(*place);
    if (!of_public.ok()) {
      // A store might answer the command's own request, which would then be about public.
      const bool may_recover =
          !IsStoreUrl(*place) || HasSlot() || absl::IsDataLoss(of_public.status());
      return may_recover && !schema.has_value() ? absl::OkStatus() : of_public.status();
    }
    VARVE_ASSIGN_OR_RETURN(others, OtherSchemasAt(**of_public, *place));
  }
  const absl::StatusOr<std::string> name =
      schema.has_value() ? *schema : ChooseAmong(*place, others);
  VARVE_RETURN_IF_ERROR(AsUsageError(name.status()));
  const auto chosen = std::ranges::find_if(
      others, [&](const SchemaPlace& other) { return other.schema.name == *name; });
  if (chosen != others.end()) {
    FLAGS_catalog = chosen->place;
    SchemaOfSelection() = *name;
  } else if (schema.has_value() && schema != SchemaOfDirectory(*place).name) {
    return UsageError(StrCat(*place, " has no metadata schema ", QuoteSqlName(*schema)));
  }
  return absl::OkStatus();
}

}  // namespace varve
