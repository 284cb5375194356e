// Heals a catalog that a client's bug, a crash or a clean-up has broken.
//
// What verify finds, and what can be mended without losing anything, is mended by one rule for each
// kind of fault: all of it in one commit, which makes no snapshot, with an entry in the audit log.
// Files in storage stay, and every snapshot that was read right shows the same rows. What a person
// has to decide is asked instead, with the choices there are (docs/verify-rules.md).
//
// Thread-safety: free functions; any thread. Others may read and write meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/verify/rules.h"

namespace varve {

// What was done to a row, or would be.
struct HealingAct {
  Rule rule = Rule::kCorruption;  // whose finding it mends
  std::string relation;           // "ducklake_column"
  std::string key;     // "table_id=4 column_id=7", with its begin where there may be others
  std::string before;  // what is changed: "end_snapshot=NULL"; the whole row if it goes
  std::string after;   // "end_snapshot=6"; empty: the row is removed
  std::string why;
};

// "end_snapshot=NULL -> end_snapshot=6: the next version begins there".
std::string TextOf(const HealingAct& act);

// What nobody but a person can decide.
struct HealingQuestion {
  std::string name;  // "table:4": what HealingOptions::choices knows it by
  Rule rule = Rule::kCorruption;
  std::string what;  // how it is, in one line
  struct Choice {
    std::string name;  // "newer"; in capitals: any text
    std::string effect;
  };
  std::vector<Choice> choices;
};

// The key of a row of ducklake_file_column_stats.
struct FileColumn {
  int64_t table = 0;
  int64_t column = 0;
  int64_t data_file = 0;
};

struct HealingOptions {
  // Says what would be done, and does nothing.
  bool dry_run = false;
  // The answers to questions, by their names.
  std::map<std::string, std::string, std::less<>> choices;
  // Rows looked at so far.
  std::function<void(uint64_t rows)> on_progress;
  // Asked before the commit; true ends the healing with Cancelled.
  std::function<bool()> stop;
  // Where the caller has read NaNs that the statistics rule out.
  std::vector<FileColumn> unstated_nans;
};

// Answers as people write them: "table:4=newer,inlined:1.2=give-up". InvalidArgument: one has no
// '='.
absl::StatusOr<std::map<std::string, std::string, std::less<>>> ParseChoices(std::string_view text);

struct HealingReport {
  std::vector<HealingAct> acts;
  std::vector<HealingQuestion> questions;
  // Errors of verify that remain, beside those asked about, by the names of their rules. Of a dry
  // run: those that healing cannot mend.
  std::map<std::string, uint64_t> left;
  Csn csn = 0;  // of the commit; 0: there was none
};

// Errors: those of reading; InvalidArgument for an answer that fits no question, or is none of its
// choices; Aborted when another transaction changed the same rows meanwhile. Then nothing has
// changed. Memory: that of the rows changed.
absl::StatusOr<HealingReport> Heal(Catalog* catalog, const HealingOptions& options = {});

}  // namespace varve
