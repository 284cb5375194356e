#include "catalog/change_feed.h"

#include <algorithm>
#include <span>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/dropped_relations.h"
#include "catalog/range_end_records.h"
#include "store/row_store.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr uint32_t kMaxBatchRows = 65'536;

std::vector<size_t> DecodedColumns(const RelationSchema& relation,
                                   const ChangeFeedOptions& options) {
  return options.columns.has_value() ? *options.columns : AllColumns(relation);
}

absl::Status CheckOptions(const ReadView& view, const ChangeFeedOptions& options) {
  if (options.batch_rows < 1 || options.batch_rows > kMaxBatchRows) {
    return absl::InvalidArgumentError(
        StrCat("batch_rows is ", options.batch_rows, ", expected 1 to ", kMaxBatchRows));
  }
  if (!options.columns.has_value() || options.columns->empty()) {
    return absl::OkStatus();
  }
  if (options.relations.size() != 1) {
    return absl::InvalidArgumentError(
        "columns of the change feed are chosen of one relation; name it, or take all columns");
  }
  const RelationRef relation = view.relations().FindById(options.relations[0]);
  const size_t num_columns = relation == nullptr ? 0 : relation->columns.num_columns();
  for (const size_t column : *options.columns) {
    if (column >= num_columns) {
      return absl::InvalidArgumentError(StrCat("relation ", options.relations[0], " has ",
                                               num_columns, " columns, number ", column,
                                               " was asked for"));
    }
    if (std::count(options.columns->begin(), options.columns->end(), column) > 1) {
      return absl::InvalidArgumentError(StrCat(relation->name, ": column ",
                                               relation->columns.column(column).name,
                                               " is asked for twice; name each column once"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckWindow(const ReadView& view, Csn from, Csn to) {
  if (from > to) {
    return absl::InvalidArgumentError(
        StrCat("the window of changes (", from, ", ", to, "] ends before it begins"));
  }
  if (to > view.csn()) {
    return absl::OutOfRangeError(StrCat("csn ", to, " lies beyond the last one, ", view.csn(),
                                        "; a position that was read before belongs to another "
                                        "catalog, or to one restored since"));
  }
  VARVE_ASSIGN_OR_RETURN(const Csn begin, FeedBegin(*view.state()));
  if (from < begin) {
    return absl::OutOfRangeError(StrCat("the change feed begins at csn ", begin,
                                        "; what lies between ", from,
                                        " and that has expired or came with an import: restart "
                                        "from a scan, and go on from its csn"));
  }
  return absl::OkStatus();
}

// That of the bulk load if the key is missing.
absl::StatusOr<Csn> ReadStoredCsn(const CatalogState& state, std::string_view key) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, state.GetDefault(key));
  if (!text.has_value()) return kBulkLoadCsn;
  const std::optional<Csn> csn = ParseNumber<Csn>(*text);
  if (!csn.has_value()) {
    return absl::DataLossError(
        StrCat("catalog ", state.store->path(), ": '", key, "' is '", *text, "', no number"));
  }
  return *csn;
}

// The last snapshot with the commit of this csn; nullopt when the catalog does not say (it was made
// before commits had entries of their own).
absl::StatusOr<std::optional<SnapshotId>> LastSnapshotAt(const ReadView& view, Csn csn) {
  if (csn == view.csn()) {
    return view.last_snapshot();
  }
  const CatalogState& state = *view.state();
  std::string value;
  const rocksdb::Status status =
      state.store->db().Get(state.read_options(), state.store->family(Family::kChanges),
                            ChangesKey(csn, kCommitEntry, 0), &value);
  if (status.IsNotFound()) {
    return std::nullopt;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, "reading the change feed"));
  VARVE_ASSIGN_OR_RETURN(const std::vector<ChangeRecord> records, ParseChanges(value));
  if (records.size() != 1 || records[0].kind != ChangeKind::kCommit) {
    return absl::DataLossError(StrCat("the change feed's entry of csn ", csn, " is malformed"));
  }
  return records[0].begin;
}

FeedKind KindOf(const ChangeRecord& record, const RelationSchema& relation) {
  switch (record.kind) {
    case ChangeKind::kInsert: return FeedKind::kInserted;
    case ChangeKind::kErase: return FeedKind::kErased;
    case ChangeKind::kDropRelation: return FeedKind::kRelationDropped;
    case ChangeKind::kUpdate:
    case ChangeKind::kCommit: break;
  }
  const bool has_end = relation.versioning == Versioning::kInterval && !IsCurrent(record.end);
  return has_end ? FeedKind::kEnded : FeedKind::kUpdated;
}

}  // namespace

std::string_view FeedKindName(FeedKind kind) {
  switch (kind) {
    case FeedKind::kInserted: return "inserted";
    case FeedKind::kEnded: return "ended";
    case FeedKind::kUpdated: return "updated";
    case FeedKind::kErased: return "erased";
    case FeedKind::kRelationDropped: return "relation dropped";
  }
  return "";
}

ChangeReader::ChangeReader(ReadView view, Csn from, Csn to, ChangeFeedOptions options)
    : view_(std::move(view)),
      to_(to),
      position_(from),
      options_(std::move(options)),
      upper_(ChangesKey(to + 1, 0, 0)),
      upper_slice_(upper_) {
  std::sort(options_.relations.begin(), options_.relations.end());
  const CatalogState& state = *view_.state();
  rocksdb::ReadOptions read = state.read_options();
  read.iterate_upper_bound = &upper_slice_;
  it_.reset(state.store->db().NewIterator(read, state.store->family(Family::kChanges)));
}

ChangeReader::~ChangeReader() = default;

bool ChangeReader::WantsRelation(RelationId relation) const {
  return options_.relations.empty() ||
         std::binary_search(options_.relations.begin(), options_.relations.end(), relation);
}

absl::Status ChangeReader::ReadEntry() {
  records_.clear();
  next_record_ = 0;
  while (it_->Valid()) {
    ChangesKeyParts key;
    if (!ParseChangesKey(ToView(it_->key()), &key)) {
      return absl::DataLossError(StrCat("the change feed's key 0x",
                                        BytesToHexString(ToView(it_->key())), " is malformed"));
    }
    if (RoleOfChunk(key.chunk) == ChunkRole::kRangeEndRest) {  // it belongs to an earlier commit
      it_->Next();
      continue;
    }
    if (key.relation != kCommitEntry && WantsRelation(key.relation)) {
      csn_ = key.csn;
      relation_ = key.relation;
      value_.assign(ToView(it_->value()));
      VARVE_ASSIGN_OR_RETURN(records_, ParseChanges(value_));
      if (records_.empty()) {
        return absl::DataLossError(StrCat("the change feed's entry of csn ", csn_, " and relation ",
                                          relation_, " is empty"));
      }
      if (RoleOfChunk(key.chunk) == ChunkRole::kRangeEndHead && options_.with_ranges) {
        VARVE_ASSIGN_OR_RETURN(range_, RangeEndRecords::Open(view_.state().get(), key, records_));
      }
      position_ = csn_ - 1;
      return absl::OkStatus();
    }
    if (options_.relations.empty()) {
      it_->Next();
      continue;
    }
    // Past all chunks of what is not asked for, to the next relation that is.
    const auto wanted =
        std::upper_bound(options_.relations.begin(), options_.relations.end(), key.relation);
    it_->Seek(wanted == options_.relations.end()
                  ? ChangesKey(key.csn + 1, options_.relations.front(), 0)
                  : ChangesKey(key.csn, *wanted, 0));
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it_->status(), "reading the change feed"));
  position_ = to_;
  return absl::OkStatus();
}

