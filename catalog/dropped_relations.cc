#include "catalog/dropped_relations.h"

#include <rocksdb/iterator.h>

#include <memory>
#include <utility>

#include "base/status.h"
#include "relations/relation_directory.h"
#include "store/row_store.h"
#include "store/store_format.h"

namespace varve {

absl::StatusOr<absl::flat_hash_map<RelationId, RelationRef>> LoadDroppedRelations(
    const CatalogState& state) {
  absl::flat_hash_map<RelationId, RelationRef> dropped;
  const std::unique_ptr<rocksdb::Iterator> it(
      state.store->db().NewIterator(state.read_options(), state.store->family(Family::kDefault)));
  for (it->Seek(ToSlice(kDroppedKeyPrefix));
       it->Valid() && ToView(it->key()).starts_with(kDroppedKeyPrefix); it->Next()) {
    VARVE_ASSIGN_OR_RETURN(RelationSchema relation, ParseRelation(ToView(it->value())));
    const RelationId id = relation.id;
    dropped[id] = std::make_shared<RelationSchema>(std::move(relation));
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "reading the dropped relations"));
  return dropped;
}

}  // namespace varve
