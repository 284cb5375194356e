#include "web/http_server.h"

#include <civetweb.h>

#include <algorithm>
#include <array>
#include <exception>

#include "base/percent_encoding.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr long long kMaxBody = 64 << 10;
// The library gives each connection a thread. Only half of them may wait for a further request, so
// that idle browsers never keep a probe waiting.
constexpr int kThreads = 64;
constexpr int kMostKeptConnections = kThreads / 2;

HttpRequest RequestOf(const mg_request_info& info) {
  HttpRequest request = {.method = info.request_method,
                         .path = PercentDecode(info.local_uri == nullptr ? "/" : info.local_uri),
                         .query = ParseForm(info.query_string == nullptr ? "" : info.query_string),
                         .encoded_path = info.local_uri_raw == nullptr ? "/" : info.local_uri_raw};
  for (int i = 0; i < info.num_headers; ++i) {
    request.headers.insert_or_assign(AsciiStrToLower(info.http_headers[i].name),
                                     info.http_headers[i].value);
  }
  request.SetClient(info.remote_addr);
  request.port = static_cast<uint16_t>(info.remote_port);
  return request;
}

void Send(const HttpResponse& response, bool with_body, mg_connection* connection) {
  std::string head = StrCat(
      "HTTP/1.1 ", response.status, " ", mg_get_response_code_text(connection, response.status),
      "\r\nContent-Type: ", response.type, "\r\nContent-Length: ", response.body.size(), "\r\n");
  for (const auto& [name, value] : response.headers) {
    StrAppend(&head, name, ": ", value, "\r\n");
  }
  head.append("\r\n");
  if (with_body) {
    head.append(response.body);
  }
  mg_write(connection, head.data(), head.size());
}

// false: it is too long. A chunked one has no length to check beforehand.
bool ReadBody(mg_connection* connection, HttpRequest* request) {
  const long long length = mg_get_request_info(connection)->content_length;
  if (length > kMaxBody) return false;
  if (length <= 0 && request->Header("transfer-encoding").empty()) return true;
  std::array<char, 4096> piece{};
  while (std::ssize(request->body) <= kMaxBody) {
    const int read = mg_read(connection, piece.data(), piece.size());
    if (read <= 0) return true;
    request->body.append(piece.data(), static_cast<size_t>(read));
  }
  return false;
}

// Errors of requests that never reach the handler are answered by the library, without pages.
int LogNothing(const mg_connection* /*connection*/, const char* /*message*/) {
  return 1;
}

}  // namespace

// The library is C: nothing may be thrown through it.
HttpResponse HttpServer::AnswerOf(const HttpRequest& request) const {
  try {
    return handler_(request);
  } catch (const std::exception& error) {
    return options_.refuse(500, error.what());
  }
}

int HttpServer::AnswerRequest(mg_connection* connection, void* server) {
  const HttpServer& self = *static_cast<const HttpServer*>(server);
  HttpRequest request = RequestOf(*mg_get_request_info(connection));
  HttpResponse response;
  const bool is_whole = ReadBody(connection, &request);
  if (is_whole) {
    response = self.AnswerOf(request);
  } else {
    response = self.options_.refuse(413, "the request is too long");
  }
  // The rest of a long request is not read.
  if (!is_whole || self.connections_ > kMostKeptConnections) {
    mg_disable_keep_alive(connection);
    response.headers.insert(response.headers.end(), {"Connection", "close"});
  }
  Send(response, request.method != "HEAD", connection);
  return response.status;
}

HttpParameters ParseForm(std::string_view text) {
  HttpParameters parameters;
  while (!text.empty()) {
    const std::string_view pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(pair.size() + 1, text.size()));
    if (pair.empty()) continue;
    const size_t equals = std::min(pair.find('='), pair.size());
    parameters[PercentDecode(pair.substr(0, equals), /*is_form=*/true)] =
        PercentDecode(pair.substr(std::min(equals + 1, pair.size())), /*is_form=*/true);
  }
  return parameters;
}

void HttpRequest::SetClient(std::string_view from) {
  address = from;
  is_from_this_machine =
      from.starts_with("127.") || from == "::1" || from.starts_with("::ffff:127.");
  is_local = is_from_this_machine && !headers.contains("x-forwarded-for") &&
             !headers.contains("forwarded");
}

std::optional<std::string> HttpRequest::Parameter(std::string_view name) const {
  const auto found = query.find(name);
  return found == query.end() ? std::nullopt : std::optional(found->second);
}

std::string_view HttpRequest::Header(std::string_view name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string_view() : std::string_view(found->second);
}

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(const std::string& listen,
                                                              Handler handler,
                                                              HttpOptions options) {
  const size_t colon = listen.rfind(':');
  std::string host = listen.substr(0, colon == std::string::npos ? 0 : colon);
  const std::optional<uint16_t> port =
      colon == std::string::npos ? std::nullopt : ParseNumber<uint16_t>(listen.substr(colon + 1));
  if (!port.has_value() || host.empty()) {
    return absl::InvalidArgumentError(
        StrCat("'", listen, "' is no address to listen on; expected HOST:PORT"));
  }
  if (host == "localhost") {
    host = "127.0.0.1";  // the library takes addresses
  } else if (host == "*") {
    host = "0.0.0.0";
  }
  std::unique_ptr<HttpServer> server(new HttpServer(std::move(handler), std::move(options)));
  const std::string address = StrCat(host, ":", *port);
  const std::string threads = StrCat(kThreads);
  const char* settings[] = {"listening_ports",
                            address.c_str(),
                            "num_threads",
                            threads.c_str(),
                            "request_timeout_ms",
                            "10000",
                            "enable_keep_alive",
                            "yes",
                            "keep_alive_timeout_ms",
                            "5000",
                            "decode_url",
                            "no",
                            "tcp_nodelay",
                            "1",
                            nullptr};
  mg_callbacks callbacks{};
  callbacks.log_message = LogNothing;
  callbacks.init_connection = [](const mg_connection* connection, void** /*data*/) {
    ++static_cast<HttpServer*>(mg_get_user_data(mg_get_context(connection)))->connections_;
    return 0;
  };
  callbacks.connection_close = [](const mg_connection* connection) {
    --static_cast<HttpServer*>(mg_get_user_data(mg_get_context(connection)))->connections_;
  };
  // Before the first request, which the library would answer with 404.
  callbacks.init_context = [](const mg_context* context) {
    mg_set_request_handler(const_cast<mg_context*>(context), "/**", AnswerRequest,
                           mg_get_user_data(context));
  };
  server->context_ = mg_start(&callbacks, server.get(), settings);
  if (server->context_ == nullptr) {
    return absl::UnavailableError(StrCat("cannot listen on ", listen, " for HTTP; ",
                                         server->options_.flag, " chooses another address"));
  }
  mg_server_port ports{};
  mg_get_server_ports(server->context_, 1, &ports);
  server->port_ = static_cast<uint16_t>(ports.port);
  server->address_ = StrCat(host, ":", ports.port);
  return server;
}

HttpServer::HttpServer(Handler handler, HttpOptions options)
    : handler_([this, handler = std::move(handler)](HttpRequest request) {
        request.is_cancelled = [this] { return is_stopping_.load(); };
        return handler(request);
      }),
      options_(std::move(options)) {}

HttpServer::~HttpServer() {
  is_stopping_ = true;
  if (context_ != nullptr) {
    mg_stop(context_);
  }
}

}  // namespace varve
