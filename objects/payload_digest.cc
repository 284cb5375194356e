#include "objects/payload_digest.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/strings.h"

namespace varve {
namespace {

std::optional<std::string> DigestOfPayload(const HttpCall& call, const EVP_MD* algorithm) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        &EVP_MD_CTX_free);
  if (context == nullptr || EVP_DigestInit_ex(context.get(), algorithm, nullptr) != 1) {
    return std::nullopt;
  }
  EVP_DigestUpdate(context.get(), call.body.data(), call.body.size());
  if (!call.upload_file.empty()) {
    std::ifstream file(call.upload_file, std::ios::binary);
    file.seekg(static_cast<std::streamoff>(call.upload_from));
    std::vector<char> piece(size_t{256} << 10);
    for (uint64_t left = call.upload_size; left > 0 && file.good();) {
      file.read(piece.data(), static_cast<std::streamsize>(std::min<uint64_t>(left, piece.size())));
      EVP_DigestUpdate(context.get(), piece.data(), static_cast<size_t>(file.gcount()));
      left -= static_cast<uint64_t>(file.gcount());
    }
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_DigestFinal_ex(context.get(), digest.data(), &size);
  return std::string(reinterpret_cast<const char*>(digest.data()), size);
}

}  // namespace

std::optional<std::string> ContentMd5Of(const HttpCall& call) {
  const std::optional<std::string> digest = DigestOfPayload(call, EVP_md5());
  return digest.has_value() ? std::optional(absl::Base64Escape(*digest)) : std::nullopt;
}

std::string PayloadSha256Of(const HttpCall& call) {
  return BytesToHexString(DigestOfPayload(call, EVP_sha256()).value_or(""));
}

}  // namespace varve
