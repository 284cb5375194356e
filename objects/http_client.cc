#include "objects/http_client.h"

#include <algorithm>
#include <atomic>
#include <cassert>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <system_error>

#include "absl/cleanup/cleanup.h"
#include "base/strings.h"
#include "objects/cancel_requests.h"
#include "objects/trusted_certificates.h"

namespace varve {
namespace {

std::atomic<bool> are_requests_cancelled = false;
thread_local const absl::FunctionRef<bool()>* is_thread_cancelled = nullptr;

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using OpenedFile = std::unique_ptr<std::FILE, CloseFile>;

struct FreeList {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};

struct Exchange {
  std::string_view to_send;
  size_t sent = 0;
  std::FILE* source = nullptr;
  uint64_t source_from = 0;
  uint64_t source_left = 0;
  std::FILE* target = nullptr;  // for successes
  CURL* curl = nullptr;
  std::string body;
};

size_t ReadBody(char* to, size_t size, size_t count, void* state) {
  auto* const exchange = static_cast<Exchange*>(state);
  if (exchange->source != nullptr) {
    const size_t n = std::fread(to, 1, std::min<uint64_t>(size * count, exchange->source_left),
                                exchange->source);
    exchange->source_left -= n;
    return n;
  }
  const size_t n = std::min(size * count, exchange->to_send.size() - exchange->sent);
  std::memcpy(to, exchange->to_send.data() + exchange->sent, n);
  exchange->sent += n;
  return n;
}

// A connection that had been kept turned out to be closed: the body is sent again.
int SeekBody(void* state, curl_off_t offset, int origin) {
  auto* const exchange = static_cast<Exchange*>(state);
  if (origin != SEEK_SET) {
    return CURL_SEEKFUNC_CANTSEEK;
  }
  if (exchange->source != nullptr) {
    const off_t at = static_cast<off_t>(exchange->source_from) + offset;
    exchange->source_left += static_cast<uint64_t>(::ftello(exchange->source) - at);
    return ::fseeko(exchange->source, at, SEEK_SET) == 0 ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
  }
  exchange->sent = static_cast<size_t>(offset);
  return CURL_SEEKFUNC_OK;
}

size_t TakeBody(char* from, size_t size, size_t count, void* state) {
  auto* const exchange = static_cast<Exchange*>(state);
  long status = 0;  // NOLINT(google-runtime-int)
  curl_easy_getinfo(exchange->curl, CURLINFO_RESPONSE_CODE, &status);
  if (exchange->target != nullptr && status >= 200 && status < 300) {
    return std::fwrite(from, 1, size * count, exchange->target);
  }
  exchange->body.append(from, size * count);
  return size * count;
}

int CheckCancellation(void* /*state*/, curl_off_t /*to_receive*/, curl_off_t /*received*/,
                      curl_off_t /*to_send*/, curl_off_t /*sent*/) {
  return are_requests_cancelled || (is_thread_cancelled != nullptr && (*is_thread_cancelled)()) ? 1
                                                                                                : 0;
}

}  // namespace

void CancelHttpRequests() {
  are_requests_cancelled = true;
}

void RunCancellably(absl::FunctionRef<bool()> is_cancelled, absl::FunctionRef<void()> work) {
  assert(is_thread_cancelled == nullptr);
  is_thread_cancelled = &is_cancelled;
  const absl::Cleanup reset = [] { is_thread_cancelled = nullptr; };
  work();
}

HttpClient::HttpClient() {
  static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
  static_cast<void>(ready);
}

HttpClient::~HttpClient() {
  for (CURL* const curl : idle_) {
    curl_easy_cleanup(curl);
  }
}

CURL* HttpClient::Take() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) {
    return curl_easy_init();
  }
  CURL* const curl = idle_.back();
  idle_.pop_back();
  return curl;
}

