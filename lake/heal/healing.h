// What the steps of healing share: rows as the steps before left them, and what is told of each
// change. Private to lake/heal/.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"
#include "lake/heal/faults.h"
#include "lake/heal/heal.h"
#include "relations/row_reader.h"

namespace varve {

struct StatisticsCorrection;

// A version of a row, to be changed or removed.
struct FaultyRow {
  RelationRef relation;
  std::string handle;
  SnapshotId begin = 0;

  static FaultyRow Of(const RelationRef& relation, const RowReader& row) {
    return {.relation = relation, .handle = row.handle(), .begin = row.begin()};
  }
};

struct NewValue {
  std::string_view column;
  Datum value;
};

// A begin or an end as a value.
Datum SnapshotDatum(SnapshotId snapshot);

class Healing {
 public:
  Healing(RowTransaction* rows, const Faults& faults, const HealingOptions& options,
          HealingReport* report)
      : rows_(*rows), faults_(faults), options_(options), report_(*report) {}

  const Faults& faults() const { return faults_; }
  const HealingOptions& options() const { return options_; }
  const RelationDirectory& directory() const { return *rows_.directory(); }
  // nullptr: the catalog has none.
  RelationRef Find(RelationId id) const;
  // The catalog as it was before.
  const ReadView& base() const { return rows_.base(); }
  SnapshotId last_snapshot() const { return rows_.base().last_snapshot(); }

  // Calls `visit(row)` for every version of every row of a relation, which it may change; with the
  // changes that were made before the call. A relation that is not there (nullptr) has none.
  template <typename Visit>
  absl::Status ForEach(const RelationRef& relation, std::initializer_list<std::string_view> columns,
                       const Visit& visit) const {
    return relation == nullptr
               ? absl::OkStatus()
               : ForEachRow(rows_, relation, columns,
                            {.rows = ScanRows::kAllVersions, .with_handles = true}, visit);
  }
  // The same of those whose key begins with `prefix`.
  template <typename Visit>
  absl::Status ForEachOf(const RelationRef& relation, std::vector<Datum> prefix,
                         std::initializer_list<std::string_view> columns,
                         const Visit& visit) const {
    if (relation == nullptr) {
      return absl::OkStatus();
    }
    ScanOptions options = {.rows = ScanRows::kAllVersions, .with_handles = true};
    options.key_prefix = std::move(prefix);
    return ForEachRow(rows_, relation, columns, std::move(options), visit);
  }
  // All columns. NotFound: it was changed since it was read.
  absl::StatusOr<Row> Read(const FaultyRow& row) const;

  // --- Changes, each told with its reason ---

  absl::Status Change(Rule rule, const FaultyRow& row, std::span<const NewValue> values,
                      std::string why);
  absl::Status Change(Rule rule, const FaultyRow& row, std::initializer_list<NewValue> values,
                      std::string why) {
    return Change(rule, row, std::span(values.begin(), values.size()), std::move(why));
  }
  // Gives a row the first place under its key, where others stood before it.
  absl::Status Refile(Rule rule, const FaultyRow& row, std::string why);
  // Removes a row, and those that are a part of it.
  absl::Status Remove(Rule rule, const FaultyRow& row, std::string why);
  // A new row, NULL where nothing is said; of `like`, if given, the other values.
  absl::Status Add(Rule rule, const RelationRef& relation, std::initializer_list<NewValue> values,
                   std::string why, const Row* like = nullptr);
  absl::Status Drop(Rule rule, const RelationRef& relation, std::string why);

  // --- Questions ---

  // The answer to a question that has been given; else asks it.
  std::optional<std::string> Ask(HealingQuestion question);
  bool IsAnswered(std::string_view question) const { return options_.choices.contains(question); }
  // Requires: IsAnswered.
  const std::string& AnswerTo(std::string_view question) const {
    return options_.choices.find(question)->second;
  }
  bool IsAsked(std::string_view question) const;
  // From now on, changes to the rows of this table, view or macro are left out.
  void Hold(int64_t object) { held_.insert(object); }
  void HoldMapping(int64_t mapping) { held_mappings_.insert(mapping); }
  // Answers that fitted no question.
  std::vector<std::string> UnusedAnswers() const;
  // The first answer that is none of its question's choices; empty: there is none.
  const std::string& wrong_answer() const { return wrong_answer_; }

