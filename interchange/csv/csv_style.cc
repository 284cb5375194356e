#include "interchange/csv/csv_style.h"

#include <algorithm>
#include <cassert>
#include <memory>

#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

bool FollowsSpace(const CsvField& field) {
  return field.skipped_spaces > 0;
}

// Quoted and empty fields say nothing about spaces. Writers leave out the space before a quote,
// which most readers would take for text, and editors remove it from the end of a line.
bool LacksSpace(const CsvField& field) {
  return !FollowsSpace(field) && !field.quoted && !field.text.empty();
}

bool HasSpacesThroughout(std::span<const CsvField> record) {
  assert(!record.empty());
  return std::ranges::any_of(record, FollowsSpace) &&
         std::ranges::none_of(record.subspan(1), LacksSpace);
}

// Whether all fields are quoted although one of them has no need to be.
bool HasQuotesThroughout(std::span<const CsvField> record) {
  const auto is_word = [](const CsvField& field) {
    return !field.text.empty() && std::ranges::all_of(field.text, [](char c) {
      return IsLetter(c) || IsDigit(c) || c == '_';
    });
  };
  return std::ranges::all_of(record, &CsvField::quoted) && std::ranges::any_of(record, is_word);
}

// What the rows of a file show. A line number is that of the first such row, or 0.
struct StyleEvidence {
  uint64_t line_with_space = 0;
  uint64_t line_without_space = 0;
  uint64_t line_with_extra_spaces = 0;
  bool has_null_after_space = false;  // unquoted, as is the next
  bool has_null = false;

  void Add(std::span<const CsvField> row, uint64_t line, std::string_view null_text) {
    const auto note = [line](bool applies, uint64_t* first) {
      if (applies && *first == 0) *first = line;
    };
    for (size_t i = 0; i < row.size(); ++i) {
      const CsvField& field = row[i];
      if (!field.quoted && field.text == null_text) {
        (FollowsSpace(field) ? has_null_after_space : has_null) = true;
      }
      note(FollowsSpace(field), &line_with_space);
      note(i > 0 && LacksSpace(field), &line_without_space);
      note(!field.quoted && (field.skipped_spaces > 1 || field.text.ends_with(' ')),
           &line_with_extra_spaces);
    }
  }
};

absl::Status CheckSpacesAreUnambiguous(const StyleEvidence& rows, std::string_view name) {
  if (rows.line_without_space != 0) {
    return absl::InvalidArgumentError(StrCat(
        name, " line ", rows.line_with_space, " has a space after a delimiter and line ",
        rows.line_without_space, " lacks one, so spaces may belong to the values; put a space ",
        "after every delimiter or after none, and quote values that begin with one"));
  }
  if (rows.line_with_extra_spaces != 0) {
    return absl::InvalidArgumentError(
        StrCat(name, " line ", rows.line_with_extra_spaces,
               ": a field has more spaces around it than the one after its delimiter, which may "
               "belong to the value; remove them, or quote the value"));
  }
  return absl::OkStatus();
}

}  // namespace

bool AreBlank(std::span<const CsvField> fields) {
  return std::ranges::all_of(fields, [](const CsvField& f) { return Trimmed(f.text).empty(); });
}

absl::StatusOr<CsvStyle> DetectCsvStyle(const std::string& path, const std::string& name,
                                        CsvOptions options, const CsvStyleOptions& style_options) {
  options.skips_spaces = true;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CsvReader> reader,
                         CsvReader::Open(path, name, options));
  if (!reader->Next().value_or(false)) return CsvStyle();
  CsvStyle style = {.has_spaces = HasSpacesThroughout(reader->fields()),
                    .quotes_null = HasQuotesThroughout(reader->fields())};
  StyleEvidence rows;
  for (bool is_first = true; reader->Next().value_or(false);) {
    const std::span<const CsvField> row = reader->fields();
    if (AreBlank(row)) continue;
    if (is_first) {
      is_first = false;
      style.has_spaces |= style_options.rows_suffice && HasSpacesThroughout(row);
      style.quotes_null |= HasQuotesThroughout(row);
      if (!style.has_spaces && !style.quotes_null) return style;
    }
    rows.Add(row, reader->line(), style_options.null_text);
  }
  if (rows.line_with_space == 0 && rows.line_without_space != 0) {
    style.has_spaces = false;  // Only the header has them.
  }
  if (style.has_spaces) VARVE_RETURN_IF_ERROR(CheckSpacesAreUnambiguous(rows, name));
  // A writer that leaves one NULL unquoted tells it from text by the quotes.
  style.quotes_null &= !rows.has_null && !(style.has_spaces && rows.has_null_after_space);
  return style;
}

}  // namespace varve
