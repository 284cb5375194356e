#include "interchange/import.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/failpoint.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/catalog.h"
#include "catalog/lineage.h"
#include "interchange/export_buckets.h"
#include "interchange/heal/healed_source.h"
#include "interchange/import_plan.h"
#include "interchange/location.h"
#include "interchange/table_rows.h"
#include "interchange/user_tables.h"
#include "lake/codec/inlined_value.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr uint64_t kRowsPerProgress = 4096;

// Loads the owner's tables by `load`, and enters them and all other objects in the summary.
absl::Status LoadUserTables(SourceDatabase& database, const ImportOptions& options,
                            ImportSummary* summary,
                            absl::FunctionRef<absl::Status(const TablePlan&)> load) {
  constexpr std::string_view kNotAskedFor = "only the lake was asked for";
  if (options.lake_only) {
    for (const SourceTable& table : database.user_tables()) {
      summary->left_behind.push_back({.name = StrCat("table ", QuotedIfNeeded(table.name)),
                                      .reason = std::string(kNotAskedFor)});
    }
  } else {
    for (const TablePlan& table : PlanUserTables(database, &summary->left_behind)) {
      VARVE_RETURN_IF_ERROR(load(table));
      summary->user_tables.push_back(table.table->name);
    }
  }
  for (const SourceObject& object : database.objects()) {
    if (object.statements.empty()) {
      summary->left_behind.push_back(object);
    } else if (options.lake_only) {
      summary->left_behind.push_back({.name = object.name, .reason = std::string(kNotAskedFor)});
    } else {
      summary->definitions.push_back(object);
    }
  }
  return absl::OkStatus();
}

// Returns the columns of an inlined table that are declared with a variant, each with its position
// as its id. DuckDB's EXPORT DATABASE writes their values as text, which does not tell their types.
std::vector<ColumnTree> ColumnsWithVariantsAsText(const RelationSchema& relation) {
  std::vector<ColumnTree> found;
  if (!ParseInlinedName(relation.name).has_value()) return found;
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const ColumnSchema& declared = relation.columns.column(i);
    std::optional<ColumnTree> column = ParseDuckDbType(declared.declared_type);
    if (!column.has_value() || !column->Contains("variant")) continue;
    column->id = static_cast<int64_t>(i);
    column->name = declared.name;
    found.push_back(*std::move(column));
  }
  return found;
}

absl::Status RefuseVariantsAsText(const RelationSchema& relation,
                                  const std::vector<ColumnTree>& columns,
                                  std::span<const Datum> values) {
  for (const ColumnTree& column : columns) {
    const Datum& value = values[column.id];
    if (value.is_null() || PortableValueOf(column, TypeKind::kText, value).ok()) continue;
    return absl::FailedPreconditionError(StrCat(
        "column ", QuotedIfNeeded(column.name), " of ", relation.name,
        " has a variant as text, which no client can read; import the DuckDB file itself, or "
        "run ducklake_flush_inlined_data before you export it. --keep-anomalies takes the text"));
  }
  return absl::OkStatus();
}

