// A session's side of commits in doubt (lake/retract/commits_in_doubt.h).
//
// Whatever a client sends after COMMIT proves that it got the answer, and DuckDB resets its
// connection right away. After a flush it also deletes its files if a follow-up query fails
// (commit_follow_ups.h). Those run in transactions that, unlike all its others, name inlined tables
// without having read a snapshot.
//
// Thread-safety: that of the session. Ownership: keeps no catalog open.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "lake/client/client_kind.h"
#include "sql/session.h"

namespace varve {
class Catalog;
class CommitsInDoubt;
}  // namespace varve

namespace varve::sql {

class SessionTransaction;
struct SessionState;

class CommitReceipt {
 public:
  void NoteCommitting(const SessionTransaction& transaction);
  // Returns the outcome as the client is to hear it.
  absl::Status NoteOutcome(const absl::Status& outcome);
  // Before it runs.
  void NoteStatement(std::string_view text);
  void NoteParameters() { client_.NoteParameters(); }
  const ClientRecognizer& client() const { return client_; }
  // A client that `lacks_rights` fails at its BEGIN, before it shows what it wants to read.
  void NoteError(const Database& database, bool lacks_rights) const;
  // The client has said that it closes the connection.
  void NoteTerminate();
  void NoteSessionEnd(const Database& database);

 private:
  struct Pending {
    std::weak_ptr<Catalog> catalog;
    uint64_t id = 0;
    bool is_flush = false;
    void Tell(void (CommitsInDoubt::*note)(uint64_t)) const;
  };

  std::optional<Pending> unanswered_;
  std::optional<Pending> flush_;  // the last one that was answered
  bool awaits_follow_up_ = false;
  ClientRecognizer client_;
  // Of the current transaction.
  bool names_inlined_ = false;
  bool names_snapshots_ = false;
  bool has_committed_ = false;
};

// What the session's commit has to wait for because it builds on one in doubt; null: nothing.
std::unique_ptr<Wait> WaitForCommitsInDoubt(SessionState* session);

// Blocks if that wait is not over. 57014. With `refuses`, 55000 if it builds on an abandoned
// commit.
absl::Status PassCommitsInDoubt(SessionState* session, bool refuses);

// The error of a commit for its client. DuckDB sends a commit again if the text has one of four
// words, so an I/O error must not have them, as in a path: the commit may have been made.
absl::Status WithoutRetryWords(const absl::Status& error);

}  // namespace varve::sql
