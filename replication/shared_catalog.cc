#include "replication/shared_catalog.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/background_work.h"
#include "replication/catalog_copy.h"
#include "replication/log_news.h"
#include "replication/writer_sign.h"

namespace varve {
namespace {

// Entries are signs of life, too: while they come, only one heartbeat in so many is written.
constexpr int kHeartbeatsAmongEntries = 6;
// A slot that was removed looks like the end of the log. Where no writer says otherwise for so many
// polls, a follower looks for bases.
constexpr int kPollsBetweenListings = 60;
// For a heartbeat to be written and read.
constexpr int kPollsOfGrace = 3;
constexpr int kPollsOfMakingWay = 3;
constexpr int kPollsAfterFailedBase = 30;
constexpr int kPollsBeforeFirstScrub = 3;
constexpr int kPollsBetweenScrubs = 300;
// Until then, the news may be of entries that a poll has found already.
constexpr int kPollsBeforeNewsAreMissed = 10;

bool IsOverdue(absl::Duration silence, const SharedCatalogOptions& options) {
  return silence > options.heartbeat + kPollsOfGrace * options.poll;
}

absl::Status CheckWrites(const CatalogCopy& copy) {
  if (copy.is_writer()) {
    return absl::OkStatus();
  }
  ObjectStore& store = *copy.link().store;
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::WriterSign> sign, ReadHeartbeat(store));
  return absl::UnavailableError(
      sign.has_value() && !sign->address().empty()
          ? StrCat("the server at ", sign->address(), " writes to ", store.url(),
                   "; ask it, by --server= or in SQL")
          : StrCat("another process writes to ", store.url(), "; try again when it has ended"));
}

}  // namespace

SharedCatalog::SharedCatalog(SharedCatalogOptions options, std::unique_ptr<CatalogCopy> copy)
    : options_(std::move(options)),
      copy_(std::move(copy)),
      scrubbed_slot_(copy_->link().replica.position().slot),
      next_scrub_(SteadyNow() + kPollsBeforeFirstScrub * options_.poll) {
  assert(!options_.is_led || (options_.news != nullptr && !options_.leader.empty()));
  scrub_tried_at_ = scrubbed_slot_;
  // What a reopened writer finds is no new entry, after which it would ask the store.
  if (options_.is_led && copy_->is_writer()) slot_ = copy_->link().replica.position().slot;
  if (options_.uses_signs && !options_.is_led && options_.is_failsafe_active != nullptr &&
      !options_.address.empty()) {
    standbys_.emplace(options_.address, HomeOf(options_.directory), options_.heartbeat);
  }
}

SharedCatalog::~SharedCatalog() {
  SharedCatalog::Resign(/*hands_over=*/true);
  bases_.Stop();
}

bool SharedCatalog::Resign(bool hands_over) {
  std::call_once(resigned_, [&] {
    const WaitingCommits& waiting = copy_->link().replica.waiting_commits();
    is_all_sent_ = waiting.WaitForNone(options_.sends_at_end);
    const bool was_writer = copy_->is_writer();
    copy_->Close();
    if (sender_.joinable()) {
      sender_.join();
    }
    looks_.Stop();
    has_written_to_end_ = was_writer && is_all_sent_;
    if (was_writer && !is_all_sent_) {
      LogWarning(StrCat(waiting.lag().commits, " groups of commits have not got to ",
                        options_.store, ": they go there when this server starts again"));
    } else if (was_writer && options_.uses_signs && !options_.is_led && hands_over) {
      // It may be that of a successor, whom this process has not noticed yet.
      const absl::StatusOr<std::optional<proto::WriterSign>> sign = ReadSign(*copy_->link().store);
      if (sign.ok() && sign->has_value() &&
          (*sign)->slot() <= copy_->link().replica.position().slot) {
        RemoveSign(*copy_->link().store);
      }
    }
  });
  return is_all_sent_;
}

