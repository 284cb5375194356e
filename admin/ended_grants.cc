#include "admin/ended_grants.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "refs/ref_name.h"
#include "relations/row_reader.h"

namespace varve::admin {
namespace {

absl::Status AddLiveObjects(const ReadView& view, ObjectSet* live) {
  const auto add = [live](const RowReader& row) {
    const std::string uuid = UuidKey(row.value(1));
    live->Add({.id = row.Int(0), .uuid = uuid});
    if (!uuid.empty()) live->AddUuid(uuid);
  };
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSchema, {"schema_id", "schema_uuid"}, {}, add));
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_id", "table_uuid"}, {}, add));
  return ForEachRow(view, kView, {"view_id", "view_uuid"}, {}, add);
}

absl::StatusOr<ObjectSet> ReadLiveObjects(const std::string& database, const std::string& schema) {
  std::vector<LakeSchema> schemas = SchemasIn(database);
  schemas.emplace_back();
  const auto found = std::ranges::find(schemas, schema, &LakeSchema::name);
  if (found == schemas.end()) return absl::NotFoundError("the schema is not on this machine");
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<Catalog> catalog,
      Catalog::Open(found->PathIn(database), {.read_only = true, .memory = MemoryMode::kOnDemand}));
  const ReadView main = catalog->Current();
  ObjectSet live;
  VARVE_RETURN_IF_ERROR(AddLiveObjects(main, &live));
  for (const auto& [name, ref] : *main.state()->refs) {
    VARVE_ASSIGN_OR_RETURN(const auto state, ReadRefState(*main.state(), *ref));
    VARVE_RETURN_IF_ERROR(AddLiveObjects(ReadView(state, state->last_snapshot), &live));
  }
  return live;
}

}  // namespace

bool EndedGrants::HasEnded(const PrivilegeGrant& grant) {
  const PrivilegeTarget& target = grant.target;
  if (!target.object.has_value()) return false;
  const std::string lake(DatabaseName::Split(target.database).lake);
  const auto [known, is_new] = live_.try_emplace({lake, target.metadata_schema});
  std::optional<ObjectSet>& live = known->second;
  if (is_new) {
    absl::StatusOr<ObjectSet> read = ReadLiveObjects(
        lake.empty() ? users_ : StrCat(users_, "/../", lake), target.metadata_schema);
    if (read.ok()) live = *std::move(read);
  }
  return live.has_value() && !live->Contains(*target.object);
}

}  // namespace varve::admin
