// Counts what clients do, over the whole process, as Prometheus metrics.
//
// No label names a client, a table or a statement, so the number of time series is fixed.
//
// Thread-safety: any thread. Ownership: the counts live as long as the process.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "maintenance/journal.h"
#include "objects/object_cache.h"
#include "replication/shared_catalog.h"
#include "server/faults.h"
#include "sql/tables/pruning_obstacle.h"
#include "sql/tables/system/system_context.h"

namespace varve {

// A statement has ended.
void NoteServedStatement(absl::Duration took, const absl::Status& outcome);

void NoteUnprunedFileList(sql::PruningObstacle obstacle);

// In the text form of Prometheus: statements, the clients that are connected (`sessions`), and the
// process itself, under the names that Prometheus' client libraries give.
std::string ServerMetricsText(const std::vector<sql::SystemSession>& sessions);

// The shared log that the server's catalog follows or writes.
std::string SharedLogMetricsText(const SharedCatalog::Status& status);

// What was read of columnar files that lie in the object store.
std::string ColumnarCacheMetricsText(const ObjectCache::Counters& counters);

// The jobs of each lake's maintenance.
std::string MaintenanceMetricsText(const std::map<std::string, MaintenanceJournal::Totals>& lakes);

std::string LakeCountMetricsText(size_t open, size_t closed);
std::string CertificateMetricsText(absl::Time expiry);

// varve_fault, with a sample for each lake and kind of fault.
std::string HealthMetricsText(const ServerHealth& health);

}  // namespace varve
