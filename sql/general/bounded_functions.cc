#include "sql/general/bounded_functions.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "base/utf8.h"
#include "sql/general/duckdb_values.h"
#include "sql/limits/cancellation.h"
#include "sql/limits/limits.h"
#include "sql/values/json_text.h"

namespace varve::sql {
namespace {

using PredicateArguments = std::array<std::string_view, 3>;
using TextPredicate = absl::StatusOr<bool> (*)(const PredicateArguments&);

size_t AfterCharacter(std::string_view text, size_t at) {
  do {
    ++at;
  } while (at < text.size() && IsUtf8Continuation(text[at]));
  return at;
}

// After a mismatch only the last % has to take more text, so there is no recursion.
absl::StatusOr<bool> MatchesLike(const PredicateArguments& arguments) {
  constexpr size_t kStepsPerPoll = 1 << 16;
  const auto& [text, pattern, escape] = arguments;
  if (escape.size() > 1) return absl::InvalidArgumentError("invalid escape string");
  size_t in_text = 0;
  size_t in_pattern = 0;
  size_t retry_text = 0;
  size_t retry_pattern = 0;  // after the last %; 0: there was none
  for (size_t steps = 1; in_text < text.size(); ++steps) {
    if (steps % kStepsPerPoll == 0) VARVE_RETURN_IF_ERROR(CheckCancellation());
    const bool has_pattern = in_pattern < pattern.size();
    const bool is_escaped = has_pattern && escape.starts_with(pattern[in_pattern]);
    if (is_escaped && ++in_pattern == pattern.size()) {
      return absl::InvalidArgumentError("LIKE pattern must not end with escape character");
    }
    const char wanted = has_pattern ? pattern[in_pattern++] : '\0';
    if (wanted == '%' && !is_escaped) {
      if (in_pattern == pattern.size()) return true;
      retry_pattern = in_pattern;
      retry_text = in_text;
    } else if (wanted == '_' && !is_escaped) {
      in_text = AfterCharacter(text, in_text);
    } else if (has_pattern && wanted == text[in_text]) {
      ++in_text;
    } else if (retry_pattern > 0) {
      in_pattern = retry_pattern;
      in_text = retry_text = AfterCharacter(text, retry_text);
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of(escape == "%" ? "" : "%", in_pattern) == std::string_view::npos;
}

// True, or an error.
absl::StatusOr<bool> IsShallowJson(const PredicateArguments& arguments) {
  const std::string_view json = arguments[0];
  size_t depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (c == '"') {
      in_string = !in_string;
    } else if (in_string) {
      if (c == '\\') ++i;
    } else if (c == '[' || c == '{') {
      VARVE_RETURN_IF_ERROR(CheckLimit(++depth, kMaxJsonDepth, "levels of JSON"));
    } else if ((c == ']' || c == '}') && depth > 0) {
      --depth;
    }
  }
  return true;
}

template <TextPredicate kPredicate>
void EvaluatePredicate(duckdb_function_info info, duckdb_data_chunk input, duckdb_vector output) {
  const DuckDbLibrary& library = Library();
  const size_t rows = library.data_chunk_get_size(input);
  std::vector<ColumnVector> columns;
  const auto evaluate = [&]() -> absl::Status {
    for (size_t i = 0; i < library.data_chunk_get_column_count(input); ++i) {
      VARVE_RETURN_IF_ERROR(CopyFromDuckDb(library, library.data_chunk_get_vector(input, i), rows,
                                           {kTextOid},
                                           &columns.emplace_back(PhysicalType::kBytes)));
    }
    ColumnVector result(PhysicalOf(PgType{kBoolOid}));
    for (size_t row = 0; row < rows; ++row) {
      PredicateArguments arguments;
      size_t count = 0;
      for (const ColumnVector& column : columns) {
        if (const Datum value = column.at(row); !value.is_null())
          arguments[count++] = value.bytes();
      }
      if (count < columns.size()) {
        result.AppendNull();
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(const bool is_true, kPredicate(arguments));
      result.Append(Datum::Bool(is_true));
    }
    CopyToDuckDb(library, result, 0, rows, kBoolOid, LongTexts::kCopied, output);
    return absl::OkStatus();
  };
  if (const absl::Status status = evaluate(); !status.ok()) {
    library.scalar_function_set_error(info, std::string(MessageOf(status)).c_str());
  }
}

template <TextPredicate kPredicate>
bool RegisterPredicate(const DuckDbLibrary& library, duckdb_connection connection, const char* name,
                       size_t arguments) {
  duckdb_scalar_function function = library.create_scalar_function();
  duckdb_logical_type text = library.create_logical_type(DUCKDB_TYPE_VARCHAR);
  duckdb_logical_type boolean = library.create_logical_type(DUCKDB_TYPE_BOOLEAN);
  library.scalar_function_set_name(function, name);
  for (size_t i = 0; i < arguments; ++i) library.scalar_function_add_parameter(function, text);
  library.scalar_function_set_return_type(function, boolean);
  library.scalar_function_set_function(function, EvaluatePredicate<kPredicate>);
  const duckdb_state state = library.register_scalar_function(connection, function);
  library.destroy_logical_type(&boolean);
  library.destroy_logical_type(&text);
  library.destroy_scalar_function(&function);
  return state == DuckDBSuccess;
}

constexpr char kBoundedMacros[] = R"(
  CREATE MACRO like_escape(t, p, e) AS varve_like(t, p, e);
  CREATE MACRO ilike_escape(t, p, e) AS varve_like(lower(t), lower(p), e);
  CREATE MACRO not_like_escape(t, p, e) AS NOT like_escape(t, p, e);
  CREATE MACRO not_ilike_escape(t, p, e) AS NOT ilike_escape(t, p, e);
  CREATE MACRO "~~"(t, p) AS like_escape(t, p, '');
  CREATE MACRO "~~*"(t, p) AS ilike_escape(t, p, '');
  CREATE MACRO "!~~"(t, p) AS NOT like_escape(t, p, '');
  CREATE MACRO "!~~*"(t, p) AS NOT ilike_escape(t, p, '');

  CREATE MACRO varve_within(steps, x) AS CASE WHEN steps > 1e9
    THEN error('statement is too complex: comparing these texts takes too many steps') ELSE x END;
  CREATE MACRO "~~~"(t, p) AS system.main."~~~"(t,
    varve_within(pow(strlen(t) + 1, len(regexp_extract_all(p, '[*][^*]'))), p));

  -- As in PostgreSQL: characters of four bytes must fit in the largest value.
  CREATE MACRO varve_pad_length(n) AS
    CASE WHEN n >= 268435456 THEN error('requested length too large') ELSE greatest(n, 0) END;

  CREATE MACRO varve_year(y) AS
    CASE WHEN y = 0 THEN error('Date out of range: year 0') WHEN y < 0 THEN y + 1 ELSE y END;

  CREATE MACRO varve_json(j) AS CASE WHEN varve_is_shallow(CAST(j AS VARCHAR)) THEN j END;
  CREATE MACRO json_structure(j) AS system.main.json_structure(varve_json(j));
  CREATE MACRO json_contains(a, b) AS system.main.json_contains(varve_json(a), varve_json(b));
  CREATE MACRO varve_patch(a, b) AS system.main.json_merge_patch(varve_json(a), varve_json(b));
  CREATE MACRO json_merge_patch(a, b) AS varve_patch(a, b),
    (a, b, c) AS varve_patch(varve_patch(a, b), c),
    (a, b, c, d) AS varve_patch(varve_patch(varve_patch(a, b), c), d);
)";

}  // namespace

absl::Status RegisterBoundedFunctions(const DuckDbLibrary& library, duckdb_connection connection) {
  if (!RegisterPredicate<MatchesLike>(library, connection, "varve_like", 3) ||
      !RegisterPredicate<IsShallowJson>(library, connection, "varve_is_shallow", 1)) {
    return absl::InternalError("cannot register scalar functions with DuckDB");
  }
  std::string macros = kBoundedMacros;
  for (const char* name : {"levenshtein", "editdist3", "damerau_levenshtein"}) {
    StrAppend(&macros, "CREATE MACRO ", name, "(a, b) AS system.main.", name,
              "(a, varve_within(strlen(a) * strlen(b), b));");
  }
  for (const char* name :
       {"from_json", "from_json_strict", "json_transform", "json_transform_strict"}) {
    StrAppend(&macros, "CREATE MACRO ", name, "(j, structure) AS system.main.", name,
              "(j, varve_json(structure));");
  }
  duckdb_result result;
  absl::Status status;
  if (library.query(connection, macros.c_str(), &result) == DuckDBError) {
    status = absl::InternalError(
        StrCat("cannot define macros in DuckDB: ", library.result_error(&result)));
  }
  library.destroy_result(&result);
  return status;
}

bool IsSimpleLikePattern(std::string_view pattern) {
  constexpr size_t kLongestPattern = 256;
  if (pattern.ends_with('%')) pattern.remove_suffix(1);
  return pattern.size() <= kLongestPattern && std::count(pattern.begin(), pattern.end(), '%') <= 1;
}

}  // namespace varve::sql
