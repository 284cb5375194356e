// Buckets of AWS S3 and of services that speak its protocol.
//
// Where, and who asks, is found as Amazon's own tools do (AWS CLI User Guide, "Configuration and
// credential precedence"):
//
//   AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL    the service; default: https://s3.REGION.amazonaws.com
//   AWS_REGION, AWS_DEFAULT_REGION           default: us-east-1
//   AWS_CA_BUNDLE                            certificates that TLS trusts; default: the system's
//   AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN
//   ~/.aws/credentials                       or AWS_SHARED_CREDENTIALS_FILE; profile AWS_PROFILE
//   the metadata service of an EC2 machine   credentials that change; asked for when they run out
//
// Requests go by path (ENDPOINT/BUCKET/NAME) through libcurl, signed here: version 7.88's own
// signing fails on queries. Those that may be repeated are, five times with growing pauses; Create
// is not, for its caller has to know. Files above part_size go up in parts (Amazon S3 User Guide,
// "Uploading and copying objects using multipart upload"), so that they may have any size, and a
// part alone is repeated.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "objects/object_store.h"
#include "objects/s3_signature.h"

namespace varve {

struct S3StoreOptions {
  std::string bucket;
  std::string prefix;    // "lake/", or empty
  std::string endpoint;  // "http://127.0.0.1:7480"
  std::string region = "us-east-1";
  std::string ca_bundle;
  std::function<absl::StatusOr<S3Credentials>()> credentials;
  absl::Duration pause = absl::Milliseconds(100);  // before the first repetition; doubles
  uint64_t part_size = uint64_t{256} << 20;        // larger if there would be too many
};

// From the environment, for s3://BUCKET[/PREFIX]. Errors: FailedPrecondition (no credentials).
absl::StatusOr<S3StoreOptions> S3OptionsFromEnvironment(std::string_view url);

std::unique_ptr<ObjectStore> OpenS3Store(S3StoreOptions options);

}  // namespace varve
