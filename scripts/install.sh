#!/usr/bin/env bash
# Puts what a build made in its places: the program with DuckDB's library, the manual page and what shells complete;
# the library for other programs with its header, and how CMake and pkg-config find it; and the licence notices.
#
# Usage: install.sh <build folder> <libduckdb.so> <prefix>     DESTDIR goes before the prefix, if set
set -euo pipefail

here="$(cd "$(dirname "$0")/.." && pwd)"
program="$1/bin/varve" library="$(realpath "$1/lib/libvarve.so")" duckdb="$2" target="${DESTDIR:-}$3"
version="$("$program" --version | sed -n '1s/^varve //p')"

install -D --strip "$program" "$target/bin/varve"
install -D -m 644 "$duckdb" "$target/lib/varve/libduckdb.so"
newer="$(dirname "$duckdb")/libduckdb-2.so" # for the worker, and for imports of DuckDB 2.0's files
[[ ! -f $newer ]] || install -m 644 "$newer" "$target/lib/varve/libduckdb-2.so"
"$here/scripts/write_notices.py" "$target/" "$(dirname "$duckdb")"

# put <form> <place>
put() {
  mkdir -p "$(dirname "$target/$2")"
  "$program" completion "$1" >"$target/$2"
  chmod 644 "$target/$2"
}
put bash share/bash-completion/completions/varve
put zsh share/zsh/vendor-completions/_varve
put fish share/fish/vendor_completions.d/varve.fish
put man share/man/man1/varve.1
gzip -9nf "$target/share/man/man1/varve.1"

install -D --strip -m 644 "$library" "$target/lib/$(basename "$library")"
ln -sf "$(basename "$library")" "$target/lib/libvarve.so.0"
ln -sf libvarve.so.0 "$target/lib/libvarve.so"
install -D -m 644 "$here/capi/varve.h" "$target/include/varve.h"
mkdir -p "$target/lib/pkgconfig" "$target/lib/cmake/Varve"
sed "s/@version@/$version/" "$here/capi/varve.pc" >"$target/lib/pkgconfig/varve.pc"
sed "s/@version@/$version/" "$here/capi/VarveConfig.cmake" >"$target/lib/cmake/Varve/VarveConfig.cmake"
