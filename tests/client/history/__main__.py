"""Runs random histories and prints the transcript of each that fails."""

import argparse
import sys

from harness import iceberg
from history import concurrent
from history.checks import Effort
from history.runner import BRANCH_MIX, COPY_MIX, OUTAGE_MIX, PLAN_LENGTH, HistoryFailed, Tally, make_plan, run, shrink


def main():
    parser = argparse.ArgumentParser(prog="python3 -m history", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first history")
    parser.add_argument("--count", type=int, default=1, help="how many histories to run")
    parser.add_argument("--length", type=int, default=PLAN_LENGTH, help="how many steps a history draws")
    parser.add_argument("--sample", type=int, default=Effort.sample,
                        help="how many tables of any snapshot or ref are asked after a step, besides the changed ones")
    parser.add_argument("--filters", type=int, default=Effort.filters,
                        help="how many queries with a WHERE clause each of these tables gets")
    parser.add_argument("--branches", dest="mix", action="store_const", const=BRANCH_MIX,
                        help="only histories of branches and merges")
    parser.add_argument("--outages", dest="mix", action="store_const", const=OUTAGE_MIX,
                        help="only histories in which the object store fails")
    parser.add_argument("--copies", dest="mix", action="store_const", const=COPY_MIX,
                        help="only histories with copies of the catalog beside it, half of them with a shared log")
    parser.add_argument("--iceberg", action="store_true", help="PyIceberg also reads a table after each step")
    parser.add_argument("--shrink", action="store_true", help="reduce a failing history before printing it")
    parser.add_argument("--concurrent", action="store_true", help="four clients at once, with kills and cuts")
    options = parser.parse_args()
    if options.concurrent and options.shrink:
        parser.error("concurrent histories depend on timing and cannot be shrunk")
    if options.concurrent and options.iceberg:
        parser.error("concurrent histories have no second reader")
    engine = iceberg.pyiceberg if options.iceberg else None
    tally, failed, effort = Tally(), [], Effort(options.sample, options.filters, engine)
    for seed in range(options.seed, options.seed + options.count):
        try:
            if options.concurrent:
                concurrent.run(concurrent.make_plan(seed), tally)
            else:
                plan = make_plan(seed, options.length, options.mix)
                run(plan, tally, effort=effort)
        except HistoryFailed as failure:
            failed.append(seed)
            print(f"== seed {seed}\n{shrink(plan, failure, effort) if options.shrink else failure}", flush=True)
    print(f"{tally}\n{options.count - len(failed)} of {options.count} histories passed")
    if failed:
        sys.exit(f"failed seeds: {failed}")


main()
