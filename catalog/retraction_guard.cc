#include "catalog/retraction_guard.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// Of the family `default`: the csn of the last one.
constexpr std::string_view kRetractionKey = "last_retraction";

bool AddsRowOfTable(const RowChanges& rows, RelationId relation, const Datum& table_id) {
  const RowChanges::OfRelation* const changes = rows.Find(relation);
  std::string prefix;
  return changes != nullptr &&
         AppendHandlePrefix(*changes->relation, {&table_id, 1}, &prefix).ok() &&
         changes->HasRow(prefix);
}

bool FlushesWithoutFile(const RowChanges& rows, const RowChanges::OfRelation& changes) {
  const RelationSchema& relation = *changes.relation;
  const std::optional<InlinedName> inlined =
      relation.dynamic ? ParseInlinedName(relation.name) : std::nullopt;
  return inlined.has_value() && !inlined->has_deletes() &&
         !AddsRowOfTable(rows, kDataFile, Datum::Int64(inlined->table_id)) &&
         std::any_of(changes.removed.begin(), changes.removed.end(), [&](const auto& removed) {
           return !changes.HasRow(
               HandleWithoutOrdinal(relation, HandleOfVersionKey(removed.first)));
         });
}

bool RenamesNothing(const RowChanges& rows, const RowChanges::OfRelation& tables) {
  return std::any_of(tables.added.begin(), tables.added.end(), [&](const auto& added) {
    const std::string_view handle = HandleWithoutOrdinal(*tables.relation, added.first);
    const auto ended = tables.removed.lower_bound(handle);
    DecodedHandle table;
    return added.second.is_there() &&
           (ended == tables.removed.end() || !ended->first.starts_with(handle)) &&
           DecodeHandle(*tables.relation, handle, &table).ok() &&
           !AddsRowOfTable(rows, kColumn, table.key[0]);
  });
}

}  // namespace

void NoteRetraction(Commit* commit) {
  commit->PutDefault(std::string(kRetractionKey), StrCat(commit->csn()));
}

absl::Status CheckAgainstRetractions(const RowChanges& rows, const Commit& commit) {
  const RowChanges::OfRelation* const snapshots = rows.Find(kSnapshot);
  if (snapshots == nullptr || !snapshots->HasRow("")) {
    return absl::OkStatus();
  }
  for (const auto& [id, changes] : rows.relations()) {
    if (id == kTable ? RenamesNothing(rows, changes) : FlushesWithoutFile(rows, changes)) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> last,
                             commit.GetDefault(kRetractionKey));
      // Without the words on which clients send the same again.
      return last.has_value() ? absl::AbortedError(StrCat(
                                    "nothing was committed: a retraction may have changed ",
                                    changes.relation->name, " meanwhile; run the statement again"))
                              : absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
