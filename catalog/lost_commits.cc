#include "catalog/lost_commits.h"

#include <rocksdb/write_batch.h>

#include <atomic>
#include <cassert>
#include <string_view>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_queue.h"

namespace varve {
namespace {

// Key of the `default` family; the value is the time of the loss, in microseconds since 1970.
constexpr std::string_view kLostCommitsKey = "lost_commits";

struct UnsavedLoss : CommitListener {
  std::atomic<bool> exists = false;
};

std::string NameOfNewLoss() {
  return StrCat(absl::ToUnixMicros(absl::Now()));
}

}  // namespace

void NoteLostCommits(const Catalog& main) {
  assert(main.main() == nullptr);
  main.listener<UnsavedLoss>().exists = true;
}

absl::Status NoteLostCommits(RowStore* store) {
  assert(!store->read_only());
  rocksdb::WriteBatch batch;
  VARVE_RETURN_IF_ERROR(
      FromRocksDb(batch.Put(store->family(Family::kDefault), kLostCommitsKey, NameOfNewLoss()),
                  "recording the recovery"));
  return store->Write(&batch, /*sync=*/true);
}

absl::StatusOr<std::optional<std::string>> SaveLatestLoss(Catalog* main) {
  assert(main->main() == nullptr);
  if (std::atomic<bool>& is_unsaved = main->listener<UnsavedLoss>().exists; is_unsaved) {
    const auto save = [](Commit& commit) {
      commit.PutDefault(std::string(kLostCommitsKey), NameOfNewLoss());
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(main->Commit({.prepare = save}));
    is_unsaved = false;
  }
  return main->LatestState()->GetDefault(kLostCommitsKey);
}

absl::StatusOr<bool> HasSavedLoss(const Catalog& main) {
  VARVE_ASSIGN_OR_RETURN(const auto loss, main.LatestState()->GetDefault(kLostCommitsKey));
  return loss.has_value();
}

absl::Status InheritLoss(Catalog* parent, Catalog* blank) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> loss, SaveLatestLoss(parent));
  if (!loss.has_value()) return absl::OkStatus();
  NoteLostCommits(*blank);
  return SaveLatestLoss(blank).status();
}

}  // namespace varve
