#include "lake/commit/writer_gate.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/clock.h"
#include "base/mutex.h"
#include "catalog/commit_view.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr absl::Duration kRecentWrite = absl::Minutes(5);
// From passing the gate to BEGIN, or from a lost race to the retry.
constexpr absl::Duration kLongestPause = absl::Seconds(3);
constexpr absl::Duration kTimeToCommit = absl::Milliseconds(300);
constexpr absl::Duration kBetweenDrainChecks = absl::Milliseconds(2);

struct GatedWriter {
  absl::flat_hash_map<int64_t, absl::Time> last_writes;  // by table
  absl::Time entered = absl::InfinitePast();
  absl::Time inside_until = absl::InfinitePast();
  std::function<void()> wake;  // set while it is held
  absl::Time last_intent = absl::InfinitePast();
  absl::Time presumed_until = absl::InfinitePast();
  bool is_presumed = false;  // for its next or open transaction

  bool HasWritten(int64_t table, absl::Time now) const {
    const auto found = last_writes.find(table);
    return found != last_writes.end() && now - found->second < kRecentWrite;
  }
  void StayInside(absl::Time now, absl::Duration time) {
    if (inside_until <= now) entered = now;
    inside_until = now + time;
  }
};

std::vector<int64_t> TablesWithChangedRows(const RowTransaction& rows) {
  std::vector<int64_t> tables;
  const CommitView commit(&rows);
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (relation->id == kDataFile || relation->id == kDeleteFile) {
      const auto note = [&](const VisitedRow& row) {
        if (tables.empty() || tables.back() != row.Key(0)) tables.push_back(row.Key(0));
        return absl::OkStatus();
      };
      commit.ForEachWritten(relation->id, note).IgnoreError();  // the commit will report it
    } else if (const auto name = ParseInlinedName(relation->name); name.has_value()) {
      tables.push_back(name->table_id);
    }
  }
  return tables;
}

}  // namespace

struct WriterGate::State {
  Mutex mutex;
  std::map<const GatePasses*, GatedWriter> writers ABSL_GUARDED_BY(mutex);
  std::optional<int64_t> closed_for ABSL_GUARDED_BY(mutex);
  absl::Time closed_at ABSL_GUARDED_BY(mutex);

  struct Inside {
    std::optional<absl::Time> first_prevailing;  // when its transaction began
    bool has_young = false;                      // another, which may still end in time
  };
  // Of the table's writers.
  Inside FindInside(int64_t table, Laggards laggards, absl::Time spares_until, absl::Time start) {
    const MutexLock lock(&mutex);
    const absl::Time now = absl::Now();
    Inside inside;
    for (const auto& [session, writer] : writers) {
      const bool has_written = writer.HasWritten(table, now);
      if (writer.inside_until <= now || !(has_written || writer.is_presumed)) continue;
      if (laggards == Laggards::kPrevail && (has_written || writer.entered <= spares_until)) {
        inside.first_prevailing =
            std::min(inside.first_prevailing.value_or(writer.entered), writer.entered);
      } else {
        inside.has_young |= writer.entered >= start - kLongestDrain;
      }
    }
    return inside;
  }

  void Reopen() {
    const MutexLock lock(&mutex);
    closed_for.reset();
    for (auto& [session, writer] : writers) {
      if (writer.wake) std::exchange(writer.wake, nullptr)();
    }
  }
};

WriterGate::WriterGate() : state_(std::make_shared<State>()) {}

WriterGate::Closure WriterGate::Close(int64_t table, Laggards laggards, absl::Time spares_until) {
  const absl::Time start = absl::Now();
  const auto find = [&] { return state_->FindInside(table, laggards, spares_until, start); };
  if (find().first_prevailing.value_or(start) < start - kLongestDrain) return nullptr;
  {
    const MutexLock lock(&state_->mutex);
    assert(!state_->closed_for.has_value());
    state_->closed_for = table;
    state_->closed_at = start;
  }
  Closure closure(state_.get(), [state = state_](const void*) { state->Reopen(); });
  for (auto inside = find(); inside.first_prevailing || inside.has_young; inside = find()) {
    if (absl::Now() - start > kLongestDrain) return inside.first_prevailing ? nullptr : closure;
    absl::SleepFor(kBetweenDrainChecks);
  }
  return closure;
}

bool WriterGate::HasTimeToCommit() const {
  const MutexLock lock(&state_->mutex);
  return state_->closed_for.has_value() &&
         absl::Now() + kTimeToCommit < state_->closed_at + kLongestHold;
}

GatePasses::~GatePasses() {
  for (const auto& gate : gates_) {
    const MutexLock lock(&gate->mutex);
    gate->writers.erase(this);
  }
}

WriterGate::State& GatePasses::Join(const Catalog& catalog) {
  const std::shared_ptr<WriterGate::State>& gate = catalog.listener<WriterGate>().state_;
  if (std::ranges::count(gates_, gate) == 0) {
    std::erase_if(gates_,
                  [](const auto& of_closed_lake) { return of_closed_lake.use_count() == 1; });
    gates_.push_back(gate);
  }
  return *gate;
}

void GatePasses::NoteIntent(const Catalog& catalog) {
  WriterGate::State& gate = Join(catalog);
  const MutexLock lock(&gate.mutex);
  const absl::Time now = absl::Now();
  GatedWriter& writer = gate.writers[this];
  if (now - std::exchange(writer.last_intent, now) >= kRecentWrite) {
    writer.presumed_until = now + kRecentWrite;
  }
  writer.is_presumed |= now < writer.presumed_until;
}

void GatePasses::NoteWrites(const Catalog& catalog, const RowTransaction& rows) {
  const std::vector<int64_t> tables = TablesWithChangedRows(rows);
  if (tables.empty()) return;
  WriterGate::State& gate = Join(catalog);
  const MutexLock lock(&gate.mutex);
  const absl::Time now = absl::Now();
  GatedWriter& writer = gate.writers[this];
  for (const int64_t table : tables) writer.last_writes[table] = now;
  writer.StayInside(now, absl::InfiniteDuration());
}

bool GatePasses::TryEnter(const std::function<void()>& wake) {
  for (const auto& gate : gates_) {
    const MutexLock lock(&gate->mutex);
    const absl::Time now = absl::Now();
    GatedWriter& writer = gate->writers.at(this);
    if (gate->closed_for.has_value() && writer.inside_until <= now &&
        (writer.is_presumed || writer.HasWritten(*gate->closed_for, now)) &&
        now - gate->closed_at < WriterGate::kLongestHold) {
      writer.wake = wake;
      return false;
    }
    writer.StayInside(now, kLongestPause);
  }
  return true;
}

void GatePasses::NoteBegin() {
  for (const auto& gate : gates_) {
    const MutexLock lock(&gate->mutex);
    gate->writers.at(this).StayInside(absl::Now(), absl::InfiniteDuration());
  }
}

void GatePasses::NoteEnd(bool will_retry) {
  for (const auto& gate : gates_) {
    const MutexLock lock(&gate->mutex);
    GatedWriter& writer = gate->writers.at(this);
    writer.inside_until = will_retry ? absl::Now() + kLongestPause : absl::InfinitePast();
    writer.is_presumed &= will_retry;
  }
}

}  // namespace varve
