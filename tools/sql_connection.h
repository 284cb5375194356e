// The session in which `varve sql` runs its statements, on a catalog that others may use as well.
//
// A catalog has one writer. So it is opened read-only, beside whoever writes, and for writing only
// when a statement asks for it. At a prompt it is given back afterwards. A server that has the
// catalog writes for its clients, and is asked for everything.
//
// Thread-safety: one thread; the session's Cancel from any. Ownership: owns the session and shares
// the database with it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "sql/session.h"
#include "sql/transaction/database.h"

namespace varve {

class SqlConnection {
 public:
  // To the catalog of --catalog. `notice` is told what the session has to say beside results.
  static absl::StatusOr<std::unique_ptr<SqlConnection>> Open(
      std::function<void(std::string_view notice)> notice);

  // To the catalog in a directory, for writing. Notices are dropped.
  static absl::StatusOr<std::unique_ptr<SqlConnection>> OpenDirectory(const std::string& path);

  // To a server. Errors: Unavailable.
  static absl::StatusOr<std::unique_ptr<SqlConnection>> OpenServed(
      const std::string& conninfo, std::function<void(std::string_view notice)> notice);

  // Another session of the same database, for questions of the program itself.
  absl::StatusOr<std::unique_ptr<SqlConnection>> Beside() const;

  sql::Session& session() { return *session_; }
  // nullptr: a server has it.
  const sql::Database* database() const { return database_.get(); }

  // Runs a statement that returns nothing: SET and its like.
  absl::Status Run(std::string_view statement);
  // The rows of a query, each value as text, NULL as an empty one.
  absl::StatusOr<std::vector<std::vector<std::string>>> Query(std::string_view query);

  bool can_write() const { return can_write_; }
  // Opens the catalog for writing. Requires: no transaction is open. Unavailable: another process
  // has it; then the connection reads as before.
  absl::Status StartWriting();
  // Gives it back. Does nothing while a transaction is open.
  absl::Status StopWriting();

 private:
  SqlConnection() = default;
  // On error everything is as before.
  absl::Status Reopen(bool writes);

  std::shared_ptr<sql::Database> database_;  // null: a server has it
  std::string conninfo_;                     // of that server
  std::unique_ptr<sql::Session> session_;
  bool can_write_ = false;
};

// Whether a statement should find the catalog open for writing, as far as its first words tell. One
// that only turns out to write as it runs fails before it has changed anything.
bool IsWritingStatement(std::string_view statement);

}  // namespace varve
