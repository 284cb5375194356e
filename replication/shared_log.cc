#include "replication/shared_log.h"

#include <xxhash.h>

#include <algorithm>
#include <cassert>
#include <deque>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "objects/retry.h"
#include "replication/log.pb.h"
#include "replication/log_format.h"
#include "replication/log_retention.h"

namespace varve {
namespace {

constexpr std::string_view kProbe = "probe/";
constexpr absl::Duration kLongestPause = absl::Seconds(1);
// Enough of an entry to tell its kind: its field comes first, and is left out for data.
constexpr uint64_t kHeadBytes = 2;
// The patience for probes and bases: nothing is in doubt if they fail.
constexpr absl::Duration kBriefly = absl::Seconds(5);
// The names of so many slots differ only in their last digits, and fill one page of a listing.
constexpr uint64_t kSlotsPerListing = 1'000;
constexpr size_t kDigitsPerListing = 3;
constexpr size_t kDigitsOfSlot = 20;

Persistence PersistenceOf(const SharedLogOptions& options, absl::Duration patience) {
  return {.patience = patience, .pause = options.pause, .gives_up = options.gives_up};
}

std::optional<uint64_t> SlotOf(std::string_view name, std::string_view folder) {
  const std::string_view rest = name.substr(std::min(folder.size(), name.size()));
  const std::string_view digits = rest.substr(0, rest.find_first_of("-/"));
  return name.starts_with(folder) && digits.size() == kDigitsOfSlot ? ParseNumber<uint64_t>(digits)
                                                                    : std::nullopt;
}

std::string BaseName(const LogPosition& position) {
  return StrCat(SlotName(kBaseFolder, position.slot), "-",
                absl::Hex(position.last, absl::kZeroPad16));
}

uint64_t HashOf(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

bool IsTakeover(std::string_view head) {
  return head.size() >= 2 && head[0] == 0x08 && head[1] == proto::SharedLogEntry::TAKEOVER;
}

// The same from every process, so that each takes another's for its own.
std::string LastEntryOfLog() {
  proto::SharedLogEntry entry;
  entry.set_kind(proto::SharedLogEntry::TAKEOVER);
  entry.set_ends_log(true);
  return entry.SerializeAsString();
}

template <typename Message>
absl::Status Parse(const std::string& bytes, std::string_view name, Message* message) {
  return message->ParseFromString(bytes)
             ? absl::OkStatus()
             : absl::DataLossError(StrCat("object ", name, " of the shared log is damaged"));
}

// Whether there was one, and it was no takeover.
absl::StatusOr<bool> RemoveDataEntry(ObjectStore* store, const std::string& name) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> head, store->Get(name, kHeadBytes));
  if (!head.has_value() || IsTakeover(*head)) {
    return false;
  }
  VARVE_RETURN_IF_ERROR(store->Delete(name));
  return true;
}

}  // namespace

// Reads slots upwards. It asks for as many ahead as it has found so far: a look at a log that has
// not grown costs one request, and a thousand entries take forty round trips.
//
// A writer may append faster than the entries are applied. So a long read looks ahead for a slot
// that is missing, and ends there even if it has been filled since.
class SharedLog::Reader {
 public:
  struct Entry {
    proto::SharedLogEntry stored;
    LogPosition next;
  };

  explicit Reader(SharedLog* log) : log_(*log) {}

  // nullopt: the slot is missing, or was when this reader looked. DataLoss: it is damaged.
  absl::StatusOr<std::optional<Entry>> Read(uint64_t slot) {
    if (!end_.has_value() && found_ >= kEntriesOfLongRead) {
      VARVE_ASSIGN_OR_RETURN(end_, FindMissingSlot(slot));
    }
    if (slot == end_) return std::nullopt;
    if (ahead_.empty() || slot != first_) {
      VARVE_RETURN_IF_ERROR(Fetch(slot));
    }
    const std::optional<std::string> bytes = std::move(ahead_.front());
    ahead_.pop_front();
    ++first_;
    if (!bytes.has_value()) {
      return std::nullopt;
    }
    ++found_;
    bytes_ += bytes->size();
    Entry entry{.next = {.slot = slot + 1, .last = HashOf(*bytes)}};
    if (!entry.stored.ParseFromString(*bytes) || !IsWhole(entry.stored)) {
      return absl::DataLossError(StrCat(
          SlotName(kLogFolder, slot), " of ", log_.store_->url(),
          " is damaged; 'varve checkpoint create DIR --slot=N' gives the lake as it was before"));
    }
    return entry;
  }

