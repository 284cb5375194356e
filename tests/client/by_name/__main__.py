"""Runs histories of merges and undos, and prints the transcript of each that fails."""

import argparse
import contextlib
import sys
from collections import Counter

from by_name.runner import HistoryFailed, run
from tests.server.effects.fixture import postgres


def main():
    parser = argparse.ArgumentParser(prog="python3 -m by_name", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first history")
    parser.add_argument("--count", type=int, default=1, help="how many histories to run")
    parser.add_argument("--maintain", action="store_true", help="the server folds")
    parser.add_argument("--no-export", action="store_true", help="leave out PostgreSQL")
    options = parser.parse_args()
    tally, failed = Counter(), []
    with contextlib.nullcontext() if options.no_export else postgres() as conninfo:
        for seed in range(options.seed, options.seed + options.count):
            try:
                tally += run(seed, options.maintain, conninfo)
                print(f"seed {seed} passed", file=sys.stderr, flush=True)
            except HistoryFailed as failure:
                failed.append(seed)
                print(f"== seed {seed}\n{failure}", flush=True)
    print(f"{dict(sorted(tally.items()))}\n{options.count - len(failed)} of {options.count} histories passed")
    if failed:
        sys.exit(f"failed seeds: {failed}")


main()