// Makes the catalog, without columnar files. `source` is `database`, or a healed view of it.
absl::StatusOr<ImportSummary> Load(CatalogSource& source, SourceDatabase& database,
                                   const std::string& path, const ImportOptions& options) {
  VARVE_ASSIGN_OR_RETURN(ImportPlan plan, PlanImport(source));

  ImportProgress progress{.total_bytes = source.total_bytes()};
  const auto report = [&] {
    if (options.on_progress) {
      options.on_progress(progress);
    }
  };
  BulkLoadOptions load_options{.keep_anomalies = options.keep_anomalies,
                               .memory_bytes = options.memory_bytes};
  SuspendedBuckets buckets;
  load_options.finish_store = [&](RowStore* store) {
    VARVE_RETURN_IF_ERROR(buckets.Stamp(store));
    return StampLineage(options.is_new_lake ? CatalogOrigin::kNewLake : CatalogOrigin::kImport,
                        store);
  };
  load_options.on_progress = [&](uint64_t rows) {
    progress.phase = ImportProgress::Phase::kSorting;
    progress.rows = rows;
    report();
  };
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BulkLoader> loader,
                         BulkLoader::Create(path, load_options));
  VARVE_FAILPOINT("import/before_rows");

  ImportSummary summary;
  summary.version = plan.version.text;
  summary.warnings = database.warnings();
  for (RelationSchema& relation : plan.absent) {
    VARVE_RETURN_IF_ERROR(loader->AddRelation(std::move(relation)).status());
  }
  const auto load_table = [&](CatalogSource& from, const TablePlan& table) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RelationRef relation, loader->AddRelation(table.relation));
    ++summary.relations;
    summary.dynamic_relations += relation->dynamic ? 1 : 0;
    const uint32_t origin = loader->AddOrigin(table.table->origin);
    progress.relation = table.table->name;
    const std::vector<ColumnTree> variants =
        options.keep_anomalies ? std::vector<ColumnTree>() : ColumnsWithVariantsAsText(*relation);
    VARVE_RETURN_IF_ERROR(ReadPlannedRows(
        from, table, [&](std::span<const Datum> values, uint64_t line) -> absl::Status {
          VARVE_RETURN_IF_ERROR(RefuseVariantsAsText(*relation, variants, values));
          if (++progress.rows % kRowsPerProgress == 0) {
            progress.bytes = source.bytes_read();
            report();
          }
          return buckets.Withholds(*relation, values)
                     ? absl::OkStatus()
                     : loader->AddRow(*relation, values, origin, line);
        }));
    if (relation->id != kPartitionColumn) return absl::OkStatus();
    // Columns and partitionings have been read before.
    for (const Row& key : buckets.Resume(&summary.warnings)) {
      VARVE_RETURN_IF_ERROR(loader->AddRow(*relation, key.values(), origin, /*line=*/0));
    }
    return absl::OkStatus();
  };
  for (const TablePlan& table : plan.tables) {
    VARVE_RETURN_IF_ERROR(load_table(source, table));
  }
  VARVE_RETURN_IF_ERROR(LoadUserTables(database, options, &summary, [&](const TablePlan& table) {
    return load_table(database, table);
  }));
  progress.relation = {};
  progress.bytes = source.bytes_read();
  progress.total_rows = progress.rows;
  report();
  VARVE_FAILPOINT("import/before_finish");
  VARVE_ASSIGN_OR_RETURN(summary.load, loader->Finish());
  return summary;
}

// Makes the catalog's columnar files, and says how far that has come.
void MakeColumns(const CatalogSource& source, const std::string& path, const ImportOptions& options,
                 ImportSummary* summary) {
  ImportProgress progress = {.phase = ImportProgress::Phase::kMakingColumns,
                             .bytes = source.bytes_read(),
                             .total_bytes = source.total_bytes(),
                             .total_rows = summary->load.rows};
  const auto report = [&](uint64_t done, uint64_t /*total*/) {
    progress.rows = done;
    if (options.on_progress) {
      options.on_progress(progress);
    }
  };
  report(0, 0);
  summary->columns = RebuildColumnsAt(path, {.on_progress = report});
}

absl::Status RefuseUndecided(const std::vector<SourceQuestion>& questions) {
  std::string text = "to be decided first: ";
  for (size_t i = 0; i < questions.size(); ++i) {
    StrAppend(&text, i == 0 ? "" : "; ", questions[i].what, " (");
    for (const auto& [choice, effect] : questions[i].choices) {
      StrAppend(&text, text.back() == '(' ? "" : ", ", "--choose=", questions[i].name, "=", choice,
                ": ", effect);
    }
    text.push_back(')');
  }
  return absl::InvalidArgumentError(text);
}

absl::Status RefuseIncurable(const std::vector<SourceFault>& faults) {
  std::string text;
  for (const SourceFault& fault : faults) {
    if (fault.cure.empty()) {
      StrAppend(&text, text.empty() ? "" : "; ", fault.place, ": ", fault.what);
    }
  }
  return text.empty() ? absl::OkStatus() : absl::InvalidArgumentError(text);
}

