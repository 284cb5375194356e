#include "catalog/scan_path.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/merged_rows.h"
#include "columnar/pack_cache.h"
#include "store/row_store.h"
#include "store/store_format.h"
#include "tiers/columnar_format.h"
#include "tiers/columnar_set.h"
#include "tiers/memory_source.h"
#include "tiers/memory_zone_map.h"

namespace varve {
namespace {

// Why the path asked for cannot answer; empty: it can.
std::string WhyNot(const CatalogState& state, const RelationSchema& relation, ScanPath path) {
  if (state.memory == nullptr) {
    return "there are no MemRowSets (yet)";
  }
  const RelationColumns* const columns = state.columnar->Find(relation.id);
  if (columns != nullptr && !columns->damage.ok()) {
    return StrCat("a columnar file is damaged (", MessageOf(columns->damage),
                  "); 'varve repair' rebuilds it");
  }
  if (!state.columnar->IsComplete(relation.id)) {
    return path == ScanPath::kMemory
               ? "it has rows older than what is in memory"
               : "it has rows that no columnar file has; 'varve compact' builds them";
  }
  if (path == ScanPath::kMemory && columns != nullptr && columns->has_files()) {
    return "columnar files have rows of it that memory has not";
  }
  return "";
}

// Only a scan of the row store applies those.
bool MeetsRangeEnd(const CatalogState& state, const ScanRequest& request) {
  return std::ranges::any_of(state.range_ends, [&](const RangeEnd& ended) {
    return ended.relation == request.relation->id &&
           !Intersection(HandleRange::OfPrefix(ended.prefix), request.range).empty();
  });
}

// How packs lie in the range of a scan.
struct Coverage {
  bool is_wide = false;           // one of them whole, or none at all
  std::optional<PackKey> partly;  // else the first that it touches
};

Coverage CoverageOf(const RelationColumns* columns, const HandleRange& range) {
  if (range.lower.empty() || columns == nullptr || !columns->has_files()) {
    return {.is_wide = true};
  }
  std::optional<PackKey> partly;
  const auto has_whole_pack = [&](const ColumnarPart& part) {
    const ColumnarTable& table = *part.table;
    const size_t first = SeekPack(table, range.lower);
    for (size_t pack = first; pack < table.num_packs() && pack < first + 2; ++pack) {
      if (!range.IsBelowUpper(FirstHandle(table, pack))) {
        return false;
      }
      if (!partly.has_value()) {
        partly = {.file_id = part.file->file()->file_id(),
                  .relation = table.schema().relation,
                  .pack = static_cast<uint32_t>(pack),
                  .form = PackForm::kWanted};
      }
      const ColumnarTable::HandleBound last = table.last_handle_bound(pack);
      if (range.Contains(FirstHandle(table, pack)) &&
          range.IsBelowUpper(EncodedHandle(table.schema().handle, last.handle))) {
        return true;
      }
    }
    return false;
  };
  for (const ColumnarPart& part : columns->l1) {
    if (has_whole_pack(part)) {
      return {.is_wide = true};
    }
  }
  for (const ColumnarSegment& segment : columns->segments) {
    if (Intersection(segment.range, range).empty()) {
      continue;
    }
    if ((segment.live.has_value() && has_whole_pack(*segment.live)) ||
        (segment.ended.has_value() && has_whole_pack(*segment.ended))) {
      return {.is_wide = true};
    }
  }
  return {.is_wide = !partly.has_value(), .partly = partly};
}

// Versions from which on a scan of part of a pack is long: the row store takes as long for a few of
// those as the tiers for decoding the pack once, and they then answer in a fiftieth of the time.
constexpr uint64_t kLongScan = 64;

uint64_t ColumnarRowsOf(const CatalogState& state, RelationId relation) {
  const RelationColumns* const columns = state.columnar->Find(relation);
  if (columns == nullptr) {
    return 0;
  }
  uint64_t rows = 0;
  for (const ColumnarPart& part : columns->l1) {
    rows += part.table->num_rows();
  }
  for (const ColumnarSegment& segment : columns->segments) {
    rows += segment.rows();
  }
  return rows;
}

// Whether rows have been changed so often in memory that the row store, which has their newest
// images alone, is faster than walking along all changes. For a scan of the whole relation, the row
// store would also have to read the rows of the columnar files.
bool HasLongChains(const CatalogState& state, const ScanRequest& request) {
  constexpr size_t kChangesPerRow = 4;
  const RelationId relation = request.relation->id;
  const uint64_t unchanged = request.range.lower.empty() ? ColumnarRowsOf(state, relation) : 0;
  for (const MemorySet* set = state.memory.get(); set != nullptr; set = set->older.get()) {
    const RelationMemory* const memory = set->Find(relation);
    if (memory != nullptr &&
        memory->rows->num_mutations() > kChangesPerRow * (memory->rows->num_rows() + unchanged)) {
      return true;
    }
  }
  return false;
}

// Rows from which on columnar files answer sooner than the row store, the MemRowSets included,
// though the catalog was opened for this scan alone. Processor time of the first scan of so many
// data files, `varve_bench --benchmark_filter=FirstScan`:
//
//   rows                         300     1,000    3,000   10,000   100,000
//   all columns   row store   0.20 ms    0.50     1.26     3.9      38
//                 columnar    0.38       0.38     0.46     0.72      4.1
//   their number  row store   0.11       0.27     0.69     2.1      20
//                 columnar    0.30       0.30     0.31     0.31      0.3
constexpr uint64_t kManyRows = 1'000;

// Bytes of changes that are read for it at most, for each row of the relation. To bring a change of
// some 16 bytes, as it is on disk, into memory takes as long as four rows of the row store.
constexpr uint64_t kChangeBytesPerRow = 4;

// About how many bytes of changes no columnar file has.
uint64_t UnflushedBytes(const CatalogState& state) {
  const std::string first = ChangesKey(state.columnar->flushed_csn() + 1, 0, 0);
  const std::string end = ChangesKey(state.csn + 1, 0, 0);
  const rocksdb::Range range(ToSlice(first), ToSlice(end));
  rocksdb::SizeApproximationOptions options;
  options.include_memtables = true;
  uint64_t bytes = 0;
  // Without an answer it looks like nothing, and memory is rebuilt: slower at worst.
  state.store->db()
      .GetApproximateSizes(options, state.store->family(Family::kChanges), &range, 1, &bytes)
      .PermitUncheckedError();
  return bytes;
}

}  // namespace

bool IsMemoryWorthRebuilding(const CatalogState& state, RelationId relation) {
  if (!state.columnar->IsComplete(relation)) {
    return false;  // the row store will answer
  }
  const uint64_t rows = ColumnarRowsOf(state, relation);
  return rows >= kManyRows && UnflushedBytes(state) <= rows * kChangeBytesPerRow;
}

bool IsMemoryWorthRebuilding(const CatalogState& state) {
  const std::vector<RelationRef>& relations = state.directory->relations();
  return std::any_of(relations.begin(), relations.end(), [&](const RelationRef& relation) {
    return IsMemoryWorthRebuilding(state, relation->id);
  });
}

absl::StatusOr<bool> IsAnsweredByTiers(const CatalogState& state, const ScanRequest& request) {
  const RelationSchema& relation = *request.relation;
  const ScanPath path = request.options.path;
  if (path == ScanPath::kRow || MeetsRangeEnd(state, request) ||
      (state.memory != nullptr && state.memory->IsBypassed(relation.id))) {
    return false;
  }
  // An upgrade must not fail a scan that worked before, and a checkpoint is never rebuilt.
  if (path != ScanPath::kAuto &&
      absl::c_linear_search(state.columnar->manifest().outdated(), relation.id)) {
    LogWarning(StrCat("reading ", relation.name,
                      " from the row store: an earlier release wrote its columnar files, which are "
                      "rebuilt when the catalog is opened for writing"));
    return false;
  }
  std::string why_not = WhyNot(state, relation, path);
  // Compactions leave out what no retained snapshot shows, the row store has it until it is
  // excised.
  if (why_not.empty() && request.all_versions() && !state.columnar->manifest().files().empty()) {
    why_not = "versions that no snapshot shows are asked for, too, which the row store alone has";
  }
  if (path == ScanPath::kAuto) {
    if (!why_not.empty() || HasLongChains(state, request)) {
      return false;
    }
    const Coverage coverage = CoverageOf(state.columnar->Find(relation.id), request.range);
    return coverage.is_wide || (state.columnar->cache() != nullptr &&
                                state.columnar->cache()->Contains(*coverage.partly));
  }
  if (!why_not.empty()) {
    return absl::FailedPreconditionError(
        StrCat(relation.name, " cannot be scanned by ",
               path == ScanPath::kMemory ? "--path=memory" : "--path=columnar", ": ", why_not));
  }
  return true;
}

void NoteScanOfStore(const CatalogState& state, const ScanRequest& request,
                     uint64_t versions_read) {
  if (versions_read < kLongScan || request.options.path != ScanPath::kAuto ||
      state.columnar->cache() == nullptr) {
    return;
  }
  const Coverage coverage = CoverageOf(state.columnar->Find(request.relation->id), request.range);
  if (coverage.partly.has_value()) {
    state.columnar->cache()->Insert(*coverage.partly,
                                    std::make_shared<ColumnVector>(PhysicalType::kBool));
  }
}

std::unique_ptr<VersionMerger> MergeTiers(const CatalogState& state, const ScanRequest& request,
                                          ColumnarCounters* counters) {
  assert(state.memory == nullptr || !state.memory->IsBypassed(request.relation->id));
  const RelationColumns* const columns = state.columnar->Find(request.relation->id);
  const bool has_files = columns != nullptr && columns->has_files();
  const ColumnarSourceOptions options = {.cache = state.columnar->cache(), .counters = counters};
  std::vector<std::unique_ptr<VersionSource>> sources;  // the newest first
  for (const MemorySet* set = state.memory.get(); set != nullptr; set = set->older.get()) {
    if (const auto memory = set->relations.find(request.relation->id);
        memory != set->relations.end() &&
        !memory->second->zone_map->RulesOut(request.options.predicate)) {
      sources.push_back(std::make_unique<MemorySource>(
          memory->second, request,
          MemorySourceOptions{.csn = std::min(state.csn, set->until),
                              .with_erased = set->older != nullptr || has_files}));
    }
  }
  if (!has_files) {
    return std::make_unique<VersionMerger>(std::move(sources));
  }
  for (const ColumnarPart& part : columns->l1) {
    sources.push_back(std::make_unique<ColumnarSource>(std::vector{part}, request, options));
  }
  std::vector<std::unique_ptr<ColumnarSource>> lanes;  // kLiveLane, kEndedLane
  for (const auto lane : {&ColumnarSegment::live, &ColumnarSegment::ended}) {
    std::vector<ColumnarPart> parts;
    for (const ColumnarSegment& segment : columns->segments) {
      if ((segment.*lane).has_value()) {
        parts.push_back(*(segment.*lane));
      }
    }
    lanes.push_back(std::make_unique<ColumnarSource>(std::move(parts), request, options));
  }
  auto merger = std::make_unique<VersionMerger>(std::move(sources), std::move(lanes), request);
  merger->ReportBlockRowsTo([store = state.store.get(), id = request.relation->id](uint64_t rows) {
    MergedRows::Note(store, id, rows);
  });
  return merger;
}

}  // namespace varve
