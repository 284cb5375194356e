#include "objects/s3_store.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include <pugixml.hpp>

#include "base/status.h"
#include "base/strings.h"
#include "objects/aws_answer.h"
#include "objects/s3_client.h"

namespace varve {
namespace {

// Of requests for those who have another way, and wait for silence but once.
constexpr int kFewAttempts = 2;
constexpr absl::Duration kShortTimeout = absl::Seconds(3);
// Of requests after which the service has a whole file to put away.
constexpr absl::Duration kLongTimeout = absl::Seconds(60);
constexpr uint64_t kMostParts = 10'000;

// Requires: the call named its result, so that the client has found the body well-formed.
pugi::xml_node ResultOf(const HttpAnswer& answer, pugi::xml_document* document) {
  document->load_buffer(answer.body.data(), answer.body.size());
  return document->document_element();
}

class S3Store : public ObjectStore {
 public:
  explicit S3Store(S3StoreOptions options) : client_(std::move(options)) {}

  const std::string& url() const override { return client_.url(); }

  absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
    S3Call call{.http = {.method = "PUT", .body = bytes}, .name = name, .attempts = 1};
    if (client_.options().dialect == S3Dialect::kGoogle) {
      call.http.headers["x-goog-if-generation-match"] = "0";  // If-None-Match is for reads there
    } else {
      call.http.headers["if-none-match"] = "*";
    }
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, client_.Send(call));
    if (answer.status == 412) {
      return false;
    }
    // 409: another request for the name is under way, and may yet fail.
    VARVE_RETURN_IF_ERROR(client_.Expect(answer, "creating", name));
    return true;
  }

  absl::Status Put(std::string_view name, std::string_view bytes) override {
    return SendForOk({.http = {.method = "PUT", .body = bytes}, .name = name}, "writing").status();
  }

  absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
    return Read({.name = name}, 0, most);
  }

  absl::StatusOr<std::optional<std::string>> GetRange(std::string_view name, uint64_t offset,
                                                      uint64_t size) override {
    return Read({.http = {.timeout = kShortTimeout},
                 .name = name,
                 .attempts = kFewAttempts,
                 .repeats_after_silence = false},
                offset, size);
  }

  absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
    return ListNames(this, prefix);
  }

  absl::StatusOr<std::map<std::string, uint64_t>> ListSizes(std::string_view prefix) override {
    const std::string wanted = StrCat(client_.options().prefix, prefix);
    // A directory bucket lists only whole folders.
    const std::string keys =
        IsDirectoryBucket(client_.options()) ? wanted.substr(0, wanted.rfind('/') + 1) : wanted;
    S3Call call{.query = {{"list-type", "2"}, {"prefix", keys}}, .result = "ListBucketResult"};
    const auto broken = [&](std::string_view how) {
      return absl::UnavailableError(StrCat("listing ", url(), "/", prefix, ": the service ", how));
    };
    std::map<std::string, uint64_t> names;  // directory buckets list in no order
    std::set<std::string> tokens;
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, client_.Send(call));
      VARVE_RETURN_IF_ERROR(client_.Expect(answer, "listing", prefix));
      pugi::xml_document document;
      const pugi::xml_node page = ResultOf(answer, &document);
      for (const pugi::xml_node object : page.children("Contents")) {
        const std::string_view key = object.child_value("Key");
        if (!key.starts_with(keys)) {
          return broken(StrCat("lists '", key, "', which was not asked for"));
        }
        if (!key.starts_with(wanted)) continue;
        names.emplace(key.substr(client_.options().prefix.size()),
                      object.child("Size").text().as_ullong());
      }
      const std::string next = page.child_value("NextContinuationToken");
      if (!page.child("IsTruncated").text().as_bool(/*def=*/!next.empty())) {
        return names;
      }
      if (next.empty() || !tokens.insert(next).second) {
        return broken("truncates the listing without a new continuation token");
      }
      call.query["continuation-token"] = next;
    }
  }

  absl::Status Delete(std::string_view name) override {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer,
                           client_.Send({.http = {.method = "DELETE"}, .name = name}));
    return IsMissing(answer, name) ? absl::OkStatus() : client_.Expect(answer, "deleting", name);
  }

  absl::Status Upload(std::string_view name, const std::string& file) override {
    std::error_code error;
    const uintmax_t size = std::filesystem::file_size(file, error);
    if (!error && size > client_.options().part_size) {
      return UploadInParts(name, file, size);
    }
    const S3Call call{.http = {.method = "PUT", .upload_file = file, .timeout = kLongTimeout},
                      .name = name};
    return SendForOk(call, "writing").status();
  }

  absl::Status Download(std::string_view name, const std::string& file) override {
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer,
                           client_.Send({.http = {.download_file = file}, .name = name}));
    absl::Status status = client_.Expect(answer, "reading", name);
    return IsMissing(answer, name) ? absl::NotFoundError(status.message()) : status;
  }

 private:
  // A 404 without an error code may be a proxy's, so a listing has to confirm it.
  bool IsMissing(const HttpAnswer& answer, std::string_view name) {
    if (answer.status != 404 || !AwsErrorOf(answer).code.empty()) {
      return SaysNoSuchKey(answer);
    }
    const absl::StatusOr<std::vector<std::string>> listed = List(name);
    return listed.ok() && std::ranges::count(*listed, name) == 0;
  }

  // `size` is UINT64_MAX for the whole object.
  absl::StatusOr<std::optional<std::string>> Read(S3Call call, uint64_t offset, uint64_t size) {
    if (size != UINT64_MAX) {
      call.http.headers["range"] = StrCat("bytes=", offset, "-", offset + size - 1);
    }
    VARVE_ASSIGN_OR_RETURN(HttpAnswer answer, client_.Send(call));
    if (IsMissing(answer, call.name.value_or(""))) {
      return std::nullopt;
    }
    if (answer.status == 416) {
      return "";  // it ends before
    }
    VARVE_RETURN_IF_ERROR(client_.Expect(answer, "reading", call.name.value_or("")));
    if (answer.status == 200) {  // all of it, whatever was asked for
      answer.body.erase(0, offset);
      answer.body.resize(std::min<uint64_t>(size, answer.body.size()));
    }
    return std::move(answer.body);
  }

  // Nothing is at the name until all parts are there.
  absl::Status UploadInParts(std::string_view name, const std::string& file, uint64_t size) {
    const S3Call begin{.http = {.method = "POST", .body = "", .timeout = kLongTimeout},
                       .name = name,
                       .query = {{"uploads", ""}},
                       .result = "InitiateMultipartUploadResult"};
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer begun, SendForOk(begin, "writing"));
    pugi::xml_document document;
    const std::string upload = ResultOf(begun, &document).child_value("UploadId");
    if (upload.empty()) {
      return absl::UnavailableError(StrCat("writing ", url(), "/", name, ": no upload was begun"));
    }
    const absl::StatusOr<std::string> parts = SendParts(name, file, size, upload);
    absl::Status done = parts.ok() ? Complete(name, size, upload, *parts) : parts.status();
    if (!done.ok()) {  // else its parts would be kept, and paid for
      const S3Call abort{
          .http = {.method = "DELETE"}, .name = name, .query = {{"uploadId", upload}}};
      client_.Send(abort).status().IgnoreError();
    }
    return done;
  }

  // Returns the body that Complete sends.
  absl::StatusOr<std::string> SendParts(std::string_view name, const std::string& file,
                                        uint64_t size, const std::string& upload) {
    const uint64_t part_size = std::max(client_.options().part_size, size / kMostParts + 1);
    pugi::xml_document document;
    pugi::xml_node parts = document.append_child("CompleteMultipartUpload");
    for (uint64_t from = 0, number = 1; from < size; from += part_size, ++number) {
      const S3Call call{.http = {.method = "PUT",
                                 .upload_file = file,
                                 .upload_from = from,
                                 .upload_size = part_size,
                                 .timeout = kLongTimeout},
                        .name = name,
                        .query = {{"partNumber", StrCat(number)}, {"uploadId", upload}}};
      VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, SendForOk(call, "writing"));
      pugi::xml_node part = parts.append_child("Part");
      part.append_child("PartNumber").text().set(number);
      part.append_child("ETag").text().set(answer.etag.c_str());
    }
    std::ostringstream body;
    parts.print(body, "", pugi::format_raw);
    return body.str();
  }

  absl::Status Complete(std::string_view name, uint64_t size, const std::string& upload,
                        const std::string& parts) {
    const S3Call call{.http = {.method = "POST",
                               .headers = {{"content-type", "application/xml"}},
                               .body = parts,
                               .timeout = kLongTimeout},
                      .name = name,
                      .query = {{"uploadId", upload}},
                      .result = "CompleteMultipartUploadResult"};
    VARVE_ASSIGN_OR_RETURN(const HttpAnswer answer, client_.Send(call));
    if (answer.status == 404) {
      // The upload is over. If an object of its size is there, it was completed and that answer
      // lost.
      VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> end,
                             Read({.name = name}, size - 1, 2));
      if (end.has_value() && end->size() == 1) {
        return absl::OkStatus();
      }
    }
    return client_.Expect(answer, "writing", name);
  }

  absl::StatusOr<HttpAnswer> SendForOk(const S3Call& call, std::string_view doing) {
    VARVE_ASSIGN_OR_RETURN(HttpAnswer answer, client_.Send(call));
    VARVE_RETURN_IF_ERROR(client_.Expect(answer, doing, call.name.value_or("")));
    return answer;
  }

  S3Client client_;
};

}  // namespace

std::unique_ptr<ObjectStore> OpenS3Store(S3StoreOptions options) {
  return std::make_unique<S3Store>(std::move(options));
}

}  // namespace varve
