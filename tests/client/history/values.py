"""Column types, and their values in Python, in SQL and as DuckDB prints them.

Two values are equal in Python only if a user cannot tell them apart. `rank` compares them as DuckDB does.
A value stays equal in Python when its column is widened, so widening changes no row of the model.
"""

import enum
import functools
import math
import re
import struct
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from typing import NamedTuple

from history import times

STRUCT = "STRUCT"  # A struct's own value is True or NULL. Its fields are columns of the model.


class Float(enum.Enum):
    """Those that Python takes for unequal to itself, and for equal to another."""

    NAN = "nan"
    NEGATIVE_ZERO = "-0.0"

    def __str__(self):
        return self.value

    __repr__ = __str__


NAN, NEGATIVE_ZERO = Float


class Interval(NamedTuple):
    months: int = 0
    days: int = 0
    milliseconds: int = 0

    def __str__(self):
        return f"{self.months} months {self.days} days {self.milliseconds} ms"


def rank(value):
    """NaN is above all numbers, the zeros are equal, and a month has 30 days."""
    if isinstance(value, Interval):
        return False, (value.months * 30 + value.days) * 86_400_000 + value.milliseconds
    return value is NAN, 0 if isinstance(value, Float) else value


def has_twins(value):
    """Whether other values compare as equal to it."""
    return isinstance(value, Interval) or value is NEGATIVE_ZERO or (isinstance(value, float) and value == 0)


def in_order(values):
    return sorted(values, key=lambda value: (rank(value), str(value)))


@dataclass(frozen=True)
class Type:
    make: Callable  # an ordinary value, from an integer between -999 and 999
    parse: Callable
    edges: tuple  # as texts
    wider: tuple = ()
    round: Callable = lambda value: value  # the value that a cast from a wider type gives
    show: Callable = str


def single_precision(number):
    return number if isinstance(number, Float) else struct.unpack("f", struct.pack("f", number))[0]


def round_to_integer(number):
    return number if isinstance(number, Float) or math.isinf(number) else round(number)


def make_double(number):
    return NAN if number % 11 == 0 else number / 10


def parse_double(text):
    return NAN if "nan" in text else NEGATIVE_ZERO if text == "-0.0" else float(text)


def parse_float(text):
    return single_precision(parse_double(text))


def show_float(number):
    """The shortest text that gives the number."""
    texts = [str(number)] if isinstance(number, Float) else (f"{number:.{digits}g}" for digits in range(6, 10))
    return next(text for text in texts if parse_float(text) == number)


