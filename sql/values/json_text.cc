#include "sql/values/json_text.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/values/character_value.h"
#include "sql/values/numeric_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// What belongs to a word: no number may go on with it.
bool IsWord(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' ||
         static_cast<unsigned char>(c) >= 0x80;
}

absl::Status MalformedJson(std::string detail) {
  return SqlError{.state = std::string(sqlstate::kInvalidTextRepresentation),
                  .message = "invalid input syntax for type json",
                  .detail = std::move(detail)}
      .ToStatus();
}

struct ByLengthAndBytes {
  bool operator()(const std::string& a, const std::string& b) const {
    return a.size() != b.size() ? a.size() < b.size() : a < b;
  }
};

enum class Token : uint8_t { kEnd, kPunctuation, kString, kNumber, kWord };

class JsonParser {
 public:
  JsonParser(std::string_view text, bool is_jsonb) : text_(text), is_jsonb_(is_jsonb) {}

  // `out` gets the canonical text of a jsonb.
  absl::Status Parse(std::string* out) {
    VARVE_RETURN_IF_ERROR(Next());
    VARVE_RETURN_IF_ERROR(ParseValue(0, out));
    return token_ == Token::kEnd ? absl::OkStatus() : Unexpected("end of input");
  }

  absl::StatusOr<JsonParts> Split() {
    JsonParts parts;
    VARVE_RETURN_IF_ERROR(Next());
    parts.type = Is('{')                    ? "object"
                 : Is('[')                  ? "array"
                 : token_ == Token::kString ? "string"
                 : token_ == Token::kNumber ? "number"
                 : TokenText() == "null"    ? "null"
                                            : "boolean";
    parts.string = string_;
    outer_members_ = &parts.members;
    std::string ignored;
    VARVE_RETURN_IF_ERROR(ParseValue(0, &ignored));
    return parts;
  }

 private:
  // Of an array or object at this depth.
  absl::Status ParseMember(int depth, const std::string& key, std::string* out) {
    const size_t begin = begin_;
    VARVE_RETURN_IF_ERROR(ParseValue(depth + 1, out));
    if (depth == 0 && outer_members_ != nullptr) {
      outer_members_->push_back({.key = key, .value = text_.substr(begin, previous_end_ - begin)});
    }
    return absl::OkStatus();
  }

  char Peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool Is(char punctuation) const {
    return token_ == Token::kPunctuation && text_[begin_] == punctuation;
  }
  std::string_view TokenText() const { return text_.substr(begin_, at_ - begin_); }

  absl::Status Unexpected(std::string_view expected) const {
    return token_ == Token::kEnd
               ? MalformedJson("The input string ended unexpectedly.")
               : MalformedJson(StrCat("Expected ", expected, ", but found \"", TokenText(), "\"."));
  }
  absl::Status InvalidToken() const {
    return MalformedJson(StrCat("Token \"", TokenText(), "\" is invalid."));
  }

  absl::Status Next() {
    previous_end_ = at_;
    while (Peek() == ' ' || Peek() == '\t' || Peek() == '\n' || Peek() == '\r') {
      ++at_;
    }
    begin_ = at_;
    if (at_ == text_.size()) {
      token_ = Token::kEnd;
      return absl::OkStatus();
    }
    const char c = Peek();
    if (std::string_view("{}[],:").find(c) != std::string_view::npos) {
      ++at_;
      token_ = Token::kPunctuation;
      return absl::OkStatus();
    }
    if (c == '"') {
      token_ = Token::kString;
      return TakeString();
    }
    if (c == '-' || IsDigit(c)) {
      token_ = Token::kNumber;
      return TakeNumber();
    }
    while (IsWord(Peek())) {
      ++at_;
    }
    at_ += at_ == begin_ ? 1 : 0;
    token_ = Token::kWord;
    const std::string_view word = TokenText();
    return word == "true" || word == "false" || word == "null" ? absl::OkStatus() : InvalidToken();
  }

