// Lets a process that is ending stop waiting for an object store.
//
// Thread-safety: any thread.
#pragma once

namespace varve {

// From now on every HTTP request of this process fails with Cancelled, the running ones within a
// second. Like any other without an answer, such a request may have done its work.
void CancelHttpRequests();

}  // namespace varve
