// Deletes that racing commits have lost or repeated (lake/verify/delete_damage.h), and data files
// that are registered twice or not at all.
#include <algorithm>
#include <string>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/retained.h"
#include "lake/heal/healing.h"
#include "lake/verify/delete_damage.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

absl::Status RemoveInlinedDeletes(Healing* healing, Rule rule, const RelationRef& relation,
                                  const InlinedDeleteRange& range, const std::string& why) {
  return healing->ForEachOf(relation, {Datum::Int64(range.data_file)}, {},
                            [&](const RowReader& row) {
                              return row.begin() < range.first || row.begin() > range.last
                                         ? absl::OkStatus()
                                         : healing->Remove(rule, FaultyRow::Of(relation, row), why);
                            });
}

// With its statistics and deletes. The file stays in storage.
absl::Status UnregisterDataFile(Healing* healing, Rule rule, int64_t table, int64_t file,
                                const std::string& why) {
  for (const RelationId id :
       {kDataFile, kDeleteFile, kFileColumnStats, kFileVariantStats, kFilePartitionValue}) {
    const RelationRef relation = healing->Find(id);
    VARVE_RETURN_IF_ERROR(healing->ForEachOf(
        relation, {Datum::Int64(table)}, {"data_file_id"}, [&](const RowReader& row) {
          if (row.IntOrNull(0) != file) return absl::OkStatus();
          return healing->Remove(rule, FaultyRow::Of(relation, row),
                                 id == kDataFile ? why : "it belongs to a removed row");
        }));
  }
  const RelationRef inlined = healing->directory().FindByName(InlinedDeleteName(table));
  return RemoveInlinedDeletes(healing, rule, inlined, {.data_file = file, .last = kNoEnd},
                              "it belongs to a removed row");
}

// The sources with all their deletes hold exactly the rows that the outputs should.
absl::Status UndoRewrite(Healing* healing, int64_t table, const StaleRewrite& rewrite) {
  const std::string why = StrCat(TextOf(rewrite), "; it is undone");
  for (const int64_t output : rewrite.outputs) {
    VARVE_RETURN_IF_ERROR(
        UnregisterDataFile(healing, Rule::kRewriteMissedDeletes, table, output, why));
  }
  for (const RelationId id : {kDataFile, kDeleteFile}) {
    const RelationRef relation = healing->Find(id);
    VARVE_RETURN_IF_ERROR(healing->ForEachOf(
        relation, {Datum::Int64(table)}, {"data_file_id"}, [&](const RowReader& row) {
          if (row.end() != rewrite.snapshot ||
              !std::ranges::binary_search(rewrite.sources, row.Int(0, -1))) {
            return absl::OkStatus();
          }
          return healing->Change(Rule::kRewriteMissedDeletes, FaultyRow::Of(relation, row),
                                 {{"end_snapshot", Datum()}}, why);
        }));
  }
  return absl::OkStatus();
}

absl::Status SettleStranded(Healing* healing, const DeleteDamage& damage,
                            const StrandedDeletes& stranded) {
  const auto answer = healing->Ask(
      {.name = StrCat("lost-deletes:", damage.table, ".", stranded.deletes.data_file),
       .rule = Rule::kInlinedDeleteWithoutFile,
       .what = StrCat(TextOf(stranded), "; the catalog does not say where their rows are now"),
       .choices = {
           {"give-up", "discards the deletes; the rows stay until you delete them again"}}});
  if (!answer.has_value()) {
    healing->KeepOrphansOf(damage.inlined->id);
    return absl::OkStatus();
  }
  return RemoveInlinedDeletes(healing, Rule::kInlinedDeleteWithoutFile, damage.inlined,
                              stranded.deletes, "discarded, as chosen");
}

