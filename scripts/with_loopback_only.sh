#!/usr/bin/env bash
# Runs a command in a network namespace of its own, from which it reaches nothing but itself.
set -euo pipefail

# shellcheck disable=SC2016
exec unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
