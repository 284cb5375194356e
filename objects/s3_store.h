// Buckets of AWS S3, of services that speak its protocol, and of Google Cloud Storage, whose XML
// API differs in signing and in the precondition. docs/object-stores.md lists the settings.
//
// Requests go through libcurl, signed here: version 7.88's own signing fails on queries. Those that
// may be repeated are, five times with growing pauses; Create is not, for its caller has to know
// (CreateOwnObject in retry.h). Files above part_size go up in parts (Amazon S3 User Guide,
// "Uploading and copying objects using multipart upload"), so that they may have any size, and a
// part alone is repeated.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "objects/aws_endpoint.h"
#include "objects/object_store.h"
#include "objects/s3_signature.h"

namespace varve {

enum class S3Dialect : uint8_t { kAmazon, kGoogle, kCloudflare };

// Where a URL has the bucket's name. kAuto: in the host on AWS if it fits there, else in the path.
enum class S3Addressing : uint8_t { kAuto, kPath, kVirtualHost };

struct S3StoreOptions {
  std::string bucket;
  std::string prefix;                // "lake/", or empty
  std::string endpoint;              // "http://127.0.0.1:7480", maybe with a path; empty: AWS
  std::string region = "us-east-1";  // until the service names another
  std::string ca_bundle;
  std::function<absl::StatusOr<S3Credentials>()> credentials;  // see s3_credential_cache.h
  absl::Duration pause = absl::Milliseconds(100);  // before the first repetition; doubles
  uint64_t part_size = uint64_t{256} << 20;        // larger if there would be too many
  S3Dialect dialect = S3Dialect::kAmazon;
  S3Addressing addressing = S3Addressing::kAuto;
  AwsEndpointVariant endpoint_variant;  // if `endpoint` is empty
  std::string server_side_encryption;   // "AES256", "aws:kms", …; empty: the bucket's default
  std::string kms_key_id;               // empty: the default key
  bool requester_pays = false;
};

// Whether it begins with one of DuckDB's schemes: s3://, s3a://, s3n://, r2://, gs:// or gcs://.
bool IsBucketUrl(std::string_view text);

// From the environment, for SCHEME://BUCKET[/PREFIX]. Requires: IsBucketUrl. Errors:
// InvalidArgument, FailedPrecondition (no credentials), Unavailable (their source does not answer).
absl::StatusOr<S3StoreOptions> S3OptionsFromEnvironment(std::string_view url);

std::unique_ptr<ObjectStore> OpenS3Store(S3StoreOptions options);

}  // namespace varve
