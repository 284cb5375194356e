// The limits on a statement, as docs/server.md states them, and the checks that all stages share.
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"

namespace varve::sql {

inline constexpr size_t kMaxNesting = 2'000;  // brackets, chained operators, casts and joins
inline constexpr size_t kMaxSubqueryNesting = 256;
inline constexpr size_t kMaxSetOperations = 5'000;  // in one chain
inline constexpr size_t kMaxTokens = 10'000'000;
inline constexpr size_t kMaxJoinedRelations = 256;
inline constexpr size_t kMaxWithQueries = 1'000;
inline constexpr size_t kMaxViewReferences = 2'000;
inline constexpr size_t kMaxListEntries = 10'000;     // of SELECT, GROUP BY, ORDER BY or a row
inline constexpr size_t kMaxSeriesBytes = 256 << 20;  // of generate_series outside UTC, as text
inline constexpr size_t kMaxFactorDigits = 10'000;    // of a numeric that is multiplied or divided
inline constexpr size_t kMaxValueBytes = size_t{1} << 30;

// 54001, with the cause.
absl::Status TooComplex(std::string_view cause);
// 54001 if `count` exceeds `limit`. `what` is a plural: "joined relations".
absl::Status CheckLimit(size_t count, size_t limit, std::string_view what);
// 22023 if the n of char(n) or varchar(n) exceeds PostgreSQL's limit.
absl::Status CheckCharacterLength(int32_t length);

// Bytes for all running queries together. The default, which 0 selects, is a quarter of
// AvailableMemory().
uint64_t QueryMemoryLimit();
void SetQueryMemoryLimit(uint64_t bytes);

// Gives threads that start from now on enough stack for kMaxNesting, whatever `ulimit -s` says.
absl::Status ReserveThreadStacks();
// The address below which the calling thread must stop recursing.
uintptr_t StackFloor();
// 54001 below StackFloor(). Frame sizes depend on the build, so a depth limit is not enough.
absl::Status CheckStack();

}  // namespace varve::sql
