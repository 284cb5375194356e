#!/usr/bin/env bash
# Runs the tests of a preset that is built, as many at once as JOBS says.
#
# Usage: run_tests.sh <preset> [arguments of ctest]
#
# Skipped tests are listed at the end. With SKIPS=strict, one that tests/expected_skips.txt does not list is a failure.
#
# Tests open thousands of small catalogs and sync each; on a disk they mostly wait for that. So their folders lie in
# memory, where there is room, unless TMPDIR says where. (What a loss of power does is tested with a file system that
# forgets what was not synced, wherever it lies.)
set -euo pipefail
cd "$(dirname "$0")/.."

preset="$1"
shift
if [[ -z ${TMPDIR:-} ]]; then
  free_kib="$(df --output=avail /dev/shm 2>/dev/null | tail -n 1 || true)"
  if ((${free_kib:-0} > 4 * 1024 * 1024)); then
    TMPDIR="$(mktemp -d /dev/shm/varve-tests.XXXXXX)"
    export TMPDIR
    trap 'rm -rf "$TMPDIR"' EXIT
    chmod 755 "$TMPDIR"  # PostgreSQL runs as a user of its own
  fi
fi
case "${SKIPS:-}" in
  strict) strict=(--strict) ;;
  "") strict=() ;;
  *) echo "run_tests: SKIPS must be 'strict' or empty, not '$SKIPS'" >&2; exit 2 ;;
esac

report="$PWD/build/$preset/tests.xml"
rm -f "$report"
status=0
# One more than there are processors: some tests wait for what they have started.
# Skips are read from the tests' output, which CTest would otherwise cut to 1 KiB.
ctest --preset "$preset" -j "$((${JOBS:-$(nproc)} + 1))" --output-junit "$report" \
  --test-output-size-passed 100000000 "$@" || status=$?
scripts/check_skips.py "${strict[@]}" "$report" tests/expected_skips.txt || status=$?
exit "$status"
