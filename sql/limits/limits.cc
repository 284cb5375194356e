#include "sql/limits/limits.h"

#include <pthread.h>

#include <atomic>

#include "base/strings.h"
#include "sql/limits/machine_resources.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Address space only: pages are committed when they are used.
constexpr size_t kThreadStackBytes = size_t{32} << 20;

std::atomic<uint64_t> configured_query_memory = 0;

uintptr_t FindStackFloor() {
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return 0;
  void* lowest = nullptr;
  size_t size = 0;
  pthread_attr_getstack(&attributes, &lowest, &size);
  pthread_attr_destroy(&attributes);
  // The rest is for calls between two checks, and for destructors.
  return reinterpret_cast<uintptr_t>(lowest) + size / 4;
}

}  // namespace

absl::Status TooComplex(std::string_view cause) {
  return MakeError(sqlstate::kStatementTooComplex, StrCat("statement is too complex: ", cause),
                   "Simplify the statement, or split it into several.");
}

absl::Status CheckLimit(size_t count, size_t limit, std::string_view what) {
  return count <= limit ? absl::OkStatus() : TooComplex(StrCat("more than ", limit, " ", what));
}

absl::Status CheckCharacterLength(int32_t length) {
  constexpr int32_t kMaxLength = 10 << 20;
  return length <= kMaxLength
             ? absl::OkStatus()
             : MakeError(sqlstate::kInvalidParameterValue,
                         StrCat("length for a character type cannot exceed ", kMaxLength));
}

uint64_t QueryMemoryLimit() {
  const uint64_t configured = configured_query_memory;
  return configured != 0 ? configured : AvailableMemory() / 4;
}

void SetQueryMemoryLimit(uint64_t bytes) {
  configured_query_memory = bytes;
}

absl::Status ReserveThreadStacks() {
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  const bool is_set = pthread_attr_setstacksize(&attributes, kThreadStackBytes) == 0 &&
                      pthread_setattr_default_np(&attributes) == 0;
  pthread_attr_destroy(&attributes);
  return is_set ? absl::OkStatus() : absl::InternalError("cannot set the stack size of threads");
}

uintptr_t StackFloor() {
  thread_local const uintptr_t floor = FindStackFloor();
  return floor;
}

absl::Status CheckStack() {
  return reinterpret_cast<uintptr_t>(__builtin_frame_address(0)) >= StackFloor()
             ? absl::OkStatus()
             : TooComplex("stack depth limit exceeded");
}

}  // namespace varve::sql
