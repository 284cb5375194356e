// The rules that Verify checks: their names, severities and what they mean.
//
// A rule's name is stable: scripts match on it. docs/verify-rules.md explains each one; a test
// keeps that table and this one the same.
//
// Thread-safety: immutable data.
#pragma once

#include <span>
#include <string_view>

#include "lake/verify/verify.h"

namespace varve {

enum class Rule : uint8_t {
  // The row store.
  kCorruption,
  kUnknownRelation,
  kKeyMismatch,
  kRepeatedKey,
  kUnexpectedInterval,
  kEmptyLifetime,
  kOverlappingIntervals,
  kBeyondLastSnapshot,
  kCsnBeyondLast,
  kLastSnapshotMismatch,
  kIndexMissing,
  kIndexMismatch,
  kIndexDangling,
  kMissingValue,
  kNegativeCount,
  // The time axis and the settings.
  kSnapshotTimeOrder,
  kSchemaVersionOrder,
  kSchemaVersionCause,
  kNextIdOrder,
  kSnapshotWithoutChanges,
  kChangesMalformed,
  kSchemaVersionsMismatch,
  kSchemaVersionMissing,
  kMetadataMissing,
  kMetadataScope,
  // Identifiers.
  kCatalogIdShared,
  kCatalogIdBeyondNext,
  kFileIdShared,
  kFileIdBeyondNext,
  kScheduledFileInUse,
  kFileShared,
  kIdReused,
  kRowIdBeyondNext,
  // Objects.
  kOutsideParent,
  kOrphan,
  kDanglingReference,
  kNameRepeated,
  kStraySchemaId,
  kSchemaInItself,
  kTableWithoutColumns,
  kColumnWithoutFields,
  kColumnOrderRepeated,
  kFileOrderRepeated,
  kPathNotADirectory,
  kUnknownTransform,
  kLayoutRepeated,
  kViewTagKept,
  kUnknownFormat,
  kInlinedTableMissing,
  kInlinedTableUnregistered,
  kInlinedSchemaLost,
  kInlinedColumnsDiffer,
  kNestedValueUnreadable,
  kInlinedValueUnreadable,
  kUnknownType,
  kNullInNotNullColumn,
  kHiddenColumn,
  // Files and statistics.
  kPathRepeated,
  kLiveRowsMissing,
  kRowsRepeated,
  kInlinedDeleteWithoutFile,
  kInlinedDeleteRepeated,
  kRewriteMissedDeletes,
  kDeleteFilesOverlap,
  kDeleteCountAboveRecords,
  kPartialMaxOutOfRange,
  kTableStatsMissing,
  kStatsCountAboveRecords,
  kBoundNotOfType,
  kBoundsReversed,
  kTableBoundsTooNarrow,
  kPastOutsideBounds,
  kBoundsNotOfAllFiles,
  kBoundsOfFormerType,
  kBoundMisread,
  kRecordCountTooLow,
  kExactnessWithoutBound,
  // The columnar tier.
  kColumnarManifest,
  kColumnarDamaged,
  kColumnarFileMissing,
  kPackStatisticsWrong,
  kPackStatisticsMissing,
  kColumnarRowRepeated,
  kColumnarRowMissing,
  kColumnarRowUnknown,
  kColumnarRowDiffers,
  // Tags.
  kTagHasLaterRows,
  // Storage.
  kFileNotRead,
  kFileUnreadable,
  kFileDiffers,
  kFileOutsideStatistics,
  kFileMissing,
};

// What a DuckLake client has to suffer from it.
enum class Harm : uint8_t {
  kNone,
  kLater,      // a later commit, merge or clean-up goes wrong: ids given out twice, files deleted
  kWrongRows,  // it reads wrong rows, or misses some
  kRefused,    // it cannot attach the lake, read a table of it or commit
};

// What mends it.
enum class Cure : uint8_t {
  kNone,    // docs/verify-rules.md says what to do
  kHeal,    // `varve heal`
  kDecide,  // the same, but some cases ask what a person wants, or cannot be told from the catalog
  kRepair,  // `varve repair`
};

struct RuleInfo {
  Rule rule;
  std::string_view name;
  // Of a finding that does not say otherwise: kRepeatedKey is a note where keys may repeat.
  Severity severity;
  Harm harm;  // of errors
  Cure cure;
  // Only a later commit suffers from it. A tag takes none, so there the finding is a note.
  bool only_harms_commits = false;
};

// Every rule, in the order of the enum.
std::span<const RuleInfo> AllRules();

const RuleInfo& InfoOf(Rule rule);
// By its name; nullptr: there is none.
const RuleInfo* FindRule(std::string_view name);

// "none", "later", "wrong rows", "refused".
std::string_view HarmName(Harm harm);
// The command; empty: there is none.
std::string_view CureName(Cure cure);

}  // namespace varve
