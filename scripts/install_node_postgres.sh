#!/usr/bin/env bash
# Installs node-postgres, a client that a test runs against the server, into build/third_party/node.
# It comes from npm because Debian's node-pg cannot be installed next to a Node.js from another source.
set -euo pipefail
cd "$(dirname "$0")/.."

version=8.13.1
folder=build/third_party/node

if grep -qsF "\"version\": \"$version\"" "$folder/node_modules/pg/package.json"; then
  exit 0
fi
if ! command -v npm >/dev/null; then
  scripts/install_packages.sh scripts/packages-npm.txt
fi
mkdir -p "$folder"
cd "$folder"
npm install --prefix . --loglevel=error --ignore-scripts --no-audit --no-fund --save-exact "pg@$version"
