#include "server/server_metrics.h"

#include <dirent.h>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>

#include "base/process_start.h"
#include "base/strings.h"

namespace varve {
namespace {

using prometheus::Histogram;

// In seconds: from a point look-up to a report over the whole history.
const Histogram::BucketBoundaries kSeconds = {0.0003, 0.001, 0.003, 0.01, 0.03, 0.1,
                                              0.3,    1,     3,     10,   30,   100};

struct StatementMetrics {
  prometheus::Registry registry;
  Histogram* succeeded = nullptr;
  Histogram* failed = nullptr;
  std::vector<prometheus::Counter*> unpruned;  // by obstacle

  StatementMetrics() {
    prometheus::Family<Histogram>& seconds =
        prometheus::BuildHistogram()
            .Name("varve_statement_seconds")
            .Help("Statements of clients, and how long each took with its answer.")
            .Register(registry);
    succeeded = &seconds.Add({{"outcome", "ok"}}, kSeconds);
    failed = &seconds.Add({{"outcome", "error"}}, kSeconds);
    prometheus::Family<prometheus::Counter>& lists =
        prometheus::BuildCounter()
            .Name("varve_unpruned_file_lists_total")
            .Help(
                "Statements that filter many files by their statistics, and had to read them all.")
            .Register(registry);
    for (const sql::PruningObstacleInfo& obstacle : sql::kPruningObstacles) {
      unpruned.push_back(&lists.Add({{"reason", std::string(obstacle.name)}}));
    }
  }
};

StatementMetrics& Metrics() {
  static auto& metrics = *new StatementMetrics;
  return metrics;
}

size_t OpenFiles() {
  DIR* const folder = opendir("/proc/self/fd");
  if (folder == nullptr) {
    return 0;
  }
  size_t entries = 0;
  while (readdir(folder) != nullptr) {  // NOLINT(concurrency-mt-unsafe): a folder of its own
    ++entries;
  }
  closedir(folder);
  return entries - std::min<size_t>(entries, 3);  // ".", ".." and the folder itself
}

double ResidentBytes() {
  std::ifstream statm("/proc/self/statm");
  double total = 0;
  double resident = 0;
  statm >> total >> resident;
  return resident * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double ProcessorSeconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

std::string TextOf(const std::vector<prometheus::MetricFamily>& families) {
  const prometheus::TextSerializer serializer;
  return static_cast<const prometheus::Serializer&>(serializer).Serialize(families);
}

void SetGauge(const std::string& name, const std::string& help, double value,
              prometheus::Registry* registry) {
  prometheus::BuildGauge().Name(name).Help(help).Register(*registry).Add({}).Set(value);
}

void SetProcess(prometheus::Registry* registry) {
  const auto set = [&](const std::string& name, const std::string& help, double value) {
    SetGauge(name, help, value, registry);
  };
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  prometheus::BuildCounter()
      .Name("process_cpu_seconds_total")
      .Help("Processor time, in seconds.")
      .Register(*registry)
      .Add({})
      .Increment(ProcessorSeconds());
  set("process_resident_memory_bytes", "Memory in use.", ResidentBytes());
  set("process_open_fds", "Open files and connections.", static_cast<double>(OpenFiles()));
  set("process_max_fds", "The most there can be.", static_cast<double>(files.rlim_cur));
  set("process_start_time_seconds", "When the process began, in seconds since 1970.",
      absl::ToDoubleSeconds(kProcessStart - absl::UnixEpoch()));
}

}  // namespace

void NoteServedStatement(absl::Duration took, const absl::Status& outcome) {
  Histogram* const histogram = outcome.ok() ? Metrics().succeeded : Metrics().failed;
  histogram->Observe(absl::ToDoubleSeconds(took));
}

void NoteUnprunedFileList(sql::PruningObstacle obstacle) {
  Metrics().unpruned[static_cast<size_t>(obstacle)]->Increment();
}

std::string ServerMetricsText(const std::vector<sql::SystemSession>& sessions) {
  prometheus::Registry now;
  prometheus::Family<prometheus::Gauge>& clients = prometheus::BuildGauge()
                                                       .Name("varve_clients")
                                                       .Help("Clients that are connected.")
                                                       .Register(now);
  for (const std::string state : {"active", "idle", "idle in transaction"}) {
    clients.Add({{"state", state}})
        .Set(static_cast<double>(std::count_if(
            sessions.begin(), sessions.end(),
            [&](const sql::SystemSession& session) { return session.state == state; })));
  }
  SetProcess(&now);
  std::vector<prometheus::MetricFamily> families = Metrics().registry.Collect();
  std::vector<prometheus::MetricFamily> more = now.Collect();
  families.insert(families.end(), std::make_move_iterator(more.begin()),
                  std::make_move_iterator(more.end()));
  return TextOf(families);
}

std::string SharedLogMetricsText(const SharedCatalog::Status& status) {
  prometheus::Registry now;
  SetGauge("varve_shared_log_slot", "The next slot of the log, as this server stands.",
           static_cast<double>(status.slot), &now);
  SetGauge("varve_shared_log_is_writer", "1: this server writes; 0: it follows.",
           status.is_writer ? 1 : 0, &now);
  SetGauge("varve_shared_log_writer_silent_seconds", "Since the last sign of life of the writer.",
           absl::ToDoubleSeconds(status.writer_silent_for), &now);
  SetGauge("varve_shared_log_waiting_commits",
           "Groups of commits that were acknowledged and are not in the store yet.",
           static_cast<double>(status.waiting_commits), &now);
  SetGauge("varve_shared_log_lag_seconds", "Since the oldest of them was acknowledged.",
           absl::ToDoubleSeconds(status.lag), &now);
  SetGauge("varve_shared_log_follower_lag_seconds",
           "Since a follower was last sure to have all entries.",
           absl::ToDoubleSeconds(status.behind_for), &now);
  prometheus::Family<prometheus::Counter>& requests = prometheus::BuildCounter()
                                                          .Name("varve_shared_log_requests_total")
                                                          .Help("Requests to the object store.")
                                                          .Register(now);
  for (const auto& [kind, count] :
       {std::pair("write", status.writes), std::pair("read", status.reads),
        std::pair("list", status.lists), std::pair("delete", status.deletes)}) {
    requests.Add({{"kind", kind}}).Increment(static_cast<double>(count));
  }
  return TextOf(now.Collect());
}

std::string ColumnarCacheMetricsText(const ObjectCache::Counters& counters) {
  prometheus::Registry now;
  const auto count = [&](const std::string& name, const std::string& help, uint64_t value) {
    prometheus::BuildCounter().Name(name).Help(help).Register(now).Add({}).Increment(
        static_cast<double>(value));
  };
  count("varve_columnar_cache_requests_total",
        "Requests to the object store for parts of columnar files.", counters.requests);
  count("varve_columnar_cache_fetched_bytes_total", "Bytes that came.", counters.bytes);
  count("varve_columnar_cache_hits_total", "Blocks of columnar files that were on this disk.",
        counters.hits);
  count("varve_columnar_cache_misses_total", "Blocks that were not.", counters.misses);
  SetGauge("varve_columnar_cache_bytes", "Bytes of columnar files that are kept on this disk.",
           static_cast<double>(counters.size), &now);
  return TextOf(now.Collect());
}

std::string MaintenanceMetricsText(const std::map<std::string, MaintenanceJournal::Totals>& lakes) {
  prometheus::Registry now;
  const auto counter = [&](const std::string& name, const std::string& help) -> auto& {
    return prometheus::BuildCounter().Name(name).Help(help).Register(now);
  };
  auto& jobs = counter("varve_maintenance_jobs_total", "Jobs of the server's own maintenance.");
  auto& deleted = counter("varve_maintenance_deleted_files_total", "Files that it has deleted.");
  auto& written =
      counter("varve_maintenance_written_bytes_total", "Bytes that folds have written.");
  auto& orphans = prometheus::BuildGauge()
                      .Name("varve_orphaned_files")
                      .Help("Files that the catalog did not know in the last scan.")
                      .Register(now);
  for (const auto& [lake, totals] : lakes) {
    auto events = totals.events;
    events.try_emplace({MaintenanceAction::kFold, MaintenanceOutcome::kFailed}, 0);  // for alerts
    for (const auto& [kind, count] : events) {
      const MaintenanceEvent event{.action = kind.first, .outcome = kind.second};
      jobs.Add({{"lake", lake},
                {"action", std::string(event.action_name())},
                {"outcome", std::string(event.outcome_name())}})
          .Increment(static_cast<double>(count));
    }
    deleted.Add({{"lake", lake}}).Increment(static_cast<double>(totals.files_deleted));
    written.Add({{"lake", lake}}).Increment(static_cast<double>(totals.bytes_written));
    orphans.Add({{"lake", lake}}).Set(static_cast<double>(totals.orphans));
  }
  return TextOf(now.Collect());
}

std::string LakeCountMetricsText(size_t open, size_t closed) {
  prometheus::Registry now;
  auto& lakes =
      prometheus::BuildGauge().Name("varve_lakes").Help("Lakes that are served.").Register(now);
  lakes.Add({{"state", "open"}}).Set(static_cast<double>(open));
  lakes.Add({{"state", "closed"}}).Set(static_cast<double>(closed));
  return TextOf(now.Collect());
}

std::string CertificateMetricsText(absl::Time expiry) {
  prometheus::Registry now;
  SetGauge("varve_certificate_expiry_seconds",
           "When the TLS certificate expires, in seconds since 1970.",
           absl::ToDoubleSeconds(expiry - absl::UnixEpoch()), &now);
  return TextOf(now.Collect());
}

std::string HealthMetricsText(const ServerHealth& health) {
  prometheus::Registry now;
  prometheus::Family<prometheus::Gauge>& family = prometheus::BuildGauge()
                                                      .Name("varve_fault")
                                                      .Help("1: the lake has this fault.")
                                                      .Register(now);
  for (const auto& [lake, faults] : health.lakes) {
    for (const FaultInfo& info : kFaults) {
      family.Add({{"lake", lake}, {"fault", std::string(info.name)}})
          .Set(faults.contains(info.fault) ? 1 : 0);
    }
  }
  return TextOf(now.Collect());
}

}  // namespace varve
