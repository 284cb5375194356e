// How a value of each type is stored in an inlined row. This folder is the only place that knows.
//
// Varve serves a lake as a PostgreSQL catalog, and keeps each value as it is stored there. Import
// and export convert from and to the other catalogs. The facts come from the metadata managers in
// DuckLake's sources for DuckDB 1.5.2, 1.5.5 and 2.0.1.
//
//   type                      PostgreSQL             SQLite         DuckDB file
//   ------------------------  ---------------------  -------------  -----------
//   boolean, small integers   native                 integer        native
//   uint64, int128, uint128   text                   text           native
//   float, decimal, interval  native                 text           native
//   time, timetz, uuid        native                 text           native
//   date, all timestamps      text                   text           native
//   time_ns                   text (only 2.0)        text           native
//   varchar, json             bytea with UTF-8       text           native
//   blob                      bytea                  blob           native
//   variant                   bytea (only in 1.1)    blob (1.1)     native
//   list, struct, map         text                   text           native
//   geometry                  is never inlined
//
// A variant is stored in Parquet's binary encoding (variant_encoding.h). In a catalog of DuckLake
// 1.0, only a DuckDB file can hold one: elsewhere DuckDB 1.5 would take the encoding for the value.
//
// The text of a list, struct or map is what DuckDB's cast to VARCHAR prints (nested_text.h), after
// each variant in it has been replaced by a blob with its encoding. DuckDB 1.5 writes structs in
// another way, which it cannot always read itself (nested_spelling.h).
//
// Code that needs the values in DuckDB first takes PortableValueOf, and then has DuckDB evaluate
// DecodeInlinedSql. EncodeInlinedSql leads back.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/datum.h"
#include "base/type.h"
#include "lake/codec/column_tree.h"

namespace varve {

// --- Columns. `type` is DuckLake's name of a type, in lower case. ---

// Returns whether the values are UTF-8 strings, even where a catalog stores them as bytes.
bool IsStringType(std::string_view type);
// Returns whether the values are stored as arbitrary bytes.
bool IsBinaryType(std::string_view type);

// Returns the column as its inlined values have it, with a blob in the place of each variant.
ColumnTree WithVariantsAsBlobs(ColumnTree column);

// Returns whether DuckDB 1.5 inlines no rows into a PostgreSQL catalog if their table has such a
// column. The name of a field does not matter, so the caller passes an empty one.
bool PreventsInlining(std::string_view type, std::string_view column_name);

// Returns PostgreSQL's type for values that Varve keeps as `stored`, as format_type spells it.
// `declared_type` is the column's declaration, which tells the types apart that Varve keeps as
// text.
std::string PostgresTypeOf(const Type& stored, std::string_view declared_type);
// Returns the same for a column of inlined rows. `is_string` says whether IsStringType holds.
std::string PostgresTypeOfInlined(const Type& stored, std::string_view declared_type,
                                  bool is_string);
// Returns the type with which DuckDB declares a column of inlined rows in a PostgreSQL catalog.
std::string PostgresTypeOfInlined(std::string_view type);

// --- Values. `stored` is the type of the relation's column, and `value` must not be NULL. ---

// Returns the text that is compared with bounds. Texts and bytes are returned as they are stored.
std::string TextOfInlined(const Type& stored, const Datum& value);

// Appends a text that PostgreSQL and DuckDB both read as exactly this value. PostgreSQL's own text
// drops the sign of a NaN, and DuckDB reads no interval with a "+" or with ten digits of hours.
void AppendExactText(const Type& stored, const Datum& value, std::string* out);

// Returns the value in a form that does not depend on how its relation was declared: the bytes if
// IsBinaryType holds, and otherwise the exact text. It fails with FailedPrecondition if a variant
// in it is not in its encoding.
absl::StatusOr<std::string> PortableValueOf(const ColumnTree& column, const Type& stored,
                                            const Datum& value);

// Fails with FailedPrecondition if DuckDB 1.5 would read another value from the portable form than
// DuckDB 2.0 does.
absl::Status CheckReadableByDuckDb1(const ColumnTree& column, std::string_view portable);

// --- Expressions for DuckDB. `value` is an expression too, and may be evaluated repeatedly. ---

// Returns the value of the column's type. `value` is the portable form, as BLOB if IsBinaryType
// holds and otherwise as VARCHAR. The errors are those of DuckDbTypeOf.
absl::StatusOr<std::string> DecodeInlinedSql(const ColumnTree& column, const std::string& value);
// Returns the portable form of a value of the column's type.
std::string EncodeInlinedSql(const ColumnTree& column, const std::string& value);

// Returns the value with `replace` applied to each variant in it, at any depth.
std::string ReplaceVariantsSql(const ColumnTree& column, const std::string& value,
                               absl::FunctionRef<std::string(std::string_view variant)> replace);

}  // namespace varve
