"""The edge values of every type, and the ways to nest them, for type_matrix_test.py."""

import dataclasses
import itertools

from harness import client_version
from history.client_faults import has

# Each shape has the expression that wraps a value, and the one that takes it out again.
WRAPPERS = {
    "list": ("[{0}, NULL, {0}]", "({0})[1]"),
    "struct": ("{{'a b': {0}, 'n': 1}}", "({0})['a b']"),
    "map": ("MAP {{'k': {0}, 'none': NULL}}", "({0})['k']"),
}
# A shape names its wrappers from the inside out.
SHAPES = [shape for depth in range(3) for shape in itertools.product(WRAPPERS, repeat=depth)]


@dataclasses.dataclass(frozen=True)
class Family:
    """Values of one type, which share a table. The table has a column for each shape."""

    name: str
    type: str
    values: tuple
    # This is false for values that DuckDB changes or refuses when it writes a file (`parquet-changes-values`).
    fits_parquet: bool = True

    def shapes(self, is_inlined):
        return [shape for shape in SHAPES if self.can_be_nested(shape, is_inlined)]

    def can_be_nested(self, shape, is_inlined):
        # No client reads back the text in which it inlines a JSON[]. The guard refuses it (commit_path_test.py).
        if self.type == "JSON" and is_inlined and shape[:1] == ("list",):
            return False
        # DuckDB can write a variant to Parquet only as a column of its own.
        return not shape or self.type != "VARIANT" or self.name == "nested_variant"

    def is_inlinable(self):
        return self.type != "GEOMETRY" and (self.type != "VARIANT" or client_version() >= (2, 0))

    def rows(self, is_inlined):
        """Returns a query with the columns id and n, and one for each shape. The last row has only NULLs."""
        values = ", ".join(f"({number}, ({value})::{self.type})" for number, value in enumerate((*self.values, "NULL")))
        columns = [f"if(id >= 0, {wrapped('v', shape)}, NULL) AS {column_name(shape)}"
                   for shape in self.shapes(is_inlined)]
        return f"SELECT id, 0 AS n, {', '.join(columns)} FROM (VALUES {values}, (-1, NULL)) t(id, v)"

    def texts(self, is_inlined):
        """Returns expressions that tell all values apart, also -0.0 from 0.0, and the variant 1 from '1'."""
        texts = [f"{column_name(shape)}::VARCHAR" for shape in self.shapes(is_inlined)]
        if self.type == "VARIANT":
            texts += [f"variant_typeof({unwrapped(column_name(shape), shape)})" for shape in self.shapes(is_inlined)]
        return texts


def column_name(shape):
    return "_in_".join(("v",) + shape)


def wrapped(value, shape):
    for wrapper in shape:
        value = WRAPPERS[wrapper][0].format(value)
    return value


def unwrapped(value, shape):
    for wrapper in reversed(shape):
        value = WRAPPERS[wrapper][1].format(value)
    return value


def quoted(*texts):
    return tuple("'" + text.replace("'", "''") + "'" for text in texts)


def integers(name, least, most, **options):
    return Family(name.lower(), name, quoted(str(least), "0", str(most)), **options)


