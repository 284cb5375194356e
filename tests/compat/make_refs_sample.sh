#!/usr/bin/env bash
# Writes the stored sample of format 2: a catalog with a branch and a tag, its checkpoint, a shared log with the same
# lake, and the rows of main and of both refs. With --derived, both start from another branch, which makes it format 3.
#
# Usage: make_refs_sample.sh <varve> <DuckDB shell with ducklake and postgres> <stored.tar.zst> [--derived]
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" archive="$(realpath "$3")"
work="$(mktemp -d)"
server=
trap '[[ -z $server ]] || kill "$server"; rm -rf "$work"' EXIT
mkdir "$work/sample"
cd "$work/sample"  # all stored paths are relative
export XDG_CACHE_HOME="$work/cache"

# The log records its own absolute URL; this one stays valid wherever the sample is unpacked.
coproc "$varve" serve --listen=127.0.0.1:0 --trust-this-machine --catalog=catalog --store=file:/proc/self/cwd/log
server=$!
read -r ready <&"${COPROC[0]}"
port="${ready##*:}"

# on <ref> <SQL>
on() {
  "$duckdb" -bail -c "ATTACH 'ducklake:postgres:host=127.0.0.1 port=$port dbname=lake@$1' AS lake
    (DATA_PATH 'data/'); USE lake; $2"
}
served() { "$varve" "$@" --server="127.0.0.1:$port"; }

on main "CREATE TABLE events AS SELECT range AS id FROM range(100); INSERT INTO events FROM range(100, 200);
  CREATE TABLE notes (id INT, body VARCHAR); INSERT INTO notes VALUES (1, 'one'), (2, 'two')"
served flush
served compact --full
on main "DELETE FROM events WHERE id < 20"  # in no columnar file of the refs
from=()
if [[ ${4-} == --derived ]]; then
  served branch create source
  from=(--from=source)
fi
served branch create load "${from[@]}"
on load "CREATE TABLE discarded (i INT)"
served branch create load --replace "${from[@]}"  # retires its counters
served tag create q3 "${from[@]}"
on load "INSERT INTO events FROM range(1000, 1100); UPDATE notes SET body = 'uno' WHERE id = 1;
  ALTER TABLE notes ADD COLUMN done BOOLEAN; CREATE TABLE own AS SELECT 1 AS i"
# Main replaces rows and columnar files that the refs show.
on main "DROP TABLE notes; DELETE FROM events WHERE id < 40; INSERT INTO events FROM range(200, 300); CREATE SCHEMA s;
  CALL set_option('expire_older_than', '0 seconds'); CALL set_option('delete_older_than', '0 seconds'); CHECKPOINT"
[[ ${4-} != --derived ]] || served branch drop source
served flush
served compact --full
served user add ana --role=admin <<<ana-password
kill "$server"
wait "$server"
server=

"$varve" checkpoint create checkpoint --copy --catalog=catalog
for ref in main load q3; do
  mkdir "$ref.rows"
  for relation in snapshot table column data_file delete_file table_stats file_column_stats; do
    "$varve" scan "$relation" --history --format=csv --ref="$ref" --catalog=catalog >"$ref.rows/$relation.csv"
  done
done
tar --sort=name --owner=0 --group=0 --numeric-owner -c . | zstd -q -19 >"$archive"
