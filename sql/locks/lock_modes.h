// The modes of locks, and which of them conflict (PostgreSQL 15 manual, "Explicit Locking").
//
// Tables, rows and advisory keys share one matrix, as they do in PostgreSQL.
//
// Thread-safety: constants and free functions.
#pragma once

#include <cstdint>
#include <string_view>

namespace varve::sql {

using LockModes = uint16_t;  // a set of the following

namespace lock_mode {
// Those of LOCK TABLE, in the order of the numbers that the grammar gives them.
inline constexpr LockModes kAccessShare = 1 << 0;
inline constexpr LockModes kRowShare = 1 << 1;
inline constexpr LockModes kRowExclusive = 1 << 2;
inline constexpr LockModes kShareUpdateExclusive = 1 << 3;
inline constexpr LockModes kShare = 1 << 4;
inline constexpr LockModes kShareRowExclusive = 1 << 5;
inline constexpr LockModes kExclusive = 1 << 6;
inline constexpr LockModes kAccessExclusive = 1 << 7;
// ACCESS SHARE as a query takes it, and ACCESS EXCLUSIVE as DDL does. These two do not conflict
// with each other, because a reader's state outlives the table.
inline constexpr LockModes kRead = 1 << 8;
inline constexpr LockModes kDefinition = 1 << 9;
// On a row: its key was inserted, updated or deleted, so others cannot yet tell whether it is free.
inline constexpr LockModes kKeyWrite = 1 << 10;
// On a row: its key was inserted by one of several transactions that race for it. These do not wait
// for each other, but kKeyWrite waits for all of them.
inline constexpr LockModes kKeyClaim = 1 << 11;

inline constexpr LockModes kForKeyShare = kAccessShare;
inline constexpr LockModes kForShare = kRowShare;
inline constexpr LockModes kForNoKeyUpdate = kExclusive;
inline constexpr LockModes kForUpdate = kAccessExclusive;

// What queries, INSERT, UPDATE and DELETE take on a table. None conflicts with another.
inline constexpr LockModes kWeak = kRead | kRowShare | kRowExclusive;
}  // namespace lock_mode

// What a statement does when a lock is busy, in the order in which one overrides another.
enum class IfLocked : uint8_t { kWait, kSkip, kFail };

// The modes that conflict with at least one of `modes`.
LockModes ConflictsOf(LockModes modes);

// The name in pg_locks of the first of `modes`: "RowShareLock". Requires: it is not empty.
std::string_view LockModeName(LockModes modes);

}  // namespace varve::sql