  // As it was at some time after the last entry had come: one listing serves all that came
  // together.
  absl::StatusOr<std::optional<Base>> NewestBase() {
    if (!base_.has_value()) {
      VARVE_ASSIGN_OR_RETURN(base_, log_.NewestBase());
    }
    return base_;
  }

  // What has come is older than the base that was just loaded.
  void Forget() {
    ahead_.clear();
    end_.reset();
  }

 private:
  static constexpr uint64_t kBytesAhead = uint64_t{64} << 20;
  static constexpr uint64_t kEntriesOfLongRead = 4 * kSlotsAtOnce;

  static bool IsWhole(const proto::SharedLogEntry& entry) {
    return entry.kind() == proto::SharedLogEntry::TAKEOVER ||
           (!entry.batch().empty() &&
            (entry.batch_checksum() == 0 || entry.batch_checksum() == HashOf(entry.batch())));
  }

  // At most twice as far from `from` as the end of the log.
  absl::StatusOr<uint64_t> FindMissingSlot(uint64_t from) const {
    for (uint64_t distance = kSlotsAtOnce;; distance *= 2) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> head,
                             log_.store_->Get(SlotName(kLogFolder, from + distance), kHeadBytes));
      if (!head.has_value()) return from + distance;
    }
  }

  absl::Status Fetch(uint64_t slot) {
    const uint64_t fitting = kBytesAhead * found_ / (bytes_ + 1);
    ahead_.assign(std::clamp<uint64_t>(std::min(found_, fitting), 1, kSlotsAtOnce), std::nullopt);
    first_ = slot;
    base_.reset();
    return log_.options_.together(ahead_.size(), [&](size_t i) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(ahead_[i], log_.store_->Get(SlotName(kLogFolder, slot + i)));
      return absl::OkStatus();
    });
  }

  SharedLog& log_;
  std::deque<std::optional<std::string>> ahead_;
  uint64_t first_ = 0;  // the slot of the first of them
  std::optional<uint64_t> end_;
  std::optional<Base> base_;
  uint64_t found_ = 0;
  uint64_t bytes_ = 0;  // of those
};

std::string SlotName(std::string_view folder, uint64_t slot) {
  return StrCat(folder, std::string_view(absl::StrFormat("%020d", slot)));
}

absl::StatusOr<bool> HasLogGrown(ObjectStore* store, uint64_t slot) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> head,
                         store->Get(SlotName(kLogFolder, slot), kHeadBytes));
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> bases, store->List(kBaseFolder));
  return head.has_value() || (!bases.empty() && SlotOf(bases.back(), kBaseFolder) > slot);
}

absl::StatusOr<bool> SharedLog::Exists() {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
  return base.has_value();
}

absl::StatusOr<LogPosition> SharedLog::FindStart() {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> entries, store_->List(kLogFolder));
  for (auto name = entries.rbegin(); name != entries.rend(); ++name) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, store_->Get(*name));
    if (bytes == LastEntryOfLog()) {
      return LogPosition{.slot = SlotOf(*name, kLogFolder).value_or(0) + 1, .last = HashOf(*bytes)};
    }
    if (IsTakeover(bytes.value_or(""))) continue;
    VARVE_ASSIGN_OR_RETURN(const bool has_just_begun, Exists());
    if (has_just_begun) break;
    return absl::DataLossError(StrCat(
        store_->url(), " has log entries, but no base; put its objects back, or delete the rest"));
  }
  return LogPosition();
}

