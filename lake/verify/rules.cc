#include "lake/verify/rules.h"

namespace varve {
namespace {

constexpr Severity kErr = Severity::kError;
constexpr Severity kNote = Severity::kNote;
constexpr bool kCommitsOnly = true;

constexpr RuleInfo kRules[] = {
    {Rule::kCorruption, "corruption", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kUnknownRelation, "unknown-relation", kErr, Harm::kNone, Cure::kNone},
    {Rule::kKeyMismatch, "key-mismatch", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kRepeatedKey, "repeated-key", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kUnexpectedInterval, "unexpected-interval", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kEmptyLifetime, "empty-interval", kErr, Harm::kNone, Cure::kHeal},
    {Rule::kOverlappingIntervals, "overlapping-intervals", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kBeyondLastSnapshot, "beyond-last-snapshot", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kCsnBeyondLast, "csn-beyond-last", kErr, Harm::kNone, Cure::kNone},
    {Rule::kLastSnapshotMismatch, "last-snapshot-mismatch", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kIndexMissing, "index-missing", kErr, Harm::kLater, Cure::kNone},
    {Rule::kIndexMismatch, "index-mismatch", kErr, Harm::kLater, Cure::kNone},
    {Rule::kIndexDangling, "index-dangling", kErr, Harm::kLater, Cure::kNone},
    {Rule::kMissingValue, "missing-value", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kNegativeCount, "negative-count", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kSnapshotTimeOrder, "snapshot-time-order", kNote, Harm::kNone, Cure::kNone},
    {Rule::kSchemaVersionOrder, "schema-version-order", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kSchemaVersionCause, "schema-version-cause", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kNextIdOrder, "next-id-order", kErr, Harm::kLater, Cure::kHeal},
    {Rule::kSnapshotWithoutChanges, "snapshot-without-changes", kErr, Harm::kLater, Cure::kHeal},
    {Rule::kChangesMalformed, "changes-malformed", kErr, Harm::kRefused, Cure::kHeal},
    {Rule::kSchemaVersionsMismatch, "schema-versions-mismatch", kErr, Harm::kWrongRows,
     Cure::kHeal},
    {Rule::kSchemaVersionMissing, "schema-version-missing", kErr, Harm::kRefused, Cure::kHeal},
    {Rule::kMetadataMissing, "metadata-missing", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kMetadataScope, "metadata-scope", kErr, Harm::kRefused, Cure::kHeal},
    {Rule::kCatalogIdShared, "catalog-id-shared", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kCatalogIdBeyondNext, "catalog-id-beyond-next", kErr, Harm::kLater, Cure::kHeal},
    {Rule::kFileIdShared, "file-id-shared", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kFileIdBeyondNext, "file-id-beyond-next", kErr, Harm::kLater, Cure::kHeal},
    {Rule::kScheduledFileInUse, "scheduled-file-in-use", kNote, Harm::kNone, Cure::kHeal},
    {Rule::kFileShared, "file-shared", kNote, Harm::kNone, Cure::kNone},
    {Rule::kIdReused, "id-reused", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kRowIdBeyondNext, "row-id-beyond-next", kErr, Harm::kLater, Cure::kHeal, kCommitsOnly},
    {Rule::kOutsideParent, "outside-parent", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kOrphan, "orphan", kNote, Harm::kRefused, Cure::kHeal},
    {Rule::kDanglingReference, "dangling-reference", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kNameRepeated, "name-repeated", kErr, Harm::kRefused, Cure::kHeal},
    {Rule::kStraySchemaId, "stray-schema-id", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kSchemaInItself, "schema-in-itself", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kTableWithoutColumns, "table-without-columns", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kColumnWithoutFields, "column-without-fields", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kColumnOrderRepeated, "column-order-repeated", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kFileOrderRepeated, "file-order-repeated", kNote, Harm::kNone, Cure::kNone},
    {Rule::kPathNotADirectory, "path-not-a-directory", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kUnknownTransform, "unknown-transform", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kLayoutRepeated, "layout-repeated", kNote, Harm::kNone, Cure::kNone},
    {Rule::kViewTagKept, "view-tag-kept", kNote, Harm::kNone, Cure::kNone},
    {Rule::kUnknownFormat, "unknown-format", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kInlinedTableMissing, "inlined-table-missing", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kInlinedTableUnregistered, "inlined-table-unregistered", kErr, Harm::kWrongRows,
     Cure::kNone},
    {Rule::kInlinedSchemaLost, "inlined-schema-lost", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kInlinedColumnsDiffer, "inlined-columns-differ", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kNestedValueUnreadable, "nested-value-unreadable", kErr, Harm::kWrongRows,
     Cure::kDecide},
    {Rule::kInlinedValueUnreadable, "inlined-value-unreadable", kErr, Harm::kRefused,
     Cure::kDecide},
    {Rule::kUnknownType, "unknown-type", kErr, Harm::kRefused, Cure::kDecide},
    {Rule::kNullInNotNullColumn, "null-in-not-null-column", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kHiddenColumn, "hidden-column", kErr, Harm::kLater, Cure::kNone, kCommitsOnly},
    {Rule::kPathRepeated, "path-repeated", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kLiveRowsMissing, "live-rows-missing", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kRowsRepeated, "rows-repeated", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kInlinedDeleteWithoutFile, "inlined-delete-without-file", kErr, Harm::kWrongRows,
     Cure::kDecide},
    {Rule::kInlinedDeleteRepeated, "inlined-delete-repeated", kErr, Harm::kWrongRows,
     Cure::kDecide},
    {Rule::kRewriteMissedDeletes, "rewrite-missed-deletes", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kDeleteFilesOverlap, "delete-files-overlap", kErr, Harm::kWrongRows, Cure::kDecide},
    {Rule::kDeleteCountAboveRecords, "delete-count-above-records", kErr, Harm::kWrongRows,
     Cure::kNone},
    {Rule::kPartialMaxOutOfRange, "partial-max-out-of-range", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kTableStatsMissing, "table-stats-missing", kErr, Harm::kLater, Cure::kHeal,
     kCommitsOnly},
    {Rule::kStatsCountAboveRecords, "stats-count-above-records", kErr, Harm::kWrongRows,
     Cure::kHeal},
    {Rule::kBoundNotOfType, "bound-not-of-type", kErr, Harm::kRefused, Cure::kHeal},
    {Rule::kBoundsReversed, "bounds-reversed", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kTableBoundsTooNarrow, "table-bounds-too-narrow", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kPastOutsideBounds, "past-outside-bounds", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kBoundsNotOfAllFiles, "bounds-not-of-all-files", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kBoundsOfFormerType, "bounds-of-former-type", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kBoundMisread, "bound-misread", kNote, Harm::kWrongRows, Cure::kHeal},
    {Rule::kRecordCountTooLow, "record-count-too-low", kErr, Harm::kWrongRows, Cure::kHeal},
    {Rule::kExactnessWithoutBound, "exactness-without-bound", kNote, Harm::kNone, Cure::kHeal},
    {Rule::kColumnarManifest, "columnar-manifest", kErr, Harm::kNone, Cure::kRepair},
    {Rule::kColumnarDamaged, "columnar-damaged", kErr, Harm::kNone, Cure::kRepair},
    {Rule::kColumnarFileMissing, "columnar-file-missing", kNote, Harm::kNone, Cure::kRepair},
    {Rule::kPackStatisticsWrong, "pack-statistics-wrong", kErr, Harm::kWrongRows, Cure::kRepair},
    {Rule::kPackStatisticsMissing, "pack-statistics-missing", kNote, Harm::kNone, Cure::kRepair},
    {Rule::kColumnarRowRepeated, "columnar-row-repeated", kErr, Harm::kWrongRows, Cure::kRepair},
    {Rule::kColumnarRowMissing, "columnar-row-missing", kErr, Harm::kWrongRows, Cure::kRepair},
    {Rule::kColumnarRowUnknown, "columnar-row-unknown", kErr, Harm::kWrongRows, Cure::kRepair},
    {Rule::kColumnarRowDiffers, "columnar-row-differs", kErr, Harm::kWrongRows, Cure::kRepair},
    {Rule::kTagHasLaterRows, "tag-has-later-rows", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kFileNotRead, "file-not-read", kNote, Harm::kNone, Cure::kNone},
    {Rule::kFileUnreadable, "file-unreadable", kErr, Harm::kRefused, Cure::kNone},
    {Rule::kFileDiffers, "file-differs", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kFileOutsideStatistics, "file-outside-statistics", kErr, Harm::kWrongRows, Cure::kNone},
    {Rule::kFileMissing, "file-missing", kErr, Harm::kRefused, Cure::kNone},
};

constexpr bool InOrder() {
  size_t i = 0;
  for (const RuleInfo& info : kRules) {
    if (static_cast<size_t>(info.rule) != i++) {
      return false;
    }
  }
  return i == static_cast<size_t>(Rule::kFileMissing) + 1;
}
static_assert(InOrder(), "kRules lists every rule in the order of the enum");

}  // namespace

std::span<const RuleInfo> AllRules() {
  return kRules;
}

const RuleInfo* FindRule(std::string_view name) {
  for (const RuleInfo& info : kRules) {
    if (info.name == name) {
      return &info;
    }
  }
  return nullptr;
}

std::string_view HarmName(Harm harm) {
  constexpr std::string_view kNames[] = {"none", "later", "wrong rows", "refused"};
  return kNames[static_cast<size_t>(harm)];
}

std::string_view CureName(Cure cure) {
  constexpr std::string_view kNames[] = {"", "varve heal", "varve heal", "varve repair"};
  return kNames[static_cast<size_t>(cure)];
}

const RuleInfo& InfoOf(Rule rule) {
  return kRules[static_cast<size_t>(rule)];
}

}  // namespace varve
