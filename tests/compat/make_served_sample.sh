#!/usr/bin/env bash
# Writes the stored sample of a lake that DuckDB 2.0 has written through a server with --maintain and --iceberg. It has
# an owner record, an Iceberg history of several loads, and inlined rows of many types.
#
# NAME.csv has the rows that DuckDB read from the table NAME. The tables `damaged` and `damaged_variant` have no such
# file: release 0.5 stored their inlined structs in a form that no client reads.
#
# Usage: make_served_sample.sh <varve> <DuckDB 2.0 shell with ducklake and postgres> <DuckLake version> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" version="$3" archive="$(realpath "$4")"
work="$(mktemp -d)"
server=
trap '[[ -z $server ]] || { kill "$server"; wait; }; rm -rf "$work"' EXIT
cd "$work"
export VARVE_CATALOG=catalog

rest="127.0.0.1:$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')"
coproc "$varve" serve --listen=127.0.0.1:0 --maintain --iceberg="$rest"
server=$!
read -r ready <&"${COPROC[0]}"

# Iceberg needs an absolute data path; this one stays valid wherever the sample is unpacked.
in_lake() {
  "$duckdb" -bail -csv -c "SET TimeZone = 'UTC'; ATTACH 'ducklake:postgres:host=127.0.0.1 port=${ready##*:} dbname=lake'
    AS lake (DATA_PATH '/proc/self/cwd/data/', DUCKLAKE_VERSION '$version'); USE lake; $1"
}
load_events() {
  local prefix
  prefix="$(curl --silent --fail "http://$rest/v1/config?warehouse=lake" | grep -oP '"prefix":"\K[^"]*')"
  curl --silent --show-error --fail "http://$rest/v1/$prefix/namespaces/main/tables/events" >iceberg.json
}

in_lake ""
"$varve" maintenance pause
for change in "CREATE TABLE events AS SELECT range AS id, 'n' || range AS note FROM range(20)" \
  "INSERT INTO events SELECT range, 'n' || range FROM range(20, 40)" \
  "INSERT INTO events VALUES (1000, 'inlined'); DELETE FROM events WHERE id < 15" \
  "ALTER TABLE events ADD COLUMN score DOUBLE; INSERT INTO events VALUES (1001, 'later', 0.5)"; do
  in_lake "$change"
  load_events
done

in_lake "
  CREATE TABLE scalars AS SELECT 1 AS id, true AS flag, 18446744073709551615::UBIGINT AS large, 0.1::FLOAT AS ratio,
    1.25::DECIMAL(9, 2) AS price, 'C:\\dir ü' AS name, '\\x00\\xFF'::BLOB AS raw, '{\"a\": 1}'::JSON AS document,
    DATE '0044-03-15 (BC)' AS day, TIMESTAMP_NS '2024-05-06 07:08:09.123456789' AS moment,
    TIMESTAMPTZ '2024-05-06 07:08:09+02' AS instant, TIME '23:59:59.5' AS clock, INTERVAL '1 month 2 days' AS span,
    '00112233-4455-6677-8899-aabbccddeeff'::UUID AS token;
  INSERT INTO scalars (id) VALUES (2);
  CREATE TABLE nested AS SELECT 1 AS id, {name: 'plain', day: DATE '2020-01-01'} AS person, ['a,b', NULL] AS tags,
    MAP {'k': [1, 2]} AS counts;
  CREATE TABLE variants AS SELECT 1 AS id, 42::VARIANT AS v UNION ALL SELECT 2, {a: [1, 2]}::VARIANT;
  CREATE TABLE changed AS SELECT 1 AS id, {path: 'C:\\dir'} AS file;
  CREATE TABLE damaged AS SELECT 1 AS id, {raw: '\\x00\\xFF'::BLOB} AS file"
# DuckLake 1.0 cannot store a variant inside a struct.
[[ $version == 1.0 ]] || in_lake "CREATE TABLE damaged_variant AS SELECT 1 AS id, {v: 42::VARIANT} AS wrapped"
for table in events scalars nested variants changed; do
  in_lake "SELECT COLUMNS(*)::VARCHAR FROM $table ORDER BY id" >"$table.csv"
done
"$varve" export --history --to=csv:catalog.export
kill "$server"
wait "$server"
server=

tar --sort=name --owner=0 --group=0 --numeric-owner --exclude=varve.lock -c . | zstd -q -19 >"$archive"
