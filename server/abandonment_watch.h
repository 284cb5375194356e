// Looks for the files of commits in doubt (lake/retract/commits_in_doubt.h), and reports or
// retracts those that their clients have abandoned.
//
// A client deletes its files when it gives up its connection: at once if that is reset, after
// hours if the client waits for TCP's keepalive. So each commit is checked again and again, after
// pauses that double. Branches are checked too, also those that no client has opened.
//
// A pause of maintenance stops the retractions, and the commits stay retractable meanwhile.
//
// Thread-safety: one thread. Ownership: keeps its connections.
#pragma once

#include <functional>

#include "catalog/catalog.h"
#include "lake/retract/commits_in_doubt.h"
#include "objects/file_probe.h"

namespace varve {

class AbandonmentWatch {
 public:
  // Makes the checks that are due, on main and its branches. Logs what keeps it from that, because
  // a server need not see the files.
  void Watch(Catalog* main, bool retracts, const std::function<bool()>& is_cancelled);

 private:
  absl::Status RunDueChecks(Catalog* catalog);
  absl::Status WatchBranches(Catalog* main);
  // Opens the next branch that is due, if it has an abandoned commit.
  absl::Status SweepBranch(Catalog* main);
  FileExists Probe();
  absl::Status Check(Catalog* catalog, const CommitsInDoubt::Check& check);

  FileProbe files_;
  // These are of the call of Watch.
  bool retracts_ = false;
  std::function<bool()> is_cancelled_;
};

// Records what is still in doubt, for the next start.
void RecordDoubts(const Catalog& catalog);
// The same for main and its open branches.
void RecordAllDoubts(const Catalog& main);

// Until Watch has work, if nobody commits. For the thread of the watch.
absl::Duration TimeToNextDoubt(const Catalog& main);

}  // namespace varve
