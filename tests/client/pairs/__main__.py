"""Runs pairs, and prints each that the guard refuses or that damages the lake."""

import argparse
import collections
import random
import re
import sys

from pairs.arena import Arena
from pairs.operations import ALL_PAIRS, LAYOUTS


def main():
    parser = argparse.ArgumentParser(prog="python3 -m pairs", description=__doc__)
    parser.add_argument("--only", default=".*", help="a regular expression for OVERTAKEN/RIVAL")
    parser.add_argument("--layout", choices=LAYOUTS, action="append", help="default: all")
    parser.add_argument("--guard", choices=("refuse", "log", "off"), default="refuse")
    parser.add_argument("--sample", type=int, help="run only this many pairs of each layout")
    parser.add_argument("--seed", type=int, default=1, help="chooses the sample")
    options = parser.parse_args()
    pairs = [pair for pair in ALL_PAIRS if re.fullmatch(options.only, pair)]
    if not pairs:
        parser.error(f"no pair matches {options.only}")
    choice, is_damaged = random.Random(options.seed), False
    for layout in options.layout or LAYOUTS:
        verdicts = collections.Counter()
        with Arena(layout, options.guard) as arena:
            for pair in choice.sample(pairs, min(options.sample, len(pairs))) if options.sample else pairs:
                outcome = arena.run(pair)
                verdicts[outcome.verdict] += 1
                is_damaged |= outcome.is_harmful
                if outcome.is_harmful or outcome.is_refused_by_guard:
                    print(layout, outcome, flush=True)
        print(f"{layout}: {', '.join(f'{count} {verdict}' for verdict, count in sorted(verdicts.items()))}", flush=True)
    sys.exit(int(is_damaged))


main()