void SharedCatalog::Close(ClosedLogs* closed) {
  Resign(/*hands_over=*/false);
  bases_.Stop();
  if (std::optional<ClosedLog> remains = copy_->Remains(has_written_to_end_)) {
    (*closed)[options_.store] = *std::move(remains);
  }
}

void SharedCatalog::LookSoon() {
  ++looks_asked_;
  looks_.Wake();
}

bool SharedCatalog::ScrubSoon() {
  const uint64_t slot = copy_->link().replica.position().slot;
  if (!is_writer() || slot <= scrub_tried_at_) return false;
  scrub_asked_at_ = slot;
  bases_.Wake();
  return true;
}

absl::StatusOr<std::unique_ptr<SharedCatalog>> SharedCatalog::Open(
    SharedCatalogOptions options, std::function<void()> on_change) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<CatalogCopy> copy, CatalogCopy::Open(options));
  std::unique_ptr<SharedCatalog> shared(new SharedCatalog(std::move(options), std::move(copy)));
  SharedCatalog* const self = shared.get();
  const SharedCatalogOptions& how = self->options_;
  self->copy_->link().on_end = on_change;
  self->looks_.Start(StrCat("looking at ", how.store), how.poll,
                     [self, on_change = std::move(on_change)] {
                       absl::Status status = self->Look();
                       self->ReportLook(status);
                       on_change();
                       return status;
                     });
  self->bases_.Start(StrCat("making a base of ", how.store), how.poll,
                     [self] { return self->KeepBases(); });
  if (how.commit_lag.has_value()) {
    self->sender_ = std::thread([self] {
      while (self->copy_->link().replica.waiting_commits().WaitForSome()) {
        self->copy_->Send().IgnoreError();  // it ends the time of writing, which is logged
      }
    });
  }
  return shared;
}

absl::StatusOr<bool> SharedCatalog::Exists(const std::string& url) {
  return Exists(SharedCatalogOptions{.store = url});
}

absl::StatusOr<bool> SharedCatalog::Exists(const SharedCatalogOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store,
                         options.open_store(options.store));
  return SharedLog(store.get(), nullptr, {}).Exists();
}

absl::StatusOr<std::shared_ptr<Catalog>> SharedCatalog::OpenOnce(
    const SharedCatalogOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogCopy> copy, CatalogCopy::Open(options));
  if (options.writes) {
    VARVE_RETURN_IF_ERROR(CheckWrites(*copy));
    RemoveSign(*copy->link().store);  // of a server that is gone
  }
  return copy->catalog();
}

absl::StatusOr<std::shared_ptr<Catalog>> SharedCatalog::OpenAt(const SharedCatalogOptions& options,
                                                               uint64_t slot) {
  return CatalogCopy::OpenAt(options, slot);
}

std::shared_ptr<Catalog> SharedCatalog::catalog() const {
  return copy_->catalog();
}
bool SharedCatalog::is_writer() const {
  return copy_->is_writer();
}
bool SharedCatalog::is_last_writer() const {
  return copy_->link().log->is_last_writer();
}
absl::Status SharedCatalog::CheckIsWriter() const {
  return CheckWrites(*copy_);
}
bool SharedCatalog::has_to_reopen() const {
  return copy_->has_to_reopen();
}
bool SharedCatalog::is_left_behind() const {
  return copy_->link().replica.is_left_behind();
}

absl::Status SharedCatalog::Promote() {
  VARVE_RETURN_IF_ERROR(copy_->LookForSuccessor());
  return copy_->TakeOver(/*is_planned=*/true);
}

absl::Status SharedCatalog::AwaitFlushCleanup() {
  return copy_->AwaitFlushCleanup();
}

absl::Status SharedCatalog::CatchUp() {
  VARVE_RETURN_IF_ERROR(copy_->LookForSuccessor(/*waits=*/true));
  return copy_->CatchUp(/*looks_for_bases=*/true);
}

