#include "objects/azure_store.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <optional>
#include <pugixml.hpp>
#include <system_error>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "objects/http_client.h"
#include "objects/missing_bucket.h"
#include "objects/payload_digest.h"
#include "objects/retry.h"
#include "objects/s3_signature.h"
#include "objects/service_clock.h"

namespace varve {
namespace {

// An HTTP client would resolve them, and so ask for another blob.
bool HasDotSegment(std::string_view path) {
  const std::string whole = StrCat("/", path, "/");
  return whole.find("/./") != std::string::npos || whole.find("/../") != std::string::npos;
}

struct AzureError {
  std::string code;
  std::string message;
};

// Leaves out the details, which may quote a signature, and the lines with request id and time.
AzureError AzureErrorIn(const HttpAnswer& answer) {
  pugi::xml_document document;
  document.load_buffer(answer.body.data(), answer.body.size());
  const pugi::xml_node error = document.child("Error");
  const std::string_view message = error.child_value("Message");
  return {.code = error.child_value("Code"),
          .message = std::string(message.substr(0, message.find('\n')))};
}

struct AzureRetries {
  int attempts = 5;
  bool after_silence = true;  // also when no answer came
};

class AzureStore : public ObjectStore {
 public:
  explicit AzureStore(AzureStoreOptions options)
      : options_(std::move(options)),
        url_(StrCat("az://", options_.container, "/", options_.prefix)) {
    url_.pop_back();
  }

  const std::string& url() const override { return url_; }

  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    HttpCall call = PutBlob({.body = bytes});
    call.headers["if-none-match"] = "*";
    // After silence the caller finds out what happened, within its own time limit.
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send(call, name, {}, {.after_silence = false}));
    if (Is(answer, 409, "BlobAlreadyExists") || Is(answer, 412, "ConditionNotMet")) return false;
    VARVE_RETURN_IF_ERROR(Expect(answer, "creating", name));
    return true;
  }

