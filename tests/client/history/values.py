"""Column types, and their values in Python, in SQL and as DuckDB prints them.

A value stays equal in Python when its column is widened, so widening changes no row of the model.
"""

import functools
import math
import struct
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal

# DuckDB orders NaN above all numbers and takes it for equal to itself, as Python does with infinity.
NAN = math.inf

STRUCT = "STRUCT"  # A struct's own value is True or NULL. Its fields are columns of the model.


@dataclass(frozen=True)
class Type:
    make: Callable  # a value, from an integer between -999 and 999
    parse: Callable
    wider: tuple = ()
    round: Callable = lambda value: value  # the value that a cast from a wider type gives


def single_precision(number):
    return struct.unpack("f", struct.pack("f", number))[0]


def round_to_integer(number):
    return number if number == NAN else round(number)


def make_double(number):
    return NAN if number % 11 == 0 else number / 10


def parse_double(text):
    return NAN if "nan" in text else float(text)


def make_date(number):
    return datetime(2020, 1, 1) + timedelta(days=number)


def make_text(number):
    """DuckDB keeps eight bytes of a bound in memory, and orders by bytes."""
    return ["", "it's ", "a common prefix ", "Z", "ü"][number % 5] + str(number) if number else ""


TYPES = {
    "SMALLINT": Type(int, int, ("INTEGER", "BIGINT"), round_to_integer),
    "INTEGER": Type(lambda number: number * 1001, int, ("BIGINT", "DOUBLE"), round_to_integer),
    "BIGINT": Type(lambda number: number << 32 * (number % 2), int, ("HUGEINT",)),
    # Parquet files store a HUGEINT as a double, which holds these values exactly.
    "HUGEINT": Type(lambda number: number << 70 * (number % 3 == 0), int),
    "FLOAT": Type(lambda number: single_precision(make_double(number)),
                  lambda text: single_precision(parse_double(text)), ("DOUBLE",), single_precision),
    "DOUBLE": Type(make_double, parse_double),
    "DECIMAL(9,2)": Type(lambda number: Decimal(number) / 100, Decimal, ("DECIMAL(18,4)",),
                         lambda value: round(value, 2)),
    "DECIMAL(18,4)": Type(lambda number: Decimal(number) / 10000, Decimal),
    "DATE": Type(make_date, datetime.fromisoformat, ("TIMESTAMP",),
                 lambda value: datetime(value.year, value.month, value.day)),
    "TIMESTAMP": Type(lambda number: make_date(number) + timedelta(seconds=number), datetime.fromisoformat),
    "VARCHAR": Type(make_text, str),
}


def draw_type(rng):
    return rng.choice([*TYPES, "INTEGER", "FLOAT", "FLOAT"])


def draw(rng, type_name):
    """Values differ in sign and length, so that their order is not that of their texts."""
    limit = rng.choice([9, 99, 999])
    return TYPES[type_name].make(rng.randint(-limit, limit))


@functools.cache
def parse(type_name, text):
    return TYPES[type_name].parse(text)


def literal(type_name, value):
    """The value as a user writes it: a string that DuckDB casts to the type."""
    if value is None:
        return "NULL"
    if value == NAN:
        text = "nan"
    elif type_name == "FLOAT":
        text = f"{value:.6g}"
    else:
        text = str(value.date() if type_name == "DATE" else value)
    return "'" + text.replace("'", "''") + "'"
