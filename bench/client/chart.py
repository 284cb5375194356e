"""Draws the speedups of the benchmark's tables on a lake in use: Markdown on standard input, SVG on standard output."""

import html
import itertools
import math
import sys
from collections.abc import Iterable, Iterator

WIDTH, ROW_HEIGHT = 760, 20
PARITY, DECADE = 340, 150  # the position of a speedup of 1, and the length of a factor of ten


def speedups(lines: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Each row's label and speedup. A table's title comes with an empty speedup."""
    for is_table, table in itertools.groupby(lines, lambda line: line.startswith("|")):
        header, *rows = ([cell.strip() for cell in line.strip().strip("|").split("|")] for line in table)
        if is_table and " in use, " in header[0]:
            yield header[0], ""
            yield from ((row[0], row[header.index("speedup")]) for row in rows[1:])


def draw(rows: list[tuple[str, str]]) -> Iterator[str]:
    assert rows, "the input has no table of a lake in use"
    bottom = (len(rows) + 1) * ROW_HEIGHT
    yield (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {bottom + 44}" '
           'font-family="system-ui, sans-serif" font-size="13" fill="#101828">')
    yield '<rect width="100%" height="100%" fill="#ffffff"/>'
    for power in range(3):
        x = PARITY + power * DECADE
        yield f'<path d="M{x} {ROW_HEIGHT + 6}V{bottom}" stroke="#d0d5dd"/>'
        yield f'<text x="{x}" y="{bottom + 14}" text-anchor="middle">{10 ** power}</text>'
    yield f'<text x="{PARITY}" y="{bottom + 34}">Speedup over indexed PostgreSQL, logarithmic</text>'
    for y, (label, speedup) in zip(itertools.count(ROW_HEIGHT, ROW_HEIGHT), rows):
        yield f'<text x="8" y="{y}" font-weight="{400 if speedup else 700}">{html.escape(label)}</text>'
        if speedup:
            length = round(DECADE * math.log10(float(speedup.replace(",", ""))))
            colour = "#2e90fa" if length > 0 else "#f04438"
            yield f'<path d="M{PARITY} {y - 5}h{length}" stroke-width="12" stroke="{colour}"/>'
            yield f'<text x="{PARITY + max(length, 0) + 6}" y="{y}">{speedup}</text>'
    yield "</svg>"


if __name__ == "__main__":
    print("\n".join(draw(list(speedups(sys.stdin)))))
