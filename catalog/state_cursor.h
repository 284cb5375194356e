// The versions in a state's row store, as its readers see them. These differ from the stored ones,
// which a VersionCursor gives, while the rows of a large drop are being written (range_end.h).
//
// Thread-safety and ownership: as VersionCursor.
#pragma once

#include <string_view>

#include "catalog/catalog_state.h"
#include "store/version_cursor.h"

namespace varve {

// For a version that a lookup has found.
inline StoredVersion AsRead(const CatalogState& state, RelationId relation, StoredVersion version) {
  for (const RangeEnd& range : state.range_ends) {
    if (range.relation == relation && range.Ends(version)) version.end = range.end;
  }
  return version;
}

// `versions` selects by what is stored, so a version among the live ones may have an end.
class StateCursor : private VersionCursor {
 public:
  StateCursor(const CatalogState& state, const RelationRef& relation, VersionSet versions,
              std::string_view handle_prefix)
      : VersionCursor(state, relation, versions, handle_prefix), state_(state), id_(relation->id) {}
  StateCursor(const CatalogState& state, const RelationRef& relation, VersionSet versions,
              std::string_view lower, std::string_view upper)
      : VersionCursor(state, relation, versions, lower, upper), state_(state), id_(relation->id) {}

  using VersionCursor::Next;
  using VersionCursor::SeekWithinHandle;
  using VersionCursor::Start;
  using VersionCursor::valid;
  using VersionCursor::versions_read;

  StoredVersion version() const { return AsRead(state_, id_, raw_version()); }
  const StoredVersion& raw_version() const { return VersionCursor::version(); }

 private:
  const CatalogState& state_;
  const RelationId id_;
};

}  // namespace varve
