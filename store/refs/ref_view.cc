#include "store/refs/ref_view.h"

#include <rocksdb/iterator.h>
#include <rocksdb/utilities/stackable_db.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "base/key_codec.h"
#include "base/strings.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

using MaybeValue = std::optional<std::string_view>;

// What the row store has for one key of a ref's view.
struct KeyLayers {
  MaybeValue own;
  MaybeValue main;
  MaybeValue kept;
};

bool IsMainsValueAtFork(Family family, std::string_view key, MaybeValue main, Csn fork) {
  // A malformed one is passed on, for its reader to report.
  return main.has_value() && IsStamped(family, key) &&
         StampOf(family, key, *main).value_or(0) <= fork;
}

// The read rule. `*value` borrows from the layers; nullopt: the ref has no such key.
rocksdb::Status ResolveKey(Family family, std::string_view key, const KeyLayers& layers, Csn fork,
                           MaybeValue* value) {
  *value = std::nullopt;
  if (layers.own.has_value()) {
    *value = DecodeOwnValue(*layers.own);
  } else if (IsMainsValueAtFork(family, key, layers.main, fork)) {
    *value = layers.main;
  } else if (IsInherited(family, key)) {
    const std::optional<KeptValues> kept = KeptValues::Parse(family, key, layers.kept.value_or(""));
    if (!kept.has_value()) return rocksdb::Status::Corruption("a value kept for refs is malformed");
    if (const std::optional<KeptValue> replaced = kept->At(fork)) {
      *value = replaced->value;
    } else if (!IsStamped(family, key)) {
      *value = layers.main;
    }
  }
  return rocksdb::Status::OK();
}

// Iterates over the keys of one family that begin with a prefix, and shows them without it.
class PrefixedIterator {
 public:
  // `lower`, `upper`: bounds without the prefix; an empty `upper` is none.
  PrefixedIterator(rocksdb::DB* db, rocksdb::ReadOptions options,
                   rocksdb::ColumnFamilyHandle* family, std::string prefix, std::string_view lower,
                   std::string_view upper)
      : prefix_(std::move(prefix)),
        lower_(StrCat(prefix_, lower)),
        upper_(upper.empty() ? PrefixSuccessor(prefix_) : StrCat(prefix_, upper)),
        lower_slice_(lower_),
        upper_slice_(upper_) {
    options.iterate_lower_bound = &lower_slice_;
    options.iterate_upper_bound = upper_.empty() ? nullptr : &upper_slice_;
    it_.reset(db->NewIterator(options, family));
  }
  PrefixedIterator(const PrefixedIterator&) = delete;
  PrefixedIterator& operator=(const PrefixedIterator&) = delete;

  rocksdb::Iterator& it() const { return *it_; }
  std::string Stored(std::string_view key) const { return StrCat(prefix_, key); }
  // Requires: it().Valid().
  std::string_view key() const { return ToView(it_->key()).substr(prefix_.size()); }
  MaybeValue ValueIfAt(std::string_view wanted) const {
    return it_->Valid() && key() == wanted ? MaybeValue(ToView(it_->value())) : std::nullopt;
  }

 private:
  const std::string prefix_;
  const std::string lower_;
  const std::string upper_;
  const rocksdb::Slice lower_slice_;
  const rocksdb::Slice upper_slice_;
  std::unique_ptr<rocksdb::Iterator> it_;
};

// Merges the three layers. Each stands on the current key, or on its next one in the direction.
class RefIterator : public rocksdb::Iterator {
 public:
  enum Layer : uint8_t { kOwn, kMain, kKept };
  using Layers = std::array<std::unique_ptr<PrefixedIterator>, 3>;

  // `pin` holds the snapshot that the layers read.
  RefIterator(Family family, Csn fork, Layers layers, std::shared_ptr<const void> pin)
      : family_(family), fork_(fork), pin_(std::move(pin)), layers_(std::move(layers)) {}

  bool Valid() const override { return value_.has_value(); }
  rocksdb::Slice key() const override { return key_; }
  rocksdb::Slice value() const override { return ToSlice(value_.value_or("")); }
  rocksdb::Status status() const override { return status_; }

