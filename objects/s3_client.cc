#include "objects/s3_client.h"

#include <algorithm>
#include <utility>

#include <pugixml.hpp>

#include "base/status.h"
#include "base/strings.h"
#include "objects/aws_answer.h"
#include "objects/aws_endpoint.h"
#include "objects/missing_bucket.h"
#include "objects/payload_digest.h"
#include "objects/retry.h"

namespace varve {
namespace {

constexpr std::string_view kDirectoryBucketSuffix = "--x-s3";

// Without a dot, which the service's wildcard certificate does not cover.
bool IsHostLabel(std::string_view text) {
  return !text.empty() && text.size() <= 63 && !text.starts_with('-') && !text.ends_with('-') &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

std::string AmazonsEndpoint(const S3StoreOptions& options, std::string_view region) {
  std::string_view zone;
  if (IsDirectoryBucket(options)) {
    zone = options.bucket;
    zone.remove_suffix(kDirectoryBucketSuffix.size());
    const size_t dashes = zone.rfind("--");
    zone.remove_prefix(dashes == std::string_view::npos ? zone.size() : dashes + 2);
  }
  return AwsS3Endpoint(region, zone, options.endpoint_variant);
}

std::string_view SchemeOf(S3Dialect dialect) {
  switch (dialect) {
    case S3Dialect::kGoogle: return "gs://";
    case S3Dialect::kCloudflare: return "r2://";
    case S3Dialect::kAmazon: break;
  }
  return "s3://";
}

const SigningScheme& SigningSchemeOf(const S3StoreOptions& options) {
  if (options.dialect == S3Dialect::kGoogle) {
    return kGoogleSigning;
  }
  return IsDirectoryBucket(options) ? kS3ExpressSigning : kS3Signing;
}

// Lets the service check the payload, and returns the hash to sign. Content-MD5 is the one checksum
// that all services know and that satisfies Object Lock. Directory buckets refuse it; there the
// signature covers files too.
std::string AddChecksum(const S3StoreOptions& options, HttpCall* call) {
  const std::optional<std::string> md5 =
      call->method == "PUT" && !IsDirectoryBucket(options) ? ContentMd5Of(*call) : std::nullopt;
  if (md5.has_value()) {
    call->headers["content-md5"] = *md5;
  }
  return md5.has_value() && !call->upload_file.empty() ? "UNSIGNED-PAYLOAD"
                                                       : PayloadSha256Of(*call);
}

// What the bucket's owner may demand. Encryption is chosen by the request that begins an object; S3
// refuses its headers on reads and on the parts of an upload.
void AddPolicyHeaders(const S3StoreOptions& options, const S3Call& call, HttpCall* http) {
  if (options.requester_pays) {
    http->headers["x-amz-request-payer"] = "requester";
  }
  const bool begins_object =
      (http->method == "PUT" && !call.query.contains("uploadId")) || call.query.contains("uploads");
  if (begins_object && !options.server_side_encryption.empty()) {
    http->headers["x-amz-server-side-encryption"] = options.server_side_encryption;
  }
  if (begins_object && !options.kms_key_id.empty()) {
    http->headers["x-amz-server-side-encryption-aws-kms-key-id"] = options.kms_key_id;
  }
}

bool IsHttpSuccess(const HttpAnswer& answer) {
  return answer.status >= 200 && answer.status < 300;
}

// S3 may send status 200 before it knows, and then an error or half a body. Empty: all is well.
std::string FlawOfSuccess(const S3Call& call, const HttpAnswer& answer) {
  if (call.result.empty() && (call.http.method == "GET" || answer.body.empty())) {
    return "";
  }
  pugi::xml_document document;
  const bool is_whole = document.load_buffer(answer.body.data(), answer.body.size());
  const std::string_view root = document.document_element().name();
  if (root == "Error") {
    return DescribeAwsAnswer(answer);
  }
  return call.result.empty() || (is_whole && root == call.result)
             ? ""
             : StrCat(answer.status, " without a complete ", call.result);
}

// The bucket's region, if the request was turned away and the answer names one.
std::string RegionNamedBy(const HttpAnswer& answer) {
  if (answer.status != 301 && answer.status != 307 && answer.status != 400) {
    return "";
  }
  const auto header = answer.headers.find("x-amz-bucket-region");
  const std::string region =
      header == answer.headers.end() ? AwsErrorOf(answer).region : header->second;
  return IsHostLabel(region) ? region : "";
}

bool RefusesCredentials(const HttpAnswer& answer) {
  if (answer.status != 400 && answer.status != 403) {
    return false;
  }
  const std::string code = AwsErrorOf(answer).code;
  return code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired" ||
         code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch";
}

std::string HintAbout(const HttpAnswer& answer) {
  const std::string code = AwsErrorOf(answer).code;
  if (const std::string region = RegionNamedBy(answer); !region.empty() && answer.status != 400) {
    return StrCat("; the bucket is in ", region, ": set the endpoint to that region's");
  }
  if (code == "AccessDenied") {
    return "; Varve needs permission to get, put and delete objects, and to list the bucket; if "
           "the bucket demands it, also set AWS_SERVER_SIDE_ENCRYPTION or AWS_REQUEST_PAYER";
  }
  if (answer.status == 404 && code.empty()) {
    return " without an S3 error code; check the endpoint, and any proxy in front of it";
  }
  return answer.status == 400 && code.empty() ? "; does the endpoint need https://?" : "";
}

}  // namespace

bool IsDirectoryBucket(const S3StoreOptions& options) {
  return options.dialect == S3Dialect::kAmazon && options.bucket.ends_with(kDirectoryBucketSuffix);
}

absl::StatusOr<ServiceEndpoint> BucketEndpoint(const S3StoreOptions& options,
                                               std::string_view region) {
  const bool is_amazons = options.endpoint.empty();
  VARVE_ASSIGN_OR_RETURN(
      ServiceEndpoint endpoint,
      ServiceEndpoint::Parse(is_amazons ? AmazonsEndpoint(options, region) : options.endpoint));
  if (options.addressing == S3Addressing::kVirtualHost ||
      (options.addressing == S3Addressing::kAuto && IsHostLabel(options.bucket) &&
       (is_amazons || IsDirectoryBucket(options)))) {
    endpoint.host = StrCat(options.bucket, ".", endpoint.host);
  } else {
    StrAppend(&endpoint.path, "/", options.bucket);
  }
  return endpoint;
}

S3Client::S3Client(S3StoreOptions options)
    : options_(std::move(options)),
      url_(StrCat(SchemeOf(options_.dialect), options_.bucket, options_.prefix.empty() ? "" : "/",
                  options_.prefix.substr(0, options_.prefix.size() - 1))),
      credentials_(options_.credentials),
      region_(options_.region) {}

std::string S3Client::region() const {
  const MutexLock lock(&mutex_);
  return region_;
}

absl::StatusOr<HttpAnswer> S3Client::Send(const S3Call& call) {
  HttpCall http = call.http;
  http.ca_bundle = options_.ca_bundle;
  AddPolicyHeaders(options_, call, &http);
  const std::string payload_hash = AddChecksum(options_, &http);
  Backoff backoff(options_.pause);
  for (int attempt = 1;; ++attempt, backoff.Wait()) {
    absl::StatusOr<HttpAnswer> answer = SendCorrected(call, http, payload_hash);
    bool is_transient = answer.ok()
                            ? IsTransientAwsAnswer(*answer)
                            : absl::IsUnavailable(answer.status()) && call.repeats_after_silence;
    if (answer.ok() && IsHttpSuccess(*answer)) {
      if (const std::string flaw = FlawOfSuccess(call, *answer); !flaw.empty()) {
        answer = absl::UnavailableError(StrCat("asking about ", url_, "/", call.name.value_or(""),
                                               ": the service answers ", flaw));
        is_transient = true;
      }
    }
    if (!is_transient || attempt >= call.attempts) {
      return answer;
    }
  }
}

absl::StatusOr<HttpAnswer> S3Client::SendCorrected(const S3Call& call, const HttpCall& http,
                                                   const std::string& payload_hash) {
  bool may_move = options_.dialect == S3Dialect::kAmazon;
  bool may_renew = true;
  bool may_correct_clock = true;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const S3Credentials credentials, credentials_.Get());
    const std::string asked = region();
    const absl::Time now = clock_.Now();
    VARVE_ASSIGN_OR_RETURN(HttpAnswer answer,
                           SendSigned(call, http, payload_hash, credentials, asked, now));
    if (const std::string named = RegionNamedBy(answer);
        !named.empty() && named != asked && std::exchange(may_move, false)) {
      const MutexLock lock(&mutex_);
      region_ = named;
    } else if (may_correct_clock && clock_.CorrectBy(answer, now)) {
      may_correct_clock = false;
    } else if (!RefusesCredentials(answer) || !std::exchange(may_renew, false) ||
               !credentials_.Replace(credentials)) {
      return answer;
    }
  }
}

