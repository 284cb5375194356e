#include "web/listeners.h"

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {

absl::StatusOr<Listeners> StartListeners(SiteAddresses* addresses,
                                         const TlsCertificate* certificate,
                                         const HttpServer::Handler& handler, HttpOptions options) {
  Listeners listeners;
  if (std::string& address = addresses->http.address; !address.empty()) {
    options.flag = addresses->http.name;
    VARVE_ASSIGN_OR_RETURN(listeners.http, HttpServer::Start(address, handler, options));
    address = listeners.http->address();
    LogInfo(StrCat(addresses->site, " is at http://", address));
  }
  if (std::string& address = addresses->https.address; !address.empty()) {
    options.flag = addresses->https.name;
    VARVE_ASSIGN_OR_RETURN(listeners.https,
                           HttpsServer::Start(address, certificate, handler, options));
    address = listeners.https->address();
    LogInfo(StrCat(addresses->site, " is at https://", address));
  }
  return listeners;
}

}  // namespace varve