absl::StatusOr<HttpAnswer> HttpClient::Send(const HttpCall& call) {
  OpenedFile source;
  OpenedFile target;
  curl_off_t size = static_cast<curl_off_t>(call.body.size());
  if (!call.upload_file.empty()) {
    source.reset(std::fopen(call.upload_file.c_str(), "rbe"));
    if (source == nullptr || std::fseek(source.get(), 0, SEEK_END) != 0) {
      return absl::NotFoundError(
          StrCat("reading ", call.upload_file, ": ", std::generic_category().message(errno)));
    }
    const auto all = static_cast<uint64_t>(::ftello(source.get()));
    size =
        static_cast<curl_off_t>(std::min(call.upload_size, all - std::min(call.upload_from, all)));
    ::fseeko(source.get(), static_cast<off_t>(call.upload_from), SEEK_SET);
  }
  if (!call.download_file.empty()) {
    target.reset(std::fopen(call.download_file.c_str(), "wbe"));
    if (target == nullptr) {
      return absl::ResourceExhaustedError(
          StrCat("making ", call.download_file, ": ", std::generic_category().message(errno)));
    }
  }
  CURL* const curl = Take();
  if (curl == nullptr) {
    return absl::ResourceExhaustedError("no memory for a request");
  }
  Exchange exchange{.to_send = call.body,
                    .source = source.get(),
                    .source_from = call.upload_from,
                    .source_left = static_cast<uint64_t>(size),
                    .target = target.get(),
                    .curl = curl};
  curl_slist* lines = nullptr;
  for (const auto& [name, value] : call.headers) {
    lines = curl_slist_append(lines, StrCat(name, ": ", value).c_str());
  }
  lines = curl_slist_append(lines, "Expect:");  // no round trip for leave to send the body
  const std::unique_ptr<curl_slist, FreeList> headers(lines);
  curl_easy_reset(curl);
  curl_easy_setopt(curl, CURLOPT_URL, call.url.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS,
                   absl::ToInt64Milliseconds(std::min(call.timeout, absl::Seconds(5))));
  if (call.bypasses_proxy) {
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  }
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME,
                   static_cast<long>(absl::ToInt64Seconds(call.timeout)));  // NOLINT
  if (!call.ca_bundle.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, call.ca_bundle.c_str());
  } else if (const char* const bundle = RelocatedCaBundle(); bundle != nullptr) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, bundle);
  }
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &CheckCancellation);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &TakeBody);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &exchange);
  if (call.method == "PUT") {
    curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE, size);
    curl_easy_setopt(curl, CURLOPT_READFUNCTION, &ReadBody);
    curl_easy_setopt(curl, CURLOPT_READDATA, &exchange);
    curl_easy_setopt(curl, CURLOPT_SEEKFUNCTION, &SeekBody);
    curl_easy_setopt(curl, CURLOPT_SEEKDATA, &exchange);
  } else if (call.method == "POST") {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, size);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, call.body.data());
  } else if (call.method != "GET") {
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, call.method.c_str());
  }
  const CURLcode code = curl_easy_perform(curl);
  HttpAnswer answer;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &answer.status);
  answer.body = std::move(exchange.body);
  curl_header* etag = nullptr;
  if (curl_easy_header(curl, "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK) {
    answer.etag = etag->value;
  }
  for (curl_header* header = nullptr;
       (header = curl_easy_nextheader(curl, CURLH_HEADER, -1, header)) != nullptr;) {
    answer.headers[AsciiStrToLower(header->name)] = header->value;
  }
  {
    constexpr size_t kMostIdleConnections = 64;
    const std::lock_guard lock(mutex_);
    if (idle_.size() < kMostIdleConnections) {
      idle_.push_back(curl);
    } else {
      curl_easy_cleanup(curl);
    }
  }
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
    return absl::UnavailableError(StrCat("its certificate is for another name, or not trusted by ",
                                         call.ca_bundle.empty() ? "this system" : call.ca_bundle,
                                         " (AWS_CA_BUNDLE): ", curl_easy_strerror(code)));
  }
  if (code == CURLE_ABORTED_BY_CALLBACK) {
    return absl::CancelledError("the process is ending");
  }
  if (code != CURLE_OK) {
    return absl::UnavailableError(StrCat(curl_easy_strerror(code)));
  }
  if (target != nullptr && (std::fflush(target.get()) != 0 || std::ferror(target.get()) != 0)) {
    return absl::ResourceExhaustedError(
        StrCat("writing ", call.download_file, ": ", std::generic_category().message(errno)));
  }
  return answer;
}

}  // namespace varve
