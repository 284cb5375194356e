#include "web/http_server.h"

#include <civetweb.h>

#include <algorithm>
#include <exception>

#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr long long kMaxBody = 64 << 10;

std::string Decoded(std::string_view text, bool is_form) {
  std::string decoded(text.size() + 1, '\0');
  const int length = mg_url_decode(text.data(), static_cast<int>(text.size()), decoded.data(),
                                   static_cast<int>(decoded.size()), is_form ? 1 : 0);
  decoded.resize(length < 0 ? 0 : static_cast<size_t>(length));
  return decoded;
}

HttpRequest RequestOf(const mg_request_info& info) {
  HttpRequest request = {.method = info.request_method,
                         .path = info.local_uri == nullptr ? "/" : info.local_uri};
  std::string_view query = info.query_string == nullptr ? "" : info.query_string;
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    if (pair.empty()) {
      continue;
    }
    const size_t equals = std::min(pair.find('='), pair.size());
    request.query.insert_or_assign(
        Decoded(pair.substr(0, equals), true),
        equals < pair.size() ? Decoded(pair.substr(equals + 1), true) : std::string());
  }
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

// The library is C: nothing may be thrown through it.
HttpResponse AnswerOf(const HttpServer::Handler& handler, const HttpRequest& request) {
  try {
    return handler(request);
  } catch (const std::exception& error) {
    return {.status = 500, .body = StrCat(error.what(), "\n")};
  }
}

int AnswerRequest(mg_connection* connection, void* handler) {
  const mg_request_info& info = *mg_get_request_info(connection);
  HttpRequest request = RequestOf(info);
  HttpResponse response;
  if (info.content_length > kMaxBody) {
    response = {.status = 413, .body = "the request is too long\n"};
    mg_disable_keep_alive(connection);  // the rest of it is not read
  } else {
    if (info.content_length > 0) {
      request.body.resize(static_cast<size_t>(info.content_length));
      size_t have = 0;
      while (have < request.body.size()) {
        const int read =
            mg_read(connection, request.body.data() + have, request.body.size() - have);
        if (read <= 0) {
          break;
        }
        have += static_cast<size_t>(read);
      }
      request.body.resize(have);
    }
    response = AnswerOf(*static_cast<const HttpServer::Handler*>(handler), request);
  }
  Send(response, request.method != "HEAD", connection);
  return response.status;
}

// Errors of requests that never reach the handler are answered by the library, without pages.
int LogNothing(const mg_connection* /*connection*/, const char* /*message*/) {
  return 1;
}

}  // namespace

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
                                                              Handler handler) {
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
  std::unique_ptr<HttpServer> server(new HttpServer(std::move(handler)));
  const std::string address = StrCat(host, ":", *port);
  const char* options[] = {"listening_ports",
                           address.c_str(),
                           "num_threads",
                           "8",
                           "request_timeout_ms",
                           "10000",
                           "enable_keep_alive",
                           "yes",
                           "keep_alive_timeout_ms",
                           "5000",
                           "tcp_nodelay",
                           "1",
                           nullptr};
  mg_callbacks callbacks{};
  callbacks.log_message = LogNothing;
  server->context_ = mg_start(&callbacks, /*user_data=*/nullptr, options);
  if (server->context_ == nullptr) {
    return absl::UnavailableError(
        StrCat("cannot listen on ", listen, " for HTTP", "; --http chooses another address"));
  }
  mg_set_request_handler(server->context_, "/**", AnswerRequest,
                         const_cast<Handler*>(&server->handler_));
  mg_server_port ports{};
  mg_get_server_ports(server->context_, 1, &ports);
  server->port_ = static_cast<uint16_t>(ports.port);
  server->address_ = StrCat(host, ":", ports.port);
  return server;
}

HttpServer::HttpServer(Handler handler)
    : handler_([this, handler = std::move(handler)](HttpRequest request) {
        request.is_cancelled = [this] { return is_stopping_.load(); };
        return handler(request);
      }) {}

HttpServer::~HttpServer() {
  is_stopping_ = true;
  if (context_ != nullptr) {
    mg_stop(context_);
  }
}

}  // namespace varve
