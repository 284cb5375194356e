#include "objects/s3_store.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/http_client.h"
#include "objects/s3_credentials.h"

namespace varve {
namespace {

constexpr int kAttempts = 5;
// Of requests for those who have another way, and wait for silence but once.
constexpr int kFewAttempts = 2;
constexpr absl::Duration kShortTimeout = absl::Seconds(3);
// Of requests after which the service has a whole file to put away.
constexpr absl::Duration kLongTimeout = absl::Seconds(60);
constexpr uint64_t kMostParts = 10'000;
constexpr std::string_view kScheme = "s3://";
constexpr std::string_view kNotSigned = "UNSIGNED-PAYLOAD";

std::string FirstVariable(std::initializer_list<const char*> names, std::string otherwise) {
  for (const char* const name : names) {
    const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): never set here
    if (value != nullptr && *value != '\0') {
      return value;
    }
  }
  return otherwise;
}

// The text of the first element of this name behind `from`, which moves on; nullopt: there is none.
std::optional<std::string> ElementText(std::string_view xml, std::string_view name, size_t* from) {
  const std::string opening = StrCat("<", name, ">");
  const size_t begin = xml.find(opening, *from);
  const size_t end = begin == std::string_view::npos ? std::string_view::npos
                                                     : xml.find('<', begin + opening.size());
  if (end == std::string_view::npos) {
    return std::nullopt;
  }
  *from = end;
  return absl::StrReplaceAll(
      ToAbsl(xml.substr(begin + opening.size(), end - begin - opening.size())), {{"&amp;", "&"},
                                                                                 {"&lt;", "<"},
                                                                                 {"&gt;", ">"},
                                                                                 {"&quot;", "\""},
                                                                                 {"&#34;", "\""},
                                                                                 {"&apos;", "'"},
                                                                                 {"&#39;", "'"}});
}

std::optional<std::string> ElementText(std::string_view xml, std::string_view name) {
  size_t from = 0;
  return ElementText(xml, name, &from);
}

class S3Store : public ObjectStore {
 public:
  explicit S3Store(S3StoreOptions options)
      : options_(std::move(options)),
        url_(StrCat(kScheme, options_.bucket, options_.prefix.empty() ? "" : "/",
                    std::string_view(options_.prefix)
                        .substr(0, options_.prefix.size() - (options_.prefix.empty() ? 0 : 1)))) {}

  const std::string& url() const override { return url_; }

  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    VARVE_ASSIGN_OR_RETURN(
        const HttpAnswer answer,
        SendOnce({.method = "PUT", .headers = {{"if-none-match", "*"}}, .body = bytes}, name, {}));
    if (answer.status == 412) {
      return false;
    }
    // 409: another request for the name is under way, and may yet fail.
    VARVE_RETURN_IF_ERROR(Expect(answer, "creating", name));
    return true;
  }

