// Connects a context's progress and cancellation to flushes and compactions, which poll a flag.
//
// Thread-safety: one thread. Ownership: borrows the context, and outlives the options it attaches
// to.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

#include "admin/call.h"

namespace varve::admin {

class StopFlag {
 public:
  explicit StopFlag(const Context& context) : context_(context) {}

  // `options`: FlushOptions or CompactionOptions.
  template <typename Options>
  Options Attach(std::string_view label, Options options) {
    is_set_ = context_.is_cancelled();
    options.stop = &is_set_;
    options.on_progress = [this, label](uint64_t done, uint64_t total) {
      context_.progress(label, done, total, done);
      is_set_ = context_.is_cancelled();
    };
    return options;
  }

 private:
  const Context& context_;
  std::atomic<bool> is_set_ = false;
};

}  // namespace varve::admin
