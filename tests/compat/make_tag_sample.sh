#!/usr/bin/env bash
# Writes the stored sample of a tag that release 9244bd1 made of an earlier snapshot, which only a lease retained.
#
# Usage: make_tag_sample.sh <varve> <DuckDB shell with ducklake and postgres> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" archive="$(realpath "$3")"
work="$(mktemp -d)"
server=
trap '[[ -z $server ]] || kill "$server"; rm -rf "$work"' EXIT
cd "$work"  # all stored paths are relative

coproc "$varve" serve --listen=127.0.0.1:0 --catalog=catalog
server=$!
read -r ready <&"${COPROC[0]}"
port="${ready##*:}"
served() { "$varve" "$@" --server="127.0.0.1:$port"; }

"$duckdb" -bail -c "ATTACH 'ducklake:postgres:host=127.0.0.1 port=$port dbname=lake' AS lake (DATA_PATH 'data/');
  USE lake; CREATE TABLE t AS FROM range(100) r(i); DELETE FROM t; INSERT INTO t FROM range(100, 150)"
served pin close --at=1 --for=30s
served gc apply --keep-last=1
served excise apply
served tag create q3 --at=1
served user add ana --role=admin <<<ana-password
kill "$server"
wait "$server"
server=

tar --sort=name --owner=0 --group=0 --numeric-owner -c . | zstd -q -19 >"$archive"
