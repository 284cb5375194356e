#!/usr/bin/env bash
# Runs a load and its audit on a new branch of the database lake, and merges that only if they succeed.
#
# Usage: publish.sh <command>...   The command finds the branch's database in $LAKE_DATABASE.
set -euo pipefail

: "${1:?usage: publish.sh <command>...}"
server="--server=${PGHOST:?}:${PGPORT:?}/lake"
branch="load/$(date +%Y%m%d-%H%M%S)-$$"

varve branch create "$branch" "$server"
trap 'varve branch drop "$branch" "$server"' EXIT
LAKE_DATABASE="lake@$branch" "$@"
varve merge "$branch" --strict "$server"
trap - EXIT  # the merge has dropped it