  void SeekToFirst() override {
    for (const auto& layer : layers_) layer->it().SeekToFirst();
    Settle(Direction::kForward);
  }
  void SeekToLast() override {
    for (const auto& layer : layers_) layer->it().SeekToLast();
    Settle(Direction::kBackward);
  }
  void Seek(const rocksdb::Slice& target) override {
    Position(ToView(target), Direction::kForward);
    Settle(Direction::kForward);
  }
  void SeekForPrev(const rocksdb::Slice& target) override {
    Position(ToView(target), Direction::kBackward);
    Settle(Direction::kBackward);
  }
  void Next() override { Step(Direction::kForward); }
  void Prev() override { Step(Direction::kBackward); }

 private:
  enum class Direction : uint8_t { kForward, kBackward };

  void Position(std::string_view key, Direction direction) {
    for (const auto& layer : layers_) {
      const std::string stored = layer->Stored(key);
      direction == Direction::kForward ? layer->it().Seek(stored) : layer->it().SeekForPrev(stored);
    }
  }

  void Step(Direction direction) {
    if (direction != direction_) Position(key_, direction);
    PassKey(direction);
    Settle(direction);
  }

  void PassKey(Direction direction) {
    for (const auto& layer : layers_) {
      if (!layer->ValueIfAt(key_).has_value()) continue;
      direction == Direction::kForward ? layer->it().Next() : layer->it().Prev();
    }
  }

  // Sets key_ to the nearest one that a layer stands on. false: there is none, or a layer failed.
  bool TakeNearestKey() {
    std::optional<std::string_view> nearest;
    for (const auto& layer : layers_) {
      if (!layer->it().Valid()) {
        status_ = layer->it().status();
        if (!status_.ok()) return false;
      } else if (!nearest.has_value() ||
                 (layer->key() < *nearest) == (direction_ == Direction::kForward)) {
        nearest = layer->key();
      }
    }
    if (nearest.has_value()) key_ = *nearest;
    return nearest.has_value();
  }

  // Goes on to the first key that the ref has.
  void Settle(Direction direction) {
    direction_ = direction;
    value_ = std::nullopt;
    while (TakeNearestKey()) {
      status_ = ResolveKey(family_, key_,
                           {.own = layers_[kOwn]->ValueIfAt(key_),
                            .main = layers_[kMain]->ValueIfAt(key_),
                            .kept = layers_[kKept]->ValueIfAt(key_)},
                           fork_, &value_);
      if (!status_.ok() || value_.has_value()) return;
      PassKey(direction);
    }
  }

  const Family family_;
  const Csn fork_;
  const std::shared_ptr<const void> pin_;
  const Layers layers_;
  Direction direction_ = Direction::kForward;
  std::string key_;
  MaybeValue value_;
  rocksdb::Status status_;
};

// Get and NewIterator are all that readers of a RowStore use. The rest, such as snapshots and size
// estimates, is main's.
class RefDatabase : public rocksdb::StackableDB {
 public:
  RefDatabase(const std::shared_ptr<RowStore>& main, const RefViewOptions& options)
      : StackableDB(std::shared_ptr<rocksdb::DB>(main, &main->db())),
        main_(main),
        fork_(options.base),
        // No ref has fork 0: the first commit of every catalog is kBulkLoadCsn.
        owner_(options.with_own_writes ? options.fork : 0) {}

