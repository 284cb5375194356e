// Keeps programs that know no branches and tags away from a log that has them
// (docs/replication.md). As writers they would not keep the rows that refs show.
//
// Such programs check no format number in an entry. They do check its lake, and quote it if it is
// another one; and they parse its batch. An entry that creates a ref fails both checks. No replica
// can skip an entry, so they never reach the end of the log. All other entries are of format 1.
// One that stores a derived ref is of format 3, which programs of format 2 refuse in the same way.
//
// Thread-safety: free functions. Private to replication/.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "replication/log.pb.h"

namespace varve {

// The batch of an entry.
absl::StatusOr<std::string> PackBatch(const proto::CommittedBatch& committed);
// false: it is damaged.
bool UnpackBatch(std::string_view packed, proto::CommittedBatch* committed);
bool CreatesRef(std::string_view packed);
// The least that a catalog with this batch has (store/store_format.h).
uint32_t FormatOfBatch(std::string_view packed);

// The field `catalog` of the entry with this batch, and the lake's uuid in such a field.
std::string CatalogField(std::string_view uuid, std::string_view packed);
std::string_view UuidIn(std::string_view catalog_field);

}  // namespace varve
