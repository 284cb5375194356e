// Recognizes a connection's client by the statements that it sends.
//
// No DuckLake client states its version. DuckDB 2.0 sends an application_name, but users and
// connection poolers replace it. So the signs are statements inside the transaction that commits,
// which also holds when a pooler hands the connection to another client:
//
//   any DuckDB    BEGIN TRANSACTION ISOLATION LEVEL …, and no bound parameters
//   2.0 or later  SET LOCAL extra_float_digits = 3, ahead of the rows of each commit
//   1.5           INSERT INTO schema.ducklake_snapshot VALUES (7, NOW(), …), without that SET
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <string_view>

namespace varve {

enum class ClientKind : uint8_t {
  kUnknown,   // another client, or a DuckDB whose transaction adds no snapshot
  kDuckDb15,  // DuckDB 1.5.2 to 1.5.6
  kDuckDb20,  // DuckDB 2.0, or a later one that commits in the same way
};

class ClientRecognizer {
 public:
  // Call this with the text of every statement, before it runs.
  void NoteStatement(std::string_view text);
  // Call this when a statement has parameters. Some other clients begin their transactions with
  // DuckDB's words, but DuckDB never binds a parameter.
  void NoteParameters() { *this = {}; }

  // Returns whether the connection belongs to a DuckDB of any version.
  bool is_duckdb() const { return is_duckdb_; }
  // Returns the client of the current transaction, as far as its statements have shown it.
  ClientKind kind() const { return kind_; }

 private:
  bool is_duckdb_ = false;
  bool is_in_transaction_ = false;  // DuckDB's words have begun one, and it has not ended
  ClientKind kind_ = ClientKind::kUnknown;
};

}  // namespace varve
