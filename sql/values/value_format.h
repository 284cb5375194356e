// Values as PostgreSQL 15 writes them to its clients and takes them: as text and in binary.
//
// Parsing obeys the type's modifier, as PostgreSQL's input functions do: a varchar(3) takes no four
// characters unless the rest is blanks, a numeric(5,2) is rounded. Errors have PostgreSQL's words
// and SQLSTATEs: `invalid input syntax for type bigint: "x"` (22P02).
//
// For whole columns at once, see row_encoder.h.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/datum.h"
#include "sql/values/date_order.h"
#include "sql/values/pg_type.h"
#include "sql/values/time_zone.h"

namespace varve::sql {

// As the protocol numbers them.
enum class WireFormat : int16_t { kText = 0, kBinary = 1 };

// The settings of a session that change how values look. DateStyle is always ISO, IntervalStyle
// always postgres.
struct FormatSettings {
  TimeZone time_zone;
  bool escape_bytea = false;       // bytea_output = escape
  int32_t extra_float_digits = 1;  // above 0: the fewest digits that read back
  // What "now" and "today" mean: the time the transaction began, in microseconds since 1970.
  int64_t transaction_time = 0;
  // The oid behind the text of a regclass, regproc and the like, for binary results. Without it, or
  // where it gives 0, only numbers and names of types are known, and others become 0.
  std::function<Oid(Oid type, std::string_view name)> find_oid;
  DateOrder date_order = DateOrder::kMdy;
};

// Append what the type's output function gives. Require: not NULL, the physical type of the type.
void AppendValueText(const PgType& type, const Datum& value, const FormatSettings& settings,
                     std::string* out);
void AppendValueBinary(const PgType& type, const Datum& value, const FormatSettings& settings,
                       std::string* out);
inline void AppendValue(WireFormat format, const PgType& type, const Datum& value,
                        const FormatSettings& settings, std::string* out) {
  format == WireFormat::kText ? AppendValueText(type, value, settings, out)
                              : AppendValueBinary(type, value, settings, out);
}

// Read what a client sent, or a quoted constant. Bytes values point into `text` (`bytes`) or into
// `scratch`, which is overwritten. `value` is left alone when there is an error.
absl::Status ParseValueText(const PgType& type, std::string_view text,
                            const FormatSettings& settings, std::string* scratch, Datum* value);
absl::Status ParseValueBinary(const PgType& type, std::string_view bytes,
                              const FormatSettings& settings, std::string* scratch, Datum* value);
inline absl::Status ParseValue(WireFormat format, const PgType& type, std::string_view bytes,
                               const FormatSettings& settings, std::string* scratch, Datum* value) {
  return format == WireFormat::kText ? ParseValueText(type, bytes, settings, scratch, value)
                                     : ParseValueBinary(type, bytes, settings, scratch, value);
}

}  // namespace varve::sql
