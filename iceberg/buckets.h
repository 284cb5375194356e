// The partitions of a table's files that Iceberg computes as DuckLake does: buckets of signed
// integers, texts, dates and timestamps. Engines skip the files of other partitions by their
// bounds.
//
// Thread-safety: one thread. Ownership: borrows the specs.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/table_load.h"
#include "iceberg/table_schema.h"

namespace varve::iceberg {

// By id. The first is unpartitioned.
using Specs = google::protobuf::RepeatedPtrField<proto::IcebergSpec>;

inline constexpr int32_t kFirstPartitionFieldId = 1'000;
int32_t LastPartitionFieldId(const Specs& specs);
Json SpecAsJson(const proto::IcebergSpec& spec);

class Buckets {
 public:
  static absl::StatusOr<Buckets> Read(const TableLoad& load, Specs* specs);

  // Sets the entry's spec, which it adds if it is new, and its buckets.
  void Assign(const FilePartition& partition, const TableSchema& schema, Entry* entry);

 private:
  struct Key {
    int64_t index = 0;
    int64_t column = 0;
    int32_t count = 0;
  };

  explicit Buckets(Specs* specs) : specs_(*specs) {}
  int32_t IdOfSpec(const std::vector<Key>& keys);

  Specs& specs_;
  std::map<int64_t, std::vector<Key>> keys_;  // by the id of the partitioning
};

}  // namespace varve::iceberg