  absl::Status Put(std::string_view name, std::string_view bytes) override {
    return SendForOk({.method = "PUT", .body = bytes}, "writing", name);
  }

  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    HttpCall call;
    if (most != UINT64_MAX) {
      call.headers["range"] = StrCat("bytes=0-", most - 1);
    }
    VARVE_ASSIGN_OR_RETURN(HttpAnswer answer, Send(call, name, {}));
    if (answer.status == 404) {
      return std::nullopt;
    }
    if (answer.status == 416) {
      return "";  // an empty object has no first byte
    }
    VARVE_RETURN_IF_ERROR(Expect(answer, "reading", name));
    return std::move(answer.body);
  }

  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    const HttpCall call{.headers = {{"range", StrCat("bytes=", offset, "-", offset + size - 1)}},
                        .timeout = kShortTimeout};
    VARVE_ASSIGN_OR_RETURN(HttpAnswer answer, Send(call, name, {}, kFewAttempts));
    if (answer.status == 404) {
      return std::nullopt;
    }
    if (answer.status == 416) {
      return "";  // it ends before
    }
    VARVE_RETURN_IF_ERROR(Expect(answer, "reading", name));
    if (answer.status == 200) {  // all of it, whatever was asked for
      answer.body = answer.body.substr(std::min<uint64_t>(offset, answer.body.size()), size);
    }
    return std::move(answer.body);
  }

  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    std::vector<std::string> names;
    std::map<std::string, std::string> query = {{"list-type", "2"},
                                                {"prefix", StrCat(options_.prefix, prefix)}};
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send({}, std::nullopt, query));
      VARVE_RETURN_IF_ERROR(Expect(answer, "listing", prefix));
      size_t from = 0;
      while (const std::optional<std::string> key = ElementText(answer.body, "Key", &from)) {
        names.emplace_back(key->substr(std::min(key->size(), options_.prefix.size())));
      }
      const std::optional<std::string> next = ElementText(answer.body, "NextContinuationToken");
      if (!next.has_value()) {
        return names;
      }
      query["continuation-token"] = *next;
    }
  }

  absl::Status Delete(std::string_view name) override {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send({.method = "DELETE"}, name, {}));
    return answer.status == 404 ? absl::OkStatus() : Expect(answer, "deleting", name);
  }

  absl::Status Upload(std::string_view name, const std::string& file) override {
    std::error_code error;
    const uintmax_t size = std::filesystem::file_size(file, error);
    return error || size <= options_.part_size
               ? SendForOk({.method = "PUT", .upload_file = file}, "writing", name)
               : UploadInParts(name, file, size);
  }

  absl::Status Download(std::string_view name, const std::string& file) override {
    return SendForOk({.download_file = file}, "reading", name);
  }

 private:
  // Nothing is at the name until all parts are there.
  absl::Status UploadInParts(std::string_view name, const std::string& file, uint64_t size) {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer begun,
                           Send({.method = "POST"}, name, {{"uploads", ""}}));
    VARVE_RETURN_IF_ERROR(Expect(begun, "writing", name));
    const std::string upload(ElementText(begun.body, "UploadId").value_or(""));
    if (upload.empty()) {
      return absl::UnavailableError(StrCat("writing ", url_, "/", name, ": no upload was begun"));
    }
    absl::StatusOr<std::string> parts = SendParts(name, file, size, upload);
    const absl::Status done = parts.ok() ? Complete(name, upload, *parts) : parts.status();
    if (!done.ok()) {  // else its parts would be kept, and paid for
      Send({.method = "DELETE"}, name, {{"uploadId", upload}}).status().IgnoreError();
    }
    return done;
  }

  // Returns what Complete takes.
  absl::StatusOr<std::string> SendParts(std::string_view name, const std::string& file,
                                        uint64_t size, const std::string& upload) {
    const uint64_t part_size = std::max(options_.part_size, size / kMostParts + 1);
    std::string parts;
    for (uint64_t from = 0, number = 1; from < size; from += part_size, ++number) {
      VARVE_ASSIGN_OR_RETURN(
          const HttpAnswer answer,
          Send(
              {.method = "PUT", .upload_file = file, .upload_from = from, .upload_size = part_size},
              name, {{"partNumber", StrCat(number)}, {"uploadId", upload}}));
      VARVE_RETURN_IF_ERROR(Expect(answer, "writing", name));
      StrAppend(&parts, "<Part><PartNumber>", number, "</PartNumber><ETag>", answer.etag,
                "</ETag></Part>");
    }
    return parts;
  }

  absl::Status Complete(std::string_view name, const std::string& upload,
                        const std::string& parts) {
    const std::string body =
        StrCat("<CompleteMultipartUpload>", parts, "</CompleteMultipartUpload>");
    VARVE_ASSIGN_OR_RETURN(
        const HttpAnswer answer,
        Send({.method = "POST", .headers = {{"content-type", "application/xml"}}, .body = body},
             name, {{"uploadId", upload}}));
    if (answer.status == 404) {
      // The upload is over: it was completed before, and that answer was lost.
      VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> there, Get(name, 1));
      return there.has_value() ? absl::OkStatus() : Expect(answer, "writing", name);
    }
    VARVE_RETURN_IF_ERROR(Expect(answer, "writing", name));
    // The service says 200 before it knows.
    return answer.body.find("<Error>") == std::string::npos
               ? absl::OkStatus()
               : absl::UnavailableError(
                     StrCat("writing ", url_, "/", name, ": the service answers ",
                            ElementText(answer.body, "Code").value_or("with an error")));
  }

  absl::StatusOr<S3Credentials> Credentials() {
    const std::lock_guard lock(mutex_);
    if (!credentials_.has_value() || credentials_->expires < absl::Now() + absl::Minutes(1)) {
      VARVE_ASSIGN_OR_RETURN(credentials_, options_.credentials());
    }
    return *credentials_;
  }

  // `name`: nullopt for requests about the bucket.
  absl::StatusOr<HttpAnswer> SendOnce(HttpCall call, std::optional<std::string_view> name,
                                      const std::map<std::string, std::string>& query) {
    VARVE_ASSIGN_OR_RETURN(const S3Credentials credentials, Credentials());
    const absl::Time now = absl::Now();
    const std::string_view endpoint = options_.endpoint;
    const size_t host = endpoint.find("://") + 3;
    const std::string path =
        StrCat("/", options_.bucket, name.has_value() ? StrCat("/", options_.prefix, *name) : "");
    call.headers["host"] = endpoint.substr(host);
    call.headers["x-amz-date"] = S3Time(now);
    // What travels encrypted, or is read from a file as it is sent, is not hashed before.
    call.headers["x-amz-content-sha256"] =
        call.upload_file.empty() ? Sha256Hex(call.body) : std::string(kNotSigned);
    if (!credentials.session_token.empty()) {
      call.headers["x-amz-security-token"] = credentials.session_token;
    }
    call.headers["authorization"] = SignS3Request(
        {.method = call.method, .path = path, .query = query, .headers = call.headers}, credentials,
        options_.region, now);
    call.url = StrCat(endpoint, UrlEncoded(path, true), query.empty() ? "" : "?", QueryText(query));
    call.ca_bundle = options_.ca_bundle;
    if (!call.upload_file.empty() || call.method == "POST") {
      call.timeout = kLongTimeout;
    }
    absl::StatusOr<HttpAnswer> answer = http_.Send(call);
    if (absl::IsUnavailable(answer.status())) {
      return absl::UnavailableError(
          StrCat("no answer about ", url_, " from ", endpoint, ": ", MessageOf(answer.status())));
    }
    return answer;
  }

  // For requests that may be repeated.
  absl::StatusOr<HttpAnswer> Send(const HttpCall& call, std::optional<std::string_view> name,
                                  const std::map<std::string, std::string>& query,
                                  int attempts = kAttempts) {
    absl::Duration pause = options_.pause;
    for (int attempt = 1;; ++attempt) {
      absl::StatusOr<HttpAnswer> answer = SendOnce(call, name, query);
      const bool passes = answer.ok()
                              ? answer->status >= 500 || answer->status == 429
                              : absl::IsUnavailable(answer.status()) && attempts > kFewAttempts;
      if (!passes || attempt == attempts) {
        return answer;
      }
      absl::SleepFor(pause);
      pause *= 2;
    }
  }

  absl::Status SendForOk(const HttpCall& call, std::string_view what, std::string_view name) {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send(call, name, {}));
    return Expect(answer, what, name);
  }

  absl::Status Expect(const HttpAnswer& answer, std::string_view what,
                      std::string_view name) const {
    if (answer.status >= 200 && answer.status < 300) {
      return absl::OkStatus();
    }
    const std::string code = ElementText(answer.body, "Code").value_or("");
    const std::string message = ElementText(answer.body, "Message").value_or("");
    const std::string text = StrCat(
        what, " ", url_, "/", name, ": the service answers ", answer.status,
        code.empty() ? "" : " ", code, message.empty() ? "" : ": ", message,
        answer.status == 400 && code.empty() ? "; does AWS_ENDPOINT_URL need https://?" : "");
    switch (answer.status) {
      case 404: return absl::NotFoundError(text);
      case 400:
      case 401:
      case 403: return absl::PermissionDeniedError(text);
      case 501: return absl::UnimplementedError(text);
      default: return absl::UnavailableError(text);
    }
  }

  const S3StoreOptions options_;
  const std::string url_;
  HttpClient http_;
  std::mutex mutex_;
  std::optional<S3Credentials> credentials_;
};

}  // namespace