absl::Status SharedLog::Probe() {
  const std::string name = StrCat(kProbe, RandomUuid());
  // Only a clear answer to the second write tells; R2 throttles it for a second.
  const auto create = [&](std::string_view bytes) {
    return RepeatWhileUnavailable(PersistenceOf(options_, std::min(options_.patience, kBriefly)),
                                  [&] { return store_->Create(name, bytes); });
  };
  VARVE_RETURN_IF_ERROR(create("1").status());
  const absl::StatusOr<bool> again = create("2");
  store_->Delete(name).IgnoreError();
  VARVE_RETURN_IF_ERROR(again.status());
  return *again ? absl::FailedPreconditionError(
                      StrCat(store_->url(),
                             ": the service ignores If-None-Match, so that two "
                             "writers could take the same place in the log; use a "
                             "bucket without versions, or another service"))
                : absl::OkStatus();
}

absl::StatusOr<std::vector<SharedLog::Base>> SharedLog::Bases() {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, store_->List(kBaseFolder));
  std::vector<Base> bases;
  for (const std::string& name : names) {
    Base base{.name = name};
    const std::optional<uint64_t> slot = SlotOf(name, kBaseFolder);
    if (slot.has_value() &&
        absl::SimpleHexAtoi(name.substr(name.rfind('-') + 1), &base.position.last)) {
      base.position.slot = *slot;
      bases.push_back(std::move(base));
    }
  }
  if (!bases.empty()) {
    newest_base_ = bases.back().position.slot;
  }
  return bases;
}

absl::StatusOr<std::optional<SharedLog::Base>> SharedLog::NewestBase() {
  VARVE_ASSIGN_OR_RETURN(const std::vector<Base> bases, Bases());
  return bases.empty() ? std::nullopt : std::optional(bases.back());
}

absl::Status SharedLog::CheckLake(const std::string& catalog) const {
  return options_.catalog.empty() || UuidIn(catalog) == options_.catalog
             ? absl::OkStatus()
             : absl::FailedPreconditionError(StrCat(store_->url(), " holds another lake: ", catalog,
                                                    ", not ", options_.catalog));
}

absl::StatusOr<proto::SharedLogBase> SharedLog::ReadBase(const Base& base) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, store_->Get(base.name));
  if (!bytes.has_value()) {
    return absl::UnavailableError(StrCat(base.name, " of ", store_->url(), " has just gone"));
  }
  proto::SharedLogBase stored;
  VARVE_RETURN_IF_ERROR(Parse(*bytes, base.name, &stored));
  VARVE_RETURN_IF_ERROR(CheckLake(stored.catalog()));
  return stored;
}

absl::StatusOr<absl::Duration> SharedLog::RetentionPeriod() {
  if (options_.retention.has_value()) return *options_.retention;
  VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
  if (!base.has_value()) return kDefaultLogRetention;
  VARVE_ASSIGN_OR_RETURN(const proto::SharedLogBase stored, ReadBase(*base));
  return stored.has_retention_seconds() ? absl::Seconds(stored.retention_seconds())
                                        : kDefaultLogRetention;
}

absl::Status SharedLog::Load(const Base& base) {
  VARVE_ASSIGN_OR_RETURN(const proto::SharedLogBase stored, ReadBase(base));
  is_last_writer_ = false;
  return replica_->Load(stored.content(), base.position);
}

absl::StatusOr<std::vector<StoredBase>> SharedLog::ReadBases() {
  VARVE_ASSIGN_OR_RETURN(const std::vector<Base> bases, Bases());
  std::vector<StoredBase> stored;
  for (const Base& base : bases) {
    VARVE_ASSIGN_OR_RETURN(const proto::SharedLogBase read, ReadBase(base));
    stored.push_back({.slot = base.position.slot, .content = read.content()});
  }
  return stored;
}

absl::Status SharedLog::CheckPosition() {
  const LogPosition at = replica_->position();
  if (at.slot > 0) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> last,
                           store_->Get(SlotName(kLogFolder, at.slot - 1)));
    if (last.has_value() && HashOf(*last) == at.last) {
      return absl::OkStatus();
    }
  }
  // Only a base lets an entry go.
  VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
  if (base.has_value() && base->position.slot >= at.slot) {
    return ReadBase(*base).status();
  }
  return absl::FailedPreconditionError(StrCat(
      "the log at ", store_->url(),
      " is not the one that this catalog has followed; move the catalog away and keep it, as it "
      "may have commits that the store lacks. A new copy is then made from the store"));
}