  // --- New ids ---

  // Above all that are in use.
  absl::StatusOr<int64_t> NewCatalogId();
  absl::StatusOr<int64_t> NewFileId();

  // --- What steps leave to later ones ---

  // Schemas, tables and views whose versions were shortened or removed: what belongs to them has to
  // follow.
  void MarkShortened(int64_t id) { shortened_.insert(id); }
  bool IsShortened(int64_t id) const { return shortened_.contains(id); }
  bool has_shortened() const { return !shortened_.empty(); }
  // Names were given that may be taken.
  void MarkNames() { has_new_names_ = true; }
  bool has_new_names() const { return has_new_names_; }
  // Its orphans are the evidence for a question that has no answer yet.
  void KeepOrphansOf(RelationId relation) { kept_orphans_.insert(relation); }
  bool KeepsOrphansOf(RelationId relation) const { return kept_orphans_.contains(relation); }
  // Ids were given out.
  bool has_new_ids() const { return next_catalog_id_.has_value() || next_file_id_.has_value(); }

 private:
  std::string KeyOf(const FaultyRow& row) const;
  bool IsHeld(const RelationSchema& relation, const Row* row) const;
  absl::Status RemoveParts(Rule rule, const FaultyRow& row);

  RowTransaction& rows_;
  const Faults& faults_;
  const HealingOptions& options_;
  HealingReport& report_;
  absl::flat_hash_set<std::string> used_answers_;
  std::string wrong_answer_;
  absl::flat_hash_set<int64_t> held_;
  absl::flat_hash_set<int64_t> held_mappings_;
  absl::flat_hash_set<int64_t> shortened_;
  absl::flat_hash_set<RelationId> kept_orphans_;
  bool has_new_names_ = false;
  std::optional<int64_t> next_catalog_id_;
  std::optional<int64_t> next_file_id_;
};

// The highest id in use; -1: there is none.
absl::StatusOr<int64_t> HighestCatalogId(const Healing& healing);
absl::StatusOr<int64_t> HighestFileId(const Healing& healing);

// --- The steps, in their order. Each leaves alone what it cannot mend. ---

// Ids of two objects, until a person has said which one stays (versions.cc).
absl::Status HoldUndecidedObjects(Healing* healing);
// Structs that DuckDB cannot read (nested_values.cc).
absl::Status RespellStructs(Healing* healing);
// Deletes and data files that are lost or there twice (files.cc).
absl::Status SettleDeletes(Healing* healing);
absl::Status SettleRepeatedPaths(Healing* healing);
absl::Status SettleErasedFiles(Healing* healing);
// Definitions that do not fit the rows, or that no client can load (definitions.cc).
absl::Status UndoRenamesOfDroppedTables(Healing* healing);
absl::Status SettleInlinedLayouts(Healing* healing);
absl::Status SettleColumns(Healing* healing);
// Versions that some snapshot shows together, and keys that stand twice (versions.cc).
absl::Status SettleVersions(Healing* healing);
// What lies outside the life of the object that it belongs to (parents.cc).
absl::Status FindSchemasAgain(Healing* healing);
absl::Status KeepWithinParents(Healing* healing);
// What says something of nothing (orphans.cc).
absl::Status RemoveOrphans(Healing* healing);
absl::Status SettleInlinedTables(Healing* healing);
// Names and places that are taken twice (names.cc).
absl::Status TellNamesApart(Healing* healing);
// Snapshots, their changes and schema versions, settings (snapshots.cc).
absl::Status CompleteSnapshots(Healing* healing);
absl::Status CorrectSchemaVersions(Healing* healing);
absl::Status CompleteSettings(Healing* healing);
// Ids that are shared, or would be given out again (ids.cc).
absl::Status TellFileIdsApart(Healing* healing);
absl::Status RaiseNextIds(Healing* healing);
// Counts that cannot be, of files (counts.cc).
absl::Status CorrectCounts(Healing* healing);
// Bounds that are none (bounds.cc).
absl::Status ForgetWrongBounds(Healing* healing);

// Makes and reports a correction that the commit pipeline asks for (bounds.cc).
absl::Status RepairStatistics(const RowTransaction& rows, const StatisticsCorrection& correction,
                              Healing* healing);

}  // namespace varve
