// A server's certificate and key, which can be renewed while it runs.
//
// Thread-safety: any thread.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"

namespace asio::ssl {
class context;  // NOLINT(readability-identifier-naming): asio's
}  // namespace asio::ssl

namespace varve {

class TlsCertificate {
 public:
  // Both are PEM files. Errors: InvalidArgument.
  static absl::StatusOr<std::unique_ptr<TlsCertificate>> Load(std::string chain_file,
                                                              std::string key_file);

  // Reads the files again, for later handshakes. After an error the old certificate stays in use.
  absl::Status Reload();
  // For a new connection, which must keep it.
  std::shared_ptr<asio::ssl::context> context() const;
  // Of the server's own certificate.
  absl::Time expiry() const;

 private:
  TlsCertificate(std::string chain_file, std::string key_file)
      : chain_file_(std::move(chain_file)), key_file_(std::move(key_file)) {}

  const std::string chain_file_;
  const std::string key_file_;
  mutable Mutex mutex_;
  std::shared_ptr<asio::ssl::context> context_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