absl::Status SharedLog::LoadBase() {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
  return base.has_value() ? Load(*base)
                          : absl::NotFoundError(StrCat("there is no lake at ", store_->url()));
}

absl::StatusOr<std::optional<SlotRange>> SharedLog::Retained() {
  VARVE_ASSIGN_OR_RETURN(const std::vector<Base> bases, Bases());
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> entries, store_->List(kLogFolder));
  // Takeovers stay for ever, so there may be gaps at the beginning; in a copy also at the end.
  std::vector<SlotRange> runs;
  for (const std::string& name : entries) {
    const uint64_t slot = SlotOf(name, kLogFolder).value_or(0);
    if (runs.empty() || slot != runs.back().last + 1) runs.push_back({.first = slot});
    runs.back().last = slot;
  }
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
    for (const Base& base : bases) {
      const uint64_t slot = base.position.slot;
      // A base is also the state of the entry before it, unless that has ended a dropped lake.
      const bool begins = slot == run->first || base.position.last == HashOf(LastEntryOfLog());
      const uint64_t first = begins ? slot : slot - 1;
      if (slot >= run->first && first <= run->last)
        return SlotRange{.first = first, .last = run->last};
    }
  }
  return std::nullopt;
}

absl::StatusOr<std::vector<std::string>> SharedLog::ListEntries(uint64_t first, uint64_t last) {
  std::vector<std::string> entries;
  for (uint64_t page = first / kSlotsPerListing; page <= last / kSlotsPerListing; ++page) {
    std::string prefix = SlotName(kLogFolder, page * kSlotsPerListing);
    prefix.resize(prefix.size() - kDigitsPerListing);
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> listed, store_->List(prefix));
    entries.insert(entries.end(), listed.begin(), listed.end());
  }
  return entries;
}

absl::Status SharedLog::CheckHasNoGap(bool is_copy) {
  const LogPosition at = replica_->position();
  const std::string next = SlotName(kLogFolder, at.slot);
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<std::string> entries,
      is_copy ? store_->List(kLogFolder) : ListEntries(at.slot, at.slot + kSlotsPerListing));
  if (entries.empty() || entries.back() < next) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> head, store_->Get(next, kHeadBytes));
  if (head.has_value()) return absl::OkStatus();  // a writer is at work
  VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
  if (!base.has_value() || IsBeyond(*base, at)) return absl::OkStatus();  // so is a clean-up
  return absl::DataLossError(
      StrCat(store_->url(), is_copy ? " is an incomplete copy: it" : "", " lacks ", next,
             ", and has later entries; ",
             is_copy ? "finish copying"
                     : "put it back, or commit on the last writer, which then repairs the log",
             ", or recover the commits before the gap with 'varve checkpoint create --slot=",
             std::max<uint64_t>(at.slot, 1) - 1, "'"));
}

absl::StatusOr<StoredBase> SharedLog::ReadBaseThatLeadsTo(uint64_t end) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
  if (!base.has_value()) return absl::DataLossError(StrCat(store_->url(), " has no base backup"));
  const uint64_t first = base->position.slot;
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> entries, ListEntries(first, end));
  for (uint64_t slot = first; slot < end; ++slot) {
    const std::string name = SlotName(kLogFolder, slot);
    if (!std::ranges::binary_search(entries, name)) {
      return absl::DataLossError(StrCat(store_->url(), " lacks ", name));
    }
  }
  VARVE_ASSIGN_OR_RETURN(const proto::SharedLogBase stored, ReadBase(*base));
  return StoredBase{.slot = first, .content = stored.content()};
}

