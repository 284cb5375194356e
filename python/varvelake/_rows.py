"""The program's JSON lines as rows, without losing a column or a digit."""

import json
from decimal import Decimal
from typing import Any

Rows = list[dict[str, Any]]

# Their released output has counts as texts.
COUNTS_AS_TEXTS = ("relocate", "restore", "retract", "undrop")


def number_of(text: str) -> float | Decimal:
    number = float(text)
    return number if Decimal(repr(number)) == Decimal(text) else Decimal(text)


def row_of(columns: list[tuple[str, Any]]) -> dict[str, Any]:
    """A repeated name gets underscores appended."""
    given = dict(columns)
    row: dict[str, Any] = {}
    for name, value in columns:
        if name in row:
            while name in row or name in given:
                name += "_"
        row[name] = value
    return row


def rows_of(output: str) -> Rows:
    return [json.loads(line, parse_float=number_of, object_pairs_hook=row_of) for line in output.split("\n") if line]


def report_of(command: str, output: str) -> Rows:
    def typed(value: object) -> object:
        return int(value) if command in COUNTS_AS_TEXTS and isinstance(value, str) and value.isdecimal() else value

    return [{name: typed(value) for name, value in row.items()} for row in rows_of(output)]
