#include "tests/replication/fiber.h"

#include <cstdint>
#include <utility>

#if defined(__SANITIZE_ADDRESS__)
#define VARVE_ASAN
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define VARVE_ASAN
#endif
#endif
#ifdef VARVE_ASAN
#include <sanitizer/common_interface_defs.h>
#endif

namespace varve {
namespace {

constexpr size_t kStackBytes = size_t{256} << 10;

// AddressSanitizer keeps an eye on the stack, and has to be told where it is.
struct Stack {
  const void* bottom = nullptr;
  size_t size = 0;
};
void BeforeSwitch([[maybe_unused]] void** kept, [[maybe_unused]] const Stack& to) {
#ifdef VARVE_ASAN
  __sanitizer_start_switch_fiber(kept, to.bottom, to.size);
#endif
}
void AfterSwitch([[maybe_unused]] void* kept, [[maybe_unused]] Stack* from) {
#ifdef VARVE_ASAN
  __sanitizer_finish_switch_fiber(kept, from == nullptr ? nullptr : &from->bottom,
                                  from == nullptr ? nullptr : &from->size);
#endif
}

Stack& StackOfCaller() {
  thread_local Stack stack;
  return stack;
}

}  // namespace

Fiber::Fiber(std::function<void()> work) : work_(std::move(work)), stack_(new char[kStackBytes]) {
  getcontext(&own_);
  own_.uc_stack.ss_sp = stack_.get();
  own_.uc_stack.ss_size = kStackBytes;
  own_.uc_link = &caller_;  // Begin returns, or ThreadSanitizer would keep its frame for ever
  const auto self = reinterpret_cast<uintptr_t>(this);
  makecontext(&own_, reinterpret_cast<void (*)()>(&Fiber::Begin), 2,
              static_cast<unsigned int>(self >> 32), static_cast<unsigned int>(self));
}

void Fiber::Begin(unsigned int high, unsigned int low) {
  AfterSwitch(nullptr, &StackOfCaller());
  auto* const self = reinterpret_cast<Fiber*>(  // NOLINT(performance-no-int-to-ptr)
      static_cast<uintptr_t>(high) << 32 | low);
  self->work_();
  self->is_done_ = true;
  BeforeSwitch(nullptr, StackOfCaller());  // for good
}

void Fiber::Resume() {
  void* kept = nullptr;
  BeforeSwitch(&kept, {.bottom = stack_.get(), .size = kStackBytes});
  swapcontext(&caller_, &own_);
  AfterSwitch(kept, nullptr);
}

void Fiber::Yield() {
  void* kept = nullptr;
  BeforeSwitch(&kept, StackOfCaller());
  swapcontext(&own_, &caller_);
  AfterSwitch(kept, &StackOfCaller());
}

}  // namespace varve