absl::Status ChangeReader::ReadNextEntry() {
  if (range_ != nullptr) {
    VARVE_ASSIGN_OR_RETURN(value_, range_->Next());
    VARVE_ASSIGN_OR_RETURN(records_, ParseChanges(value_));
    next_record_ = 0;
    if (!records_.empty()) return absl::OkStatus();
    range_.reset();
  }
  it_->Next();
  return ReadEntry();
}

absl::StatusOr<const ChangeReader::Decoding*> ChangeReader::DecodingOf(RelationId relation) {
  if (const auto it = decodings_.find(relation); it != decodings_.end()) {
    return &it->second;
  }
  Decoding decoding{.relation = view_.relations().FindById(relation), .decoder = nullptr};
  if (decoding.relation == nullptr) {
    if (!dropped_loaded_) {
      VARVE_ASSIGN_OR_RETURN(dropped_, LoadDroppedRelations(*view_.state()));
      dropped_loaded_ = true;
    }
    const auto it = dropped_.find(relation);
    if (it == dropped_.end()) {
      return absl::DataLossError(StrCat("the change feed speaks of relation ", relation, " at csn ",
                                        csn_,
                                        ", which is neither in the directory nor among the "
                                        "dropped ones"));
    }
    decoding.relation = it->second;
  }
  decoding.decoder =
      std::make_unique<RowDecoder>(decoding.relation, DecodedColumns(*decoding.relation, options_));
  return &decodings_.emplace(relation, std::move(decoding)).first->second;
}

