#!/usr/bin/env bash
# Runs a load and its audit on a new branch of the database lake, and merges that only if they succeed.
#
# Usage: publish.sh <command>...   The command finds the branch's database in $LAKE_DATABASE.
# If the database has several lakes, name one in $METADATA_SCHEMA.
set -euo pipefail

: "${1:?usage: publish.sh <command>...}"
lake=("--server=${PGHOST:?}:${PGPORT:?}/lake" ${METADATA_SCHEMA:+"--metadata-schema=$METADATA_SCHEMA"})
branch="load/$(date +%Y%m%d-%H%M%S)-$$"

varve branch create "$branch" --for=7d "${lake[@]}"  # in case this script is killed
trap 'varve branch drop "$branch" "${lake[@]}"' EXIT
LAKE_DATABASE="lake@$branch" "$@"
varve merge "$branch" "${lake[@]}"
trap - EXIT  # the merge has dropped it
