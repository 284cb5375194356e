// What a server keeps of a lake that it has closed: its metrics, and what its listeners know.
//
// Thread-safety: a value.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "catalog/lasting_listener.h"
#include "lake/inspect/metrics_text.h"
#include "maintenance/journal.h"
#include "sql/transaction/database.h"

namespace varve {

// Of one catalog, open or closed.
struct CatalogMetrics {
  std::string lake;
  std::string schema;
  std::string label;
  SnapshotId last_snapshot = 0;
  std::shared_ptr<const LakeSamples> samples;
  MaintenanceJournal::Totals maintenance;

  static CatalogMetrics Of(const std::string& lake, const sql::Lake& open);
};

// "LAKE", or "LAKE.SCHEMA" for another schema than public.
std::string LabelOfCatalog(const std::string& lake, const std::string& schema);

struct ClosedLake {
  struct OfCatalog {
    std::string uuid;
    Csn csn = 0;
    LastingListeners::Set listeners;
    CatalogMetrics metrics;
  };
  std::vector<OfCatalog> catalogs;

  // Ends the lake's jobs. Requires: no client uses it.
  static ClosedLake Of(const std::string& name, const sql::Database& database);
  // Hands the listeners to the catalogs that have not changed since. Returns whether that is all.
  // Requires: nobody uses the database yet.
  bool HandOver(const sql::Database& database) const;
};

// The schema s of the lake z is labeled "z/s" beside a lake that is called z.s.
std::vector<CatalogMetrics> WithDistinctLabels(std::vector<CatalogMetrics> catalogs);

}  // namespace varve
