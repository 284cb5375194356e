// What is different for pg_dump, and for a restore of its output (docs/backup.md).
//
// A restore treats a lake as unrelated tables: it drops and fills them one by one, with --jobs in
// any order. Outside of one, the same statements would damage a lake.
//
// Thread-safety: as the session.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "sql/settings/settings.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

// By the settings with which pg_dump and every dump begin. Any client can make them, so they must
// not give it a right over a lake that is in use.
bool IsDumpSession(const Settings& settings);

// Before pg_dump locks the lake's ducklake_snapshot: whether the dump would be whole. Errors:
// 42501.
absl::Status CheckMayDumpLake(const LakeTransaction& lake);
// Before it reads that table's rows: whether they would be right in PostgreSQL. Errors: 55000.
absl::Status CheckMayDumpRows(const LakeTransaction& lake);

// Before --clean drops one of DuckLake's tables: whether it will be able to drop all of them.
// Errors: 42501, 55000.
absl::Status CheckMayReplaceLake(const LakeTransaction& lake);

// Before a restore creates `table`. --clean drops only the tables that its dump has. The inlined
// rows of later ones would reappear in the next table to get their id, so they go when the new lake
// begins.
absl::Status DropInlinedTablesOfOldLake(LakeTransaction* lake, std::string_view table);

// Whether it only fills empty tables of a lake that has had no snapshot but those it was loaded
// with. The other tables may still be empty then, so the rows cannot be judged against them.
absl::StatusOr<bool> FillsRestoredLake(const LakeTransaction& lake);

}  // namespace varve::sql