absl::Status ChangeReader::Append(const Decoding& decoding, const ChangeRecord& record,
                                  ChangeBatch* batch) {
  if (record.kind == ChangeKind::kCommit) {
    return absl::DataLossError(StrCat("the change feed's entry of csn ", csn_, " and ",
                                      decoding.relation->name, " is malformed"));
  }
  const RowDecoder& decoder = *decoding.decoder;
  values_.assign(decoder.columns().size(), Datum::Null());
  if (record.kind != ChangeKind::kDropRelation && !values_.empty()) {
    VARVE_RETURN_IF_ERROR(decoder.Decode(record.handle, record.begin, record.end, record.payload,
                                         &scratch_, values_));
  }
  for (size_t i = 0; i < values_.size(); ++i) {
    batch->columns.mutable_column(i).Append(values_[i]);
  }
  batch->kinds.push_back(KindOf(record, *decoding.relation));
  batch->handles.emplace_back(record.handle);
  batch->begins.push_back(record.begin);
  batch->ends.push_back(record.end);
  return options_.with_before ? AppendBefore(decoder, record, &batch->before) : absl::OkStatus();
}

absl::Status ChangeReader::AppendBefore(const RowDecoder& decoder, const ChangeRecord& record,
                                        ColumnBatch* before) {
  values_.assign(decoder.columns().size(), Datum::Null());
  if (record.before.has_value()) {
    VARVE_RETURN_IF_ERROR(decoder.Decode(record.handle, record.begin, record.before->end,
                                         record.before->payload, &scratch_, values_));
  } else if (record.kind == ChangeKind::kUpdate || record.kind == ChangeKind::kErase) {
    return absl::OutOfRangeError(
        StrCat("csn ", csn_,
               " was committed by an older program, which did not keep what rows were before"));
  }
  for (size_t i = 0; i < values_.size(); ++i) {
    before->mutable_column(i).Append(values_[i]);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ChangeReader::Next(ChangeBatch* batch) {
  batch->kinds.clear();
  batch->handles.clear();
  batch->begins.clear();
  batch->ends.clear();
  if (!started_) {
    started_ = true;
    it_->Seek(ChangesKey(position_ + 1, 0, 0));
    VARVE_RETURN_IF_ERROR(ReadEntry());
  }
  if (records_.empty()) {
    batch->columns.Reset({});
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(const Decoding* const decoding, DecodingOf(relation_));
  batch->csn = csn_;
  batch->relation = decoding->relation;
  batch->columns.Reset(decoding->decoder->types());
  if (options_.with_before) {
    batch->before.Reset(decoding->decoder->types());
  }
  const size_t end = std::min(records_.size(), next_record_ + options_.batch_rows);
  for (; next_record_ < end; ++next_record_) {
    VARVE_RETURN_IF_ERROR(Append(*decoding, records_[next_record_], batch));
  }
  batch->columns.SetNumRows(batch->num_rows());
  if (options_.with_before) {
    batch->before.SetNumRows(batch->num_rows());
  }
  if (next_record_ == records_.size()) {
    VARVE_RETURN_IF_ERROR(ReadNextEntry());
  }
  return true;
}

namespace {

// A tag has main's feed up to its fork, to rebuild its memory from. Whether that tells of later
// snapshots than the tag's by commit `csn`.
absl::StatusOr<bool> PassesTaggedSnapshot(const ReadView& view, Csn csn) {
  const std::shared_ptr<const Ref>& ref = view.state()->ref;
  if (ref == nullptr || !ref->is_tag) return false;
  // The tag's own commit is the last one.
  for (const Csn inherited : {ref->base, view.state()->csn - 1}) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> last,
                           LastSnapshotAt(view, std::min(csn, inherited)));
    if (last > ref->snapshot) return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ChangeReader>> Changes(const ReadView& view, Csn from, Csn to,
                                                      ChangeFeedOptions options) {
  VARVE_RETURN_IF_ERROR(CheckOptions(view, options));
  VARVE_RETURN_IF_ERROR(CheckWindow(view, from, to));
  VARVE_ASSIGN_OR_RETURN(const bool is_later, PassesTaggedSnapshot(view, to));
  if (is_later && from < to) {
    const Ref& tag = *view.state()->ref;
    return absl::OutOfRangeError(StrCat("the changes of ", tag.Label(), " end with snapshot ",
                                        tag.snapshot, "; ask for those up to that snapshot"));
  }
  return std::unique_ptr<ChangeReader>(new ChangeReader(view, from, to, std::move(options)));
}

absl::StatusOr<std::unique_ptr<ChangeReader>> ChangesBetween(const ReadView& view, SnapshotId from,
                                                             SnapshotId to,
                                                             ChangeFeedOptions options) {
  if (from > to) {
    return absl::InvalidArgumentError(StrCat("changes are asked for from snapshot ", from,
                                             " to the earlier snapshot ", to,
                                             "; the feed goes forward only"));
  }
  VARVE_ASSIGN_OR_RETURN(const Csn from_csn, CsnOfSnapshot(view, from));
  VARVE_ASSIGN_OR_RETURN(const Csn to_csn, CsnOfSnapshot(view, to));
  return Changes(view, from_csn, to_csn, std::move(options));
}

absl::StatusOr<bool> HasChangeSince(const CatalogState& state, Csn since, RelationId relation,
                                    absl::FunctionRef<bool(const ChangeRecord&)> matches) {
  if (since == state.csn) return false;
  VARVE_ASSIGN_OR_RETURN(const Csn begin, FeedBegin(state));
  if (since < begin) return true;
  const std::unique_ptr<rocksdb::Iterator> feed(
      state.store->db().NewIterator(state.read_options(), state.store->family(Family::kChanges)));
  for (feed->Seek(ChangesKey(since + 1, 0, 0)); feed->Valid(); feed->Next()) {
    ChangesKeyParts key;
    if (!ParseChangesKey(ToView(feed->key()), &key)) {
      return absl::DataLossError(
          StrCat("catalog ", state.store->path(), ": the change feed has a malformed key"));
    }
    if (key.relation != relation) continue;
    VARVE_ASSIGN_OR_RETURN(const auto records, ParseChanges(ToView(feed->value())));
    if (std::ranges::any_of(records, matches)) return true;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(feed->status(), "reading the change feed"));
  return false;
}

absl::StatusOr<Csn> FeedBegin(const CatalogState& state) {
  return ReadStoredCsn(state, kChangesFromKey);
}

namespace {

// The lowest csn of the feed whose snapshots are those of the present lake.
absl::StatusOr<Csn> LakeBegin(const CatalogState& state) {
  VARVE_ASSIGN_OR_RETURN(const Csn begin, FeedBegin(state));
  VARVE_ASSIGN_OR_RETURN(const Csn dropped, ReadStoredCsn(state, kDroppedAtKey));
  return std::max(begin, dropped);
}

// The last csn at which no snapshot above `snapshot` had been made; nullopt: before the feed.
absl::StatusOr<std::optional<Csn>> LastCsnBelow(const ReadView& view, SnapshotId snapshot) {
  VARVE_ASSIGN_OR_RETURN(Csn low, LakeBegin(*view.state()));
  VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> at_begin, LastSnapshotAt(view, low));
  if (!at_begin.has_value() || *at_begin > snapshot) {
    return std::nullopt;
  }
  if (view.last_snapshot() <= snapshot) {
    return view.csn();
  }
  // Within one lake, the last snapshot never falls from one csn to the next.
  Csn high = view.csn();  // here it lies above `snapshot`, at `low` it does not
  while (high - low > 1) {
    const Csn middle = low + (high - low) / 2;
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> last, LastSnapshotAt(view, middle));
    if (!last.has_value()) {
      return absl::DataLossError(StrCat("the change feed has no entry of csn ", middle));
    }
    (*last <= snapshot ? low : high) = middle;
  }
  return low;
}

}  // namespace

absl::StatusOr<std::optional<Csn>> LastCsnUpTo(const ReadView& view, SnapshotId snapshot) {
  const CatalogState& state = *view.state();
  VARVE_ASSIGN_OR_RETURN(const bool is_cut_off, PassesTaggedSnapshot(view, view.csn()));
  if (is_cut_off) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> whole, state.GetDefault(kWholeSinceKey));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> csn, LastCsnBelow(view, snapshot));
  const bool is_whole =
      !state.draft_reach.has_value() &&
      (!whole.has_value() || csn.value_or(0) >= ParseNumber<Csn>(*whole).value_or(state.csn));
  return is_whole ? csn : std::nullopt;
}

