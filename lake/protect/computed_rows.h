// Rows that a scan shows beside the stored ones.
//
// Thread-safety: one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include "base/row.h"
#include "base/status.h"
#include "catalog/overlay_scan.h"
#include "relations/payload_codec.h"

namespace varve {

class ComputedRows : public ScanOverlay {
 public:
  // `compute` makes the rows from 0 to `count` - 1, which must be in key order.
  ComputedRows(RelationRef relation, size_t count, std::function<Row(size_t)> compute)
      : relation_(std::move(relation)), count_(count), compute_(std::move(compute)) {}

  bool HidesAny() const override { return false; }
  absl::StatusOr<bool> Hides(std::string_view /*handle*/, SnapshotId /*begin*/) override {
    return false;
  }

  absl::StatusOr<const StoredVersion*> Next() override {
    if (next_ == count_) return nullptr;
    VARVE_RETURN_IF_ERROR(EncodeRow(*relation_, compute_(next_++).values(), &encoded_));
    version_ = {.handle = encoded_.handle,
                .begin = encoded_.interval.begin,
                .end = encoded_.interval.end,
                .payload = encoded_.payload};
    return &version_;
  }

 private:
  const RelationRef relation_;
  const size_t count_;
  const std::function<Row(size_t)> compute_;
  size_t next_ = 0;
  EncodedRow encoded_;
  StoredVersion version_;
};

}  // namespace varve
