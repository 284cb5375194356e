#include "iceberg/served_entries.h"

#include <memory>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "lake/table_statistics.h"

namespace varve::iceberg {

int64_t CountLiveRows(std::span<const EntryRef> entries) {
  int64_t rows = 0;
  for (const EntryRef& entry : entries) {
    rows = SaturatingSum(rows, entry->kind() == Entry::DELETES ? -entry->rows() : entry->rows());
  }
  return rows;
}

ServedEntries::ServedEntries(std::vector<EntryRef> entries, bool has_same_past)
    : entries_(std::move(entries)), has_same_past_(has_same_past) {
  for (const EntryRef& entry : entries_) {
    if (entry->has_data_file_id()) {
      files_[entry->data_file_id()] = entry;
    } else {
      others_[entry->path()] = entry;
    }
    if (entry->kind() == Entry::ROWS && has_same_past) rows_[entry->relation()].push_back(entry);
  }
}

EntryRef ServedEntries::FindFile(int64_t id, uint64_t origin) const {
  const auto found = files_.find(id);
  return has_same_past_ && found != files_.end() && found->second->origin() == origin
             ? found->second
             : nullptr;
}

std::span<const EntryRef> ServedEntries::FindRows(const std::string& relation) const {
  const auto found = rows_.find(relation);
  return found == rows_.end() ? std::span<const EntryRef>() : found->second;
}

EntryRef ServedEntries::Intern(Entry entry) const {
  EntryRef served;
  if (const auto file = files_.find(entry.data_file_id()); entry.has_data_file_id()) {
    if (file != files_.end()) served = file->second;
  } else if (const auto other = others_.find(entry.path()); other != others_.end()) {
    served = other->second;
  }
  const bool is_same = served != nullptr && served->path() == entry.path() &&
                       served->rows() == entry.rows() && served->bytes() == entry.bytes();
  return is_same ? served : std::make_shared<const Entry>(std::move(entry));
}

EntryChange ServedEntries::ChangeTo(std::span<const EntryRef> goal) const {
  absl::flat_hash_set<const Entry*> left;
  left.reserve(entries_.size());
  for (const EntryRef& entry : entries_) left.insert(entry.get());
  EntryChange change;
  for (const EntryRef& entry : goal) {
    if (left.erase(entry.get()) == 0) change.added.push_back(entry);
  }
  for (const EntryRef& entry : entries_) {
    if (left.contains(entry.get())) change.removed.push_back(entry);
  }
  return change;
}

}  // namespace varve::iceberg
