// Checksums of what a request sends, be it a body or a part of a file.
//
// Thread-safety: free functions. A file that cannot be read is reported when it is sent.
#pragma once

#include <optional>
#include <string>

#include "objects/http_client.h"

namespace varve {

// The value of the header Content-MD5. nullopt: OpenSSL offers no MD5, as in FIPS mode.
std::optional<std::string> ContentMd5Of(const HttpCall& call);

// In hexadecimal digits.
std::string PayloadSha256Of(const HttpCall& call);

}  // namespace varve