absl::Status SharedLog::LoadBaseFor(uint64_t slot) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<SlotRange> there, Retained());
  if (!there.has_value()) {
    return absl::NotFoundError(StrCat("there is no log at ", store_->url()));
  }
  if (slot < there->first || slot > there->last) {
    return absl::NotFoundError(StrCat("slot ", slot, " of ", store_->url(),
                                      slot < there->first ? " is gone" : " is yet to come",
                                      "; slots ", there->first, " to ", there->last,
                                      " are there, and 'varve log --slots' lists them"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<Base> bases, Bases());
  const auto above = std::find_if(bases.begin(), bases.end(), [slot](const Base& base) {
    return base.position.slot > slot + 1;
  });
  return above == bases.begin() ? absl::UnavailableError(StrCat("slot ", slot, " of ",
                                                                store_->url(), " has just gone"))
                                : Load(*std::prev(above));
}

absl::Status SharedLog::ApplyUpTo(uint64_t slot) {
  Reader reader(this);
  while (replica_->position().slot <= slot) {
    const LogPosition at = replica_->position();
    const std::string name = SlotName(kLogFolder, at.slot);
    VARVE_ASSIGN_OR_RETURN(const std::optional<Reader::Entry> entry, reader.Read(at.slot));
    if (!entry.has_value()) {
      return absl::UnavailableError(StrCat(name, " of ", store_->url(), " has just gone"));
    }
    if (entry->stored.predecessor() != at.last) {
      return absl::DataLossError(
          StrCat(name, " of ", store_->url(), " does not go on from the entry before it"));
    }
    VARVE_RETURN_IF_ERROR(replica_->Apply(entry->stored.batch(), entry->next));
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> SharedLog::CatchUp(bool looks_for_bases) {
  Reader reader(this);
  uint64_t applied = 0;
  std::string loaded;  // the last base
  const auto load = [&](const Base& base) {
    loaded = base.name;
    reader.Forget();
    return Load(base);
  };
  bool begins_anew = false;
  while (true) {
    if (looks_for_bases || begins_anew) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
      if (!base.has_value()) {
        return absl::NotFoundError(StrCat("there is no lake at ", store_->url()));
      }
      if (begins_anew && base->name == loaded) {
        return absl::DataLossError(
            StrCat("the log of ", store_->url(), " does not go on from ", loaded));
      }
      if (begins_anew || IsBeyond(*base, replica_->position())) {
        VARVE_RETURN_IF_ERROR(load(*base));
      }
      looks_for_bases = begins_anew = false;
    }
    const LogPosition at = replica_->position();
    VARVE_ASSIGN_OR_RETURN(const std::optional<Reader::Entry> found, reader.Read(at.slot));
    if (!found.has_value()) {
      return applied;
    }
    const auto& [entry, next] = *found;
    if (entry.ends_log()) {
      return absl::NotFoundError(StrCat("the lake at ", store_->url(), " was dropped"));
    }
    VARVE_RETURN_IF_ERROR(CheckLake(entry.catalog()));
    if (entry.predecessor() != at.last) {  // what was applied last is not what the log says
      begins_anew = true;
      continue;
    }
    is_last_writer_ = entry.writer().starts_with(name_);
    const WaitingGroup waiting = replica_->waiting();
    if (!waiting.origin.empty() && options_.compares_with_waiting) {
      if (entry.origin() != waiting.origin || entry.last_commit() > waiting.last) {
        begins_anew = true;  // another one has taken over before they were here
        continue;
      }
      if (entry.kind() == proto::SharedLogEntry::DATA) {
        VARVE_RETURN_IF_ERROR(replica_->MarkLogged(entry.last_commit(), next));
        ++applied;
        continue;
      }
    }
    if (entry.kind() == proto::SharedLogEntry::TAKEOVER) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, reader.NewestBase());
      if (base.has_value() && IsBeyond(*base, next)) {
        VARVE_RETURN_IF_ERROR(load(*base));  // it may stand in a slot that had been removed
        continue;
      }
      last_takeover_ = at.slot;
    }
    VARVE_RETURN_IF_ERROR(replica_->Apply(entry.batch(), next));
    ++applied;
  }
}

absl::StatusOr<bool> SharedLog::CreateEntry(uint64_t slot, std::string_view bytes,
                                            absl::Duration patience) {
  return CreateOwnObject(store_, SlotName(kLogFolder, slot), bytes,
                         PersistenceOf(options_, patience));
}

