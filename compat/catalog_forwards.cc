// Members of Catalog that release d0b0062 documented and that have since become free functions.

#include "catalog/bootstrap.h"
#include "catalog/catalog.h"
#include "lake/transaction.h"

namespace varve {

absl::Status Catalog::Init(const std::string& path, const InitOptions& options) {
  return CreateCatalog(path, {.data_path = options.data_path,
                              .encrypted = options.encrypted,
                              .now = options.now,
                              .schema_uuid = options.schema_uuid,
                              .ducklake_version = "1.0"});
}

absl::StatusOr<Transaction> Catalog::Begin() {
  return BeginTransaction(this);
}

absl::StatusOr<Transaction> Catalog::Begin(const TransactionOptions& options) {
  return BeginTransaction(this, options);
}

}  // namespace varve
