#!/usr/bin/env bash
# Writes the stored sample of a release: a catalog, its checkpoint, its shared log, its data files and its export.
#
# Usage: make_sample.sh <that release's varve> <DuckDB shell with ducklake and postgres> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" duckdb="$(realpath "$2")" archive="$(realpath "$3")"
work="$(mktemp -d)"
server=
trap '[[ -z $server ]] || kill "$server"; rm -rf "$work"' EXIT
mkdir "$work/sample"
cd "$work/sample"  # all stored paths are relative
export XDG_CACHE_HOME="$work/cache" VARVE_CATALOG=catalog

# through_server <SQL> [flags of varve serve]
through_server() {
  local ready
  coproc "$varve" serve --listen=127.0.0.1:0 --trust-this-machine "${@:2}"
  server=$!
  read -r ready <&"${COPROC[0]}"
  "$duckdb" -bail -c "ATTACH 'ducklake:postgres:host=127.0.0.1 port=${ready##*:} dbname=lake' AS lake
    (DATA_PATH 'data/'); USE lake; $1"
  kill "$server"
  wait "$server"
  server=
}

through_server "
  CREATE TABLE events AS SELECT range AS id, range % 3 AS kind FROM range(100);
  COMMENT ON COLUMN events.id IS 'first'; COMMENT ON COLUMN events.id IS 'second';
  ALTER TABLE events SET PARTITIONED BY (kind);
  INSERT INTO events SELECT range, range % 3 FROM range(100, 200);
  DELETE FROM events WHERE id < 20; DELETE FROM events WHERE id = 150;
  CREATE SCHEMA s; CREATE VIEW s.recent AS FROM events WHERE id > 180; CREATE MACRO twice(x) AS 2 * x;
  CREATE TABLE notes (id INT, body VARCHAR, raw BLOB, price DECIMAL(9, 2), ratio DOUBLE, span INTERVAL, tags INT[]);
  INSERT INTO notes VALUES (1, 'C:\\temp ü', '\\x00\\xFF', 1.25, 'nan', '1 month 2 days 3 hours', [1, NULL]),
    (2, '', NULL, NULL, NULL, NULL, NULL);
  UPDATE notes SET price = 2 WHERE id = 2;
  CREATE TABLE dropped AS FROM range(50); DROP TABLE dropped"
"$varve" undrop main.dropped
"$varve" pin audit --at=1 --note='before the first change'
"$varve" gc apply --retain-from=4
"$varve" user add ana --role=admin <<<ana-password
"$varve" user add bo --role=reader <<<bo-password
"$varve" flush
"$varve" compact --full
through_server "ALTER TABLE notes ADD COLUMN done BOOLEAN; INSERT INTO notes (id, done) VALUES (3, true)"
"$varve" flush

# The log gets a base backup, and entries after it that no columnar file holds.
# It records its own absolute URL; this one stays valid wherever the sample is unpacked.
cp -a catalog replica
late="INSERT INTO notes (id) VALUES (4); INSERT INTO events SELECT range, 0 FROM range(200, 250)"
through_server "$late" --catalog=replica --store=file:/proc/self/cwd/log
"$varve" export --history --to=csv:log.export --catalog=replica

through_server "$late"
"$varve" checkpoint create checkpoint --copy
"$varve" export --history --to=csv:catalog.export
tar --sort=name --owner=0 --group=0 --numeric-owner -c . | zstd -q -19 >"$archive"
