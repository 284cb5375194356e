"""Runs random histories and prints the transcript of each that fails."""

import argparse
import sys

from history import concurrent
from history.runner import HistoryFailed, Tally, make_plan, run, shrink


def main():
    parser = argparse.ArgumentParser(prog="python3 -m history", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first history")
    parser.add_argument("--count", type=int, default=1, help="how many histories to run")
    parser.add_argument("--shrink", action="store_true", help="reduce a failing history before printing it")
    parser.add_argument("--concurrent", action="store_true", help="four clients at once, with kills and cuts")
    options = parser.parse_args()
    if options.concurrent and options.shrink:
        parser.error("concurrent histories depend on timing and cannot be shrunk")
    tally, failed = Tally(), []
    for seed in range(options.seed, options.seed + options.count):
        plan = (concurrent.make_plan if options.concurrent else make_plan)(seed)
        try:
            (concurrent.run if options.concurrent else run)(plan, tally)
        except HistoryFailed as failure:
            failed.append(seed)
            print(f"== seed {seed}\n{shrink(plan, failure) if options.shrink else failure}", flush=True)
    print(f"{tally}\n{options.count - len(failed)} of {options.count} histories passed")
    if failed:
        sys.exit(f"failed seeds: {failed}")


main()