  absl::Status TakeNumber() {
    const auto take_digits = [&] {
      const size_t first = at_;
      while (IsDigit(Peek())) {
        ++at_;
      }
      return at_ > first;
    };
    at_ += Peek() == '-' ? 1 : 0;
    bool is_valid = true;
    if (Peek() == '0') {
      ++at_;
    } else {
      is_valid = take_digits();
    }
    if (Peek() == '.') {
      ++at_;
      is_valid &= take_digits();
    }
    if (Peek() == 'e' || Peek() == 'E') {
      ++at_;
      at_ += Peek() == '+' || Peek() == '-' ? 1 : 0;
      is_valid &= take_digits();
    }
    while (IsWord(Peek())) {
      ++at_;
      is_valid = false;
    }
    return is_valid ? absl::OkStatus() : InvalidToken();
  }

  // Sets string_ to what the string stands for.
  absl::Status TakeString() {
    string_.clear();
    uint32_t high_surrogate = 0;
    for (++at_; Peek() != '"'; ++at_) {
      if (at_ >= text_.size()) {
        return InvalidToken();
      }
      const char c = text_[at_];
      if (static_cast<unsigned char>(c) < 0x20) {
        return MalformedJson(
            StrCat("Character with value 0x", BytesToHexString({&c, 1}), " must be escaped."));
      }
      if (c == '\\' && at_ + 1 < text_.size() && text_[at_ + 1] == 'u') {
        VARVE_RETURN_IF_ERROR(TakeUnicode(&high_surrogate));
        continue;
      }
      if (high_surrogate != 0) {
        return LoneSurrogate();
      }
      if (c != '\\') {
        string_.push_back(c);
        continue;
      }
      ++at_;
      constexpr std::string_view kLetters = "bfnrt\"\\/";
      constexpr std::string_view kMeanings = "\b\f\n\r\t\"\\/";
      const size_t place = kLetters.find(Peek());
      if (at_ >= text_.size()) {
        return InvalidToken();
      }
      if (place == std::string_view::npos) {
        return MalformedJson(
            StrCat("Escape sequence \"\\", text_.substr(at_, 1), "\" is invalid."));
      }
      string_.push_back(kMeanings[place]);
    }
    ++at_;
    return high_surrogate != 0 ? LoneSurrogate() : absl::OkStatus();
  }

  static absl::Status LoneSurrogate() {
    return MalformedJson("Unicode low surrogate must follow a high surrogate.");
  }

  // \uXXXX, which only a jsonb has to understand. Leaves at_ on its last digit.
  absl::Status TakeUnicode(uint32_t* high_surrogate) {
    uint32_t character = 0;
    for (size_t i = 2; i < 6; ++i) {
      const auto digit = static_cast<unsigned char>(at_ + i < text_.size() ? text_[at_ + i] : '\0');
      if (!absl::ascii_isxdigit(digit)) {
        return MalformedJson("\"\\u\" must be followed by four hexadecimal digits.");
      }
      character =
          character << 4 |
          static_cast<uint32_t>(digit <= '9' ? digit - '0' : absl::ascii_tolower(digit) - 'a' + 10);
    }
    at_ += 5;
    if (!is_jsonb_) {
      return absl::OkStatus();
    }
    if (character == 0) {
      return SqlError{.state = std::string(sqlstate::kUntranslatableCharacter),
                      .message = "unsupported Unicode escape sequence",
                      .detail = "\\u0000 cannot be converted to text."}
          .ToStatus();
    }
    const bool is_low = character >= 0xdc00 && character < 0xe000;
    if (is_low != (*high_surrogate != 0)) {
      return LoneSurrogate();
    }
    if (character >= 0xd800 && character < 0xdc00) {
      *high_surrogate = character;
      return absl::OkStatus();
    }
    if (is_low) {
      character = 0x10000 + ((*high_surrogate & 0x3ff) << 10 | (character & 0x3ff));
      *high_surrogate = 0;
    }
    AppendUtf8(character, &string_);
    return absl::OkStatus();
  }

