// Statements of servers that share a store (docs/replication.md).
//
//   CALL varve.promote()
//   CALL varve.wait_for([SNAPSHOT | snapshot => N] [, csn => N] [, schema => 'NAME'])
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog_set.h"
#include "replication/shared_catalog.h"

namespace varve {

struct ReplicationStatement {
  enum class Action : uint8_t { kPromote, kWaitFor };
  Action action = Action::kPromote;
  std::string schema = std::string(kPublicSchema);
  SharedCatalog::Awaited awaited;
};

// nullopt: the text is something else. 22023: it has other arguments than the above.
absl::StatusOr<std::optional<ReplicationStatement>> ParseReplicationStatement(
    std::string_view text);

}  // namespace varve