absl::Status SharedLog::TakeOver(const std::function<absl::Status()>& may_try) {
  writer_.clear();
  while (true) {
    VARVE_RETURN_IF_ERROR(CatchUp(/*looks_for_bases=*/true).status());
    VARVE_RETURN_IF_ERROR(may_try());
    const LogPosition at = replica_->position();
    proto::SharedLogEntry entry;
    entry.set_kind(proto::SharedLogEntry::TAKEOVER);
    entry.set_catalog(options_.catalog);
    entry.set_writer(StrCat(name_, "-", ++takeovers_));
    entry.set_predecessor(at.last);
    entry.set_time(absl::ToUnixMicros(absl::Now()));
    entry.set_origin(replica_->waiting().origin);
    const std::string bytes = entry.SerializeAsString();
    VARVE_ASSIGN_OR_RETURN(const bool is_ours, CreateEntry(at.slot, bytes, options_.patience));
    if (!is_ours) {
      continue;
    }
    if (options_.looks_for_bases_after_takeover) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Base> base, NewestBase());
      if (!base.has_value() || IsBeyond(*base, at)) {
        continue;  // a slot had been removed: what was seen was old
      }
    }
    const LogPosition next = {.slot = at.slot + 1, .last = HashOf(bytes)};
    VARVE_RETURN_IF_ERROR(replica_->Apply("", next));
    end_ = next;
    writer_ = entry.writer();
    is_last_writer_ = true;
    last_takeover_ = at.slot;
    options_.on_entry();
    return Send();
  }
}

void SharedLog::Resume(bool writes, uint64_t newest_base) {
  assert(writer_.empty() && replica_->waiting().origin.empty());
  newest_base_ = newest_base;
  if (!writes) return;
  end_ = replica_->position();
  writer_ = StrCat(name_, "-", ++takeovers_);
  is_last_writer_ = true;
}

absl::Status SharedLog::LookForSuccessor() {
  if (!is_writer()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> next,
                         store_->Get(SlotName(kLogFolder, end_.slot), kHeadBytes));
  if (next.has_value()) {
    writer_.clear();
    is_last_writer_ = false;
  }
  return absl::OkStatus();
}

absl::Status SharedLog::Append(std::string_view batch, LogPosition* next) {
  return AppendGroup({.batch = std::string(batch)}, options_.patience, next);
}

absl::Status SharedLog::Send() {
  while (true) {
    const absl::StatusOr<WaitingGroup> group = replica_->NextWaiting();
    if (absl::IsUnavailable(group.status()) && !options_.gives_up()) {
      absl::SleepFor(kLongestPause);  // their files go up first
      continue;
    }
    if (group.ok() && group->origin.empty()) {
      return absl::OkStatus();
    }
    LogPosition next;
    absl::Status status = group.status();
    status.Update(status.ok() ? AppendGroup(*group, absl::InfiniteDuration(), &next) : status);
    status.Update(status.ok() ? replica_->MarkLogged(group->last, next) : status);
    if (!status.ok()) {
      writer_.clear();  // it would send them again
      return status;
    }
  }
}

absl::Status SharedLog::AppendGroup(const WaitingGroup& group, absl::Duration patience,
                                    LogPosition* next) {
  proto::SharedLogEntry entry;
  entry.set_catalog(CatalogField(options_.catalog, group.batch));
  entry.set_writer(writer_);
  entry.set_predecessor(end_.last);
  entry.set_time(absl::ToUnixMicros(absl::Now()));
  entry.set_batch(group.batch);
  entry.set_batch_checksum(HashOf(group.batch));
  entry.set_origin(group.origin);
  entry.set_last_commit(group.last);
  const std::string bytes = entry.SerializeAsString();
  const absl::StatusOr<bool> is_ours = CreateEntry(end_.slot, bytes, patience);
  if (!is_ours.ok() || !*is_ours) {
    writer_.clear();
    is_last_writer_ = !is_ours.ok();
    return is_ours.ok()
               ? absl::AbortedError(StrCat("a concurrent writer has taken over ", store_->url()))
               : is_ours.status();
  }
  end_ = {.slot = end_.slot + 1, .last = HashOf(bytes)};
  *next = end_;
  options_.on_entry();
  return absl::OkStatus();
}

