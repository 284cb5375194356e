// The hash by which a client puts a row into a bucket of a partitioned table.
//
// MurmurHash3 for 32-bit machines with seed 0, of 8 bytes for numbers and times and of the text for
// everything else. Sources: Apache Iceberg specification, appendix B, for the transform;
// duckdb/ducklake, src/functions/ducklake_murmur3.cpp, for what of a value is hashed, which differs
// from Iceberg for decimals, unsigned and 128-bit integers and UUIDs.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>

#include "base/datum.h"
#include "base/type.h"

namespace varve {

// Whether values of the type are hashed in a way known here.
bool HasBuckets(const Type& type);

// The hash of a value, also where the column was of a narrower type when the row was written.
// nullopt: no hash can be relied on (NaN, infinite dates and times). Requires: HasBuckets(type), a
// value that is not NULL.
std::optional<uint32_t> BucketHash(const Type& type, const Datum& value);

inline constexpr uint32_t kBucketBits = 0x7fff'ffff;  // of a hash

// The bucket of `count` that a hash belongs to, from 0. Requires: count >= 1.
constexpr int32_t BucketOf(uint32_t hash, int32_t count) {
  return static_cast<int32_t>(hash & kBucketBits) % count;
}

}  // namespace varve
