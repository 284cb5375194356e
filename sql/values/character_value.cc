#include "sql/values/character_value.h"

#include <algorithm>
#include <optional>

#include "base/identifier.h"
#include "base/strings.h"
#include "base/text.h"
#include "base/utf8.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The bytes at the first place that is no UTF-8, as many as its first byte asks for: "0xe4 0x20".
std::string BadBytes(std::string_view text) {
  size_t at = 0;
  size_t length = 1;
  for (; at < text.size(); at += length) {
    const auto lead = static_cast<unsigned char>(text[at]);
    length = lead >= 0xf0 && lead < 0xf8   ? 4
             : lead >= 0xe0 && lead < 0xf0 ? 3
             : lead >= 0xc0 && lead < 0xe0 ? 2
                                           : 1;
    length = std::min(length, text.size() - at);
    if (lead == 0 || !IsValidUtf8(text.substr(at, length))) {
      break;
    }
  }
  std::string bytes;
  for (size_t i = 0; i < length; ++i) {
    StrAppend(&bytes, i == 0 ? "0x" : " 0x", BytesToHexString(text.substr(at + i, 1)));
  }
  return bytes;
}

}  // namespace

bool IsCharacterType(Oid type) {
  switch (type) {
    case kTextOid:
    case kVarcharOid:
    case kBpcharOid:
    case kNameOid:
    case kCharOid:
    case kUnknownOid:
    case kCstringOid: return true;
    default: return false;
  }
}

absl::Status CheckEncoding(std::string_view text) {
  if (IsValidUtf8(text) && text.find('\0') == std::string_view::npos) {
    return absl::OkStatus();
  }
  return MakeError(sqlstate::kCharacterNotInRepertoire,
                   StrCat("invalid byte sequence for encoding \"UTF8\": ", BadBytes(text)));
}

absl::Status FitCharacters(const PgType& type, TooLong too_long, std::string* scratch,
                           std::string_view* text) {
  if (type.oid == kNameOid) {
    *text = TruncateIdentifier(*text);
    return absl::OkStatus();
  }
  if (type.oid == kCharOid) {
    *text = text->substr(0, 1);
    return absl::OkStatus();
  }
  const std::optional<int32_t> most = MaxCharacters(type);
  // A text has no more characters than bytes.
  if (!most.has_value() ||
      (type.oid == kVarcharOid && text->size() <= static_cast<size_t>(*most))) {
    return absl::OkStatus();
  }
  const auto limit = static_cast<size_t>(*most);
  const size_t end = OffsetOfCharacter(*text, limit);
  if (end < text->size()) {
    if (too_long == TooLong::kError && text->find_first_not_of(' ', end) != std::string::npos) {
      return MakeError(sqlstate::kStringDataRightTruncation,
                       StrCat("value too long for type ", FormatType(type)));
    }
    *text = text->substr(0, end);
  } else if (type.oid == kBpcharOid) {
    std::string filled(*text);  // which may point into scratch
    filled.append(limit - CountCharacters(*text), ' ');
    *scratch = std::move(filled);
    *text = *scratch;
  }
  return absl::OkStatus();
}

void AppendUtf8(uint32_t character, std::string* out) {
  const auto put = [out](uint32_t byte) { out->push_back(static_cast<char>(byte)); };
  if (character < 0x80) {
    put(character);
  } else if (character < 0x800) {
    put(0xc0 | character >> 6);
    put(0x80 | (character & 0x3f));
  } else if (character < 0x10000) {
    put(0xe0 | character >> 12);
    put(0x80 | (character >> 6 & 0x3f));
    put(0x80 | (character & 0x3f));
  } else {
    put(0xf0 | character >> 18);
    put(0x80 | (character >> 12 & 0x3f));
    put(0x80 | (character >> 6 & 0x3f));
    put(0x80 | (character & 0x3f));
  }
}

}  // namespace varve::sql