def families():
    """Returns the families that the client can write."""
    rounded = {"fits_parquet": not has("parquet-changes-values")}
    moments = quoted("infinity", "-infinity", "1970-01-01 00:00:00", "1969-12-31 23:59:59")
    variants = tuple(f"({value})::VARIANT" for value in [
        "42", "'42'", "true", "1.50", "'nan'::DOUBLE", "DATE '2020-02-29'", r"'\x00\xFF'::BLOB", r"'C:\it''s'",
        "[1, NULL]", "{'a': 1::BIGINT, 'b': ['x']}"])
    found = [
        Family("boolean", "BOOLEAN", ("true", "false")),
        *(integers(name, -2 ** (bits - 1), 2 ** (bits - 1) - 1)
          for name, bits in [("TINYINT", 8), ("SMALLINT", 16), ("INTEGER", 32), ("BIGINT", 64)]),
        *(integers(name, 1, 2 ** bits - 1)
          for name, bits in [("UTINYINT", 8), ("USMALLINT", 16), ("UINTEGER", 32), ("UBIGINT", 64)]),
        integers("HUGEINT", -2 ** 53, 2 ** 53),
        integers("UHUGEINT", 1, 2 ** 53),
        Family("long_hugeint", "HUGEINT", quoted(str(-2 ** 127), str(2 ** 127 - 1)), **rounded),
        Family("long_uhugeint", "UHUGEINT", quoted(str(2 ** 128 - 1)), **rounded),
        Family("float", "FLOAT", quoted("nan", "inf", "-inf", "-0.0", "1e-45", "3.4028235e38", "0.1")),
        Family("double", "DOUBLE", quoted("nan", "inf", "-inf", "-0.0", "5e-324", "1.7976931348623157e308", "1e23")),
        Family("short_decimal", "DECIMAL(4,1)", quoted("-999.9", "0", "999.9")),
        Family("long_decimal", "DECIMAL(38,10)", quoted("-" + "9" * 28 + "." + "9" * 10, "0.0000000001")),
        Family("date", "DATE", quoted("infinity", "-infinity", "0001-01-01 (BC)", "5881580-07-10", "2020-02-29")),
        Family("time", "TIME", quoted("00:00:00", "23:59:59.999999", "24:00:00")),
        Family("timetz", "TIMETZ", quoted("00:00:00+00", "23:59:59.999999+00")),
        Family("shifted_timetz", "TIMETZ", quoted("00:00:00+15:59", "12:00:00-05:45"), **rounded),
        Family("timestamp", "TIMESTAMP", moments + quoted("0044-03-15 (BC) 12:00:00.000001", "294247-01-10 04:00:54")),
        Family("timestamp_s", "TIMESTAMP_S", moments[2:]),
        Family("infinite_timestamp_s", "TIMESTAMP_S", moments[:2], **rounded),
        Family("timestamp_ms", "TIMESTAMP_MS", moments + quoted("1969-12-31 23:59:59.999")),
        Family("timestamp_ns", "TIMESTAMP_NS", moments + quoted("2262-04-11 23:47:16.854775806")),
        Family("timestamptz", "TIMESTAMPTZ", moments + quoted("2020-01-01 00:00:00.000001+05:45")),
        Family("interval", "INTERVAL", quoted("0 days", "1 month", "29 days", "1 year 2 days 00:00:03.004")),
        Family("long_interval", "INTERVAL", quoted("1 us", "2000 hours"), **rounded),
        Family("uuid", "UUID", quoted("00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff")),
        Family("varchar", "VARCHAR",
               quoted("", "NULL", " a\tb\nc ", "ä🦆", '"', "[a, {b=c}]", "CAST('x' AS INT)", "a::b")),
        Family("escaped_varchar", "VARCHAR",
               quoted(r"C:\dir", r"a\\b", "end\\", r"\x41", r"\N", "O'Neil", "'", "''", r"a\' b' c", "x', 'n': '")),
        Family("blob", "BLOB", quoted("", "abc", r"\x00\xFF", r"\x5C\x27\x22", r"a, \x5Cx41")),
        Family("json", "JSON", quoted("null", '"it\'s"', r'{"a":  "\\", "b": [1.50, null]}', "[]")),
        Family("variant", "VARIANT", variants),
        Family("geometry", "GEOMETRY", quoted("POINT (1 2)", "POINT EMPTY", "LINESTRING Z (0 0 0, 1 1 -1)")),
    ]
    if client_version() >= (2, 0):
        found += [
            Family("nested_variant", "VARIANT", variants, fits_parquet=False),
            Family("time_ns", "TIME_NS", quoted("00:00:00", "23:59:59.999999999")),
            Family("timestamptz_ns", "TIMESTAMPTZ_NS", moments + quoted("2020-01-01 00:00:00.000000001+05:45")),
            # DuckDB 1.5 cannot read these back, and the guard refuses them (commit_path_test.py).
            Family("bracketed_varchar", "VARCHAR", quoted(":-}", "a]b", ")", "]]['", "}{")),
        ]
    else:
        # DuckDB 2.0 refuses to insert these.
        found.append(Family("negative_interval", "INTERVAL", quoted("-1 month 1 day -1 us", "-1 day 1 hour"),
                            **rounded))
    return found
