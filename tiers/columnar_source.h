// The versions in columnar files: one lane of L2 (the live rows, or the ended ones), or one L1 run.
//
// A lane is a list of parts in handle order: what a file answers for in a relation. Packs that
// statistics prove to hold nothing of the answer are passed over unread; for the others one
// function, Judge, decides whether they may be read clean.
//
// Thread-safety: one thread. Ownership: keeps the files open; borrows the request and what the
// options point to.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "columnar/columnar_table_reader.h"
#include "relations/relation.h"
#include "tiers/columnar_format.h"
#include "tiers/columnar_pack.h"
#include "tiers/columnar_set.h"
#include "tiers/scan_request.h"
#include "tiers/version_source.h"

namespace varve {

class ColumnarSource : public VersionSource {
 public:
  // `parts` ascend and do not overlap.
  ColumnarSource(std::vector<ColumnarPart> parts, const ScanRequest& request,
                 const ColumnarSourceOptions& options = {});

  // Whole packs, one after the other.
  absl::StatusOr<bool> Next(VersionBlock* block) override;

  // Or pack by pack: goes on to the next one that may have rows of the answer, which is good until
  // the next call; null: there is none.
  absl::StatusOr<ColumnarPack*> NextPack();

 private:
  // A stretch of packs of one part: those that one range of it touches.
  struct Stretch {
    size_t part = 0;
    HandleRange range;
    size_t next = 0;
    size_t end = 0;
  };

  void FindStretches();
  absl::Status OpenPart(size_t part);
  // The bounds of the pack's begins and ends; nullptr: there are none, or its flags contradict
  // them.
  const PackSnapshotBounds* TrustedBounds(size_t pack) const;
  bool IsSkipped(size_t pack) const;
  void FindProvenTerms(size_t pack, PackBounds* bounds) const;
  // nullopt: the file does not say.
  std::optional<PackMinMax> MinMaxOfColumn(size_t of_relation, size_t pack) const;
  std::optional<CleanReadRejection> Judge(size_t pack) const;
  // The slots that a column is read from.
  void AddSlots(ColumnSlot slot, std::vector<ColumnSlot>* slots) const;
  absl::Status ReadAhead(size_t pack);
  PackBounds BoundsOf(size_t pack) const;
  // Else newer images of its versions may be anywhere: nothing is skipped, or read clean.
  bool IsL2() const { return parts_[*open_part_].file->level() == 2; }
  const ColumnarTable& table() const { return reader_->table(); }

  const std::vector<ColumnarPart> parts_;
  const ScanRequest& request_;
  const ColumnarSourceOptions options_;
  ColumnarCounters unasked_counters_;
  ColumnarCounters& counters_;
  const RequestedColumns columns_;
  bool projection_needs_version_ = false;
  bool predicate_needs_version_ = false;
  std::vector<Stretch> stretches_;
  size_t stretch_ = 0;
  std::optional<size_t> open_part_;
  std::unique_ptr<ColumnarTableReader> reader_;
  size_t read_ahead_end_ = 0;
  ColumnarPack pack_;
};

}  // namespace varve
