// Metrics of the process and of catalogs in the text form that Prometheus scrapes.
//
// Thread-safety: free functions.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "catalog/read_view.h"

namespace varve {

class Catalog;

struct NamedLake {
  std::string name;  // the label `lake` of its metrics; empty: they have none
  ReadView view;
  std::shared_ptr<const Catalog> catalog = nullptr;  // given: with the counts of its commit guard
};

// The metrics of a catalog as they were at one moment.
struct LakeSamples;
std::shared_ptr<const LakeSamples> TakeSamples(const NamedLake& lake);
std::shared_ptr<const LakeSamples> Relabeled(const LakeSamples& samples, const std::string& name);

// What the process has done with tiers (tiers/tier_metrics.h), then what each catalog holds: files,
// rows, bytes, snapshots and MemRowSets as gauges.
std::string MetricsText(std::span<const NamedLake> lakes);
std::string MetricsText(std::span<const std::shared_ptr<const LakeSamples>> lakes);
std::string MetricsText(const ReadView& view);

}  // namespace varve
