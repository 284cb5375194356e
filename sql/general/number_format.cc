#include "sql/general/number_format.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/pattern_text.h"
#include "sql/values/numeric_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Longer words stand before their beginnings.
constexpr auto kNumberWords =
    std::to_array<std::string_view>({"9",  "0",  ".", "D",  ",", "G", "FM", "MI",   "PL", "PR",
                                     "SG", "SP", "S", "TH", "L", "B", "C",  "EEEE", "RN", "V"});

struct NumberPattern {
  struct Item {
    std::string_view word;  // empty: a literal
    std::string text;       // as it is written
  };
  std::vector<Item> items;
  size_t whole_places = 0;
  size_t fraction_places = 0;
  std::optional<size_t> first_zero;  // from this place before the point on, zeros are written
  size_t kept_fraction = 0;          // places that FM does not trim
  bool sign_leads = false;           // S stands before a digit

  bool has(std::string_view word) const { return std::ranges::count(items, word, &Item::word) > 0; }
};

absl::StatusOr<NumberPattern> ParseNumberPattern(std::string_view text) {
  NumberPattern pattern;
  bool has_point = false;
  bool has_sign = false;
  while (!text.empty()) {
    const auto* const word = std::ranges::find_if(
        kNumberWords, [&](std::string_view known) { return StartsWithFormatWord(text, known); });
    NumberPattern::Item& item = pattern.items.emplace_back();
    if (word == kNumberWords.end()) {
      item.text = TakeFormatLiteral(&text);
      continue;
    }
    item = {.word = *word == "D"   ? "."
                    : *word == "G" ? ","
                                   : *word,
            .text = std::string(text.substr(0, word->size()))};
    text.remove_prefix(word->size());
    if (word >= std::ranges::find(kNumberWords, "EEEE") || (item.word == "." && has_point)) {
      return MakeError(sqlstate::kFeatureNotSupported,
                       StrCat("\"", item.text, "\" is not supported here in a number format"));
    }
    has_point |= item.word == ".";
    has_sign |= item.word == "S";
    if (item.word != "9" && item.word != "0") continue;
    if (item.word == "0" && has_point) pattern.kept_fraction = pattern.fraction_places + 1;
    if (item.word == "0" && !has_point && !pattern.first_zero)
      pattern.first_zero = pattern.whole_places;
    pattern.sign_leads |= has_sign && !has_point;
    ++(has_point ? pattern.fraction_places : pattern.whole_places);
  }
  return pattern;
}

class NumberWriter {
 public:
  NumberWriter(const Decimal& number, const NumberPattern* pattern)
      : pattern_(*pattern), fills_(!pattern->has("FM")) {
    std::string text = number.Rounded(static_cast<int32_t>(pattern_.fraction_places)).ToText();
    is_negative_ = text.starts_with('-');
    text.erase(0, is_negative_ ? 1 : 0);
    whole_ = text.substr(0, text.find('.'));
    fraction_ = text.substr(std::min(whole_.size() + 1, text.size()));
    if (whole_ == "0" && pattern_.whole_places == 0) whole_.clear();
    if (whole_.size() > pattern_.whole_places) {
      whole_.assign(pattern_.whole_places, '#');
      fraction_.assign(pattern_.fraction_places, '#');
    }
    if (!fills_)
      fraction_.resize(std::max(fraction_.find_last_not_of('0') + 1,
                                std::min(pattern_.kept_fraction, fraction_.size())));
    // 0.5 has no digit before the point, but a number that FM trims to nothing has.
    if (whole_ == "0" && pattern_.fraction_places > 0 && !fraction_.empty()) whole_.clear();
    const size_t padded =
        pattern_.whole_places - pattern_.first_zero.value_or(pattern_.whole_places);
    if (whole_.size() < padded) whole_.insert(0, padded - whole_.size(), '0');
  }

