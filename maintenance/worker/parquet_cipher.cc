#include "maintenance/worker/parquet_cipher.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <cassert>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <fstream>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/parquet_format.h"
#include "maintenance/worker/thrift_value.h"

namespace varve {
namespace {

constexpr std::string_view kEncryptedMagic = "PARE";
// A FileCryptoMetaData that names AES_GCM_V1, without parameters.
constexpr std::string_view kCryptoMetadata("\x1c\x1c\0\0\0", 5);
constexpr int kKeyBytes = 16;
constexpr int kNonceBytes = 12;
constexpr int kTagBytes = 16;

unsigned char* BytesOf(std::string* text) {
  return reinterpret_cast<unsigned char*>(text->data());
}

absl::StatusOr<std::string> SecureRandomBytes(int count) {
  std::string bytes(count, '\0');
  if (RAND_bytes(BytesOf(&bytes), count) == 1) return bytes;
  return absl::UnavailableError("the system gives no random bytes");
}

// Transforms `text` in place, and sets or checks `tag`.
bool RunCipher(std::string key, bool encrypts, std::string* nonce, std::string* text,
               std::string* tag) {
  assert(nonce->size() == kNonceBytes && tag->size() == kTagBytes && text->size() <= INT_MAX);
  const EVP_CIPHER* const cipher =
      EVP_get_cipherbyname(StrCat("aes-", key.size() * CHAR_BIT, "-gcm").c_str());
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owned(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const context = owned.get();
  const auto pass_tag = [&](int request) {
    return EVP_CIPHER_CTX_ctrl(context, request, kTagBytes, tag->data()) == 1;
  };
  int size = static_cast<int>(text->size());
  return cipher != nullptr && context != nullptr &&
         EVP_CipherInit_ex(context, cipher, nullptr, BytesOf(&key), BytesOf(nonce),
                           encrypts ? 1 : 0) == 1 &&
         EVP_CipherUpdate(context, BytesOf(text), &size, BytesOf(text), size) == 1 &&
         (encrypts || pass_tag(EVP_CTRL_GCM_SET_TAG)) &&
         EVP_CipherFinal_ex(context, BytesOf(text), &size) == 1 &&
         (!encrypts || pass_tag(EVP_CTRL_GCM_GET_TAG));
}

absl::StatusOr<std::string> DecryptModule(const std::string& key, std::string_view* bytes) {
  uint32_t size = 0;
  if (!GetLittleEndian(bytes, &size) || size < kNonceBytes + kTagBytes || size > bytes->size()) {
    return parquet::Corrupt("encryption");
  }
  std::string nonce(bytes->substr(0, kNonceBytes));
  std::string text(bytes->substr(kNonceBytes, size - kNonceBytes - kTagBytes));
  std::string tag(bytes->substr(size - kTagBytes, kTagBytes));
  bytes->remove_prefix(size);
  if (RunCipher(key, /*encrypts=*/false, &nonce, &text, &tag)) return text;
  return absl::FailedPreconditionError("its encryption key is wrong, or it is corrupt");
}

absl::StatusOr<std::string> DecryptFooterModule(const std::string& key, std::string_view footer) {
  if (!footer.starts_with(kCryptoMetadata)) {
    return absl::FailedPreconditionError("it is not encrypted as DuckDB does it");
  }
  footer.remove_prefix(kCryptoMetadata.size());
  return DecryptModule(key, &footer);
}

absl::StatusOr<std::string> DecodeKey(const std::string& base64) {
  std::string key;
  if (absl::Base64Unescape(base64, &key)) return key;
  return absl::FailedPreconditionError("its encryption key is not in Base64");
}

class ParquetTranscoder {
 public:
  ParquetTranscoder(const std::string& from, const std::string& to, std::string key, bool encrypts)
      : in_(from, std::ios::binary | std::ios::ate),
        in_bytes_(in_.tellg()),
        out_(to, std::ios::binary),
        key_(std::move(key)),
        encrypts_(encrypts) {}

  // Returns the sizes of the output.
  absl::StatusOr<EncryptedParquet> Run() && {
    VARVE_ASSIGN_OR_RETURN(const std::string plain_footer, ReadFooter());
    std::string_view unread = plain_footer;
    std::optional<ThriftValue> metadata = ThriftValue::ReadStruct(&unread);
    if (!metadata.has_value()) return parquet::Corrupt("footer");
    const std::string_view magic = encrypts_ ? kEncryptedMagic : parquet::kPlainMagic;
    Write(magic);
    for (ThriftValue& group : metadata->List(parquet::kRowGroups)) {
      const int64_t start = out_bytes_;
      for (ThriftValue& chunk : group.List(parquet::kChunks))
        VARVE_RETURN_IF_ERROR(CopyChunk(&chunk));
      group.ReplaceInteger(parquet::kGroupOffset, start);
      group.ReplaceInteger(parquet::kGroupBytes, out_bytes_ - start);
    }
    const int64_t footer_start = out_bytes_;
    if (encrypts_) Write(kCryptoMetadata);
    std::string footer;
    metadata->AppendTo(&footer);
    VARVE_RETURN_IF_ERROR(WriteModule(std::move(footer)));
    const int64_t footer_bytes = out_bytes_ - footer_start;
    WriteSize(footer_bytes);
    Write(magic);
    out_.close();
    if (out_.fail()) return absl::ErrnoToStatus(errno, "the worker cannot write a file");
    return EncryptedParquet{.bytes = out_bytes_, .footer_bytes = footer_bytes};
  }

 private:
  absl::StatusOr<std::string> ReadRange(int64_t offset, int64_t size) {
    if (offset < 0 || size < 0 || size > INT_MAX || offset > in_bytes_ - size) {
      return parquet::Corrupt("footer");
    }
    std::string bytes(size, '\0');
    if (in_.seekg(offset).read(bytes.data(), size)) return bytes;
    return absl::UnavailableError("the worker cannot read a file");
  }

  absl::StatusOr<std::string> ReadFooter() {
    const int64_t end = in_bytes_ - parquet::kTrailerBytes;
    VARVE_ASSIGN_OR_RETURN(const std::string trailer, ReadRange(end, parquet::kTrailerBytes));
    const int64_t size = LoadLittleEndian<uint32_t>(trailer.data());
    VARVE_ASSIGN_OR_RETURN(std::string footer, ReadRange(end - size, size));
    if (encrypts_) return footer;
    return DecryptFooterModule(key_, footer);
  }

  void Write(std::string_view bytes) {
    out_ << bytes;
    out_bytes_ += std::ssize(bytes);
  }

  void WriteSize(int64_t size) {
    std::string bytes;
    PutLittleEndian(&bytes, static_cast<uint32_t>(size));
    Write(bytes);
  }

  absl::Status WriteModule(std::string text) {
    std::string tag;
    if (encrypts_) {
      VARVE_ASSIGN_OR_RETURN(std::string nonce, SecureRandomBytes(kNonceBytes));
      tag.resize(kTagBytes);
      if (!RunCipher(key_, /*encrypts=*/true, &nonce, &text, &tag))
        return absl::InternalError("OpenSSL has no AES-GCM");
      WriteSize(kNonceBytes + std::ssize(text) + kTagBytes);
      Write(nonce);
    }
    Write(text);
    Write(tag);
    return absl::OkStatus();
  }

  // Returns the plain header and contents of the first page.
  absl::StatusOr<std::pair<std::string, std::string>> TakePage(std::string_view* pages) {
    if (!encrypts_) {
      VARVE_ASSIGN_OR_RETURN(std::string header, DecryptModule(key_, pages));
      VARVE_ASSIGN_OR_RETURN(std::string contents, DecryptModule(key_, pages));
      return std::pair(std::move(header), std::move(contents));
    }
    std::string_view rest = *pages;
    std::optional<ThriftValue> header = ThriftValue::ReadStruct(&rest);
    const int64_t size =
        header.has_value() ? header->Integer(parquet::kPageBytes).value_or(-1) : -1;
    if (size < 0 || size > std::ssize(rest)) return parquet::Corrupt("page header");
    const std::string_view all = std::exchange(*pages, rest.substr(size));
    return std::pair<std::string, std::string>(all.substr(0, all.size() - rest.size()),
                                               rest.substr(0, size));
  }

  absl::Status CopyChunk(ThriftValue* chunk) {
    for (int field = parquet::kFirstOfPageIndex; field <= parquet::kLastOfPageIndex; ++field)
      chunk->Erase(field);
    ThriftValue* const metadata = chunk->Struct(parquet::kChunkMetadata);
    if (metadata == nullptr) return parquet::Corrupt("footer");
    metadata->Erase(parquet::kBloomFilterOffset);
    metadata->Erase(parquet::kBloomFilterBytes);
    const int64_t data_offset = metadata->Integer(parquet::kDataPageOffset).value_or(-1);
    const int64_t offset = metadata->Integer(parquet::kDictionaryOffset).value_or(data_offset);
    VARVE_ASSIGN_OR_RETURN(const std::string bytes,
                           ReadRange(offset, metadata->Integer(parquet::kChunkBytes).value_or(-1)));
    const int64_t start = out_bytes_;
    for (std::string_view pages = bytes; !pages.empty();) {
      if (offset + (pages.data() - bytes.data()) == data_offset) {
        metadata->ReplaceInteger(parquet::kDataPageOffset, out_bytes_);
      }
      VARVE_ASSIGN_OR_RETURN(auto page, TakePage(&pages));
      VARVE_RETURN_IF_ERROR(WriteModule(std::move(page.first)));
      VARVE_RETURN_IF_ERROR(WriteModule(std::move(page.second)));
    }
    metadata->ReplaceInteger(parquet::kDictionaryOffset, start);
    metadata->ReplaceInteger(parquet::kChunkBytes, out_bytes_ - start);
    return absl::OkStatus();
  }

  std::ifstream in_;
  const int64_t in_bytes_;
  std::ofstream out_;
  int64_t out_bytes_ = 0;
  const std::string key_;
  const bool encrypts_;
};

}  // namespace

absl::StatusOr<EncryptedParquet> EncryptParquet(const std::string& from, const std::string& to) {
  assert(from != to);
  VARVE_ASSIGN_OR_RETURN(const std::string key, SecureRandomBytes(kKeyBytes));
  VARVE_ASSIGN_OR_RETURN(EncryptedParquet file,
                         ParquetTranscoder(from, to, key, /*encrypts=*/true).Run());
  file.key = absl::Base64Escape(key);
  return file;
}

absl::Status DecryptParquet(const std::string& file, const std::string& key) {
  if (key.empty()) return absl::OkStatus();
  std::string magic(kEncryptedMagic.size(), '\0');
  std::ifstream(file, std::ios::binary).read(magic.data(), std::ssize(magic));
  if (magic != kEncryptedMagic) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(std::string secret, DecodeKey(key));
  const std::string plain = file + ".plain";
  VARVE_RETURN_IF_ERROR(
      ParquetTranscoder(file, plain, std::move(secret), /*encrypts=*/false).Run().status());
  return std::rename(plain.c_str(), file.c_str()) == 0
             ? absl::OkStatus()
             : absl::ErrnoToStatus(errno, "the worker cannot replace a file");
}

absl::StatusOr<std::string> DecryptFooter(std::string_view footer, const std::string& key) {
  VARVE_ASSIGN_OR_RETURN(const std::string secret, DecodeKey(key));
  return DecryptFooterModule(secret, footer);
}

}  // namespace varve
