#include "sql/values/array_text.h"

#include <algorithm>
#include <limits>

#include "base/strings.h"
#include "base/text_scanner.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

class ArrayParser {
 public:
  explicit ArrayParser(std::string_view text) : text_(text) {}

  absl::Status Parse(ArrayValue* array) {
    SkipSpaces();
    std::vector<ArrayValue::Dimension> bounds;
    while (Peek() == '[') {
      ArrayValue::Dimension bound;
      if (!TakeBounds(&bound)) {
        return Malformed("\"[\" must introduce explicitly-specified array dimensions.");
      }
      bounds.push_back(bound);
      SkipSpaces();
    }
    if (!bounds.empty()) {
      if (!Take('=')) {
        return Malformed("Missing \"=\" after array dimensions.");
      }
      SkipSpaces();
    }
    if (Peek() != '{') {
      return Malformed(bounds.empty()
                           ? "Array value must start with \"{\" or dimension information."
                           : "Array contents must start with \"{\".");
    }
    if (absl::Status status = ParseLevel(0); !status.ok()) {
      return status;
    }
    SkipSpaces();
    if (at_ < text_.size()) {
      return Malformed("Junk after closing right brace.");
    }
    if (elements_.empty()) {
      sizes_.clear();
    }
    if (!bounds.empty()) {
      if (bounds.size() != sizes_.size()) {
        return Malformed("Specified array dimensions do not match array contents.");
      }
      for (size_t i = 0; i < bounds.size(); ++i) {
        if (bounds[i].size != sizes_[i]) {
          return Malformed("Specified array dimensions do not match array contents.");
        }
      }
    } else {
      for (const int32_t size : sizes_) {
        bounds.push_back({.size = size});
      }
    }
    array->dimensions = std::move(bounds);
    array->elements = std::move(elements_);
    return absl::OkStatus();
  }

 private:
  char Peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool Take(char c) {
    if (at_ == text_.size() || text_[at_] != c) {
      return false;
    }
    ++at_;
    return true;
  }
  void SkipSpaces() {
    while (at_ < text_.size() && IsSpace(text_[at_])) {
      ++at_;
    }
  }

  absl::Status Malformed(std::string_view detail) const {
    return SqlError{.state = std::string(sqlstate::kInvalidTextRepresentation),
                    .message = StrCat("malformed array literal: \"", text_, "\""),
                    .detail = std::string(detail)}
        .ToStatus();
  }

  // [2:5] or [3].
  bool TakeBounds(ArrayValue::Dimension* bound) {
    ++at_;
    const size_t close = text_.find(']', at_);
    if (close == std::string_view::npos) {
      return false;
    }
    const std::string_view inside = text_.substr(at_, close - at_);
    at_ = close + 1;
    const size_t colon = inside.find(':');
    const auto upper =
        ParseNumber<int32_t>(colon == std::string_view::npos ? inside : inside.substr(colon + 1));
    const auto lower = colon == std::string_view::npos
                           ? std::optional<int32_t>(1)
                           : ParseNumber<int32_t>(inside.substr(0, colon));
    if (!upper.has_value() || !lower.has_value() || *upper < *lower ||
        int64_t{*upper} - *lower >= std::numeric_limits<int32_t>::max()) {
      return false;
    }
    *bound = {.size = *upper - *lower + 1, .lower_bound = *lower};
    return true;
  }

  // One pair of braces. All of a level must have as many parts as the first.
  absl::Status ParseLevel(size_t level) {
    if (level >= kMaxDimensions) {
      return MakeError(sqlstate::kProgramLimitExceeded,
                       StrCat("number of array dimensions (", level + 1,
                              ") exceeds the maximum allowed (", kMaxDimensions, ")"));
    }
    ++at_;  // the brace
    const bool is_first = level == sizes_.size();
    if (is_first) {
      sizes_.push_back(0);
    }
    int32_t parts = 0;
    SkipSpaces();
    if (Take('}')) {
      if (level > 0 || !is_first) {
        return Malformed("Unexpected \"}\" character.");
      }
      return absl::OkStatus();
    }
    for (;;) {
      SkipSpaces();
      const bool is_array = Peek() == '{';
      // Elements stand on one level only.
      if (is_array ? deepest_ == level + 1 : deepest_ != 0 && deepest_ != level + 1) {
        return Malformed(is_array ? "Unexpected \"{\" character." : "Unexpected array element.");
      }
      if (!is_array) {
        deepest_ = level + 1;
      }
      if (absl::Status status = is_array ? ParseLevel(level + 1) : ParseElement(); !status.ok()) {
        return status;
      }
      ++parts;
      SkipSpaces();
      if (Take(',')) {
        continue;
      }
      if (!Take('}')) {
        return Malformed(at_ == text_.size() ? "Unexpected end of input."
                                             : "Unexpected array element.");
      }
      break;
    }
    if (is_first) {
      sizes_[level] = parts;
    } else if (sizes_[level] != parts) {
      return Malformed("Multidimensional arrays must have sub-arrays with matching dimensions.");
    }
    return absl::OkStatus();
  }

