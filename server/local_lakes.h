// The lakes of a folder that has no store.
//
// Thread-safety: as LakeSource.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "catalog/catalog.h"
#include "server/lake_source.h"

namespace varve {

// Opens a catalog that has no store, and creates a missing one. Errors: also those of
// CheckFollowsNoLog, unless it `detaches`.
absl::StatusOr<std::shared_ptr<sql::Database>> OpenLocalDatabase(const std::string& path,
                                                                 const CatalogOptions& options,
                                                                 bool detaches);

class LocalLakes : public LakeSource {
 public:
  LocalLakes(std::string folder, CatalogOptions options, bool detaches)
      : folder_(std::move(folder)), options_(std::move(options)), detaches_(detaches) {}

  // Also folders that have no catalog yet.
  std::vector<std::string> Names() const override;
  bool Contains(const std::string& name) const override;
  // A catalog that appears later may be half copied, so it waits for a client.
  News TakeNews() override;
  absl::StatusOr<std::shared_ptr<sql::Database>> Open(const std::string& name,
                                                      Purpose purpose) override;
  absl::Status Remove(const std::string& name) override;

 private:
  const std::string folder_;
  const CatalogOptions options_;
  const bool detaches_;
  std::atomic<bool> has_listed_ = false;
};

}  // namespace varve
