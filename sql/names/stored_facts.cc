#include "sql/names/stored_facts.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "sql/names/triggers.h"
#include "sql/tables/system/rows_table.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/sequence_numbers.h"

namespace varve::sql {
namespace {

// The number before the next one. nullopt: there is none, or the sequence is at its start.
std::optional<int64_t> LastValueOf(const SequenceDefinition& sequence,
                                   const LakeTransaction& lake) {
  if (sequence.is_used_up) return sequence.increment > 0 ? sequence.max : sequence.min;
  const int64_t next = lake.lake->sequences->FirstUnused(sequence.name, sequence.next);
  const __int128 last = static_cast<__int128>(next) - sequence.increment;
  if (sequence.next == sequence.start || last < sequence.min || last > sequence.max) {
    return std::nullopt;
  }
  return static_cast<int64_t>(last);
}

struct StoredTable {
  LakeTransactionRef lake;  // null: there is none
  RelationRef relation;
};

StoredTable FindStoredTable(const std::vector<LakeTransactionRef>& lakes, Oid oid) {
  for (const LakeTransactionRef& lake : lakes) {
    for (const RelationRef& relation : lake->rows.directory()->relations()) {
      if (OidOfRelation(lake->lake->number, relation->id) == oid) return {lake, relation};
    }
  }
  return {};
}

absl::StatusOr<std::optional<int64_t>> CountRowsOf(const StoredTable& table) {
  if (table.lake == nullptr) return std::nullopt;
  ScanOptions options;
  options.rows = ScanRows::kRetainedVersions;
  options.columns.emplace();
  options.with_intervals = false;
  options.order = ScanOrder::kAny;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan,
                         table.lake->permitted.Scan(table.relation, std::move(options)));
  int64_t count = 0;
  for (ScanBatch batch;; count += static_cast<int64_t>(batch.num_rows())) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
    if (!has_rows) return count;
  }
}

}  // namespace

absl::StatusOr<StoredFacts> ReadStoredFacts(const Database& database,
                                            SessionTransaction* transaction) {
  StoredFacts facts;
  std::vector<LakeTransactionRef> lakes;
  for (const LakeRef& known : database.lakes()) {
    const LakeTransactionRef lake = transaction->InLake(known->schema).value_or(nullptr);
    if (lake == nullptr || lake->is_dropped || !lake->permitted.rights().reads_all()) continue;
    lakes.push_back(lake);
    VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
    for (const SequenceDefinition& sequence : definitions->sequences()) {
      facts.sequences.push_back({.oid = OidOfView(known->number, sequence.id),
                                 .table = sequence.owner,
                                 .column = sequence.owner_column,
                                 .is_identity = sequence.is_identity,
                                 .last_value = LastValueOf(sequence, *lake)});
    }
  }
  facts.count_rows = [lakes](Oid oid) { return CountRowsOf(FindStoredTable(lakes, oid)); };
  facts.guard_body = [lakes](Oid oid) -> absl::StatusOr<std::string> {
    const StoredTable table = FindStoredTable(lakes, oid);
    if (table.lake == nullptr) return std::string();
    return GuardBodyOf(table.lake->rows.base(), *GuardTriggerOn(table.relation->name));
  };
  return facts;
}

absl::StatusOr<TableRef> FindSequenceTable(const LakeTransactionRef& lake, std::string_view name) {
  static const SystemRelation& columns = *new SystemRelation{
      .columns = ParseSystemColumns("int8: last_value log_cnt; bool: is_called", false)};
  if (lake->is_dropped) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  const SequenceDefinition* const sequence = definitions->FindSequence(name);
  if (sequence == nullptr) return nullptr;
  return std::make_shared<RowsTable>(
      columns, [last = LastValueOf(*sequence, *lake), next = sequence->next](RowWriter* rows) {
        rows->Begin();
        rows->Set("last_value", last.value_or(next));
        rows->Set("is_called", last.has_value());
        return absl::OkStatus();
      });
}

}  // namespace varve::sql