  absl::Status ParseElement() {
    std::string element;
    if (Take('"')) {
      while (!Take('"')) {
        Take('\\');
        if (at_ == text_.size()) {
          return Malformed("Unexpected end of input.");
        }
        element.push_back(text_[at_++]);
      }
      elements_.emplace_back(std::move(element));
      return absl::OkStatus();
    }
    size_t kept = 0;  // without blanks at the end, unless they are escaped
    bool has_escape = false;
    while (at_ < text_.size() && text_[at_] != ',' && text_[at_] != '}') {
      if (text_[at_] == '{') {
        return Malformed("Unexpected \"{\" character.");
      }
      if (text_[at_] == '"') {
        return Malformed("Unexpected array element.");
      }
      const bool is_escaped = Take('\\');
      has_escape |= is_escaped;
      if (at_ == text_.size()) {
        return Malformed("Unexpected end of input.");
      }
      element.push_back(text_[at_]);
      if (is_escaped || !IsSpace(text_[at_])) {
        kept = element.size();
      }
      ++at_;
    }
    element.resize(kept);
    if (element.empty()) {
      return Malformed(at_ == text_.size()
                           ? "Unexpected end of input."
                           : StrCat("Unexpected \"", text_.substr(at_, 1), "\" character."));
    }
    if (!has_escape && EqualsIgnoreCase(element, "null")) {
      elements_.emplace_back(std::nullopt);
    } else {
      elements_.emplace_back(std::move(element));
    }
    return absl::OkStatus();
  }

  std::string_view text_;
  size_t at_ = 0;
  std::vector<int32_t> sizes_;
  size_t deepest_ = 0;  // the level elements stand on, from 1
  std::vector<std::optional<std::string>> elements_;
};

bool NeedsQuotes(std::string_view element) {
  return element.empty() || EqualsIgnoreCase(element, "null") ||
         std::any_of(element.begin(), element.end(), [](char c) {
           return c == '"' || c == '\\' || c == '{' || c == '}' || c == ',' || IsSpace(c);
         });
}

void AppendElement(const std::optional<std::string>& element, std::string* out) {
  if (!element.has_value()) {
    out->append("NULL");
    return;
  }
  if (!NeedsQuotes(*element)) {
    out->append(*element);
    return;
  }
  out->push_back('"');
  for (const char c : *element) {
    if (c == '"' || c == '\\') {
      out->push_back('\\');
    }
    out->push_back(c);
  }
  out->push_back('"');
}

void AppendLevel(const ArrayValue& array, size_t level, size_t* next, std::string* out) {
  out->push_back('{');
  for (int32_t i = 0; i < array.dimensions[level].size; ++i) {
    if (i > 0) {
      out->push_back(',');
    }
    if (level + 1 < array.dimensions.size()) {
      AppendLevel(array, level + 1, next, out);
    } else {
      AppendElement(array.elements[(*next)++], out);
    }
  }
  out->push_back('}');
}

}  // namespace

absl::Status ParseArray(std::string_view text, ArrayValue* array) {
  return ArrayParser(text).Parse(array);
}

void AppendArray(const ArrayValue& array, std::string* out) {
  if (array.dimensions.empty()) {
    out->append("{}");
    return;
  }
  if (std::any_of(array.dimensions.begin(), array.dimensions.end(),
                  [](const ArrayValue::Dimension& d) { return d.lower_bound != 1; })) {
    for (const ArrayValue::Dimension& dimension : array.dimensions) {
      StrAppend(out, "[", dimension.lower_bound, ":",
                int64_t{dimension.lower_bound} + dimension.size - 1, "]");
    }
    out->push_back('=');
  }
  size_t next = 0;
  AppendLevel(array, 0, &next, out);
}

}  // namespace varve::sql