absl::StatusOr<Csn> CsnOfSnapshot(const ReadView& view, SnapshotId snapshot) {
  if (snapshot > view.last_snapshot()) {
    return absl::NotFoundError(
        StrCat("snapshot ", snapshot, " is in the future: the latest is ", view.last_snapshot()));
  }
  VARVE_ASSIGN_OR_RETURN(const Csn begin, LakeBegin(*view.state()));
  const auto out_of_range = [&] {
    return absl::OutOfRangeError(StrCat(
        "the change feed begins at csn ", begin, ", after snapshot ", snapshot,
        " was made: what followed it has expired or came with an import; restart from a scan"));
  };
  // The first csn at which no longer all snapshots lay below this one.
  Csn csn = begin;
  if (snapshot > 0) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> before, LastCsnBelow(view, snapshot - 1));
    csn = before.has_value() ? *before + 1 : begin;
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> last, LastSnapshotAt(view, csn));
  if (csn > begin) {
    return last == snapshot
               ? absl::StatusOr<Csn>(csn)
               : absl::NotFoundError(StrCat("no commit made snapshot ", snapshot, " the last one"));
  }
  // The feed begins while this is the last snapshot, or later. Only if the very commit the feed
  // begins at made it is all that followed there.
  if (last != snapshot) {
    return out_of_range();
  }
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  const Datum id = Datum::Int64(static_cast<int64_t>(snapshot));
  const ReadView newest(view.state(), view.last_snapshot());
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, newest.Get(*snapshots, {&id, 1}));
  return row.has_value() && row->csn == begin ? absl::StatusOr<Csn>(begin) : out_of_range();
}

}  // namespace varve
