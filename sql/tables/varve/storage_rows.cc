// Rows of varve.relations, packs, memrowsets and metrics: what the catalog holds, and where.

#include <map>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/inspect/catalog_stats.h"
#include "lake/inspect/metrics_text.h"
#include "relations/handle.h"
#include "sql/tables/varve/varve_rows.h"
#include "tiers/columnar_format.h"
#include "tiers/columnar_set.h"

namespace varve::sql {
namespace {

std::string_view NameOf(Versioning versioning) {
  switch (versioning) {
    case Versioning::kUnversioned: return "none";
    case Versioning::kInterval: return "begin and end";
    case Versioning::kBeginOnly: return "begin";
    case Versioning::kViaParent: return "parent";
  }
  return "";
}

absl::Status RelationRows(const VarveContext& context, RowWriter* rows) {
  // Counting reads every key.
  bool counts = false;
  for (const char* column :
       {"row_count", "live_versions", "ended_versions", "live_bytes", "ended_bytes"}) {
    counts = rows->Wants(column) || counts;
  }
  std::map<RelationId, RelationStats> stats;
  if (counts) {
    VARVE_ASSIGN_OR_RETURN(CatalogStats all, CollectStats(context.view));
    for (RelationStats& relation : all.relations) {
      stats[relation.relation->id] = std::move(relation);
    }
  }
  for (const RelationRef& relation : context.view.relations().relations()) {
    if (relation->absent) {
      continue;
    }
    const RelationStats& counted = stats[relation->id];
    rows->Begin();
    rows->Set("id", relation->id);
    rows->Set("name", relation->name);
    rows->Set("is_builtin", !relation->dynamic);
    rows->Set("versioning", NameOf(relation->versioning));
    rows->Set("column_count", relation->columns.num_columns());
    rows->Set("row_count", counted.rows);
    rows->Set("live_versions", counted.live);
    rows->Set("ended_versions", counted.ended);
    rows->Set("live_bytes", counted.live_bytes);
    rows->Set("ended_bytes", counted.ended_bytes);
  }
  return absl::OkStatus();
}

void AddPacks(const RelationSchema& relation, const ColumnarPart& part, std::string_view holds,
              RowWriter* rows) {
  const ColumnarTable& table = *part.table;
  const auto snapshot = [](SnapshotId id) {
    return id == kNoEnd ? std::nullopt : std::optional(id);
  };
  for (size_t pack = 0; pack < table.num_packs(); ++pack) {
    rows->Begin();
    rows->Set("relation", relation.name);
    rows->Set("level", part.file->level());
    rows->Set("file", ColumnarFileName(part.file->number()));
    rows->Set("holds", holds);
    rows->Set("pack", pack);
    rows->Set("row_count", table.rows_of_pack(pack));
    if (rows->Wants("first_key")) {
      rows->Set("first_key", HandleToText(relation, EncodedHandle(table.schema().handle,
                                                                  table.first_handle(pack))));
    }
    if (const auto& bounds = table.snapshot_bounds(); bounds.has_value()) {
      const PackSnapshotBounds& of_pack = (*bounds)[pack];
      rows->Set("min_begin", snapshot(of_pack.min_begin));
      rows->Set("max_begin", snapshot(of_pack.max_begin));
      rows->Set("min_end", snapshot(of_pack.min_end));
      rows->Set("max_end", snapshot(of_pack.max_end));
    }
  }
}

absl::Status PackRows(const VarveContext& context, RowWriter* rows) {
  const CatalogState& state = *context.view.state();
  for (const RelationRef& relation : state.directory->relations()) {
    const RelationColumns* columns = state.columnar->Find(relation->id);
    if (columns == nullptr || rows->Excludes("relation", relation->name)) {
      continue;
    }
    for (const ColumnarPart& part : columns->l1) {
      AddPacks(*relation, part, "live and ended rows", rows);
    }
    for (const ColumnarSegment& segment : columns->segments) {
      if (segment.live.has_value()) {
        AddPacks(*relation, *segment.live, "live rows", rows);
      }
      if (segment.ended.has_value()) {
        AddPacks(*relation, *segment.ended, "ended rows", rows);
      }
    }
  }
  return absl::OkStatus();
}

absl::Status MemoryRows(const VarveContext& context, RowWriter* rows) {
  for (const MemoryStats& memory : CollectMemoryStats(context.view)) {
    rows->Begin();
    rows->Set("relation", memory.relation->name);
    rows->Set("live_rows", memory.live_rows);
    rows->Set("deleted_rows", memory.deleted_rows);
    rows->Set("pre_images", memory.pre_images);
    rows->Set("mutations", memory.mutations);
    rows->Set("bytes", memory.bytes);
  }
  return absl::OkStatus();
}

// From the text that Prometheus scrapes: `name{label="value",…} number`, comments with #.
absl::Status MetricRows(const VarveContext& context, RowWriter* rows) {
  const NamedLake lake = {.name = "", .view = context.view, .catalog = context.catalog};
  const std::string text = MetricsText(std::span(&lake, 1));
  std::string_view rest = text;
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    const size_t space = line.rfind(' ');
    if (line.starts_with('#') || space == std::string_view::npos) {
      continue;
    }
    const std::string_view metric = line.substr(0, space);
    const size_t brace = metric.find('{');
    rows->Begin();
    rows->Set("name", metric.substr(0, brace));
    if (brace != std::string_view::npos) {
      rows->Set("labels", metric.substr(brace + 1, metric.size() - brace - 2));
    }
    rows->Set("value", ParseNumber<double>(line.substr(space + 1)));
  }
  return absl::OkStatus();
}

}  // namespace

std::span<const VarveRows> StorageRows() {
  static constexpr VarveRows kRows[] = {
      {"relations",
       "int8: id; text: name; bool: is_builtin; text: versioning; int8: column_count row_count "
       "live_versions ended_versions live_bytes ended_bytes",
       RelationRows},
      {"packs",
       "text: relation; int8: level; text: file holds; int8: pack row_count; text: first_key; "
       "int8: min_begin max_begin min_end max_end",
       PackRows},
      {"memrowsets", "text: relation; int8: live_rows deleted_rows pre_images mutations bytes",
       MemoryRows},
      {"metrics", "text: name labels; float8: value", MetricRows},
  };
  return kRows;
}

}  // namespace varve::sql