absl::Status SharedCatalog::WaitFor(const Awaited& awaited, absl::Duration longest) {
  const absl::Time until = SteadyNow() + longest;
  for (absl::Duration pause = absl::Milliseconds(10);; pause = std::min(pause * 2, options_.poll)) {
    VARVE_RETURN_IF_ERROR(copy_->LookForSuccessor());
    // Where no number says what is to come, a slot that was removed would pass for the end.
    VARVE_RETURN_IF_ERROR(
        copy_->CatchUp(/*looks_for_bases=*/awaited.snapshot == 0 && awaited.csn == 0));
    const std::shared_ptr<const CatalogState> state = catalog()->LatestState();
    const bool has_snapshot = state->last_snapshot >= awaited.snapshot;
    if (has_snapshot && state->csn >= awaited.csn) {
      return absl::OkStatus();
    }
    if (SteadyNow() + pause > until) {
      return absl::DeadlineExceededError(
          StrCat(has_snapshot ? StrCat("csn ", awaited.csn) : StrCat("snapshot ", awaited.snapshot),
                 " did not come within ", absl::FormatDuration(longest), "; the last one here is ",
                 has_snapshot ? state->csn : state->last_snapshot));
    }
    absl::SleepFor(pause);
  }
}

SharedCatalog::Status SharedCatalog::status() const {
  LogLink& link = copy_->link();
  const WaitingCommits::Lag lag = link.replica.waiting_commits().lag();
  const bool writes = is_writer();
  const absl::Duration silence = writes ? absl::ZeroDuration() : Silence();
  absl::Status store_error = link.watched.CheckReads();
  // A follower sends no write that could show the store's recovery.
  if (is_last_writer()) store_error.Update(link.watched.CheckWrites());
  const std::lock_guard lock(mutex_);
  return {.is_writer = writes,
          .slot = link.replica.position().slot,
          .writer_address = writes ? options_.address : writer_address_,
          .writer_silent_for = silence,
          .waiting_commits = lag.commits,
          .lag = lag.time,
          .sent_commits = lag.sent,
          .writes = link.store->writes(),
          .reads = link.store->reads(),
          .lists = link.store->lists(),
          .deletes = link.store->deletes(),
          .store_error = std::move(store_error),
          .is_writer_overdue = IsOverdue(silence, options_),
          .standbys = standbys_.has_value() ? standbys_->addresses() : std::vector<std::string>(),
          .behind_for = writes ? absl::ZeroDuration() : SteadyNow() - caught_up_};
}

ObjectCache::Counters SharedCatalog::columnar_cache() const {
  const std::shared_ptr<ColumnarObjects>& objects = copy_->link().objects;
  return objects == nullptr ? ObjectCache::Counters() : objects->cache().counters();
}

// --- Its threads ---

void SharedCatalog::NoteSignOfLife() {
  const std::lock_guard lock(mutex_);
  alive_ = SteadyNow();
}

void SharedCatalog::Excuse(absl::Duration silence) {
  const std::lock_guard lock(mutex_);
  alive_ = std::min(alive_ + std::max(silence, absl::ZeroDuration()), SteadyNow());
}

bool SharedCatalog::NoteEntries() {
  const uint64_t before = std::exchange(slot_, copy_->link().replica.position().slot);
  if (slot_ != before) {
    NoteSignOfLife();
  }
  return slot_ != before;
}

absl::Duration SharedCatalog::Silence() const {
  const std::lock_guard lock(mutex_);
  return SteadyNow() - alive_;
}

