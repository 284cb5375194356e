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

struct mg_connection;
struct mg_context;

namespace varve {

using HttpParameters = std::map<std::string, std::string, std::less<>>;

// Of a query, or of a body of the type application/x-www-form-urlencoded.
HttpParameters ParseForm(std::string_view text);

struct HttpRequest {
  std::string method;  // "GET"
  std::string path;    // decoded, without the query: "/api/lake/tables"
  HttpParameters query;
  std::map<std::string, std::string, std::less<>> headers;  // names in lower case
  std::string body;
  bool is_from_this_machine = false;
  bool is_local = false;  // … and no proxy stands in between, which may speak for others
  std::string address;    // of the client
  // Whether the server is stopping, and waits for this answer.
  std::function<bool()> is_cancelled = [] { return false; };
  uint16_t port = 0;  // of the client
  bool is_encrypted = false;
  std::string encoded_path = {};  // as it was sent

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

struct HttpOptions {
  std::string flag = "--http";  // that chooses the address
  // The answer to a request that is too long, or whose handler has thrown.
  std::function<HttpResponse(int status, std::string_view why)> refuse = [](int status,
                                                                            std::string_view why) {
    return HttpResponse{.status = status, .body = std::string(why) + "\n"};
  };
};

class HttpServer {
 public:
  using Handler = std::function<HttpResponse(const HttpRequest&)>;
  // `listen`: "HOST:PORT"; port 0 takes any that is free. Serves when it returns. Errors:
  // InvalidArgument (the address), Unavailable (it is in use).
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(const std::string& listen,
                                                           Handler handler,
                                                           HttpOptions options = {});
  // Waits for requests that are being answered.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  uint16_t port() const { return port_; }
  const std::string& address() const { return address_; }  // "127.0.0.1:9477"

 private:
  HttpServer(Handler handler, HttpOptions options);
  static int AnswerRequest(mg_connection* connection, void* server);
  HttpResponse AnswerOf(const HttpRequest& request) const;

  std::atomic<bool> is_stopping_ = false;
  std::atomic<int> connections_ = 0;  // each occupies a thread, also while it is idle
  const Handler handler_;
  const HttpOptions options_;
  mg_context* context_ = nullptr;
  uint16_t port_ = 0;
  std::string address_;
};

}  // namespace varve
