#!/usr/bin/env bash
# Installs packages from conda-forge into a folder of their own, unless it has them already.
# Without micromamba it says so and installs nothing.
#
# Usage: install_conda_packages.sh <folder under build/third_party> <argument of micromamba create>...
set -euo pipefail
cd "$(dirname "$0")/.."

folder="$PWD/build/third_party/$1"
shift

if grep -qsxF -- "$*" "$folder/installed"; then
  exit 0
fi
if ! command -v micromamba >/dev/null; then
  echo "== not installed, because micromamba is missing: $*" >&2
  exit 0
fi
rm -rf "$folder"
micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "$@"
echo "$*" >"$folder/installed"
