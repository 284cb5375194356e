// The options of s3_store.h, from a URL and the environment.

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/aws_config.h"
#include "objects/s3_client.h"
#include "objects/s3_credentials.h"
#include "objects/s3_store.h"

namespace varve {
namespace {

std::optional<S3Dialect> DialectOf(std::string_view url) {
  if (url.starts_with("s3://") || url.starts_with("s3a://") || url.starts_with("s3n://")) {
    return S3Dialect::kAmazon;
  }
  if (url.starts_with("gs://") || url.starts_with("gcs://")) {
    return S3Dialect::kGoogle;
  }
  return url.starts_with("r2://") ? std::optional(S3Dialect::kCloudflare) : std::nullopt;
}

absl::StatusOr<S3StoreOptions> BucketAndPrefixOf(std::string_view url) {
  const std::string_view scheme = url.substr(0, url.find("://") + 3);
  const std::string_view rest = url.substr(scheme.size());
  const size_t slash = std::min(rest.find('/'), rest.size());
  S3StoreOptions options{.bucket = std::string(rest.substr(0, slash)),
                         .prefix = std::string(rest.substr(std::min(slash + 1, rest.size())))};
  if (options.bucket.empty()) {
    return absl::InvalidArgumentError(StrCat("'", url, "' names no bucket: expected ", scheme,
                                             "BUCKET or ", scheme, "BUCKET/PREFIX"));
  }
  if (!options.prefix.empty() && !options.prefix.ends_with('/')) {
    options.prefix += '/';
  }
  const std::string parts = StrCat("/", options.prefix);
  for (const std::string_view part : {"//", "/./", "/../"}) {
    if (parts.find(part) != std::string::npos) {
      return absl::InvalidArgumentError(
          StrCat("'", url, "': services do not agree on what ", part, " means; leave it out"));
    }
  }
  return options;
}

absl::StatusOr<S3Addressing> AddressingOf(const AwsConfig& config, std::string_view bucket) {
  const std::string style = config.Setting("AWS_S3_ADDRESSING_STYLE", "s3.addressing_style");
  if (style.empty() || style == "auto") {
    return S3Addressing::kAuto;
  }
  if (style == "path") {
    return S3Addressing::kPath;
  }
  if (style != "virtual") {
    return absl::InvalidArgumentError(
        StrCat("AWS_S3_ADDRESSING_STYLE or the profile's addressing_style is '", style,
               "': expected auto, path or virtual"));
  }
  // A data path comes from clients, and must not choose the host.
  if (!std::ranges::all_of(
          bucket, [](char c) { return IsLetter(c) || IsDigit(c) || c == '-' || c == '.'; })) {
    return absl::InvalidArgumentError(StrCat(
        "the bucket '", bucket, "' cannot be part of a host name; use path-style addressing"));
  }
  return S3Addressing::kVirtualHost;
}

// The AWS CLI has only flags for these. The variables are those of Arrow's object_store.
absl::Status ConfigurePolicyHeaders(S3StoreOptions* options) {
  const std::string payer = EnvironmentVariable("AWS_REQUEST_PAYER");
  options->requester_pays = EqualsIgnoreCase(payer, "requester");
  if (!payer.empty() && !options->requester_pays &&
      !absl::SimpleAtob(payer, &options->requester_pays)) {
    return absl::InvalidArgumentError(
        StrCat("AWS_REQUEST_PAYER is '", payer, "': expected requester, true or false"));
  }
  std::string encryption = EnvironmentVariable("AWS_SERVER_SIDE_ENCRYPTION");
  std::string key = EnvironmentVariable("AWS_SSE_KMS_KEY_ID");
  if (encryption.empty() && !key.empty()) {
    encryption = "aws:kms";
  }
  const bool uses_kms = encryption == "aws:kms" || encryption == "aws:kms:dsse";
  if (!uses_kms && !encryption.empty() && encryption != "AES256") {
    return absl::InvalidArgumentError(StrCat("AWS_SERVER_SIDE_ENCRYPTION is '", encryption,
                                             "': expected AES256, aws:kms or aws:kms:dsse"));
  }
  if (!uses_kms && !key.empty()) {
    return absl::InvalidArgumentError(
        "AWS_SSE_KMS_KEY_ID needs AWS_SERVER_SIDE_ENCRYPTION to be aws:kms or aws:kms:dsse");
  }
  if (!std::ranges::all_of(key, absl::ascii_isgraph)) {
    return absl::InvalidArgumentError(
        "AWS_SSE_KMS_KEY_ID has a blank or a special character: expected a key's id, ARN or alias");
  }
  options->server_side_encryption = std::move(encryption);
  options->kms_key_id = std::move(key);
  return absl::OkStatus();
}

absl::Status ConfigureForAmazon(S3StoreOptions* options) {
  VARVE_ASSIGN_OR_RETURN(const AwsConfig config, AwsConfig::Load());
  VARVE_RETURN_IF_ERROR(ConfigurePolicyHeaders(options));
  options->endpoint_variant = config.EndpointVariant("s3");
  options->region = config.Region();
  options->endpoint = config.Endpoint("s3");
  options->ca_bundle = config.Setting("AWS_CA_BUNDLE", "ca_bundle");
  VARVE_ASSIGN_OR_RETURN(options->addressing, AddressingOf(config, options->bucket));
  VARVE_RETURN_IF_ERROR(BucketEndpoint(*options, options->region).status());
  VARVE_ASSIGN_OR_RETURN(S3CredentialSource source, ChooseS3CredentialSource(config));
  // Asked now to fail early; the answer serves the first request.
  VARVE_ASSIGN_OR_RETURN(S3Credentials found, source());
  options->credentials =
      [source = std::move(source),
       first = std::optional(std::move(found))]() mutable -> absl::StatusOr<S3Credentials> {
    if (first.has_value()) {
      return *std::exchange(first, std::nullopt);
    }
    return source();
  };
  return absl::OkStatus();
}

// For a service with one region and a fixed key, in PREFIX_ACCESS_KEY_ID and
// PREFIX_SECRET_ACCESS_KEY. `kind_of_key` completes the error about their absence.
absl::Status ConfigureWithKey(std::string_view service, std::string_view prefix,
                              std::string_view kind_of_key, S3StoreOptions* options) {
  const std::string id_variable = StrCat(prefix, "_ACCESS_KEY_ID");
  const std::string secret_variable = StrCat(prefix, "_SECRET_ACCESS_KEY");
  const S3Credentials key{.access_key = EnvironmentVariable(id_variable),
                          .secret_key = EnvironmentVariable(secret_variable)};
  if (key.access_key.empty() || key.secret_key.empty()) {
    return absl::FailedPreconditionError(StrCat("there are no credentials for ", service, ": set ",
                                                id_variable, " and ", secret_variable, " to ",
                                                kind_of_key));
  }
  options->region = "auto";
  options->ca_bundle = EnvironmentVariable("AWS_CA_BUNDLE");
  options->credentials = [key] { return key; };
  return BucketEndpoint(*options, options->region).status();
}

// The keys have the names that gsutil gives them.
absl::Status ConfigureForGoogle(S3StoreOptions* options) {
  const std::string endpoint = EnvironmentVariable("GS_ENDPOINT_URL");
  options->endpoint = endpoint.empty() ? "https://storage.googleapis.com" : endpoint;
  return ConfigureWithKey("Google Cloud Storage", "GS",
                          "an HMAC key ('gcloud storage hmac create' makes one)", options);
}

// R2's users usually point AWS's settings at it. Its own variables serve those who use both.
absl::Status ConfigureForCloudflare(S3StoreOptions* options) {
  options->endpoint = EnvironmentVariable("R2_ENDPOINT_URL");
  if (!options->endpoint.empty()) {
    return ConfigureWithKey("Cloudflare R2", "R2", "the key of an R2 API token", options);
  }
  VARVE_ASSIGN_OR_RETURN(const AwsConfig config, AwsConfig::Load());
  if (config.Endpoint("s3").empty()) {  // A bucket of that name on AWS is somebody else's.
    return absl::FailedPreconditionError(
        "there is no endpoint for Cloudflare R2: set R2_ENDPOINT_URL or AWS_ENDPOINT_URL to "
        "https://ACCOUNT_ID.r2.cloudflarestorage.com");
  }
  return ConfigureForAmazon(options);
}

}  // namespace

bool IsBucketUrl(std::string_view text) {
  return DialectOf(text).has_value();
}

absl::StatusOr<S3StoreOptions> S3OptionsFromEnvironment(std::string_view url) {
  assert(IsBucketUrl(url));
  VARVE_ASSIGN_OR_RETURN(S3StoreOptions options, BucketAndPrefixOf(url));
  options.dialect = DialectOf(url).value_or(S3Dialect::kAmazon);
  switch (options.dialect) {
    case S3Dialect::kAmazon: VARVE_RETURN_IF_ERROR(ConfigureForAmazon(&options)); break;
    case S3Dialect::kGoogle: VARVE_RETURN_IF_ERROR(ConfigureForGoogle(&options)); break;
    case S3Dialect::kCloudflare: VARVE_RETURN_IF_ERROR(ConfigureForCloudflare(&options)); break;
  }
  return options;
}

}  // namespace varve
