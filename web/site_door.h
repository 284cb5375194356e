// Answers at a server's HTTP address from its start to its end, also while its lakes are not open.
//
// Thread-safety: any thread. Ownership: borrows the site while it is open.
#pragma once

#include <atomic>

#include "absl/cleanup/cleanup.h"
#include "base/monitor.h"
#include "web/http_server.h"
#include "web/lake_site.h"

namespace varve {

class SiteDoor {
 public:
  HttpResponse Answer(HttpRequest request) {
    const MonitorLock lock(&mutex_);
    const LakeSite* const site = site_;
    if (site == nullptr) {
      return request.path == "/healthz"
                 ? HttpResponse{.body = "ok\n"}
                 : HttpResponse{.status = 503,
                                .body = "the server is opening or closing its lakes\n"};
    }
    request.is_cancelled = [this, outer = request.is_cancelled] {
      return site_ == nullptr || outer();
    };
    ++requests_;
    const absl::Cleanup done = [this]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
      if (--requests_ == 0) mutex_.NotifyAll();
    };
    return mutex_.Without([&] { return site->Answer(request); });
  }

  void Open(const LakeSite* site) { site_ = site; }
  // Cancels the site's requests, and waits for them.
  void Close() {
    const MonitorLock lock(&mutex_);
    site_ = nullptr;
    while (requests_ > 0) mutex_.Wait();
  }

 private:
  std::atomic<const LakeSite*> site_ = nullptr;
  Monitor mutex_;
  int requests_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace varve