  using StackableDB::Get;
#if ROCKSDB_MAJOR >= 9  // all forms of Get end in this one; keys have no timestamps
  rocksdb::Status Get(const rocksdb::ReadOptions& read, rocksdb::ColumnFamilyHandle* handle,
                      const rocksdb::Slice& key, rocksdb::PinnableSlice* value,
                      std::string* /*timestamp*/) override {
#else
  rocksdb::Status Get(const rocksdb::ReadOptions& read, rocksdb::ColumnFamilyHandle* handle,
                      const rocksdb::Slice& key, rocksdb::PinnableSlice* value) override {
#endif
    rocksdb::ReadOptions options = read;
    const std::shared_ptr<const void> pin = PinSnapshot(&options);
    const Family family = FamilyOf(handle);
    std::array<rocksdb::PinnableSlice, 3> bytes;
    KeyLayers layers;
    rocksdb::Status status =
        Find(options, defaults(), OwnKey(owner_, family, ToView(key)), &bytes[0], &layers.own);
    if (status.ok() && !layers.own.has_value()) {
      status = Find(options, handle, key, &bytes[1], &layers.main);
      if (status.ok() && !IsMainsValueAtFork(family, ToView(key), layers.main, fork_)) {
        status = Find(options, defaults(), KeptKey(family, ToView(key)), &bytes[2], &layers.kept);
      }
    }
    MaybeValue found;
    if (status.ok()) status = ResolveKey(family, ToView(key), layers, fork_, &found);
    if (!status.ok()) return status;
    if (!found.has_value()) return rocksdb::Status::NotFound();
    value->Reset();
    value->PinSelf(ToSlice(*found));
    return status;
  }

  using StackableDB::NewIterator;
  rocksdb::Iterator* NewIterator(const rocksdb::ReadOptions& read,
                                 rocksdb::ColumnFamilyHandle* handle) override {
    rocksdb::ReadOptions options = read;
    std::shared_ptr<const void> pin = PinSnapshot(&options);
    const Family family = FamilyOf(handle);
    const auto bound = [](const rocksdb::Slice* slice) {
      return slice == nullptr ? std::string_view() : ToView(*slice);
    };
    const std::string_view lower = bound(read.iterate_lower_bound);
    const std::string_view upper = bound(read.iterate_upper_bound);
    std::string main_upper(upper);
    if (family == Family::kChanges) {  // main's later entries need not be stepped over
      const std::string after_fork = ChangesKey(fork_ + 1, 0, 0);
      main_upper = std::max(std::string(lower),
                            upper.empty() ? after_fork : std::min(main_upper, after_fork));
    }
    const auto layer = [&](rocksdb::ColumnFamilyHandle* in, std::string prefix,
                           std::string_view end) {
      return std::make_unique<PrefixedIterator>(db_, options, in, std::move(prefix), lower, end);
    };
    return new RefIterator(
        family, fork_,
        {layer(defaults(), OwnKey(owner_, family, ""), upper), layer(handle, "", main_upper),
         layer(defaults(), KeptKey(family, ""), upper)},
        std::move(pin));
  }

  rocksdb::Status Write(const rocksdb::WriteOptions& /*options*/,
                        rocksdb::WriteBatch* /*batch*/) override {
    return rocksdb::Status::NotSupported("a ref is written through main's commits");
  }

 private:
  static Family FamilyOf(const rocksdb::ColumnFamilyHandle* handle) {
    return static_cast<Family>(handle->GetID());
  }
  rocksdb::ColumnFamilyHandle* defaults() const {
    return main_->family(Family::kDefault);
  }

  // The layers must be read at one moment.
  std::shared_ptr<const void> PinSnapshot(rocksdb::ReadOptions* options) const {
    if (options->snapshot != nullptr) return nullptr;
    const std::shared_ptr<const rocksdb::Snapshot> snapshot = TakeSnapshot(main_).snapshot;
    options->snapshot = snapshot.get();
    return snapshot;
  }

  rocksdb::Status Find(const rocksdb::ReadOptions& options, rocksdb::ColumnFamilyHandle* family,
                       const rocksdb::Slice& key, rocksdb::PinnableSlice* bytes,
                       MaybeValue* found) const {
    const rocksdb::Status status = db_->Get(options, family, key, bytes);
    if (status.ok()) *found = ToView(*bytes);
    return status.IsNotFound() ? rocksdb::Status::OK() : status;
  }

  const std::shared_ptr<RowStore> main_;
  const Csn fork_;
  const Csn owner_;  // whose own keys are read
};

}  // namespace

StoreSnapshot ViewOfRef(const StoreSnapshot& main, const RefViewOptions& options) {
  return {.store = RowStore::View(main.store, StrCat("@", options.name),
                                  std::make_unique<RefDatabase>(main.store, options)),
          .snapshot = main.snapshot};
}

}  // namespace varve