  absl::Status Put(std::string_view name, std::string_view bytes) override {
    return SendForOk(PutBlob({.body = bytes}), "writing", name);
  }

  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    return Read({}, name, 0, most, {});
  }

  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    return Read({.timeout = absl::Seconds(3)}, name, offset, size,
                {.attempts = 2, .after_silence = false});
  }

  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    return ListNames(this, prefix);
  }

  absl::StatusOr<std::map<std::string, uint64_t>> ListSizes(std::string_view prefix) override {
    return ListEntries(prefix, EntryKind::kBlob);
  }

  absl::StatusOr<std::vector<std::string>> ListDirectories(std::string_view prefix) override {
    VARVE_ASSIGN_OR_RETURN(const auto entries, ListEntries(prefix, EntryKind::kDirectory));
    std::vector<std::string> names;
    names.reserve(entries.size());
    for (const auto& [name, size] : entries) names.push_back(name);
    return names;
  }

  // A hierarchical namespace lists its directories too.
  enum class EntryKind : uint8_t { kBlob, kDirectory };

  absl::StatusOr<std::map<std::string, uint64_t>> ListEntries(std::string_view prefix,
                                                              EntryKind kind) {
    std::map<std::string, uint64_t> names;  // a hierarchical namespace sorts '/' first
    Query query = {{"restype", "container"},
                   {"comp", "list"},
                   {"maxresults", StrCat(options_.page_size)},
                   {"prefix", StrCat(options_.prefix, prefix)}};
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send({}, std::nullopt, query, {}));
      VARVE_RETURN_IF_ERROR(Expect(answer, "listing", prefix));
      const std::optional<std::string> next = ReadPage(answer.body, query["prefix"], kind, &names);
      if (next == "") break;
      if (!next.has_value() || std::exchange(query["marker"], *next) == *next) {
        return absl::UnavailableError(
            StrCat("listing ", url_, "/", prefix, ": the answer is not a valid list of blobs"));
      }
    }
    return names;
  }

  absl::Status Delete(std::string_view name) override {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send({.method = "DELETE"}, name, {}, {}));
    return IsMissing(answer) ? absl::OkStatus() : Expect(answer, "deleting", name);
  }

  absl::Status Upload(std::string_view name, const std::string& file) override {
    std::error_code error;
    const uint64_t size = std::filesystem::file_size(file, error);
    if (error) return absl::NotFoundError(StrCat("reading ", file, ": ", error.message()));
    return size > options_.block_size
               ? UploadBlocks(name, file, size)
               : SendForOk(
                     PutBlob({.upload_file = file, .upload_size = size, .timeout = kUploadTimeout}),
                     "writing", name);
  }

  absl::Status Download(std::string_view name, const std::string& file) override {
    return SendForOk({.download_file = file}, "reading", name);
  }

 private:
  using Query = std::map<std::string, std::string>;

  static constexpr std::string_view kApiVersion = "2020-10-02";
  static constexpr uint64_t kMostBlocks = 50'000;
  static constexpr absl::Duration kUploadTimeout = absl::Seconds(60);

  static HttpCall PutBlob(HttpCall call) {
    call.method = "PUT";
    call.headers["x-ms-blob-type"] = "BlockBlob";
    return call;
  }

  static bool Is(const HttpAnswer& answer, int status, std::string_view code) {
    return answer.status == status && AzureErrorIn(answer).code == code;
  }

  // After a wrong checksum, the bytes were damaged on their way and nothing is stored.
  static bool IsTransient(const HttpAnswer& answer) {
    return IsTransientHttpStatus(answer.status) || Is(answer, 400, "Md5Mismatch");
  }

  // A missing container, or a proxy's 404, says nothing about the blob.
  static bool IsMissing(const HttpAnswer& answer) { return Is(answer, 404, "BlobNotFound"); }

  absl::StatusOr<std::optional<std::string>> Read(HttpCall call, std::string_view name,
                                                  uint64_t offset, uint64_t size,
                                                  AzureRetries retries) {
    if (size != UINT64_MAX) {
      call.headers["range"] =
          StrCat("bytes=", offset, "-", offset + std::max<uint64_t>(size, 1) - 1);
    }
    VARVE_ASSIGN_OR_RETURN(HttpAnswer answer, Send(call, name, {}, retries));
    if (IsMissing(answer)) return std::nullopt;
    if (answer.status == 416) return "";  // it ends before
    VARVE_RETURN_IF_ERROR(Expect(answer, "reading", name));
    if (answer.status == 200) answer.body.erase(0, offset);  // all of it, whatever was asked for
    if (answer.body.size() > size) answer.body.resize(size);
    return std::move(answer.body);
  }

  // Returns the marker of the next page, which is empty after the last; nullopt: it is no page.
  std::optional<std::string> ReadPage(const std::string& xml, std::string_view prefix,
                                      EntryKind kind,
                                      std::map<std::string, uint64_t>* names) const {
    pugi::xml_document document;
    if (!document.load_buffer(xml.data(), xml.size())) return std::nullopt;
    const pugi::xml_node page = document.child("EnumerationResults");
    if (page.empty()) return std::nullopt;
    for (const pugi::xml_node blob : page.child("Blobs").children("Blob")) {
      const std::string_view name = blob.child_value("Name");
      if (!name.starts_with(prefix)) return std::nullopt;
      const std::string_view type = blob.child("Properties").child_value("ResourceType");
      if ((type == "directory") == (kind == EntryKind::kDirectory)) {
        names->emplace(name.substr(options_.prefix.size()),
                       blob.child("Properties").child("Content-Length").text().as_ullong());
      }
    }
    return page.child_value("NextMarker");
  }

  // The blob appears with the block list. The service discards blocks that get into none.
  absl::Status UploadBlocks(std::string_view name, const std::string& file, uint64_t size) {
    const uint64_t block_size = std::max(options_.block_size, size / kMostBlocks + 1);
    const std::string upload = RandomUuid();  // so that two uploads never mix their blocks
    std::string list = R"(<?xml version="1.0" encoding="utf-8"?><BlockList>)";
    for (uint64_t from = 0; from < size; from += block_size) {
      // All ids of a blob must have the same length.
      const std::string id =
          absl::Base64Escape(StrCat(upload, absl::Dec(from / block_size, absl::kZeroPad6)));
      VARVE_RETURN_IF_ERROR(SendForOk({.method = "PUT",
                                       .upload_file = file,
                                       .upload_from = from,
                                       .upload_size = std::min(block_size, size - from),
                                       .timeout = kUploadTimeout},
                                      "writing", name, {{"comp", "block"}, {"blockid", id}}));
      // "Latest" also finds a committed block, so the list may be sent twice.
      StrAppend(&list, "<Latest>", id, "</Latest>");
    }
    list += "</BlockList>";
    return SendForOk({.method = "PUT", .body = list, .timeout = kUploadTimeout}, "writing", name,
                     {{"comp", "blocklist"}});
  }

  // Requires: a call with a file gives its exact upload_size, which is signed.
  absl::StatusOr<HttpAnswer> SendOnce(HttpCall call, std::string_view path, const Query& query,
                                      absl::Time time) {
    const AzureAccount& account = options_.account;
    call.url = StrCat(account.endpoint, UrlEncoded(path, true));
    call.headers["x-ms-version"] = kApiVersion;
    call.headers["x-ms-date"] =
        absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", time, absl::UTCTimeZone());
    std::string parameters = QueryText(query);
    if (account.key.empty()) {
      StrAppend(&parameters, parameters.empty() ? "" : "&", account.sas_token);
    } else {
      const AzureRequest request = {
          .method = call.method,
          .path = call.url.substr(call.url.find('/', call.url.find("://") + 3)),
          .query = query,
          .headers = call.headers,
          .content_length = call.upload_file.empty() ? call.body.size() : call.upload_size};
      call.headers["authorization"] = SignAzureRequest(request, account);
    }
    StrAppend(&call.url, parameters.empty() ? "" : "?", parameters);
    absl::StatusOr<HttpAnswer> answer = http_.Send(call);
    if (!absl::IsUnavailable(answer.status())) return answer;
    return absl::UnavailableError(StrCat("no answer about ", url_, " from ", account.endpoint, ": ",
                                         MessageOf(answer.status())));
  }

  // A request that was refused for its time has done nothing, and is signed again.
  absl::StatusOr<HttpAnswer> SendCorrected(const HttpCall& call, std::string_view path,
                                           const Query& query) {
    const absl::Time now = clock_.Now();
    absl::StatusOr<HttpAnswer> answer = SendOnce(call, path, query, now);
    if (answer.ok() && clock_.CorrectBy(*answer, now)) {
      return SendOnce(call, path, query, clock_.Now());
    }
    return answer;
  }

  // `name`: nullopt for requests about the container.
  absl::StatusOr<HttpAnswer> Send(HttpCall call, std::optional<std::string_view> name,
                                  const Query& query, AzureRetries retries) {
    const std::string path = StrCat("/", options_.container,
                                    name.has_value() ? StrCat("/", options_.prefix, *name) : "");
    if (HasDotSegment(path)) {
      return absl::InvalidArgumentError(StrCat("'az:/", path, "' has . or .. in its path"));
    }
    if (const std::optional<std::string> md5 =
            call.method == "PUT" ? ContentMd5Of(call) : std::nullopt) {
      call.headers["content-md5"] = *md5;
    }
    Backoff backoff(options_.pause);
    for (int attempt = 1;; ++attempt) {
      absl::StatusOr<HttpAnswer> answer = SendCorrected(call, path, query);
      const bool is_transient = answer.ok()
                                    ? IsTransient(*answer)
                                    : absl::IsUnavailable(answer.status()) && retries.after_silence;
      if (!is_transient || attempt == retries.attempts) return answer;
      backoff.Wait();
    }
  }

  absl::Status SendForOk(const HttpCall& call, std::string_view what, std::string_view name,
                         const Query& query = {}) {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, Send(call, name, query, {}));
    return Expect(answer, what, name);
  }

  absl::Status Expect(const HttpAnswer& answer, std::string_view what,
                      std::string_view name) const {
    if (answer.status >= 200 && answer.status < 300) return absl::OkStatus();
    const auto [code, message] = AzureErrorIn(answer);
    const std::string text =
        StrCat(what, " ", url_, "/", name, ": the service answers ", answer.status,
               code.empty() ? "" : " ", code, message.empty() ? "" : ": ", message);
    if (IsMissing(answer)) return absl::NotFoundError(text);
    if (Is(answer, 404, "ContainerNotFound")) return MissingBucketError(text);
    if (IsTransient(answer)) return absl::UnavailableError(text);
    switch (answer.status) {
      case 400:
      case 401:
      case 403: return absl::PermissionDeniedError(text);
      case 404: return absl::FailedPreconditionError(text);
      default: return absl::UnavailableError(text);
    }
  }

  const AzureStoreOptions options_;
  std::string url_;
  HttpClient http_;
  ServiceClock clock_;
};

}  // namespace