def parse_interval(text):
    counts = {unit: int(count) for count, unit in re.findall(r"(\d+) (year|month|day|ms)", text)}
    clock = re.search(r"\d+:\S+", text)
    return Interval(12 * counts.get("year", 0) + counts.get("month", 0), counts.get("day", 0),
                    times.parse_time(clock[0]) // times.MILLISECOND if clock else counts.get("ms", 0))


def parse_blob(text):
    return text.encode().decode("unicode_escape").encode("latin-1")


def show_blob(value):
    return "".join(chr(byte) if bytes([byte]).isalnum() else f"\\x{byte:02X}" for byte in value)


def make_text(number):
    """DuckDB keeps eight bytes of a bound in memory, and orders by bytes."""
    return ["", "it's ", "a common prefix ", "Z", "ü"][number % 5] + str(number) if number else ""


def signed(bits, make, wider=()):
    limit = 1 << bits - 1
    return Type(make, int, tuple(map(str, (-limit, 1 - limit, -1, 0, limit - 1))), wider, round_to_integer)


def unsigned(bits, wider=()):
    half = 1 << bits - 1
    return Type(lambda number: number % (2 * half), int, tuple(map(str, (0, half - 1, half, 2 * half - 1))), wider)


def decimal(digits, scale, *widening):
    most, least = f"{'9' * (digits - scale)}.{'9' * scale}", f"0.{'1':0>{scale}}"
    return Type(lambda number: Decimal(number) / 10 ** scale, Decimal,
                (most, f"-{most}", least, f"-{least}", "0"), *widening, show=lambda value: f"{value:f}")


def make_date(number):
    return times.parse_moment("2020-01-01") + number * times.DAY


def timestamp(unit, *edges, zone=""):
    return Type(lambda number: make_date(number) + number * unit, times.parse_moment, edges,
                show=functools.partial(times.show_moment, zone=zone))


FLOATS = ("-inf", "inf", "nan", "-0.0", "0.0", "-0.0", "0.0", "5e-05", "-5e-05")
INFINITIES = ("infinity", "-infinity")
DATES = ("0001-01-01", "0001-12-31 (BC)", "0044-03-15 (BC)", "1970-01-01", "9999-12-31", "10000-01-01",
         "290000-01-01 (BC)", "294000-01-01")
MICROSECONDS = (*INFINITIES, *DATES, "1969-12-31 23:59:59.999999")
LONG = 256  # bytes, at which DuckDB truncates the bounds of a file

# No text has one of the separators of questions.joined_rows. No value is one that Parquet changes: see the fault
# parquet-changes-values.
ORDINARY_TYPES = {
    "SMALLINT": signed(16, int, ("INTEGER", "BIGINT")),
    "INTEGER": signed(32, lambda number: number * 1001, ("BIGINT", "DOUBLE")),
    # Parquet files store a HUGEINT as a double, which holds the values of these two exactly.
    "BIGINT": Type(lambda number: number << 32 * (number % 2), int, (str(-2 ** 63), str(2 ** 63 - 1024)), ("HUGEINT",)),
    "HUGEINT": Type(lambda number: number << 70 * (number % 3 == 0), int,
                    tuple(map(str, (-2 ** 126, -2 ** 63, 2 ** 63, 2 ** 64, 2 ** 127 - 2 ** 74)))),
    "FLOAT": Type(lambda number: single_precision(make_double(number)), parse_float,
                  (*FLOATS, "0.47714254", "1e-45", "1.1754944e-38", "16777216", "3.4028235e38", "-3.4028235e38"),
                  ("DOUBLE",), single_precision, show_float),
    "DOUBLE": Type(make_double, parse_double, (*FLOATS, "0.9369999999999999", "5e-324", "-5e-324", "1e23",
                                               "1.7976931348623157e308", "-1.7976931348623157e308")),
    "DECIMAL(9,2)": decimal(9, 2, ("DECIMAL(18,4)",), lambda value: round(value, 2)),
    "DECIMAL(18,4)": decimal(18, 4),
    "DATE": Type(make_date, times.parse_moment, (*INFINITIES, *DATES), ("TIMESTAMP",), times.start_of_day,
                 times.show_date),
    "TIMESTAMP": timestamp(times.SECOND, *MICROSECONDS, "294247-01-10 04:00:54.775806"),
    "VARCHAR": Type(make_text, str, ("", " ", "NULL", "nan", "\\x41", 'a/b=c%20,"', "two\nlines", "\U0010ffff")),
}

TYPES = ORDINARY_TYPES | {
    "BOOLEAN": Type(lambda number: number > 0, "true".__eq__, ("false", "true"), show=lambda value: str(value).lower()),
    "TINYINT": signed(8, lambda number: number % 256 - 128, ("SMALLINT", "INTEGER")),
    "INT64": signed(64, int),  # BIGINT by another name. It is never widened, so it may have any value.
    "UTINYINT": unsigned(8, ("USMALLINT", "SMALLINT")),
    "USMALLINT": unsigned(16, ("UINTEGER",)),
    "UINTEGER": unsigned(32, ("UBIGINT", "BIGINT")),
    "UBIGINT": unsigned(64),
    "UHUGEINT": Type(abs, int, tuple(map(str, (0, 2 ** 64, 2 ** 127, 2 ** 128 - 2 ** 75)))),
    "DECIMAL(4,1)": decimal(4, 1),
    "DECIMAL(38,10)": decimal(38, 10),
    "TIME": Type(lambda number: number * times.SECOND % times.DAY, times.parse_time,
                 ("00:00:00", "00:00:00.000001", "23:59:59.999999", "24:00:00"), show=times.show_time),
    "TIMETZ": Type(lambda number: number * times.SECOND % times.DAY, times.parse_time,
                   ("00:00:00", "00:00:00.000001", "23:59:59.999999"),
                   show=lambda value: f"{times.show_time(value)}+00"),
    "TIMESTAMPTZ": timestamp(times.SECOND, *MICROSECONDS, zone="+00"),
    "TIMESTAMP_S": timestamp(times.SECOND, *DATES, "1969-12-31 23:59:59"),
    "TIMESTAMP_MS": timestamp(times.MILLISECOND, *INFINITIES, *DATES, "1969-12-31 23:59:59.999"),
    "TIMESTAMP_NS": timestamp(1, *INFINITIES, "1677-09-22", "1969-12-31 23:59:59.999999999", "1970-01-01",
                              "1970-01-01 00:00:00.000000001", "2262-04-11 23:47:16.854775806"),
    "INTERVAL": Type(lambda number: Interval(number % 3, number % 40, abs(number)), parse_interval,
                     ("1 month", "30 days", "720:00:00", "31 days", "1 year", "360 days", "0 ms", "1 ms",
                      "2147483647 months")),
    # VARCHAR by another name, with values that are too long for the name of a partition's folder.
    "TEXT": Type(make_text, str, ("x" * LONG, "x" * LONG + "a", "x" * LONG + "b", "x" * (LONG - 1) + "ü",
                                  " " * 2 * LONG, "ü" * LONG, "\U0010ffff" * LONG)),
    "BLOB": Type(lambda number: make_text(number).encode(), parse_blob,
                 ("", "a", r"\x00", r"\x7F", r"\x80", r"\xFF", r"\xFF\x00", r"\x5Cx41", r"\xFF" * 2 * LONG,
                  "x" * LONG + r"\x80"), show=show_blob),
    "UUID": Type(lambda number: uuid.UUID(int=number * 3 ** 75 % 2 ** 128), uuid.UUID,
                 ("0" * 32, "7" + "f" * 31, "8" + "0" * 31, "f" * 32)),
    "JSON": Type(lambda number: f'{{"n": {number}}}', str,
                 ("null", '""', "[]", "-0.0", r'{"a":  "\\", "a": 1e400}')),
}


@dataclass(frozen=True)
class Palette:
    """What a history draws its columns and values from."""

    types: tuple
    columns: range  # how many a new table has, besides the two of all tables
    edge_share: float = 0

    def draw_type(self, rng):
        return rng.choice(self.types)

    def draw_focus(self, rng):
        """Half of the columns keep to three neighbours among the edges, or an infinity would soon be each bound."""
        return rng.random() if self.edge_share and rng.random() < 0.5 else None

    def draw(self, rng, type_name, focus):
        """Ordinary values differ in sign and length, so that their order is not that of their texts."""
        edges = TYPES[type_name].edges
        if focus is not None:
            return parse(type_name, edges[(int(focus * len(edges)) + rng.randrange(3)) % len(edges)])
        if self.edge_share and rng.random() < self.edge_share:
            return parse(type_name, rng.choice(edges))
        limit = rng.choice([9, 99, 999])
        return TYPES[type_name].make(rng.randint(-limit, limit))


ORDINARY = Palette((*ORDINARY_TYPES, "INTEGER", "FLOAT", "FLOAT"), range(3))
EDGES = Palette((*TYPES, *["FLOAT", "DOUBLE"] * 4, *["TEXT", "INTERVAL", "BLOB"] * 2), range(2, 5), 0.6)


@functools.cache
def parse(type_name, text):
    return TYPES[type_name].parse(text)


def literal(type_name, value):
    """The value as a user writes it: a string that DuckDB casts to the type."""
    return "NULL" if value is None else "'" + TYPES[type_name].show(value).replace("'", "''") + "'"
