#include "lake/inspect/metrics_text.h"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include "base/spill.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"
#include "lake/inspect/abandoned_count.h"
#include "lake/inspect/catalog_stats.h"
#include "lake/inspect/stored_bytes.h"
#include "lake/inspect/tier_stats.h"
#include "lake/inspect/violation_counts.h"
#include "tiers/tier_metrics.h"

namespace varve {
namespace {

// Gauges of lakes, each with the label of its lake.
class Gauges {
 public:
  // What is set from now on is of this lake.
  void Describe(const std::string& lake) {
    labels_ = lake.empty() ? prometheus::Labels() : prometheus::Labels{{"lake", lake}};
  }
  void Set(const std::string& name, const std::string& help, uint64_t value) {
    SetOfLevel(name, help, "", value);
  }
  void SetOfLevel(const std::string& name, const std::string& help, const std::string& level,
                  uint64_t value) {
    prometheus::Labels labels = labels_;
    if (!level.empty()) {
      labels.emplace("level", level);
    }
    prometheus::BuildGauge().Name(name).Help(help).Register(registry_).Add(labels).Set(
        static_cast<double>(value));
  }
  void Count(const std::string& name, const std::string& help, prometheus::Labels labels,
             int64_t value) {
    labels.insert(labels_.begin(), labels_.end());
    prometheus::BuildCounter().Name(name).Help(help).Register(registry_).Add(labels).Increment(
        static_cast<double>(value));
  }
  std::vector<prometheus::MetricFamily> Collect() const { return registry_.Collect(); }

