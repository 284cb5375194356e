#include "tiers/columnar_source.h"

#include <algorithm>
#include <utility>

#include "base/key_codec.h"
#include "base/status.h"
#include "mvcc/visibility.h"
#include "tiers/columnar_format.h"
#include "tiers/memory_format.h"
#include "tiers/min_max_match.h"
#include "tiers/path_time.h"

namespace varve {
namespace {

// What bounds say of the column of begins, or of that of ends, which is NULL where there is none.
PackMinMax MinMaxOf(const PackSnapshotBounds& bounds, ColumnSlot slot) {
  const auto datum = [](SnapshotId id) { return Datum::Int64(static_cast<int64_t>(id)); };
  if (slot.kind() == ColumnSlot::Kind::kVersion) {
    return {.has_value = true, .min = datum(bounds.min_begin), .max = datum(bounds.max_begin)};
  }
  PackMinMax ends{.has_null = IsCurrent(bounds.max_end), .has_value = !IsCurrent(bounds.min_end)};
  if (ends.has_value) {
    ends.min = datum(bounds.min_end);
    ends.max_is_open = ends.has_null;
    ends.max = ends.has_null ? Datum() : datum(bounds.max_end);
  }
  return ends;
}

// Whether the table can have rows in the range, as far as its Bloom filter knows: it knows of
// ranges of a single handle.
bool MayHoldRowsOf(const ColumnarTable& table, const HandleRange& range) {
  const bool is_one_handle = table.schema().handle == HandleType::kInt &&
                             range.lower.size() == kIntHandleSize &&
                             range.upper == PrefixSuccessor(range.lower);
  return !is_one_handle || table.MayContain(DecodeTableHandle(HandleType::kInt, range.lower));
}

// Whether the term asks for paths whose times no file of the pack has.
bool LacksTimeOfPath(const RelationSchema& relation, const Term& term, const ColumnarTable& table,
                     size_t pack) {
  if ((term.op != Comparison::kEqual && term.op != Comparison::kIn) ||
      relation.columns.column(term.column).name != "path") {
    return false;
  }
  const ColumnarTable::Column* const column = table.FindColumn(kPathTimeColumn);
  if (column == nullptr || !column->min_max.has_value() ||
      column->info.type.physical() != PhysicalType::kInt64)
    return false;
  const PackMinMax times = column->min_max->pack(pack);
  return std::ranges::all_of(term.constants.values(), [&](const Datum& path) {
    if (path.is_null()) return true;
    const std::optional<int64_t> time = TimeOfPath(path.bytes());
    if (!time.has_value()) return !times.has_null;
    return !times.has_value || *time < times.min.int64_value() || *time > times.max.int64_value();
  });
}

constexpr size_t kAtOnce = 64;  // packs looked at for one read ahead

}  // namespace

ColumnarSource::ColumnarSource(std::vector<ColumnarPart> parts, const ScanRequest& request,
                               const ColumnarSourceOptions& options)
    : parts_(std::move(parts)),
      request_(request),
      options_(options),
      counters_(options.counters != nullptr ? *options.counters : unasked_counters_),
      columns_(request_),
      pack_(request_, columns_, options_, &counters_.reads) {
  const auto needs_version = [&](size_t column) {
    return column == request_.relation->begin_column || column == request_.relation->end_column;
  };
  const std::vector<Term>& terms = request_.options.predicate.terms();
  predicate_needs_version_ = std::any_of(
      terms.begin(), terms.end(), [&](const Term& term) { return needs_version(term.column); });
  projection_needs_version_ =
      request_.options.with_intervals || request_.options.with_handles ||
      std::any_of(request_.columns.begin(), request_.columns.end(), needs_version);
  FindStretches();
}

void ColumnarSource::FindStretches() {
  for (size_t part = 0; part < parts_.size(); ++part) {
    const ColumnarTable& table = *parts_[part].table;
    if (!MayHoldRowsOf(table, request_.range)) {
      continue;
    }
    for (const HandleRange& of_part : parts_[part].ranges) {
      const HandleRange range = Intersection(of_part, request_.range);
      if (range.empty()) {
        continue;
      }
      Stretch stretch{.part = part, .range = range};
      stretch.next = range.lower.empty() ? 0 : SeekPack(table, range.lower);
      stretch.end = table.num_packs();
      for (size_t low = stretch.next; !range.upper.empty() && low < stretch.end;) {
        const size_t middle = low + (stretch.end - low) / 2;
        range.IsBelowUpper(FirstHandle(table, middle)) ? low = middle + 1 : stretch.end = middle;
      }
      if (stretch.next < stretch.end) {
        stretches_.push_back(std::move(stretch));
      }
    }
  }
}

absl::Status ColumnarSource::OpenPart(size_t part) {
  if (open_part_ == part) {
    return absl::OkStatus();
  }
  open_part_ = part;
  read_ahead_end_ = 0;
  reader_ = std::make_unique<ColumnarTableReader>(
      parts_[part].file->file(), parts_[part].table, &counters_.reads,
      ColumnarTableReaderOptions{.cache = options_.cache});
  return absl::OkStatus();
}

const PackSnapshotBounds* ColumnarSource::TrustedBounds(size_t pack) const {
  const auto& bounds = table().snapshot_bounds();
  const auto& stats = table().mvcc_stats();
  return !bounds.has_value() ||
                 (stats.has_value() && (*bounds)[pack].Contradicts(stats->flags(pack)))
             ? nullptr
             : &(*bounds)[pack];
}

bool ColumnarSource::IsSkipped(size_t pack) const {
  if (!IsL2()) {
    return false;  // newer images hide older ones, whatever they look like
  }
  const PackSnapshotBounds* const bounds = TrustedBounds(pack);
  if (bounds != nullptr &&
      (request_.at.has_value() ? bounds->ProvesNoneVisible(*request_.at)
                               : request_.IsLeftOut(bounds->min_begin, bounds->max_end))) {
    return true;
  }
  return std::ranges::any_of(request_.options.predicate.terms(), [&](const Term& term) {
    const std::optional<PackMinMax> values = MinMaxOfColumn(term.column, pack);
    return LacksTimeOfPath(*request_.relation, term, table(), pack) ||
           (values.has_value() && !MayMatch(term, *values));
  });
}

void ColumnarSource::FindProvenTerms(size_t pack, PackBounds* bounds) const {
  if (!IsL2()) return;
  const std::vector<Term>& terms = request_.options.predicate.terms();
  for (size_t i = 0; i < std::min(terms.size(), bounds->proven_terms.size()); ++i) {
    const std::optional<PackMinMax> values = MinMaxOfColumn(terms[i].column, pack);
    bounds->proven_terms[i] = values.has_value() && MustMatch(terms[i], *values);
  }
}

std::optional<PackMinMax> ColumnarSource::MinMaxOfColumn(size_t of_relation, size_t pack) const {
  const ColumnSlot slot = SlotOfColumn(*request_.relation, of_relation);
  if (slot.kind() != ColumnSlot::Kind::kData) {
    const PackSnapshotBounds* const bounds = TrustedBounds(pack);
    return bounds == nullptr ? std::nullopt : std::optional(MinMaxOf(*bounds, slot));
  }
  if (columns_.RestoredSide(table(), slot).has_value()) return std::nullopt;
  const ColumnarTable::Column* const column = table().FindColumn(slot.column_id());
  if (column == nullptr) return PackMinMax{.has_null = true, .has_value = false};
  const PhysicalType type = request_.relation->columns.column(of_relation).type.physical();
  if (!column->min_max.has_value() || column->info.type.physical() != type) return std::nullopt;
  return column->min_max->pack(pack);
}

std::optional<CleanReadRejection> ColumnarSource::Judge(size_t pack) const {
  if (!IsL2()) {
    return CleanReadRejection::kNotL2;
  }
  // Said even where no pack is read clean: its rows must be cut.
  if (!BoundsOf(pack).IsWithin(stretches_[stretch_].range)) {
    return CleanReadRejection::kRangeBoundary;
  }
  if (!request_.options.clean_read || request_.all_versions()) {
    return CleanReadRejection::kSwitchedOff;
  }
  if (predicate_needs_version_) {  // what it needs is among the columns, too
    return CleanReadRejection::kPredicate;
  }
  if (projection_needs_version_) {
    return CleanReadRejection::kProjection;
  }
  const auto& stats = table().mvcc_stats();
  const PackSnapshotBounds* const bounds = TrustedBounds(pack);
  if (!stats.has_value() || (table().snapshot_bounds().has_value() && bounds == nullptr)) {
    return CleanReadRejection::kMissingStats;
  }
  if (!request_.at.has_value()) {
    const bool all_retained =
        !stats->has_delete(pack) || request_.relation->definition ||
        (bounds != nullptr && request_.retained->RetainsAll(bounds->max_begin, bounds->min_end));
    return all_retained ? std::nullopt : std::optional(CleanReadRejection::kDelete);
  }
  if (bounds != nullptr && bounds->ProvesAllVisible(*request_.at)) {
    return std::nullopt;
  }
  if (stats->has_delete(pack)) {
    return CleanReadRejection::kDelete;
  }
  if (stats->has_multi_version(pack)) {
    return CleanReadRejection::kMultiVersion;
  }
  if (!table().max_version().has_value()) {
    return CleanReadRejection::kMissingStats;
  }
  return *table().max_version() <= *request_.at ? std::nullopt
                                                : std::optional(CleanReadRejection::kMaxVersion);
}

PackBounds ColumnarSource::BoundsOf(size_t pack) const {
  const ColumnarTable::HandleBound last = table().last_handle_bound(pack);
  return {.first = FirstHandle(table(), pack),
          .last = EncodedHandle(table().schema().handle, last.handle),
          .last_is_in_pack = last.inclusive,
          .rows = table().rows_of_pack(pack),
          .mvcc_bytes = uint64_t{table().version_column().packs[pack].length} +
                        table().end_column().packs[pack].length};
}

void ColumnarSource::AddSlots(ColumnSlot slot, std::vector<ColumnSlot>* slots) const {
  slots->push_back(slot);
  if (const std::optional<BoundSide> side = columns_.RestoredSide(table(), slot)) {
    for (const uint32_t id : {KeyColumnOf(*side), kKeyTypeColumn, kKeyTextsColumn}) {
      slots->push_back(ColumnSlot::Data(id));
    }
  }
}

// Reads ahead what this pack and those behind it need, as far as they are alike.
absl::Status ColumnarSource::ReadAhead(size_t pack) {
  const Stretch& stretch = stretches_[stretch_];
  const bool clean = !Judge(pack).has_value();
  size_t end = pack + 1;
  while (end < stretch.end && end < pack + kAtOnce && !IsSkipped(end) &&
         !Judge(end).has_value() == clean) {
    ++end;
  }
  std::vector<ColumnSlot> slots;
  const Predicate& predicate = request_.options.predicate;
  if (!IsL2() || predicate.empty()) {
    for (const ColumnSlot slot : columns_.slots()) {
      AddSlots(slot, &slots);
    }
  } else {  // the others may not be needed at all
    for (const Term& term : predicate.terms()) {
      AddSlots(SlotOfColumn(*request_.relation, term.column), &slots);
    }
  }
  if (!clean) {
    slots.push_back(ColumnSlot::Version());
    slots.push_back(ColumnSlot::End());
  }
  if (!slots.empty()) {
    VARVE_ASSIGN_OR_RETURN(end, reader_->ReadAhead(pack, end, slots));
  }
  read_ahead_end_ = end;
  return absl::OkStatus();
}

absl::StatusOr<ColumnarPack*> ColumnarSource::NextPack() {
  for (; stretch_ < stretches_.size(); ++stretch_) {
    Stretch& stretch = stretches_[stretch_];
    VARVE_RETURN_IF_ERROR(OpenPart(stretch.part));
    while (stretch.next < stretch.end) {
      const size_t pack = stretch.next++;
      if (IsSkipped(pack)) {
        ++counters_.packs.packs_skipped;
        continue;
      }
      PackBounds bounds = BoundsOf(pack);
      bounds.rejection = Judge(pack);
      FindProvenTerms(pack, &bounds);
      pack_.MoveTo(reader_.get(), pack, &stretch.range, std::move(bounds));
      const bool has_missed_cache = options_.cache == nullptr || counters_.reads.reads > 0;
      if (request_.read_ahead && has_missed_cache && pack >= read_ahead_end_) {
        VARVE_RETURN_IF_ERROR(ReadAhead(pack));
      }
      return &pack_;
    }
    read_ahead_end_ = 0;
  }
  return nullptr;
}

absl::StatusOr<bool> ColumnarSource::Next(VersionBlock* block) {
  do {
    VARVE_ASSIGN_OR_RETURN(ColumnarPack* const pack, NextPack());
    if (pack == nullptr) {
      block->begins.clear();
      return false;
    }
    ++counters_.packs.packs_normal;
    if (const std::optional<CleanReadRejection> rejection = pack->bounds().rejection) {
      ++counters_.packs.rejected[static_cast<size_t>(*rejection)];
    }
    VARVE_RETURN_IF_ERROR(pack->ReadBlock(block));
  } while (block->num_rows() == 0);
  return true;
}

}  // namespace varve
