#!/usr/bin/env bash
# Writes the sample of checkpoint format 3: a lake in the schema ducklake, and a table in the schema state.
#
# Usage: make_schemas_sample.sh <varve> <stored.tar.zst>
set -euo pipefail

varve="$(realpath "$1")" archive="$(realpath "$2")"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
cd "$work"

"$varve" init --catalog=catalog --data-path=/data/public/
"$varve" init --catalog=catalog/schemas/1.ducklake --data-path=/data/ducklake/
"$varve" sql --catalog=catalog -c "CREATE SCHEMA state; CREATE TABLE state.runs AS SELECT 7 AS n"
"$varve" checkpoint create checkpoint --catalog=catalog --copy
tar --zstd --owner=0 --group=0 -cf "$archive" checkpoint
