#include "server/closed_lake.h"

#include <algorithm>
#include <map>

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
  const std::string label = LabelOfCatalog(lake, open.schema);
  return {.lake = lake,
          .schema = open.schema,
          .label = label,
          .last_snapshot = view.last_snapshot(),
          .samples = TakeSamples({.name = label, .view = view, .catalog = open.catalog}),
          .maintenance = open.catalog->listener<MaintenanceJournal>().totals()};
}

std::vector<CatalogMetrics> WithDistinctLabels(std::vector<CatalogMetrics> catalogs) {
  std::map<std::string, int> uses;
  for (const CatalogMetrics& one : catalogs) ++uses[one.label];
  for (CatalogMetrics& one : catalogs) {
    if (uses[one.label] == 1 || one.schema == kPublicSchema) continue;
    one.label = StrCat(one.lake, "/", one.schema);
    one.samples = Relabeled(*one.samples, one.label);
  }
  return catalogs;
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