absl::Status SharedLog::MakeBase() {
  LogPosition position;
  proto::SharedLogBase base;
  VARVE_ASSIGN_OR_RETURN(*base.mutable_content(), replica_->MakeBase(&position));
  base.set_catalog(options_.catalog);
  base.set_time(absl::ToUnixMicros(absl::Now()));
  VARVE_ASSIGN_OR_RETURN(const absl::Duration period, RetentionPeriod());
  base.set_retention_seconds(absl::ToInt64Seconds(period));
  const std::string name = BaseName(position);
  VARVE_ASSIGN_OR_RETURN(
      const bool is_ours,
      CreateOwnObject(store_, name, base.SerializeAsString(),
                      PersistenceOf(options_, std::min(options_.patience, kBriefly))));
  newest_base_ = position.slot;
  if (is_ours) {
    return absl::OkStatus();
  }
  // Whoever made one of the same slot states the same, if it is of the same lake.
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> there, store_->Get(name));
  proto::SharedLogBase other;
  VARVE_RETURN_IF_ERROR(Parse(there.value_or(""), name, &other));
  return CheckLake(other.catalog());
}

absl::StatusOr<uint64_t> SharedLog::CleanUp() {
  VARVE_ASSIGN_OR_RETURN(const std::vector<Base> bases, Bases());
  if (bases.empty()) {
    return 0;
  }
  VARVE_ASSIGN_OR_RETURN(const absl::Duration period, RetentionPeriod());
  std::vector<absl::Time> times(bases.size());
  for (size_t i = 0; i < bases.size() && period > absl::ZeroDuration(); ++i) {
    VARVE_ASSIGN_OR_RETURN(const proto::SharedLogBase stored, ReadBase(bases[i]));
    times[i] = absl::FromUnixMicros(stored.time());
  }
  const std::vector<bool> stays = ChooseRetainedBases(
      times, absl::Now(), {.period = period, .newest_bases = options_.bases_kept});
  const uint64_t below = bases[std::ranges::find(stays, true) - stays.begin()].position.slot;
  // First, so that none stands before a gap, in which a late takeover could come to stand.
  for (size_t i = 0; i < bases.size(); ++i) {
    if (!stays[i]) VARVE_RETURN_IF_ERROR(store_->Delete(bases[i].name));
  }
  if (below == cleaned_below_) return 0;  // a listing of a long log takes many requests
  VARVE_ASSIGN_OR_RETURN(std::vector<std::string> entries, store_->List(kLogFolder));
  // The last one below says when the base's state was.
  std::erase_if(entries, [below](const std::string& name) {
    return SlotOf(name, kLogFolder).value_or(below) + 1 >= below;
  });
  std::atomic<uint64_t> removed = 0;
  VARVE_RETURN_IF_ERROR(options_.together(entries.size(), [&](size_t i) -> absl::Status {
    if (options_.gives_up()) {
      return absl::OkStatus();  // the next clean-up has the rest
    }
    if (!options_.keeps_takeovers) {
      return store_->Delete(entries[i]);
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_removed, RemoveDataEntry(store_, entries[i]));
    removed += is_removed ? 1 : 0;
    return absl::OkStatus();
  }));
  if (!options_.gives_up()) cleaned_below_ = below;
  return removed.load();
}

absl::Status RemoveLog(ObjectStore* store, uint64_t last_slot) {
  for (const std::string_view folder : {kBaseFolder, kFilesFolder, kLogFolder}) {
    VARVE_ASSIGN_OR_RETURN(std::vector<std::string> names, store->List(folder));
    std::erase_if(names, [&](const std::string& name) {
      const std::optional<uint64_t> slot = SlotOf(name, folder);  // none: it is not the log's
      return !slot.has_value() || *slot > last_slot;
    });
    const auto remove = [&](size_t i) {
      return folder == kLogFolder ? RemoveDataEntry(store, names[i]).status()
                                  : store->Delete(names[i]);
    };
    VARVE_RETURN_IF_ERROR(RunTogether(names.size(), remove, kSlotsAtOnce));
  }
  return absl::OkStatus();
}

absl::Status EndLog(ObjectStore* store, uint64_t slot) {
  for (;; ++slot) {
    VARVE_ASSIGN_OR_RETURN(const bool is_there,
                           CreateOwnObject(store, SlotName(kLogFolder, slot), LastEntryOfLog(),
                                           PersistenceOf(SharedLogOptions(), kBriefly)));
    if (is_there) return RemoveLog(store, slot);
  }
}

}  // namespace varve
