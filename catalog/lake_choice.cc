#include "catalog/lake_choice.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"

namespace varve {

bool HoldsLake(const Catalog& catalog) {
  return !catalog.LatestState()->directory->FindById(kSnapshot)->absent;
}

absl::StatusOr<std::string> ChooseUnnamedLake(std::span<const std::string> with_lakes) {
  if (with_lakes.empty() || std::ranges::count(with_lakes, kPublicSchema) > 0) {
    return std::string(kPublicSchema);
  }
  if (with_lakes.size() == 1) return with_lakes.front();
  std::vector<std::string> names;
  std::ranges::transform(with_lakes, std::back_inserter(names), QuoteSqlName);
  std::ranges::sort(names);
  return absl::InvalidArgumentError(
      StrCat("this database has lakes in the metadata schemas ", StrJoin(names, ", "),
             "; name one with --metadata-schema, search_path, ?metadata_schema= on the page, or "
             "the warehouse LAKE/SCHEMA"));
}

}  // namespace varve
