#!/usr/bin/env bash
# Writes the stored sample of a lake with two snapshots that a client has migrated to an unknown version.
#
# Usage: make_unknown_version_sample.sh <varve of release 0.4, which allowed that> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" archive="$(realpath "$2")"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
cd "$work"
export VARVE_CATALOG=catalog

"$varve" init --data-path=data/
"$varve" sql -c "BEGIN; INSERT INTO ducklake_snapshot VALUES (1, now(), 0, 1, 0);
  INSERT INTO ducklake_snapshot_changes (snapshot_id) VALUES (1);
  UPDATE ducklake_metadata SET value = '7.0' WHERE key = 'version'; COMMIT"
tar --sort=name --owner=0 --group=0 --numeric-owner --exclude=varve.lock -c . | zstd -q -19 >"$archive"
