// What a server keeps in memory about the folders with derived files, and the histories in them.
//
// Thread-safety: from any thread. Loads and sweeps of one folder take turns.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "catalog/lasting_listener.h"
#include "iceberg/history_records.h"
#include "iceberg/table_history.h"

namespace varve::iceberg {

struct ServedTable {
  std::optional<TableHistory> history;  // a sweep drops that of a table which is not loaded
  std::string metadata;                 // JSON
  std::optional<Csn> csn;               // of a state whose rows the history has
  absl::Time last_load = absl::InfinitePast();
  // What a sweep has found to be named by the history in that file.
  std::string swept_history;
  std::set<std::string> named;
};

struct ServedFolder {
  Mutex mutex;
  std::optional<DerivedFolder> files ABSL_GUARDED_BY(mutex);
  FileFacts facts ABSL_GUARDED_BY(mutex);
  std::map<HistoryKey, ServedTable> tables ABSL_GUARDED_BY(mutex);
  DerivedFolder::Unnamed unnamed_at_closing ABSL_GUARDED_BY(mutex);

  // `path`: its own.
  absl::Status List(const TableDirectories& directories, const std::string& path)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
};

class ServedLake : public LastingListener {
 public:
  std::shared_ptr<ServedFolder> FolderAt(const std::string& path);
  // Removes the folders that nobody uses, but for these.
  void KeepOnly(const std::set<std::string>& paths);
  // Whether a later sweep has work, even if nothing changes.
  bool AwaitsSweep();
  void NoteClosing() override;

 private:
  std::map<std::string, std::shared_ptr<ServedFolder>> folders();

  Mutex mutex_;
  std::map<std::string, std::shared_ptr<ServedFolder>> folders_ ABSL_GUARDED_BY(mutex_);
};

// The path of the folder with a table's derived files, below the data path.
std::string FolderOfTable(const TableDirectories& directories, int64_t table);

}  // namespace varve::iceberg