  absl::Status ParseValue(int depth, std::string* out) {
    if (depth > kMaxJsonDepth) {
      return MakeError(sqlstate::kStatementTooComplex, "stack depth limit exceeded");
    }
    if (Is('{')) {
      return ParseObject(depth, out);
    }
    if (Is('[')) {
      return ParseArray(depth, out);
    }
    switch (token_) {
      case Token::kEnd:
      case Token::kPunctuation: return Unexpected("JSON value");
      case Token::kString:
        if (is_jsonb_) {
          AppendJsonString(string_, out);
        }
        break;
      case Token::kNumber:
        if (is_jsonb_) {
          std::string number;
          VARVE_RETURN_IF_ERROR(ParseNumeric({.oid = kNumericOid}, TokenText(), &number));
          out->append(number);
        }
        break;
      case Token::kWord: out->append(TokenText()); break;
    }
    return Next();
  }

  absl::Status ParseArray(int depth, std::string* out) {
    out->push_back('[');
    VARVE_RETURN_IF_ERROR(Next());
    if (!Is(']')) {
      for (;;) {
        VARVE_RETURN_IF_ERROR(ParseMember(depth, "", out));
        if (!Is(',')) {
          break;
        }
        out->append(", ");
        VARVE_RETURN_IF_ERROR(Next());
      }
      if (!Is(']')) {
        return Unexpected("\",\" or \"]\"");
      }
    }
    out->push_back(']');
    return Next();
  }

  absl::Status ParseObject(int depth, std::string* out) {
    std::map<std::string, std::string, ByLengthAndBytes> members;
    VARVE_RETURN_IF_ERROR(Next());
    if (!Is('}')) {
      std::string_view expected = "string or \"}\"";
      for (;;) {
        if (token_ != Token::kString) {
          return Unexpected(expected);
        }
        std::string key = string_;
        VARVE_RETURN_IF_ERROR(Next());
        if (!Is(':')) {
          return Unexpected("\":\"");
        }
        VARVE_RETURN_IF_ERROR(Next());
        std::string value;
        VARVE_RETURN_IF_ERROR(ParseMember(depth, key, &value));
        if (is_jsonb_) {
          members[std::move(key)] = std::move(value);
        }
        if (!Is(',')) {
          break;
        }
        expected = "string";
        VARVE_RETURN_IF_ERROR(Next());
      }
      if (!Is('}')) {
        return Unexpected("\",\" or \"}\"");
      }
    }
    out->push_back('{');
    bool is_first = true;
    for (const auto& [key, value] : members) {
      out->append(std::exchange(is_first, false) ? "" : ", ");
      AppendJsonString(key, out);
      StrAppend(out, ": ", value);
    }
    out->push_back('}');
    return Next();
  }

  std::string_view text_;
  bool is_jsonb_;
  size_t begin_ = 0;  // of the token
  size_t at_ = 0;     // behind it
  size_t previous_end_ = 0;
  std::vector<JsonParts::Member>* outer_members_ = nullptr;
  Token token_ = Token::kEnd;
  std::string string_;  // what a string token stands for
};

}  // namespace

absl::Status CheckJson(std::string_view text) {
  std::string ignored;
  return JsonParser(text, /*is_jsonb=*/false).Parse(&ignored);
}

absl::Status ParseJsonb(std::string_view text, std::string* canonical) {
  std::string result;
  VARVE_RETURN_IF_ERROR(JsonParser(text, /*is_jsonb=*/true).Parse(&result));
  *canonical = std::move(result);
  return absl::OkStatus();
}

absl::StatusOr<JsonParts> SplitJson(std::string_view text) {
  return JsonParser(text, /*is_jsonb=*/true).Split();
}

void AppendJsonString(std::string_view text, std::string* out) {
  constexpr std::string_view kEscaped = "\b\f\n\r\t\"\\";
  constexpr std::string_view kLetters = "bfnrt\"\\";
  out->push_back('"');
  for (const char c : text) {
    if (const size_t place = kEscaped.find(c); place != std::string_view::npos) {
      out->push_back('\\');
      out->push_back(kLetters[place]);
    } else if (static_cast<unsigned char>(c) < 0x20) {
      StrAppend(out, "\\u00", BytesToHexString({&c, 1}));
    } else {
      out->push_back(c);
    }
  }
  out->push_back('"');
}

}  // namespace varve::sql
