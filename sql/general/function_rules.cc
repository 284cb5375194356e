#include "sql/general/function_rules.h"

#include <algorithm>
#include <array>
#include <vector>

namespace varve::sql {
namespace {

constexpr std::string_view kInt4 = "gives an int4 in PostgreSQL, an int8 in DuckDB";
constexpr std::string_view kSame;
constexpr std::string_view kPartOfText =
    "substr($1, greatest($2, 1), CASE WHEN $3 < 0 THEN error('negative substring length not "
    "allowed') ELSE greatest($3 + least($2, 1) - 1, 0) END)";

constexpr auto kRules = std::to_array<FunctionRule>({
    // --- Texts
    {"lower", "t", kTextOid, "lower($1)", kSame},
    {"upper", "t", kTextOid, "replace(upper($1), 'ẞ', 'ß')", "the letter ß has no capital"},
    {"length", "t", kInt4Oid, "CAST(length($1) AS INTEGER)", kInt4},
    {"length", "y", kInt4Oid, "CAST(octet_length($1) AS INTEGER)", kInt4},
    {"char_length", "t", kInt4Oid, "CAST(length($1) AS INTEGER)", kInt4},
    {"character_length", "t", kInt4Oid, "CAST(length($1) AS INTEGER)", kInt4},
    {"octet_length", "c", kInt4Oid, "CAST(strlen($1) AS INTEGER)", "the padding counts"},
    {"octet_length", "t", kInt4Oid, "CAST(strlen($1) AS INTEGER)", "texts have their own function"},
    {"octet_length", "y", kInt4Oid, "CAST(octet_length($1) AS INTEGER)", kInt4},
    {"bit_length", "t", kInt4Oid, "CAST(strlen($1) * 8 AS INTEGER)", kInt4},
    {"btrim", "t", kTextOid, "trim($1, ' ')", "only blanks go, no other spaces"},
    {"btrim", "tt", kTextOid, "trim($1, $2)", "another name"},
    {"ltrim", "t", kTextOid, "ltrim($1, ' ')", "only blanks go, no other spaces"},
    {"ltrim", "tt", kTextOid, "ltrim($1, $2)", kSame},
    {"rtrim", "t", kTextOid, "rtrim($1, ' ')", "only blanks go, no other spaces"},
    {"rtrim", "tt", kTextOid, "rtrim($1, $2)", kSame},
    {"substr", "ti", kTextOid, "substr($1, greatest($2, 1))",
     "places below 1 are before the text, not counted from its end"},
    {"substr", "tii", kTextOid, kPartOfText,
     "places below 1 are before the text, not counted from its end"},
    {"substring", "ti", kTextOid, "substr($1, greatest($2, 1))",
     "places below 1 are before the text, not counted from its end"},
    {"substring", "tii", kTextOid, kPartOfText,
     "places below 1 are before the text, not counted from its end"},
    {"position", "tt", kInt4Oid, "CAST(instr($1, $2) AS INTEGER)", kInt4},
    {"strpos", "tt", kInt4Oid, "CAST(instr($1, $2) AS INTEGER)", kInt4},
    {"left", "ti", kTextOid, "left($1, $2)", kSame},
    {"right", "ti", kTextOid, "right($1, $2)", kSame},
    {"lpad", "ti", kTextOid, "lpad($1, varve_pad_length($2), ' ')", "the blank has to be said"},
    {"lpad", "tit", kTextOid, "lpad($1, varve_pad_length($2), $3)", "no length below 0"},
    {"rpad", "ti", kTextOid, "rpad($1, varve_pad_length($2), ' ')", "the blank has to be said"},
    {"rpad", "tit", kTextOid, "rpad($1, varve_pad_length($2), $3)", "no length below 0"},
    {"repeat", "ti", kTextOid, "repeat($1, greatest($2, 0))", "no number below 0"},
    {"replace", "ttt", kTextOid, "CASE WHEN $2 = '' THEN $1 ELSE replace($1, $2, $3) END",
     "nothing is not found anywhere"},
    {"reverse", "t", kTextOid, "reverse($1)", kSame},
    {"translate", "ttt", kTextOid, "translate($1, $2, $3)", kSame},
    {"md5", "t", kTextOid, "md5($1)", kSame},
    {"md5", "y", kTextOid, "md5($1)", kSame},
    {"sha256", "y", kByteaOid, "from_hex(sha256($1))", "gives bytes, not their digits"},
    {"ascii", "t", kInt4Oid, "CASE WHEN $1 = '' THEN 0 ELSE unicode($1) END",
     "the first character's number in Unicode"},
    {"starts_with", "tt", kBoolOid, "starts_with($1, $2)", kSame},
    {"concat", "w*", kTextOid, "concat($*)", kSame, nullptr, false},
    {"concat_ws", "tw*", kTextOid, "concat_ws($*)", kSame, nullptr, false},
    {"to_hex", "i", kTextOid, "lower(hex(CAST($1 AS BIGINT) & 4294967295))",
     "32 bits of a negative number"},
    {"to_hex", "l", kTextOid, "lower(hex($1))", "small letters"},
    // --- Numbers
    {"abs", "h", kInt2Oid, "abs($1)", kSame},
    {"abs", "i", kInt4Oid, "abs($1)", kSame},
    {"abs", "l", kInt8Oid, "abs($1)", kSame},
    {"abs", "r", kFloat4Oid, "abs($1)", kSame},
    {"abs", "f", kFloat8Oid, "abs($1)", kSame},
    {"ceil", "f", kFloat8Oid, "ceil($1)", kSame},
    {"ceiling", "f", kFloat8Oid, "ceil($1)", "another name"},
    {"floor", "f", kFloat8Oid, "floor($1)", kSame},
    {"round", "f", kFloat8Oid,
     "CASE WHEN abs($1 - trunc($1)) = 0.5 THEN round($1 / 2) * 2 ELSE round($1) END",
     "halves go to the even neighbour"},
    {"trunc", "f", kFloat8Oid, "trunc($1)", kSame},
    {"sign", "f", kFloat8Oid, "CAST(sign($1) AS DOUBLE)", "gives a float8"},
    {"sqrt", "f", kFloat8Oid, "sqrt($1)", kSame},
    {"cbrt", "f", kFloat8Oid, "cbrt($1)", kSame},
    {"ln", "f", kFloat8Oid, "ln($1)", kSame},
    {"log", "f", kFloat8Oid, "log10($1)", kSame},
    {"log10", "f", kFloat8Oid, "log10($1)", kSame},
    {"pi", "", kFloat8Oid, "pi()", kSame},
    {"sin", "f", kFloat8Oid, "sin($1)", kSame},
    {"cos", "f", kFloat8Oid, "cos($1)", kSame},
    {"tan", "f", kFloat8Oid, "tan($1)", kSame},
    {"asin", "f", kFloat8Oid, "asin($1)", kSame},
    {"acos", "f", kFloat8Oid, "acos($1)", kSame},
    {"atan", "f", kFloat8Oid, "atan($1)", kSame},
    {"atan2", "ff", kFloat8Oid, "atan2($1, $2)", kSame},
    {"degrees", "f", kFloat8Oid, "degrees($1)", kSame},
    {"radians", "f", kFloat8Oid, "radians($1)", kSame},
    {"random", "", kFloat8Oid, "random()", kSame},
    {"gcd", "ii", kInt4Oid, "CAST(gcd($1, $2) AS INTEGER)", kInt4},
    {"gcd", "ll", kInt8Oid, "CAST(gcd($1, $2) AS BIGINT)", kSame},
    {"lcm", "ii", kInt4Oid, "CAST(lcm($1, $2) AS INTEGER)", kInt4},
    {"lcm", "ll", kInt8Oid, "CAST(lcm($1, $2) AS BIGINT)", kSame},
    {"gen_random_uuid", "", kUuidOid, "gen_random_uuid()", kSame},
    // --- Times
    {"date_trunc", "tv", kIntervalOid, "date_trunc($1, $2)", kSame},
    {"to_timestamp", "f", kTimestampTzOid, "to_timestamp($1)", kSame},
    {"make_date", "iii", kDateOid, "make_date(varve_year($1), $2, $3)", "there is no year 0"},
    {"make_time", "iif", kTimeOid, "make_time($1, $2, $3)", kSame},
    {"make_timestamp", "iiiiif", kTimestampOid,
     "make_timestamp(varve_year($1), $2, $3, $4, $5, $6)", "there is no year 0"},
    {"isfinite", "z", kBoolOid, "isfinite($1)", kSame},
    {"isfinite", "s", kBoolOid, "isfinite($1)", kSame},
    {"isfinite", "d", kBoolOid, "isfinite($1)", kSame},
    {"clock_timestamp", "", kTimestampTzOid, "get_current_timestamp()", "another name", nullptr,
     true, true},
    {"overlaps", "zzzz", kBoolOid,
     "(greatest(least($1, $2), least($3, $4)) < least(greatest($1, $2), greatest($3, $4)) OR "
     "least($1, $2) = least($3, $4))",
     "there is no such function"},
    // --- Arrays
    {"array_append", "ae", kLikeFirst, "list_append($1, $2)", "another name"},
    {"array_prepend", "ea", kArrayOfFirst, "list_prepend($1, $2)", "another name"},
    {"array_cat", "aa", kLikeFirst, "list_concat($1, $2)", "another name"},
    {"array_length", "Ai", kInt4Oid,
     "CASE WHEN $2 = 1 THEN nullif(CAST(len($1) AS INTEGER), 0) END",
     "an empty array has no dimensions"},
    {"array_upper", "Ai", kInt4Oid, "CASE WHEN $2 = 1 THEN nullif(CAST(len($1) AS INTEGER), 0) END",
     "there is no such function"},
    {"cardinality", "A", kInt4Oid, "CAST(len($1) AS INTEGER)", "DuckDB's is for maps"},
    {"unnest", "a", kElementOfFirst, "unnest($1)", kSame, nullptr, true, false, true},
    {"pg_partition_ancestors", "w", kRegclassOid, "unnest(list_filter([$1], lambda x : false))",
     "no table is a partition", nullptr, true, false, true},
    {"generate_subscripts", "ai", kInt4Oid,
     "unnest(CAST(generate_series(1, CASE WHEN $2 = 1 THEN len($1) ELSE 0 END) AS INTEGER[]))",
     kInt4, nullptr, true, false, true},
    {"generate_series", "ii", kInt4Oid,
     "unnest(CAST(generate_series($1, CASE WHEN CAST($2 AS BIGINT) - $1 > 100000000 THEN "
     "error('more than 100000000 rows of generate_series') ELSE $2 END) AS INTEGER[]))",
     kInt4, nullptr, true, false, true},
    {"generate_series", "iii", kInt4Oid, "unnest(CAST(generate_series($1, $2, $3) AS INTEGER[]))",
     kInt4, nullptr, true, false, true},
    {"generate_series", "ll", kInt8Oid,
     "unnest(generate_series($1, CASE WHEN CAST($2 AS HUGEINT) - $1 > 100000000 THEN "
     "error('more than 100000000 rows of generate_series') ELSE $2 END))",
     "rows, not an array", nullptr, true, false, true},
    {"generate_series", "lll", kInt8Oid, "unnest(generate_series($1, $2, $3))",
     "rows, not an array", nullptr, true, false, true},
    {"generate_series", "zzv", kTimestampTzOid, "unnest(generate_series($1, $2, $3))",
     "rows, not an array", nullptr, true, false, true},
    {"generate_series", "ssv", kTimestampOid, "unnest(generate_series($1, $2, $3))",
     "rows, not an array", nullptr, true, false, true},
});

std::vector<FunctionRule> RulesByName() {
  std::vector<FunctionRule> all;
  for (const std::span<const FunctionRule> rules :
       {std::span<const FunctionRule>(kRules), TextRules(), TimeRules(), TimePartRules(),
        JsonRules(), RegexRules(), NumericRules(), PowerRules()}) {
    all.insert(all.end(), rules.begin(), rules.end());
  }
  std::ranges::stable_sort(all, {}, &FunctionRule::name);
  return all;
}

}  // namespace

std::span<const FunctionRule> RulesOf(std::string_view name) {
  static const auto& rules = *new std::vector(RulesByName());
  return {std::ranges::lower_bound(rules, name, {}, &FunctionRule::name),
          std::ranges::upper_bound(rules, name, {}, &FunctionRule::name)};
}

Oid TypeOfLetter(char letter) {
  switch (letter) {
    case 't':
    case 'w': return kTextOid;
    case 'c': return kBpcharOid;
    case 'h': return kInt2Oid;
    case 'i': return kInt4Oid;
    case 'l': return kInt8Oid;
    case 'n': return kNumericOid;
    case 'r': return kFloat4Oid;
    case 'T': return kTextArrayOid;
    case 'f': return kFloat8Oid;
    case 'b': return kBoolOid;
    case 'd': return kDateOid;
    case 's': return kTimestampOid;
    case 'z': return kTimestampTzOid;
    case 'v': return kIntervalOid;
    case 'y': return kByteaOid;
    case 'm': return kTimeOid;
    case 'J': return kJsonbOid;
    case 'j': return kJsonOid;
    default: return kNoType;
  }
}

}  // namespace varve::sql
