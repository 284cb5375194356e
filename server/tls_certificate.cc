#include "server/tls_certificate.h"

#include <algorithm>
#include <asio/ssl/context.hpp>
#include <ctime>
#include <system_error>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

absl::Status CheckValidity(const X509& certificate, const std::string& file) {
  const bool has_expired = X509_cmp_current_time(X509_get0_notAfter(&certificate)) < 0;
  if (!has_expired && X509_cmp_current_time(X509_get0_notBefore(&certificate)) < 0)
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      StrCat("the certificate in '", file, "' ", has_expired ? "has expired" : "is not yet valid"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<TlsCertificate>> TlsCertificate::Load(std::string chain_file,
                                                                     std::string key_file) {
  std::unique_ptr<TlsCertificate> certificate(
      new TlsCertificate(std::move(chain_file), std::move(key_file)));
  VARVE_RETURN_IF_ERROR(certificate->Reload());
  return certificate;
}

absl::Status TlsCertificate::Reload() {
  auto tls = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
  tls->set_options(asio::ssl::context::no_tlsv1 | asio::ssl::context::no_tlsv1_1);
  // OpenSSL asks at the terminal. At the start somebody may answer, but nobody after a signal.
  const auto needs_passphrase = std::make_shared<bool>(false);
  if (context() != nullptr) {
    tls->set_password_callback([needs_passphrase](size_t, asio::ssl::context::password_purpose) {
      *needs_passphrase = true;
      return std::string();
    });
  }
  std::error_code error;
  tls->use_certificate_chain_file(chain_file_, error);
  if (error) {
    return absl::InvalidArgumentError(
        StrCat("no certificate in '", chain_file_, "': ", error.message()));
  }
  tls->use_private_key_file(key_file_, asio::ssl::context::pem, error);
  if (error && *needs_passphrase) {
    return absl::InvalidArgumentError(StrCat("the key in '", key_file_, "' needs a passphrase"));
  }
  // OpenSSL accepts a key of another algorithm than the certificate's without a word.
  if (error || SSL_CTX_check_private_key(tls->native_handle()) != 1) {
    return absl::InvalidArgumentError(StrCat("no key of the certificate in '", key_file_,
                                             "': ", error ? error.message() : "it is another key"));
  }
  if (absl::Status valid =
          CheckValidity(*SSL_CTX_get0_certificate(tls->native_handle()), chain_file_);
      !valid.ok()) {
    if (context() != nullptr) return valid;
    LogWarning(MessageOf(valid));  // clients that do not verify it can still connect
  }
  const MutexLock lock(&mutex_);
  context_ = std::move(tls);
  return absl::OkStatus();
}

absl::Time TlsCertificate::expiry() const {
  const std::shared_ptr<asio::ssl::context> tls = context();
  const auto end_of = [](const X509* certificate) {
    std::tm end{};
    ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end);
    return absl::FromTM(end, absl::UTCTimeZone());
  };
  absl::Time first = end_of(SSL_CTX_get0_certificate(tls->native_handle()));
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(tls->native_handle(), &issuers);
  for (int i = 0; i < sk_X509_num(issuers); ++i)
    first = std::min(first, end_of(sk_X509_value(issuers, i)));
  return first;
}

std::shared_ptr<asio::ssl::context> TlsCertificate::context() const {
  const MutexLock lock(&mutex_);
  return context_;
}

}  // namespace varve
