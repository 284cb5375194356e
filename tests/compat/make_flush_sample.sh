#!/usr/bin/env bash
# Writes the stored sample of a catalog that keeps the rows of a large flush compressed.
#
# Usage: make_flush_sample.sh <varve> <DuckDB shell with ducklake and postgres> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" archive="$(realpath "$3")"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
cd "$work"  # all stored paths are relative

coproc "$varve" serve --catalog=catalog --listen=127.0.0.1:0
server=$!
read -r ready <&"${COPROC[0]}"
"$duckdb" -bail -c "ATTACH 'ducklake:postgres:host=127.0.0.1 port=${ready##*:} dbname=lake' AS lake
  (DATA_PATH 'data/', DATA_INLINING_ROW_LIMIT 2000); USE lake; CREATE TABLE t (i BIGINT);
  INSERT INTO t FROM range(1200); INSERT INTO t FROM range(5); CALL ducklake_flush_inlined_data('lake')"
kill "$server"
wait "$server"

tar --sort=name --owner=0 --group=0 --numeric-owner --exclude=varve.lock -c . | zstd -q -19 >"$archive"
