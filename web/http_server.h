// A small HTTP server: it takes whole requests, and sends whole answers.
//
// Requests have at most 64 kB of body, answers are built in memory. At most eight are answered at a
// time; others wait. What a client may not do, the handler says.
//
// Thread-safety: any thread; the handler is called from several at once. Ownership: owns its
// threads; what the handler uses outlives the server.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

struct mg_context;

namespace varve {

struct HttpRequest {
  std::string method;  // "GET"
  std::string path;    // decoded, without the query: "/api/lake/tables"
  std::map<std::string, std::string, std::less<>> query;
  std::map<std::string, std::string, std::less<>> headers;  // names in lower case
  std::string body;
  bool is_from_this_machine = false;
  bool is_local = false;  // … and no proxy stands in between, which may speak for others
  std::string address;    // of the client
  // Whether the server is stopping, and waits for this answer.
  std::function<bool()> is_cancelled = [] { return false; };
  uint16_t port = 0;  // of the client
  bool is_encrypted = false;

  // Sets `address`, and what follows from it and the headers.
  void SetClient(std::string_view from);
  std::optional<std::string> Parameter(std::string_view name) const;  // of the query
  std::string_view Header(std::string_view name) const;               // empty: there is none
};

struct HttpResponse {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers;
};

class HttpServer {
 public:
  using Handler = std::function<HttpResponse(const HttpRequest&)>;
  // `listen`: "HOST:PORT"; port 0 takes any that is free. Serves when it returns. Errors:
  // InvalidArgument (the address), Unavailable (it is in use).
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(const std::string& listen,
                                                           Handler handler);
  // Waits for requests that are being answered.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  uint16_t port() const { return port_; }
  const std::string& address() const { return address_; }  // "127.0.0.1:9477"

 private:
  explicit HttpServer(Handler handler);

  std::atomic<bool> is_stopping_ = false;
  const Handler handler_;
  mg_context* context_ = nullptr;
  uint16_t port_ = 0;
  std::string address_;
};

}  // namespace varve