absl::Status SettleRepeatedDeletes(Healing* healing, const DeleteDamage& damage,
                                   const RepeatedDeletes& repeated) {
  using Evidence = RepeatedDeletes::Evidence;
  if (repeated.evidence == Evidence::kRace) return absl::OkStatus();
  if (repeated.evidence == Evidence::kLikely) {
    const auto answer = healing->Ask(
        {.name = StrCat("repeated-deletes:", damage.table, ".", repeated.deletes.data_file),
         .rule = Rule::kInlinedDeleteRepeated,
         .what = StrCat(TextOf(repeated),
                        "; ducklake_flush_inlined_data in DuckDB repairs it either way"),
         .choices = {
             {"remove", "removes the inlined deletes; correct if the delete file has them"}}});
    if (!answer.has_value()) return absl::OkStatus();
  }
  return RemoveInlinedDeletes(healing, Rule::kInlinedDeleteRepeated, damage.inlined,
                              repeated.deletes,
                              StrCat("delete file ", repeated.delete_file, " has it"));
}

absl::Status SettleDamage(Healing* healing, const DeleteDamage& damage) {
  for (const StaleRewrite& rewrite : damage.rewrites) {
    if (rewrite.is_reversible) VARVE_RETURN_IF_ERROR(UndoRewrite(healing, damage.table, rewrite));
  }
  for (const StrandedDeletes& stranded : damage.stranded) {
    VARVE_RETURN_IF_ERROR(SettleStranded(healing, damage, stranded));
  }
  for (const RepeatedDeletes& repeated : damage.repeated) {
    VARVE_RETURN_IF_ERROR(SettleRepeatedDeletes(healing, damage, repeated));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status SettleDeletes(Healing* healing) {
  const Faults& faults = healing->faults();
  if (!faults.Has(Rule::kRewriteMissedDeletes) && !faults.Has(Rule::kInlinedDeleteWithoutFile) &&
      !faults.Has(Rule::kInlinedDeleteRepeated)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                         FindRetained(*healing->base().state(), /*held=*/{}, absl::Now()));
  return ForEachDeleteDamage(
      healing->base(), SnapshotAxis(retained.snapshots()),
      [&](const DeleteDamage& damage) { return SettleDamage(healing, damage); });
}

absl::Status SettleRepeatedPaths(Healing* healing) {
  const RelationRef files = healing->Find(kDataFile);
  if (!healing->faults().Has(Rule::kPathRepeated)) return absl::OkStatus();
  return healing->ForEach(files, {"table_id", "data_file_id", "path"}, [&](const RowReader& row) {
    if (!healing->faults().Has(Rule::kPathRepeated, *files, row.handle())) return absl::OkStatus();
    const auto answer = healing->Ask(
        {.name = StrCat("path:", row.Int(0), ".", row.Int(1)),
         .rule = Rule::kPathRepeated,
         .what = StrCat("data file ", row.Int(1), " registers ", row.Text(2), " again in table ",
                        row.Int(0), "; to keep the rows twice, give it a copy of the file"),
         .choices = {{"remove",
                      "removes this registration and its deletes from every snapshot; rows that "
                      "are deleted only from the other one then go too"}}});
    return answer.has_value() ? UnregisterDataFile(healing, Rule::kPathRepeated, row.Int(0),
                                                   row.Int(1), "removed, as chosen")
                              : absl::OkStatus();
  });
}

absl::Status SettleErasedFiles(Healing* healing) {
  const RelationRef statistics = healing->Find(kTableStats);
  if (!healing->faults().Has(Rule::kLiveRowsMissing)) return absl::OkStatus();
  return healing->ForEach(statistics, {"table_id"}, [&](const RowReader& row) {
    if (!healing->faults().Has(Rule::kLiveRowsMissing, *statistics, row.handle())) return;
    const auto answer = healing->Ask(
        {.name = StrCat("erased:", row.Int(0)),
         .rule = Rule::kLiveRowsMissing,
         .what = StrCat("data files of table ", row.Int(0),
                        " were erased from the catalog; a backup has their rows, and storage has "
                        "the files until orphaned files are deleted"),
         .choices = {{"give-up", "removes their statistics; the table stays without the rows"}}});
    if (!answer.has_value()) healing->KeepOrphansOf(kFileColumnStats);
  });
}

}  // namespace varve