absl::StatusOr<AzureStoreOptions> AzureOptionsFromEnvironment(std::string_view url) {
  if (const size_t query = url.find('?'); query != std::string_view::npos) {
    return absl::InvalidArgumentError(StrCat(
        "'", url.substr(0, query), "' is followed by a query; use AZURE_STORAGE_SAS_TOKEN for it"));
  }
  const AzureUrl parts = ParseAzureUrl(url).value_or(AzureUrl());
  if (parts.container.empty()) {
    return absl::InvalidArgumentError(
        StrCat("'", url, "' names no container: expected az://CONTAINER or az://CONTAINER/PREFIX"));
  }
  AzureStoreOptions options{.container = std::string(parts.container),
                            .prefix = std::string(parts.path)};
  if (!options.prefix.empty() && !options.prefix.ends_with('/')) options.prefix += '/';
  if (HasDotSegment(options.prefix) ||
      StrCat("/", options.prefix).find("//") != std::string::npos) {
    return absl::InvalidArgumentError(StrCat("'", url, "' has //, . or .. in its path"));
  }
  const auto variable = [](const char* name) -> std::string {
    const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): never set here
    return value == nullptr ? "" : value;
  };
  VARVE_ASSIGN_OR_RETURN(options.account, FindAzureAccount(variable));
  if (!parts.host.empty()) {
    VARVE_RETURN_IF_ERROR(CheckIsHostOf(options.account, parts.host));
  }
  return options;
}

std::unique_ptr<ObjectStore> OpenAzureStore(AzureStoreOptions options) {
  return std::make_unique<AzureStore>(std::move(options));
}

}  // namespace varve
