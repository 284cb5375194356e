#include "catalog/catalog_state.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/pins.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "store/store_format.h"

namespace varve {
namespace {

absl::StatusOr<uint64_t> GetNumber(const StoreSnapshot& rows, std::string_view key) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, rows.GetDefault(key));
  const std::optional<uint64_t> number =
      text.has_value() ? ParseNumber<uint64_t>(*text) : std::nullopt;
  if (!number.has_value()) {
    return absl::DataLossError(
        StrCat("catalog ", rows.store->path(), ": '", key, "' is ",
               text.has_value() ? StrCat("'", *text, "', no number") : "missing"));
  }
  return *number;
}

absl::StatusOr<std::shared_ptr<const RelationDirectory>> LoadDirectory(const StoreSnapshot& rows) {
  std::vector<RelationRef> stored;
  const std::unique_ptr<rocksdb::Iterator> it(
      rows.store->db().NewIterator(rows.read_options(), rows.store->family(Family::kDefault)));
  for (it->Seek(ToSlice(kRelationKeyPrefix));
       it->Valid() && ToView(it->key()).starts_with(kRelationKeyPrefix); it->Next()) {
    VARVE_ASSIGN_OR_RETURN(RelationSchema relation, ParseRelation(ToView(it->value())));
    stored.push_back(std::make_shared<RelationSchema>(std::move(relation)));
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "reading the relation directory"));
  return std::make_shared<const RelationDirectory>(std::move(stored));
}

}  // namespace

absl::StatusOr<std::shared_ptr<const CatalogState>> ReadState(std::shared_ptr<RowStore> store) {
  return ReadState(TakeSnapshot(std::move(store)));
}

absl::StatusOr<std::shared_ptr<const CatalogState>> ReadState(StoreSnapshot rows) {
  auto state = std::make_shared<CatalogState>(CatalogState{std::move(rows)});
  VARVE_ASSIGN_OR_RETURN(state->csn, GetNumber(*state, kLastCsnKey));
  VARVE_ASSIGN_OR_RETURN(state->last_snapshot, GetNumber(*state, kLastSnapshotKey));
  VARVE_ASSIGN_OR_RETURN(state->retain_from, GetNumber(*state, kRetainFromKey));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> draft, state->GetDefault(kDraftReachKey));
  if (draft.has_value()) {
    VARVE_ASSIGN_OR_RETURN(state->draft_reach, GetNumber(*state, kDraftReachKey));
  }
  VARVE_ASSIGN_OR_RETURN(PinSet pins, LoadPins(*state));
  state->pins = std::make_shared<const PinSet>(std::move(pins));
  VARVE_RETURN_IF_ERROR(LoadRefs(state.get()));
  VARVE_ASSIGN_OR_RETURN(state->directory, LoadDirectory(*state));
  VARVE_ASSIGN_OR_RETURN(state->range_ends, LoadRangeEnds(*state));
  state->names_csn = state->csn;
  state->table_shapes_csn = state->csn;
  return state;
}

absl::Status CheckHasLake(const CatalogState& state) {
  std::string missing;
  for (const RelationRef& relation : state.directory->builtins()) {
    if (relation->absent && relation->since.empty()) {
      missing = StrCat("it has no ", relation->name);
      break;
    }
  }
  if (!state.draft_reach.has_value() && missing.empty()) {
    return absl::OkStatus();
  }
  if (missing.empty() && SnapshotExists(state, state.last_snapshot).value_or(false)) {
    return absl::FailedPreconditionError(StrCat(
        "the lake in catalog ", state.store->path(), " is not whole: it has rows of snapshot ",
        *state.draft_reach, ", and the last snapshot is ", state.last_snapshot,
        "; it is whole again with the next change a DuckLake client makes"));
  }
  return absl::FailedPreconditionError(
      StrCat("there is no lake in catalog ", state.store->path(),
             " yet: ", missing.empty() ? "its snapshots are missing" : missing,
             "; a DuckLake client that attaches it makes one"));
}

std::shared_ptr<const CatalogState> WithMemory(const CatalogState& state,
                                               std::shared_ptr<const MemorySet> memory) {
  auto next = std::make_shared<CatalogState>(state);
  next->memory = std::move(memory);
  return next;
}

std::shared_ptr<const CatalogState> WithColumnar(const CatalogState& state,
                                                 std::shared_ptr<const ColumnarSet> columnar) {
  auto next = std::make_shared<CatalogState>(state);
  next->columnar = std::move(columnar);
  return next;
}

}  // namespace varve
