// Lets a process that is ending stop waiting for an object store.
//
// Thread-safety: any thread.
#pragma once

#include "absl/functional/function_ref.h"

namespace varve {

// From now on every HTTP request of this process fails with Cancelled, the running ones within a
// second. Like any other without an answer, such a request may have done its work.
void CancelHttpRequests();

// The same for the requests that this thread sends within `work`, once `is_cancelled` says so.
// Calls do not nest.
void RunCancellably(absl::FunctionRef<bool()> is_cancelled, absl::FunctionRef<void()> work);

}  // namespace varve
