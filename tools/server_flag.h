// --server: the server that has the catalog, for commands that ask it instead of opening the
// catalog themselves.
//
//   HOST:PORT[/LAKE]        127.0.0.1:5477/sales
//   as libpq has it         host=/run/varve port=5477 dbname=sales sslmode=require
//   … or as a URI           postgresql://ana@lakes.example:5477/sales
//
// Whoever names no lake means "lake". What is not said (user, password, certificates) libpq takes
// from its own places: PGUSER, PGPASSWORD, ~/.pgpass.
//
// Thread-safety: call after the command line was parsed.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tools/command.h"

namespace varve {

inline constexpr CommandFlag kServerFlag = {
    "server", "HOST:PORT[/LAKE]",
    "run on this server instead of --catalog; credentials: PGUSER, PGPASSWORD"};

// Whether --server was given.
bool IsServed();

// Usage error: --catalog was given, too. VARVE_CATALOG does not count.
absl::Status CheckOneCatalog();

// The server, as PQconnectdb takes it. Usage error: the flag names none.
absl::StatusOr<std::string> ServerConninfo();
// The same for a session that only reads: a server of many lakes makes none that is missing for it.
absl::StatusOr<std::string> ReadingConninfo();
// The same for a session that may write, but must not create a lake for a mistyped name.
absl::StatusOr<std::string> ExistingLakeConninfo();

// 'it\'s', as conninfo strings have values.
std::string QuoteConninfoValue(std::string_view value);

// The server for messages, without what may be secret in the flag.
std::string ServerName();

}  // namespace varve
