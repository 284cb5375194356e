#!/usr/bin/env bash
# Checks the models of the shared log (fence.pml, drop.pml) in every order of its steps: as it is, and without each of the rules that it
# needs, where the checker has to find what goes wrong.
# Usage: model_test.sh <folder of fence.pml>
set -euo pipefail
folder="$(cd "$1" && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
cd "$work"

# violations <define>…: how many the checker finds; it stops at the first.
violations() {
  spin -a "$@" "$folder/$model" >/dev/null
  cc -O2 -w -DSAFETY -DCOLLAPSE -DT_REVERSE -DP_REVERSE -o pan pan.c # in this order it finds faults soonest
  ./pan -E -n -m1000000 >found.txt
  grep -q 'states, stored' found.txt
  if grep -q 'max search depth too small\|out of memory' found.txt; then
    echo "the search was not complete" >&2
    return 1
  fi
  sed -n 's/.*errors: \([0-9]*\).*/\1/p' found.txt
}

expect() {
  local found
  found="$(violations "${@:2}")"
  if [[ $found != "$1" ]]; then
    echo "$model ${*:2}: $found violations, expected $1" >&2
    exit 1
  fi
}

model=fence.pml
expect 0 -DS=3 -DTRIES=1
expect 1 -DS=3 -DTRIES=1 -DNOCHECK # no look for bases after a takeover
expect 1 -DS=3 -DTRIES=1 -DDELTK   # takeovers are removed
expect 1 -DS=3 -DTRIES=2 -DNOLOOK  # no look for bases where a takeover is read

model=drop.pml
expect 0
expect 1 -DNOEND   # a reader goes beyond the end
expect 1 -DNOBASE  # a takeover stands although the bases are gone
expect 1 -DNOLIMIT # the removal does not stop at the end