absl::Status SharedCatalog::Look() {
  if (const bool writes = is_writer(); std::exchange(was_writer_, writes) != writes) {
    signed_ = absl::InfinitePast();  // others hear of it at once …
    NoteSignOfLife();  // … and nobody is overdue whom this process has not listened to yet
    is_idle_ = false;
    if (options_.news != nullptr && !options_.is_led) options_.news->SetComing(false);
  }
  const absl::Time begin = SteadyNow();
  const uint64_t asked = looks_asked_;
  absl::Status status = was_writer_ ? Lead(owes_look()) : Follow(owes_look());
  if (status.ok()) {
    looks_done_ = asked;
    const std::lock_guard lock(mutex_);
    caught_up_ = begin;
  }
  if (status.ok() && standbys_.has_value()) {
    ObjectStore& store = *copy_->link().store;
    status = is_writer() ? standbys_->Refresh(store) : standbys_->Announce(store);
  }
  if (!was_writer_ && absl::IsUnavailable(status)) {
    NoteSignOfLife();  // the writer may not have reached the store either
  }
  if (was_writer_ != is_writer()) {
    looks_.Wake();
  }
  return status;
}

// An unreachable store has a report of its own. A follower may find the end of a dropped log before
// it hears of the drop.
void SharedCatalog::ReportLook(const absl::Status& outcome) {
  failed_looks_ = outcome.ok() || absl::IsUnavailable(outcome) ? 0 : failed_looks_ + 1;
  const bool is_fault = failed_looks_ > (options_.is_led && !is_writer() ? kPollsOfGrace : 0);
  catalog()->listener<BackgroundWork>().Report("replication",
                                               is_fault ? outcome : absl::OkStatus());
}

absl::Status SharedCatalog::MakeWay(bool has_written) {
  if (SteadyNow() < makes_way_until_) {
    VARVE_RETURN_IF_ERROR(copy_->LookForSuccessor());
  } else if (!has_written) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> request,
                         ReadRequestForWay(*copy_->link().store));
  if (request.has_value() && std::exchange(request_, *request) != *request) {
    makes_way_until_ = SteadyNow() + kPollsOfMakingWay * options_.poll;
    copy_->HoldBackCommits(makes_way_until_);
  }
  return absl::OkStatus();
}

absl::Status SharedCatalog::Lead(bool is_asked) {
  const bool has_written = NoteEntries();
  VARVE_RETURN_IF_ERROR(MakeWay(has_written));
  if (options_.is_led) return is_asked ? copy_->LookForSuccessor() : absl::OkStatus();
  // By the next look it would be late.
  if (Silence() + options_.poll < options_.heartbeat &&
      (options_.news == nullptr || !options_.news->has_untold()) &&
      SteadyNow() - signed_ < kHeartbeatsAmongEntries * options_.heartbeat) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(has_written ? absl::OkStatus() : copy_->LookForSuccessor());
  if (is_writer() && options_.uses_signs && options_.can_commit()) {
    const LogPosition position = copy_->link().replica.position();
    proto::WriterSign sign;
    sign.set_address(options_.address);
    sign.set_slot(position.slot);
    sign.set_last(position.last);
    sign.set_home(HomeOf(catalog()->path()));
    sign.set_beat(++beats_);
    if (options_.news != nullptr) options_.news->Tell(SteadyNow(), sign.mutable_news());
    VARVE_RETURN_IF_ERROR(WriteSign(*copy_->link().store, sign));
  }
  signed_ = SteadyNow();
  NoteSignOfLife();
  return absl::OkStatus();
}

absl::StatusOr<bool> SharedCatalog::ReadWriter() {
  VARVE_ASSIGN_OR_RETURN(std::optional<proto::WriterSign> sign, ReadSign(*copy_->link().store));
  has_writer_left_ = !sign.has_value() && sign_slot_ > copy_->link().log->last_takeover();
  has_sign_news_ = sign.has_value() && sign->has_news();
  if (!sign.has_value()) return false;
  if (has_sign_news_ && options_.news != nullptr) options_.news->Hear(sign->news());
  sign->clear_news();  // a map has no fixed order
  if (sign->SerializeAsString() == sign_) return false;
  sign_ = sign->SerializeAsString();
  sign_slot_ = sign->slot();
  NoteSignOfLife();
  const LogPosition here = copy_->link().replica.position();
  const std::lock_guard lock(mutex_);
  writer_address_ = sign->address();
  return sign->slot() > here.slot || (sign->slot() == here.slot && sign->last() != here.last);
}

