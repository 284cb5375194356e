// Reports the program's allocations to the calling thread's QueryGuard, if it has one, and puts
// other large ones into huge pages.
//
// These definitions replace global symbols, so they belong to a program and not to a library:
// a program gets them by linking varve_allocation_hooks.

#include <dlfcn.h>
#include <malloc.h>

#include <cstdint>
#include <cstdlib>
#include <new>
#include <stdexcept>

#include "base/huge_pages.h"
#include "interchange/duckdb/duckdb_library.h"
#include "sql/limits/query_guard.h"

using varve::sql::QueryGuard;

// --- DuckDB's allocator, which holds vectors and strings -----------------------------------------

// The C API has no allocator option. The dynamic linker prefers these definitions to the library's,
// and they forward to it.
namespace duckdb {
namespace {

template <typename Function>
Function* OriginalOf(Function* replacement) {
  Dl_info symbol;
  dladdr(reinterpret_cast<void*>(replacement), &symbol);
  void* library = dlopen((*varve::DuckDbLibrary::Get())->path.c_str(), RTLD_NOW | RTLD_NOLOAD);
  return reinterpret_cast<Function*>(dlsym(library, symbol.dli_sname));
}

void Account(uint64_t freed, uint64_t allocated) {
  if (QueryGuard* const guard = QueryGuard::current()) {
    if (allocated > 0) guard->Admit(allocated);
    guard->NoteAllocated(allocated);
    guard->NoteFreed(freed);
  }
}

}  // namespace

struct PrivateAllocatorData;

struct __attribute__((visibility("default"))) Allocator {
  static uint8_t* DefaultAllocate(PrivateAllocatorData* data, uint64_t size);
  static uint8_t* DefaultReallocate(PrivateAllocatorData* data, uint8_t* block, uint64_t old_size,
                                    uint64_t size);
  static void DefaultFree(PrivateAllocatorData* data, uint8_t* block, uint64_t size);
};

uint8_t* Allocator::DefaultAllocate(PrivateAllocatorData* data, uint64_t size) {
  static const auto original = OriginalOf(&DefaultAllocate);
  Account(0, size);
  return original(data, size);
}

uint8_t* Allocator::DefaultReallocate(PrivateAllocatorData* data, uint8_t* block, uint64_t old_size,
                                      uint64_t size) {
  static const auto original = OriginalOf(&DefaultReallocate);
  Account(old_size, size);
  return original(data, block, old_size, size);
}

void Allocator::DefaultFree(PrivateAllocatorData* data, uint8_t* block, uint64_t size) {
  static const auto original = OriginalOf(&DefaultFree);
  Account(size, 0);
  original(data, block, size);
}

// DuckDB recurses once per wildcard of a JSON path without allocating, so no guard would notice.
// Every path passes here, also those of operators, which macros cannot replace.
struct __attribute__((visibility("default"))) JSONCommon {
  static uint8_t ValidatePath(const char* path, const uint64_t& length, bool is_binding);
};

uint8_t JSONCommon::ValidatePath(const char* path, const uint64_t& length, bool is_binding) {
  static const auto original = OriginalOf(&ValidatePath);
  if (length > 16'384) {
    throw std::length_error("statement is too complex: more than 16384 bytes in a JSON path");
  }
  return original(path, length, is_binding);
}

}  // namespace duckdb

// --- operator new, which holds plans and constants -----------------------------------------------

#ifndef VARVE_KEEP_OPERATOR_NEW

void* operator new(size_t size) {
  QueryGuard* const guard = QueryGuard::current();
  if (guard != nullptr) guard->Admit(size);
  // A guard would count the padding of an aligned block.
  void* const block = size >= varve::kLeastHugeBufferBytes && guard == nullptr
                          ? varve::AllocateLargeBuffer(size)
                          : std::malloc(size == 0 ? 1 : size);
  if (block == nullptr) throw std::bad_alloc();
  if (guard != nullptr) guard->NoteAllocated(malloc_usable_size(block));
  return block;
}

void operator delete(void* block) noexcept {
  if (QueryGuard* const guard = QueryGuard::current()) guard->NoteFreed(malloc_usable_size(block));
  std::free(block);
}

// The standard library's other forms call those two, but AddressSanitizer's do not.
void* operator new(size_t size, const std::nothrow_t& /*tag*/) noexcept {
  try {
    return operator new(size);
  } catch (const std::bad_alloc&) {
    return nullptr;
  }
}
void* operator new[](size_t size) {
  return operator new(size);
}
void* operator new[](size_t size, const std::nothrow_t& tag) noexcept {
  return operator new(size, tag);
}
void operator delete(void* block, size_t /*size*/) noexcept {
  operator delete(block);
}
void operator delete(void* block, const std::nothrow_t& /*tag*/) noexcept {
  operator delete(block);
}
void operator delete[](void* block) noexcept {
  operator delete(block);
}
void operator delete[](void* block, size_t /*size*/) noexcept {
  operator delete(block);
}
void operator delete[](void* block, const std::nothrow_t& /*tag*/) noexcept {
  operator delete(block);
}

#endif  // VARVE_KEEP_OPERATOR_NEW