  std::string Write() {
    for (const NumberPattern::Item& item : pattern_.items) {
      const std::string_view word = item.word;
      if (word == "9" || word == "0") {
        WritePlace();
      } else if (word == "." && pattern_.fraction_places > 0) {
        WriteOfNumber('.');
      } else if (word == ",") {
        written_ > 0 ? out_.push_back(',') : Fill();
      } else if (word == "MI" || word == "PL" || word == "SG") {
        word == (is_negative_ ? "PL" : "MI") ? Fill() : out_.push_back(is_negative_ ? '-' : '+');
      } else if (word == "TH" && !is_negative_ && !pattern_.has(".") && !whole_.ends_with('#')) {
        out_ += OrdinalSuffix(whole_, item.text);
      } else if (word == "L" || word.empty()) {
        out_ += word.empty() ? item.text : " ";  // the locale C has no currency
      }
    }
    return std::move(out_);
  }

 private:
  void Fill() { out_.append(fills_ ? 1 : 0, ' '); }

  void WritePlace() {
    const size_t place = places_++;
    const size_t blanks = pattern_.whole_places - whole_.size();
    if (place < blanks) {
      Fill();
    } else if (place < pattern_.whole_places) {
      WriteOfNumber(whole_[place - blanks]);
    } else if (place - pattern_.whole_places < fraction_.size()) {
      WriteOfNumber(fraction_[place - pattern_.whole_places]);
    }
  }

  // S, PR and the sign of a pattern without one stand next to the number, wherever they are
  // written.
  void WriteOfNumber(char c) {
    if (written_++ == 0) {
      if (pattern_.has("S")) {
        if (pattern_.sign_leads) out_.push_back(is_negative_ ? '-' : '+');
      } else if (!pattern_.has("MI") && !pattern_.has("SG")) {
        is_negative_ ? out_.push_back(pattern_.has("PR") ? '<' : '-') : Fill();
      }
    }
    out_.push_back(c);
    if (written_ < whole_.size() + (pattern_.fraction_places > 0 ? 1 : 0) + fraction_.size())
      return;
    if (pattern_.has("S") && !pattern_.sign_leads) out_.push_back(is_negative_ ? '-' : '+');
    if (pattern_.has("PR")) is_negative_ ? out_.push_back('>') : Fill();
  }

  const NumberPattern& pattern_;
  const bool fills_;
  bool is_negative_ = false;
  std::string whole_;
  std::string fraction_;
  size_t places_ = 0;   // of the pattern, so far
  size_t written_ = 0;  // digits and the point
  std::string out_;
};

}  // namespace

absl::StatusOr<std::string> FormatNumber(const Decimal& number, std::string_view pattern) {
  VARVE_ASSIGN_OR_RETURN(const NumberPattern parsed, ParseNumberPattern(pattern));
  if (!number.is_finite() && parsed.fraction_places > 0 &&
      number.Absolute().ToText().size() <= parsed.whole_places) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     StrCat(number.ToText(), " cannot be formatted with a fraction"));
  }
  return NumberWriter(number, &parsed).Write();
}

absl::StatusOr<Decimal> ReadNumber(std::string_view text, std::string_view pattern) {
  VARVE_ASSIGN_OR_RETURN(const NumberPattern parsed, ParseNumberPattern(pattern));
  std::string number;
  std::ranges::copy_if(text, std::back_inserter(number),
                       [](char c) { return IsDigit(c) || c == '.'; });
  const size_t whole = std::min(number.find('.'), number.size());
  if (whole > parsed.whole_places ||
      number.size() > whole + (parsed.has(".") ? 1 : 0) + parsed.fraction_places) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     StrCat("\"", text, "\" has more digits than the format \"", pattern, "\""));
  }
  if (text.find_first_of(parsed.has("PR") ? "-<" : "-") != std::string_view::npos)
    number.insert(0, "-");
  std::string canonical;
  VARVE_RETURN_IF_ERROR(ParseNumeric({kNumericOid}, number, &canonical));
  return Decimal::Parse(canonical);
}

}  // namespace varve::sql
