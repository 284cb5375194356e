// Requests to one bucket: addressed, checksummed, signed and repeated. s3_store.cc says which.
//
// Thread-safety: any thread. Ownership: keeps its connections and credentials.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "objects/endpoint.h"
#include "objects/http_client.h"
#include "objects/s3_credential_cache.h"
#include "objects/s3_store.h"
#include "objects/service_clock.h"

namespace varve {

struct S3Call {
  HttpCall http;                         // without the URL
  std::optional<std::string_view> name;  // below the prefix; nullopt: about the bucket
  std::map<std::string, std::string> query;
  // The root element of a success's body, if it is XML. Another body counts as no answer.
  std::string_view result;
  int attempts = 5;
  bool repeats_after_silence = true;
};

// Returns whether it is a bucket of S3 Express One Zone, whose name is BASE--ZONE--x-s3.
bool IsDirectoryBucket(const S3StoreOptions& options);

// Where the bucket is, if it is in this region: its name is in the host or ends the path.
absl::StatusOr<ServiceEndpoint> BucketEndpoint(const S3StoreOptions& options,
                                               std::string_view region);

class S3Client {
 public:
  explicit S3Client(S3StoreOptions options);

  const S3StoreOptions& options() const { return options_; }
  const std::string& url() const { return url_; }

  // The last answer, of any status. A request that was refused for its region, its time or its
  // credentials has done nothing, and is corrected and sent again without counting as an attempt.
  // Unavailable: there was no answer, or a broken one.
  absl::StatusOr<HttpAnswer> Send(const S3Call& call);

  // OK for a success, else an error about `doing` ("reading") to `name`.
  absl::Status Expect(const HttpAnswer& answer, std::string_view doing,
                      std::string_view name) const;

 private:
  absl::StatusOr<HttpAnswer> SendCorrected(const S3Call& call, const HttpCall& http,
                                           const std::string& payload_hash);
  absl::StatusOr<HttpAnswer> SendSigned(const S3Call& call, HttpCall http,
                                        const std::string& payload_hash,
                                        const S3Credentials& credentials, std::string_view region,
                                        absl::Time time);
  std::string region() const;

  const S3StoreOptions options_;
  const std::string url_;
  HttpClient http_;
  ServiceClock clock_;
  S3CredentialCache credentials_;
  mutable Mutex mutex_;
  std::string region_ ABSL_GUARDED_BY(mutex_);  // as the service has last named it
};

}  // namespace varve
