#include "server/closed_lake.h"

#include <algorithm>

#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "server/abandonment_watch.h"
#include "server/job_schedules.h"

namespace varve {

std::string LabelOfCatalog(const std::string& lake, const std::string& schema) {
  return schema == kPublicSchema ? lake : StrCat(lake, ".", schema);
}

CatalogMetrics CatalogMetrics::Of(const std::string& lake, const sql::Lake& open) {
  const ReadView view = open.catalog->Current();
  return {.lake = lake,
          .schema = open.schema,
          .last_snapshot = view.last_snapshot(),
          .samples = TakeSamples(
              {.name = LabelOfCatalog(lake, open.schema), .view = view, .catalog = open.catalog}),
          .maintenance = open.catalog->listener<MaintenanceJournal>().totals()};
}

ClosedLake ClosedLake::Of(const std::string& name, const sql::Database& database) {
  ClosedLake closed;
  for (const sql::LakeRef& lake : database.lakes()) {
    const Catalog& catalog = *lake->catalog;
    catalog.listener<JobSchedules>().Suspend();
    RecordAllDoubts(catalog);
    closed.catalogs.push_back({.uuid = catalog.uuid(),
                               .csn = catalog.LatestState()->csn,
                               .listeners = catalog.listener<LastingListeners>().Close(),
                               .metrics = CatalogMetrics::Of(name, *lake)});
  }
  return closed;
}

bool ClosedLake::HandOver(const sql::Database& database) const {
  bool is_unchanged = true;
  for (const sql::LakeRef& lake : database.lakes()) {
    const Catalog& catalog = *lake->catalog;
    const auto same = std::ranges::find_if(catalogs, [&](const OfCatalog& one) {
      return one.metrics.schema == lake->schema && one.uuid == catalog.uuid() &&
             one.csn == catalog.LatestState()->csn;
    });
    if (same == catalogs.end()) {
      is_unchanged = false;
      continue;
    }
    catalog.listener<LastingListeners>().Adopt(same->listeners);
    catalog.listener<JobSchedules>().Resume(catalog);
  }
  return is_unchanged;
}

}  // namespace varve
