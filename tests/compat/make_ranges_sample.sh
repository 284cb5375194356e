#!/usr/bin/env bash
# Writes the stored sample of a catalog with erased ranges in its manifest, and a drop whose steps have not run.
#
# Usage: make_ranges_sample.sh <varve_with_switches> <DuckDB shell with ducklake and postgres> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" archive="$(realpath "$3")"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
cd "$work"  # all stored paths are relative
export VARVE_CATALOG=catalog VARVE_TEST_LARGE_CHANGE=0

# Runs statements on a server of their own, and returns its exit status.
run() {
  coproc "$varve" serve --listen=127.0.0.1:0
  local server=$! ready
  read -r ready <&"${COPROC[0]}"
  "$duckdb" -bail -c "ATTACH 'ducklake:postgres:host=127.0.0.1 port=${ready##*:} dbname=lake' AS lake
    (DATA_PATH 'data/'); USE lake; $1" || true
  kill "$server" || true
  wait "$server"
}

for table in kept expired dropped; do
  run "CREATE TABLE $table AS FROM range(20); INSERT INTO $table FROM range(20); INSERT INTO $table FROM range(20)"
done
run "DROP TABLE expired"
"$varve" flush
"$varve" compact --full
"$varve" gc apply --keep-last=1
"$varve" excise apply
if VARVE_FAILPOINT=commit/after_write run "DROP TABLE dropped"; then
  echo "the server was not killed" >&2
  exit 1
fi

tar --sort=name --owner=0 --group=0 --numeric-owner --exclude=varve.lock -c . | zstd -q -19 >"$archive"
