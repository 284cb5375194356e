#include "objects/aws_services.h"

#include <arpa/inet.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <functional>
#include <map>
#include <sstream>
#include <system_error>
#include <utility>

#include <nlohmann/json.hpp>
#include <pugixml.hpp>

#include "base/status.h"
#include "base/strings.h"
#include "objects/aws_answer.h"
#include "objects/aws_endpoint.h"
#include "objects/endpoint.h"
#include "objects/http_client.h"
#include "objects/retry.h"
#include "objects/service_clock.h"
#include "objects/shell_command.h"

namespace varve {
namespace {

// Short, because a commit may be waiting.
constexpr absl::Duration kStsTimeout = absl::Seconds(5);
constexpr absl::Duration kLinkLocalTimeout = absl::Seconds(2);
constexpr absl::Duration kCredentialProcessTimeout = absl::Minutes(1);
constexpr int kCredentialAttempts = 3;

// Returns the body of a success. Silence is not waited for twice: off EC2 it is the usual answer.
// `sign` returns the headers for a time, if the request is signed.
absl::StatusOr<std::string> AskForCredentials(
    std::string_view service, HttpCall call,
    const std::function<std::map<std::string, std::string>(absl::Time)>& sign = nullptr) {
  HttpClient http;
  ServiceClock clock;
  Backoff backoff(absl::Milliseconds(100));
  for (int attempt = 1;; ++attempt, backoff.Wait()) {
    const absl::Time now = clock.Now();
    if (sign != nullptr) {
      call.headers = sign(now);
    }
    absl::StatusOr<HttpAnswer> answer = http.Send(call);
    if (!answer.ok()) {
      return absl::UnavailableError(
          StrCat("no answer from ", service, " at ", call.url, ": ", MessageOf(answer.status())));
    }
    if (answer->status == 200) {
      return std::move(answer->body);
    }
    const bool is_transient =
        IsTransientAwsAnswer(*answer) || (sign != nullptr && clock.CorrectBy(*answer, now));
    if (!is_transient || attempt == kCredentialAttempts) {
      const std::string text =
          StrCat(service, " at ", call.url, " answers ", DescribeAwsAnswer(*answer));
      return is_transient ? absl::UnavailableError(text) : absl::FailedPreconditionError(text);
    }
  }
}

absl::StatusOr<std::string> ReadTokenFile(const std::string& path) {
  const std::ifstream file(path);
  if (!file.is_open()) {
    return absl::FailedPreconditionError(
        StrCat("reading the token file ", path, ": ", std::generic_category().message(errno)));
  }
  std::ostringstream text;
  text << file.rdbuf();
  return std::string(Trimmed(text.str()));
}

// An empty `expiration` means never.
absl::StatusOr<S3Credentials> CheckedCredentials(std::string_view source, S3Credentials credentials,
                                                 const std::string& expiration) {
  if (credentials.access_key.empty() || credentials.secret_key.empty()) {
    return absl::UnavailableError(
        StrCat("the answer of ", source, " has no AccessKeyId and SecretAccessKey"));
  }
  if (!expiration.empty() &&
      !absl::ParseTime(absl::RFC3339_full, expiration, &credentials.expires, nullptr)) {
    return absl::UnavailableError(StrCat("the answer of ", source, " has the Expiration '",
                                         expiration, "': expected one like 2026-01-31T12:00:00Z"));
  }
  return credentials;
}

nlohmann::json JsonOrDiscarded(const std::string& text) {
  return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
}

absl::StatusOr<S3Credentials> CredentialsInJson(std::string_view source, const nlohmann::json& json,
                                                const char* token_name) {
  const auto text = [&](const char* name) {
    const auto found = json.find(name);
    return found != json.end() && found->is_string() ? found->get<std::string>() : "";
  };
  return CheckedCredentials(source,
                            {.access_key = text("AccessKeyId"),
                             .secret_key = text("SecretAccessKey"),
                             .session_token = text(token_name)},
                            text("Expiration"));
}

// `caller` signs the request, unless it is null.
absl::StatusOr<S3Credentials> AskSts(const AwsConfig& config, const std::string& action,
                                     const AwsRole& role, std::map<std::string, std::string> form,
                                     const S3Credentials* caller) {
  form.insert({{"Action", action},
               {"Version", "2011-06-15"},
               {"RoleArn", role.arn},
               {"DurationSeconds", role.duration_seconds},
               {"RoleSessionName",
                role.session_name.empty() ? StrCat("varve-", ::getpid()) : role.session_name}});
  std::erase_if(form, [](const auto& field) { return field.second.empty(); });
  const std::string body = QueryText(form);
  const std::string region = config.Region();
  const std::string named = config.Endpoint("sts");
  VARVE_ASSIGN_OR_RETURN(
      const ServiceEndpoint endpoint,
      ServiceEndpoint::Parse(named.empty() ? AwsStsEndpoint(region, config.EndpointVariant("sts"))
                                           : named));
  const S3Request request{.method = "POST",
                          .path = StrCat(endpoint.path, "/"),
                          .headers = {{"content-type", "application/x-www-form-urlencoded"},
                                      {"host", endpoint.Authority()}}};
  const auto sign = [&](absl::Time now) {
    S3Request signed_request = request;
    if (caller != nullptr) {
      AuthorizeRequest(&signed_request, Sha256Hex(body), *caller, region, now, kStsSigning);
    }
    return signed_request.headers;
  };
  const std::string service = StrCat("STS (", action, " for ", role.arn, ")");
  const HttpCall call{.method = request.method,
                      .url = StrCat(endpoint.Origin(), UrlEncoded(request.path, true)),
                      .body = body,
                      .timeout = kStsTimeout,
                      .ca_bundle = config.Setting("AWS_CA_BUNDLE", "ca_bundle")};
  VARVE_ASSIGN_OR_RETURN(const std::string answer, AskForCredentials(service, call, sign));
  pugi::xml_document document;
  if (!document.load_buffer(answer.data(), answer.size())) {
    return absl::UnavailableError(StrCat("the answer of ", service, " is malformed XML"));
  }
  const pugi::xml_node found =
      document.document_element().child(StrCat(action, "Result").c_str()).child("Credentials");
  return CheckedCredentials(service,
                            {.access_key = found.child_value("AccessKeyId"),
                             .secret_key = found.child_value("SecretAccessKey"),
                             .session_token = found.child_value("SessionToken")},
                            found.child_value("Expiration"));
}

// Loopback, and the agents of ECS and EKS: only these get the token without TLS.
bool IsContainerHost(const std::string& host) {
  in_addr address{};
  return (::inet_pton(AF_INET, host.c_str(), &address) == 1 && host.starts_with("127.")) ||
         host == "localhost" || host == "[::1]" || host == "169.254.170.2" ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

}  // namespace

absl::StatusOr<S3Credentials> AssumeRole(const AwsConfig& config, const AwsRole& role,
                                         const S3Credentials& caller) {
  return AskSts(config, "AssumeRole", role, {{"ExternalId", role.external_id}}, &caller);
}

absl::StatusOr<S3Credentials> AssumeRoleWithWebIdentity(const AwsConfig& config,
                                                        const AwsRole& role,
                                                        const std::string& token_file) {
  VARVE_ASSIGN_OR_RETURN(const std::string token, ReadTokenFile(token_file));
  return AskSts(config, "AssumeRoleWithWebIdentity", role, {{"WebIdentityToken", token}}, nullptr);
}

bool HasContainerEndpoint() {
  return !EnvironmentVariable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").empty() ||
         !EnvironmentVariable("AWS_CONTAINER_CREDENTIALS_FULL_URI").empty();
}

absl::StatusOr<S3Credentials> CredentialsOfContainer() {
  constexpr std::string_view kService = "the container's credential endpoint";
  if (!HasContainerEndpoint()) {
    return absl::FailedPreconditionError(
        "neither AWS_CONTAINER_CREDENTIALS_RELATIVE_URI nor AWS_CONTAINER_CREDENTIALS_FULL_URI is "
        "set");
  }
  const std::string relative = EnvironmentVariable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  HttpCall call{.url = relative.empty() ? EnvironmentVariable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                        : StrCat("http://169.254.170.2", relative),
                .timeout = kLinkLocalTimeout};
  VARVE_ASSIGN_OR_RETURN(const ServiceEndpoint endpoint,
                         ServiceEndpoint::Parse(call.url.substr(0, call.url.find('?'))));
  call.bypasses_proxy = IsContainerHost(endpoint.host);
  if (endpoint.scheme != "https" && !call.bypasses_proxy) {
    return absl::FailedPreconditionError(
        StrCat(kService, " is ", call.url,
               ": expected https://, a loopback address, or the address of the ECS or EKS agent"));
  }
  std::string token = EnvironmentVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = EnvironmentVariable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
      !file.empty()) {
    VARVE_ASSIGN_OR_RETURN(token, ReadTokenFile(file));
  }
  if (token.find_first_of("\r\n") != std::string::npos) {
    return absl::FailedPreconditionError("the container's authorization token has a line break");
  }
  if (!token.empty()) {
    call.headers["authorization"] = token;
  }
  VARVE_ASSIGN_OR_RETURN(const std::string answer, AskForCredentials(kService, call));
  return CredentialsInJson(kService, JsonOrDiscarded(answer), "Token");
}

absl::StatusOr<S3Credentials> CredentialsOfInstance(const AwsConfig& config) {
  constexpr std::string_view kService = "the instance metadata service";
  if (EqualsIgnoreCase(EnvironmentVariable("AWS_EC2_METADATA_DISABLED"), "true")) {
    return absl::FailedPreconditionError("AWS_EC2_METADATA_DISABLED is true");
  }
  const std::string named =
      config.Setting("AWS_EC2_METADATA_SERVICE_ENDPOINT", "ec2_metadata_service_endpoint");
  const std::string endpoint =
      named.empty() ? "http://169.254.169.254" : named.substr(0, named.find_last_not_of('/') + 1);
  HttpCall call{.method = "PUT",
                .url = StrCat(endpoint, "/latest/api/token"),
                .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "300"}},
                .timeout = kLinkLocalTimeout,
                .bypasses_proxy = true};
  VARVE_ASSIGN_OR_RETURN(const std::string token, AskForCredentials(kService, call));
  call.method = "GET";
  call.headers = {{"X-aws-ec2-metadata-token", std::string(Trimmed(token))}};
  call.url = StrCat(endpoint, "/latest/meta-data/iam/security-credentials/");
  VARVE_ASSIGN_OR_RETURN(const std::string role, AskForCredentials(kService, call));
  StrAppend(&call.url, Trimmed(role));
  VARVE_ASSIGN_OR_RETURN(const std::string answer, AskForCredentials(kService, call));
  return CredentialsInJson(kService, JsonOrDiscarded(answer), "Token");
}

absl::StatusOr<S3Credentials> CredentialsOfProcess(const std::string& command) {
  constexpr std::string_view kSource = "the profile's credential_process";
  const absl::StatusOr<std::string> output =
      OutputOfShellCommand(command, kCredentialProcessTimeout);
  if (!output.ok()) {
    return absl::FailedPreconditionError(StrCat(kSource, " ", MessageOf(output.status())));
  }
  const nlohmann::json json = JsonOrDiscarded(*output);
  if (const auto version = json.find("Version"); version == json.end() || *version != 1) {
    return absl::FailedPreconditionError(
        StrCat(kSource, " did not print a JSON object with \"Version\": 1"));
  }
  return CredentialsInJson(kSource, json, "SessionToken");
}

}  // namespace varve
