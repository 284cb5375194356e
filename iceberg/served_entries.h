// The files of a table's last Iceberg snapshot, as far as a load compares them with the catalog.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "iceberg/table_load.h"

namespace varve::iceberg {

// Those of the data files, less the deleted ones.
int64_t CountLiveRows(std::span<const EntryRef> entries);

struct EntryChange {
  std::vector<EntryRef> added;
  std::vector<EntryRef> removed;

  bool empty() const { return added.empty() && removed.empty(); }
};

class ServedEntries {
 public:
  // `has_same_past`: an entry still stands for what it was made from.
  ServedEntries(std::vector<EntryRef> entries, bool has_same_past);

  const std::vector<EntryRef>& entries() const { return entries_; }
  // Null: the data file is not served with this origin.
  EntryRef FindFile(int64_t id, uint64_t origin) const;
  std::span<const EntryRef> FindRows(const std::string& relation) const;
  // The served entry of the same file, or else a new one.
  EntryRef Intern(Entry entry) const;
  // Requires: served entries in `goal` are the very objects.
  EntryChange ChangeTo(std::span<const EntryRef> goal) const;

 private:
  std::vector<EntryRef> entries_;
  bool has_same_past_;
  absl::flat_hash_map<int64_t, EntryRef> files_;       // by id
  absl::flat_hash_map<std::string, EntryRef> others_;  // by path
  std::map<std::string, std::vector<EntryRef>> rows_;  // by relation
};

}  // namespace varve::iceberg