absl::Status SharedCatalog::FailOver(std::string_view why) {
  const absl::Status taken = copy_->TakeOverAt(slot_);
  if (absl::IsAborted(taken)) {  // the new entries tell whether there is a writer
    looks_.Wake();
    return absl::OkStatus();
  }
  if (taken.ok()) LogWarning(StrCat("took over ", options_.store, ": ", why));
  return taken;
}

absl::Status SharedCatalog::Follow(bool is_asked) {
  is_idle_ = is_idle_ && !is_asked && options_.news->are_coming();
  if (is_idle_) return absl::OkStatus();
  const absl::Time begin = SteadyNow();
  VARVE_RETURN_IF_ERROR(copy_->CatchUp(/*looks_for_bases=*/false));
  if (is_last_writer()) {  // the store is back, and nobody has taken over meanwhile
    return copy_->WriteOn();
  }
  const bool has_entries = NoteEntries();
  const bool is_due = SteadyNow() - signed_ >= options_.heartbeat;
  if (is_due) {
    signed_ = SteadyNow();
    copy_->OpenMissing().IgnoreError();
  }
  const bool stands_by =
      options_.takes_over_after < absl::InfiniteDuration() && options_.can_commit();
  // News of entries that cannot be found.
  bool is_behind =
      is_asked && options_.uses_signs &&
      std::min(Silence(), SteadyNow() - listed_) > kPollsBeforeNewsAreMissed * options_.poll;
  if (options_.uses_signs && !options_.is_led && (is_due || stands_by || !has_entries)) {
    VARVE_ASSIGN_OR_RETURN(is_behind, ReadWriter());
    if (options_.news != nullptr)
      options_.news->SetComing(has_sign_news_ && !IsOverdue(Silence(), options_));
  }
  Excuse(SteadyNow() - begin - options_.poll);  // a store that hangs does so for the writer, too
  if (stands_by && has_writer_left_) {
    return FailOver("the writer has shut down");
  }
  if (stands_by && !has_entries && Silence() > options_.heartbeat + options_.takes_over_after) {
    return FailOver(StrCat("the writer's heartbeat is overdue by ",
                           absl::FormatDuration(options_.takes_over_after)));
  }
  if ((is_behind && !has_entries) ||
      std::min(Silence(), SteadyNow() - listed_) > kPollsBetweenListings * options_.poll) {
    VARVE_RETURN_IF_ERROR(copy_->CatchUp(/*looks_for_bases=*/true));
    listed_ = SteadyNow();
    is_idle_ = options_.is_led && !NoteEntries();
  }
  return absl::OkStatus();
}

// An idle log costs no request.
absl::Status SharedCatalog::ScrubIfDue(bool is_asked) {
  const uint64_t slot = copy_->link().replica.position().slot;
  if (!is_writer() || slot == scrubbed_slot_ || (!is_asked && SteadyNow() < next_scrub_))
    return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(copy_->Scrub());
  scrubbed_slot_ = slot;
  next_scrub_ = SteadyNow() + kPollsBetweenScrubs * options_.poll;
  return absl::OkStatus();
}

absl::Status SharedCatalog::KeepBases() {
  const uint64_t asked_at = scrub_asked_at_;
  const bool is_asked = asked_at > scrub_tried_at_;
  if (!is_asked && SteadyNow() < next_base_) return absl::OkStatus();
  absl::Status status = copy_->MakeBaseIfDue();
  if (status.ok()) status = ScrubIfDue(is_asked);
  scrub_tried_at_ = std::max(asked_at, scrubbed_slot_);
  if (!status.ok()) {
    next_base_ = SteadyNow() + kPollsAfterFailedBase * options_.poll;
  }
  // A single failure is usual while commits wait for the store.
  const bool failed_before = std::exchange(has_base_failed_, !status.ok());
  catalog()->listener<BackgroundWork>().Report("base backup",
                                               failed_before ? status : absl::OkStatus());
  return status;
}

}  // namespace varve