// Without options.heal it only completes the layout, and refuses rows that are wrong.
absl::StatusOr<ImportSummary> LoadHealed(SourceDatabase& source, const std::string& path,
                                         const ImportOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<HealedSource> healed,
                         HealedSource::Open(&source, options.choices));
  if (!healed->diagnosis().questions.empty()) {
    return RefuseUndecided(healed->diagnosis().questions);
  }
  VARVE_RETURN_IF_ERROR(RefuseIncurable(healed->diagnosis().faults));
  ImportOptions load_options = options;
  load_options.keep_anomalies |= options.heal;
  for (const SourceFault& fault : healed->diagnosis().faults) {
    if (!options.heal && !fault.is_layout) {
      return absl::InvalidArgumentError(StrCat(fault.place, ": ", fault.what));
    }
  }
  VARVE_ASSIGN_OR_RETURN(ImportSummary summary, Load(*healed, source, path, load_options));
  summary.source_faults = healed->diagnosis().faults;
  HealingOptions healing = {.choices = options.choices};
  std::erase_if(healing.choices, [&](const auto& choice) {  // the source's
    return choice.first.starts_with("file:") || healed->diagnosis().answered.contains(choice.first);
  });
  const auto heal = [&]() -> absl::StatusOr<HealingReport> {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<Catalog> catalog,
                           Catalog::Open(path, {.memory = MemoryMode::kOnDemand}));
    return Heal(catalog.get(), healing);
  };
  absl::StatusOr<HealingReport> report = heal();
  if (!report.ok()) {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
    return report.status();
  }
  summary.healing = *std::move(report);
  return summary;
}

// Everything that is wrong with a source that was refused, by healing a copy of it.
absl::Status WithAllFaults(const absl::Status& refusal, SourceDatabase& source,
                           ImportOptions options) {
  options.heal = true;
  options.lake_only = true;
  std::error_code ignored;
  const std::string scratch =
      std::filesystem::temp_directory_path(ignored) / StrCat("varve-examined-", RandomUuid());
  const absl::StatusOr<ImportSummary> healed = LoadHealed(source, scratch, options);
  std::filesystem::remove_all(scratch, ignored);
  if (!healed.ok()) {
    return MessageOf(healed.status()) == MessageOf(refusal)
               ? refusal
               : absl::InvalidArgumentError(StrCat(
                     MessageOf(refusal), "; nor can it be healed: ", MessageOf(healed.status())));
  }
  constexpr size_t kMostNamed = 20;
  std::vector<std::string> faults;
  for (const SourceFault& fault : healed->source_faults) {
    faults.push_back(StrCat(fault.place, ": ", fault.what));
  }
  for (const HealingAct& act : healed->healing.acts) {
    faults.push_back(StrCat(act.relation, " ", act.key, ": ", InfoOf(act.rule).name));
  }
  for (const HealingQuestion& question : healed->healing.questions) {
    faults.push_back(question.what);
  }
  const size_t count = faults.size();
  if (count == 1) {
    return absl::InvalidArgumentError(
        StrCat(MessageOf(refusal), "; `varve import --heal` takes it in and mends that"));
  }
  faults.resize(std::min(count, kMostNamed));
  return absl::InvalidArgumentError(
      StrCat(MessageOf(refusal), "; `varve import --heal` takes it in and mends what is wrong, ",
             count, " faults: ", StrJoin(faults, "; "),
             count > kMostNamed ? StrCat("; and ", count - kMostNamed, " more") : ""));
}

}  // namespace

absl::StatusOr<ImportSummary> ImportCatalog(std::string_view from, const std::string& path,
                                            const ImportOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<SourceDatabase> source, OpenSourceDatabase(from));
  absl::StatusOr<ImportSummary> summary = options.heal || HasAnotherLayout(*source)
                                              ? LoadHealed(*source, path, options)
                                              : Load(*source, *source, path, options);
  if (absl::IsInvalidArgument(summary.status()) && !options.heal) {
    return WithAllFaults(summary.status(), *source, options);
  }
  VARVE_RETURN_IF_ERROR(summary.status());
  summary->source_schema = source->metadata_schema();
  MakeColumns(*source, path, options, &*summary);
  return summary;
}

}  // namespace varve
