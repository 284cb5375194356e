#include "server/lake_subscription.h"

#include <cassert>

#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/lake_choice.h"
#include "sql/transaction/chosen_lake.h"

namespace varve {

LakeSubscription::LakeSubscription(std::shared_ptr<const sql::Database> database,
                                   std::string search_path, std::string user)
    : database_(std::move(database)),
      search_path_(std::move(search_path)),
      user_(std::move(user)),
      schema_(database_ == nullptr ? std::nullopt : FindLake()) {
  const sql::LakeRef lake = schema_.has_value() ? database_->FindLake(*schema_) : nullptr;
  if (lake == nullptr || lake->catalog->main() != nullptr) return;
  first_catalog_ = lake->catalog;
  last_before_ = lake->catalog->LatestState()->last_snapshot;
}

bool LakeSubscription::Covers(const Notification& snapshot) {
  assert(snapshot.process == 0);
  if (database_ == nullptr) return false;
  if (!schema_.has_value()) schema_ = FindLake().value_or(snapshot.schema);
  if (schema_ != snapshot.schema) return false;
  if (ParseNumber<SnapshotId>(snapshot.payload) > last_before_) return true;
  const sql::LakeRef lake = database_->FindLake(*schema_);
  return lake != nullptr && lake->catalog != first_catalog_.lock();
}

std::optional<std::string> LakeSubscription::FindLake() const {
  for (const sql::LakeChoice& choice :
       {sql::LakeChoice{.search_path = search_path_, .user = user_}, sql::LakeChoice{}}) {
    const absl::StatusOr<sql::LakeRef> lake = sql::ChooseLake(*database_, choice);
    if (lake.ok() && HoldsLake(*(*lake)->catalog)) return (*lake)->schema;
  }
  return std::nullopt;
}

}  // namespace varve
