// Processes that share a store, each at the end of a line that a test can disturb.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_queue.h"
#include "replication/shared_catalog.h"
#include "store/undo_records.h"
#include "tests/lake/support/lake_script.h"
#include "tests/objects/support/intercepted_store.h"
#include "tests/store/support/temp_dir.h"

namespace varve {

// What never comes ends the test by its timeout.
inline void WaitUntil(const std::function<bool()>& holds) {
  while (!holds()) {
    absl::SleepFor(absl::Milliseconds(1));
  }
}

// Words that commits add to a catalog, each behind those it finds there.
inline absl::Status AddWord(Commit& commit, std::string_view word) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> words, commit.GetDefault("words"));
  commit.PutDefault("words", StrCat(words.value_or(""), word, " "));
  return absl::OkStatus();
}
inline absl::Status CommitWord(Catalog& catalog, std::string_view word) {
  return catalog.Commit({.prepare = [&](Commit& commit) { return AddWord(commit, word); }});
}
inline std::string WordsIn(const Catalog& catalog) {
  return catalog.LatestState()->GetDefault("words").value().value_or("");
}

// All that the row store holds, by family and key.
inline std::map<std::string, std::string> PairsIn(Catalog& catalog) {
  std::map<std::string, std::string> pairs;
  for (size_t family = 0; family < kNumFamilies; ++family) {
    const std::unique_ptr<rocksdb::Iterator> it(catalog.store().db().NewIterator(
        rocksdb::ReadOptions(), catalog.store().family(static_cast<Family>(family))));
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      pairs[StrCat(kFamilyNames[family], " ", ToView(it->key()))] = it->value().ToString();
    }
  }
  pairs.erase(StrCat("default ", kUndoneKey));
  return pairs;
}

class Processes : public ::testing::Test {
 protected:
  using Process = std::unique_ptr<SharedCatalog>;

  // Its threads stand still, but for a look when they begin: the test says when entries are looked
  // for.
  SharedCatalogOptions OptionsOf(std::string_view name, bool writes) {
    return {.store = StrCat("file:", dir_ / "store"),
            .directory = dir_ / name,
            .writes = writes,
            .poll = absl::Hours(1),
            .heartbeat = absl::Milliseconds(20),
            .log_retention = absl::ZeroDuration(),
            .open_store = InterceptedStore::Opener(&lines_[std::string(name)])};
  }
  static Process Start(const SharedCatalogOptions& options) {
    const auto has_looked = std::make_shared<std::atomic<bool>>(false);
    Process process = SharedCatalog::Open(options, [has_looked] { *has_looked = true; }).value();
    WaitUntil([&] { return has_looked->load(); });
    return process;
  }
  Process Start(std::string_view name, bool writes) { return Start(OptionsOf(name, writes)); }

  static std::vector<std::string> Everything(const Process& process) {
    return EverythingIn(process->catalog()->Current());
  }
  static void MustCatchUp(const Process& process) {
    const absl::Status status = process->CatchUp();
    ASSERT_TRUE(status.ok()) << status;
  }

  TempDir dir_;
  std::map<std::string, StoreLine> lines_;  // by the names of the processes
};

}  // namespace varve