absl::StatusOr<HttpAnswer> S3Client::SendSigned(const S3Call& call, HttpCall http,
                                                const std::string& payload_hash,
                                                const S3Credentials& credentials,
                                                std::string_view region, absl::Time time) {
  VARVE_ASSIGN_OR_RETURN(const ServiceEndpoint bucket, BucketEndpoint(options_, region));
  S3Request request{.method = http.method,
                    .path = bucket.path,
                    .query = call.query,
                    .headers = std::move(http.headers)};
  if (call.name.has_value()) {
    StrAppend(&request.path, "/", options_.prefix, *call.name);
  } else if (!request.path.ends_with(StrCat("/", options_.bucket))) {
    request.path += '/';
  }
  request.headers["host"] = bucket.Authority();
  AuthorizeRequest(&request, payload_hash, credentials, region, time, SigningSchemeOf(options_));
  http.headers = std::move(request.headers);
  http.url = StrCat(bucket.Origin(), UrlEncoded(request.path, true), call.query.empty() ? "" : "?",
                    QueryText(call.query));
  absl::StatusOr<HttpAnswer> answer = http_.Send(http);
  if (absl::IsUnavailable(answer.status())) {
    return absl::UnavailableError(StrCat("no answer about ", url_, " from ", bucket.Origin(), ": ",
                                         MessageOf(answer.status())));
  }
  return answer;
}

absl::Status S3Client::Expect(const HttpAnswer& answer, std::string_view doing,
                              std::string_view name) const {
  if (IsHttpSuccess(answer)) {
    return absl::OkStatus();
  }
  const std::string text = StrCat(doing, " ", url_, "/", name, ": the service answers ",
                                  DescribeAwsAnswer(answer), HintAbout(answer));
  if (IsTransientAwsAnswer(answer)) {
    return absl::UnavailableError(text);
  }
  if (SaysNoSuchKey(answer)) {
    return absl::NotFoundError(text);
  }
  if (AwsErrorOf(answer).code == "NoSuchBucket") {
    return MissingBucketError(text);
  }
  switch (answer.status) {
    case 301: return absl::FailedPreconditionError(text);
    case 400:
    case 401:
    case 403: return absl::PermissionDeniedError(text);
    case 501: return absl::UnimplementedError(text);
    default: return absl::UnavailableError(text);
  }
}

}  // namespace varve
