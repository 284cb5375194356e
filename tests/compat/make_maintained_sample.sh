#!/usr/bin/env bash
# Writes the stored sample of a lake in use: folded files, a branch and a tag, Iceberg's derived files under a lease, and a
# large drop whose steps have not run. NAME.csv has the rows that DuckDB read before the drop.
#
# Usage: make_maintained_sample.sh <varve_with_switches> <DuckDB shell with ducklake and postgres> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" archive="$(realpath "$3")"
work="$(mktemp -d)"
server=
trap '[[ -z $server ]] || { kill "$server"; wait; }; rm -rf "$work"' EXIT
cd "$work"
export VARVE_CATALOG=catalog VARVE_TEST_LARGE_CHANGE=0

serve() {
  local ready
  coproc "$varve" serve --listen=127.0.0.1:0 "$@"
  server=$!
  read -r ready <&"${COPROC[0]}"
  port="${ready##*:}"
}
# on <ref> <SQL>. Iceberg needs an absolute data path; this one stays valid wherever the sample is unpacked.
on() {
  "$duckdb" -bail -csv -c "ATTACH 'ducklake:postgres:host=127.0.0.1 port=$port dbname=lake@$1' AS lake
    (DATA_PATH '/proc/self/cwd/data/'); USE lake; $2"
}

rest="127.0.0.1:$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')"
serve --maintain --iceberg="$rest"
on main ""
"$varve" maintenance pause
on main "CREATE TABLE events AS SELECT range AS id, 'n' || range AS note FROM range(20);
  CREATE TABLE dropped AS FROM range(20); INSERT INTO dropped FROM range(20, 40)"
for first in 20 40 60 80 100 120 140; do
  on main "INSERT INTO events SELECT range, 'n' || range FROM range($first, $first + 20)"
done
"$varve" tag create early --at=5
on main "INSERT INTO events VALUES (1000, 'inlined'); DELETE FROM events WHERE id < 15"
"$varve" maintenance apply events
on main "INSERT INTO events VALUES (1001, 'inlined later'); DELETE FROM events WHERE id = 50"
"$varve" branch create load
on load "INSERT INTO events SELECT range, 'loaded' FROM range(2000, 2020)"
prefix="$(curl --silent --fail "http://$rest/v1/config?warehouse=lake" | grep -oP '"prefix":"\K[^"]*')"
curl --silent --show-error --fail "http://$rest/v1/$prefix/namespaces/main/tables/events" >iceberg.json
for ref in main load early; do
  on "$ref" "SELECT rowid, * FROM events ORDER BY id" >"$ref.csv"
done
on main "SELECT rowid, * FROM events AT (VERSION => 7) ORDER BY id" >past.csv
kill "$server"
wait "$server"

VARVE_FAILPOINT=commit/after_write serve
on main "DROP TABLE dropped" || true
if wait "$server"; then
  echo "the server was not killed" >&2
  exit 1
fi
server=

tar --sort=name --owner=0 --group=0 --numeric-owner --exclude=varve.lock -c . | zstd -q -19 >"$archive"
