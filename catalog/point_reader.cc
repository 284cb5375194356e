#include <rocksdb/iterator.h>

#include <vector>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/read_view.h"
#include "catalog/state_cursor.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/cached_reads.h"
#include "store/row_store.h"
#include "store/store_format.h"
#include "store/version_cursor.h"

namespace varve {

// What the reader keeps between calls.
struct PointReader::State {
  explicit State(const ReadView& v) : view(v), options(v.state()->read_options()) {}

  ReadView view;
  rocksdb::ReadOptions options;
  // The relation of the last call; the decoder of all its columns, once a row was found.
  RelationRef relation;
  std::unique_ptr<RowDecoder> decoder;
  // Of a child relation: what looks up its parents, and the parent's key.
  std::unique_ptr<State> parent;
  std::vector<Datum> parent_key;
  std::unique_ptr<rocksdb::Iterator> ended;

  std::string key;
  rocksdb::PinnableSlice live_value;
  std::string held_key;  // copies that a row found outside `live` borrows from
  std::string held_value;
  DecodedHandle scratch;
  std::vector<Datum> values;

  absl::Status Use(const RelationSchema& wanted);
  // Finds the version that is visible at the view's snapshot, as its parent is.
  absl::StatusOr<bool> Find(std::span<const Datum> key_values, StoredVersion* version);
  absl::StatusOr<bool> FindOwn(std::span<const Datum> key_values, StoredVersion* version);
  absl::StatusOr<bool> FindEnded(std::string_view handle, StoredVersion* version);
  absl::StatusOr<bool> FindRepeated(std::string_view handle, StoredVersion* version);
  absl::StatusOr<bool> ParentIsVisible(std::span<const Datum> key_values);
  void Hold(const StoredVersion& from, StoredVersion* version);
};

PointReader::PointReader(const ReadView& view) : state_(std::make_unique<State>(view)) {}
PointReader::~PointReader() = default;
PointReader::PointReader(PointReader&&) noexcept = default;

absl::Status PointReader::State::Use(const RelationSchema& wanted) {
  if (relation != nullptr && relation->id == wanted.id) {
    return absl::OkStatus();
  }
  decoder.reset();
  relation = view.relations().FindById(wanted.id);
  if (relation == nullptr) {
    return absl::NotFoundError(StrCat("there is no relation ", wanted.name));
  }
  if (relation->versioning != Versioning::kViaParent) {
    return absl::OkStatus();
  }
  if (parent == nullptr) {
    parent = std::make_unique<State>(view);
  }
  return parent->Use(*view.relations().FindById(relation->parent));
}

void PointReader::State::Hold(const StoredVersion& from, StoredVersion* version) {
  held_key.assign(from.handle);
  held_value.assign(from.payload);
  *version = from;
  version->handle = held_key;
  version->payload = held_value;
}

absl::StatusOr<bool> PointReader::State::Find(std::span<const Datum> key_values,
                                              StoredVersion* version) {
  VARVE_ASSIGN_OR_RETURN(const bool found, FindOwn(key_values, version));
  return found && relation->versioning == Versioning::kViaParent ? ParentIsVisible(key_values)
                                                                 : found;
}

absl::StatusOr<bool> PointReader::State::FindOwn(std::span<const Datum> key_values,
                                                 StoredVersion* version) {
  key.clear();
  AppendRelationPrefix(relation->id, &key);
  VARVE_RETURN_IF_ERROR(AppendHandle(*relation, key_values, &key));
  const rocksdb::Status status = GetValue(*view.state(), Family::kLive, key, &live_value);
  const std::string_view handle = std::string_view(key).substr(kRelationPrefixSize);
  if (status.ok()) {
    if (!ParseLive(key, ToView(live_value), version)) {
      return MalformedPair(*relation, key);
    }
    *version = AsRead(*view.state(), relation->id, *version);
    const bool timeless = relation->versioning == Versioning::kUnversioned ||
                          relation->versioning == Versioning::kViaParent;
    if (timeless || IsVisible(version->begin, version->end, view.snapshot())) {
      return true;
    }
  } else if (!status.IsNotFound()) {
    return FromRocksDb(status, StrCat("reading ", relation->name));
  }
  if (relation->versioning == Versioning::kInterval && !view.is_current()) {
    VARVE_ASSIGN_OR_RETURN(const bool found, FindEnded(handle, version));
    if (found) {
      return true;
    }
  }
  return relation->may_repeat() ? FindRepeated(handle, version) : false;
}

absl::StatusOr<bool> PointReader::State::FindEnded(std::string_view handle,
                                                   StoredVersion* version) {
  const RowStore& store = *view.state()->store;
  if (ended == nullptr) {
    ended.reset(store.db().NewIterator(options, store.family(Family::kEnded)));
  }
  // The newest ended version that begins at or before the snapshot: intervals do not overlap, so no
  // other can be visible.
  ended->SeekForPrev(EndedKey(relation->id, handle, view.snapshot()));
  if (!ended->Valid()) {
    VARVE_RETURN_IF_ERROR(FromRocksDb(ended->status(), StrCat("reading ", relation->name)));
    return false;
  }
  const std::string_view found_key = ToView(ended->key());
  if (found_key.size() != kRelationPrefixSize + handle.size() + kBeginSuffixSize ||
      found_key.substr(0, kRelationPrefixSize + handle.size()) != key) {
    return false;
  }
  StoredVersion found;
  if (!ParseEnded(found_key, ToView(ended->value()), &found)) {
    return MalformedPair(*relation, found_key);
  }
  if (!IsVisible(found.begin, found.end, view.snapshot())) {
    return false;
  }
  Hold(found, version);
  return true;
}

// Equal keys, kept apart by ordinals: the first visible one. Such rows are odd, and this is only
// reached when the ordinary row is not there.
absl::StatusOr<bool> PointReader::State::FindRepeated(std::string_view handle,
                                                      StoredVersion* version) {
  std::string prefix(handle);
  prefix.push_back(static_cast<char>(kOrdinalMark >> 24));
  VersionCursor cursor(*view.state(), relation, VersionSet::kBoth, prefix);
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    if (IsVisible(cursor.version().begin, cursor.version().end, view.snapshot())) {
      Hold(cursor.version(), version);
      return true;
    }
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return false;
}

absl::StatusOr<bool> PointReader::State::ParentIsVisible(std::span<const Datum> key_values) {
  parent_key.clear();
  for (const size_t column : relation->parent_handle) {
    for (size_t i = 0; i < relation->handle.size(); ++i) {
      if (relation->handle[i] == column) {
        parent_key.push_back(key_values[i]);
      }
    }
  }
  if (parent->relation->handle_kind == HandleKind::kInt && parent_key[0].is_null()) {
    return false;
  }
  StoredVersion version;
  return parent->Find(parent_key, &version);
}

absl::StatusOr<bool> PointReader::Get(const RelationSchema& relation, std::span<const Datum> key,
                                      VersionedRow* row) {
  VARVE_RETURN_IF_ERROR(state_->Use(relation));
  StoredVersion version;
  VARVE_ASSIGN_OR_RETURN(const bool found, state_->Find(key, &version));
  if (!found) {
    return false;
  }
  if (state_->decoder == nullptr) {
    state_->values.assign(state_->relation->columns.num_columns(), Datum::Null());
    state_->decoder = std::make_unique<RowDecoder>(state_->relation, AllColumns(*state_->relation));
  }
  VARVE_RETURN_IF_ERROR(state_->decoder->Decode(version.handle, version.begin, version.end,
                                                version.payload, &state_->scratch, state_->values));
  if (row->values.size() != state_->values.size()) {
    row->values = Row(state_->values.size());
  }
  for (size_t i = 0; i < state_->values.size(); ++i) {
    row->values.SetBorrowed(i, state_->values[i]);
  }
  row->begin = version.begin;
  row->end = version.end;
  row->csn = version.csn;
  return true;
}

}  // namespace varve