absl::StatusOr<S3StoreOptions> S3OptionsFromEnvironment(std::string_view url) {
  std::string_view rest = url.substr(kScheme.size());
  const size_t slash = std::min(rest.find('/'), rest.size());
  S3StoreOptions options{.bucket = std::string(rest.substr(0, slash)),
                         .prefix = std::string(rest.substr(std::min(slash + 1, rest.size())))};
  if (options.bucket.empty()) {
    return absl::InvalidArgumentError(
        StrCat("'", url, "' names no bucket: expected s3://BUCKET or s3://BUCKET/PREFIX"));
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
  options.region = FirstVariable({"AWS_REGION", "AWS_DEFAULT_REGION"}, options.region);
  options.ca_bundle = FirstVariable({"AWS_CA_BUNDLE"}, "");
  options.endpoint = FirstVariable({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
                                   StrCat("https://s3.", options.region, ".amazonaws.com"));
  while (options.endpoint.ends_with('/')) {
    options.endpoint.pop_back();
  }
  if (options.endpoint.find("://") == std::string::npos) {
    return absl::InvalidArgumentError(StrCat("AWS_ENDPOINT_URL='", options.endpoint,
                                             "': expected http://HOST:PORT or https://HOST"));
  }
  VARVE_RETURN_IF_ERROR(FindS3Credentials().status());
  options.credentials = &FindS3Credentials;
  return options;
}

std::unique_ptr<ObjectStore> OpenS3Store(S3StoreOptions options) {
  return std::make_unique<S3Store>(std::move(options));
}

}  // namespace varve