 private:
  prometheus::Registry registry_;
  prometheus::Labels labels_;
};

void SetTiers(const TierStats& tiers, Gauges* gauges) {
  for (size_t i = 0; i < tiers.levels.size(); ++i) {
    const std::string level = std::to_string(i + 1);
    const LevelStats& stats = tiers.levels[i];
    gauges->SetOfLevel("varve_columnar_files", "Columnar files of a level.", level, stats.files);
    gauges->SetOfLevel("varve_columnar_rows", "Rows in them.", level, stats.rows);
    gauges->SetOfLevel("varve_columnar_bytes", "Bytes they take.", level, stats.bytes);
  }
  uint64_t packs = 0;
  uint64_t clean = 0;
  uint64_t incomplete = 0;
  uint64_t damaged = 0;
  for (const RelationTierStats& relation : tiers.relations) {
    packs += relation.packs;
    clean += relation.clean_packs;
    incomplete += relation.complete ? 0 : 1;
    damaged += relation.damage.empty() ? 0 : 1;
  }
  gauges->Set("varve_columnar_l2_packs", "Packs of level 2.", packs);
  gauges->Set("varve_columnar_l2_packs_clean",
              "Of them: packs a scan at the current snapshot may read clean.", clean);
  gauges->Set("varve_columnar_relations_incomplete",
              "Relations with rows that columnar files and memory have not got.", incomplete);
  gauges->Set("varve_columnar_relations_damaged", "Relations with a damaged columnar file.",
              damaged);
  gauges->Set("varve_flushed_csn", "The last commit whose changes are in columnar files.",
              tiers.flushed_csn);
}

void SetLake(const ReadView& view, Gauges* gauges) {
  SetTiers(CollectTierStats(view), gauges);
  const MemoryStats memory = SumOf(CollectMemoryStats(view));
  gauges->Set("varve_memrowset_rows", "Rows in MemRowSets, ghosts included.",
              memory.live_rows + memory.deleted_rows);
  gauges->Set("varve_memrowset_bytes", "Bytes MemRowSets take.", memory.bytes);
  gauges->Set("varve_csn", "The last commit.", view.csn());
  gauges->Set("varve_last_snapshot", "The last snapshot.", view.last_snapshot());
  gauges->Set("varve_retained_from_snapshot",
              "The floor of retention: snapshots below it are read only if pinned.",
              view.state()->retain_from);
  gauges->Set("varve_pins", "Pins and leases, expired ones included.", view.state()->pins->size());
  gauges->Set("varve_refs", "Branches and tags.", view.state()->refs->size());
  gauges->Set("varve_catalog_bytes", "Bytes of the catalog's files.", CatalogBytes(view));
}

void SetDisk(const std::string& path, Gauges* gauges) {
  std::error_code error;
  const std::filesystem::space_info disk = std::filesystem::space(path, error);
  if (!error) {
    gauges->Set("varve_disk_free_bytes", "Bytes left on the catalog's disk.", disk.available);
    gauges->Set("varve_disk_bytes", "Bytes that disk has.", disk.capacity);
  }
}

void SetViolations(const Catalog& catalog, Gauges* gauges) {
  gauges->Set("varve_abandoned_commits",
              "Commits whose files are gone, and that are not retracted.",
              catalog.listener<AbandonedCount>().commits);
  for (const auto& [rule, counts] : catalog.listener<ViolationCounts>().ByRule()) {
    gauges->Count("varve_guard_refused_total", "Commits that the guard refused.", {{"rule", rule}},
                  counts.refused);
    gauges->Count("varve_guard_allowed_total", "Violations that the guard only logged.",
                  {{"rule", rule}}, counts.allowed);
  }
}

}  // namespace

struct LakeSamples {
  std::string name;
  std::string path;
  std::vector<prometheus::MetricFamily> families;
};

std::shared_ptr<const LakeSamples> TakeSamples(const NamedLake& lake) {
  Gauges gauges;
  gauges.Describe(lake.name);
  SetLake(lake.view, &gauges);
  if (lake.catalog != nullptr) SetViolations(*lake.catalog, &gauges);
  return std::make_shared<LakeSamples>(LakeSamples{.name = lake.name,
                                                   .path = lake.view.state()->store->db().GetName(),
                                                   .families = gauges.Collect()});
}

std::shared_ptr<const LakeSamples> Relabeled(const LakeSamples& samples, const std::string& name) {
  auto copy = std::make_shared<LakeSamples>(samples);
  copy->name = name;
  for (prometheus::MetricFamily& family : copy->families) {
    for (prometheus::ClientMetric& metric : family.metric) {
      for (prometheus::ClientMetric::Label& label : metric.label) {
        if (label.name == "lake") label.value = name;
      }
    }
  }
  return copy;
}

std::string MetricsText(std::span<const NamedLake> lakes) {
  std::vector<std::shared_ptr<const LakeSamples>> samples;
  for (const NamedLake& lake : lakes) samples.push_back(TakeSamples(lake));
  return MetricsText(samples);
}

std::string MetricsText(std::span<const std::shared_ptr<const LakeSamples>> lakes) {
  std::vector<prometheus::MetricFamily> families = TierRegistry().Collect();
  const auto add = [&](const std::vector<prometheus::MetricFamily>& more) {
    for (const prometheus::MetricFamily& family : more) {
      const auto same = std::ranges::find(families, family.name, &prometheus::MetricFamily::name);
      if (same == families.end()) {
        families.push_back(family);
      } else {
        same->metric.insert(same->metric.end(), family.metric.begin(), family.metric.end());
      }
    }
  };
  Gauges now;
  now.Set("varve_spilled_bytes", "Bytes of large changes in temporary files.", SpilledBytes());
  for (const std::shared_ptr<const LakeSamples>& lake : lakes) {
    add(lake->families);
    now.Describe(lake->name);
    SetDisk(lake->path, &now);
  }
  add(now.Collect());
  const prometheus::TextSerializer serializer;
  return static_cast<const prometheus::Serializer&>(serializer).Serialize(families);
}

std::string MetricsText(const ReadView& view) {
  const NamedLake lake = {.name = "", .view = view};
  return MetricsText(std::span(&lake, 1));
}

}  // namespace varve
