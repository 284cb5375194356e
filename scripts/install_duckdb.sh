#!/usr/bin/env bash
# Fetches the DuckDB that answers general SQL queries: its library, which is loaded at run time, and the header of
# its C API, which the build needs. Both come as npm packages; nothing of them is committed.
# Those lack the notices of the library's parts, which are taken from DuckDB's source packages on PyPI.
#
# Usage: install_duckdb.sh [folder]   (build/third_party/duckdb if not given)
#
# Versions are pinned and checked by SHA-256. If the folder has them already, the network is not touched.
set -euo pipefail

scripts="$(cd "$(dirname "$0")" && pwd)"
folder="${1:-$scripts/../build/third_party/duckdb}"

# The header may be older than the library: the C API only grows.
case "$(uname -s)-$(uname -m)" in
  Linux-x86_64) processor=x64 library_sha256=1b9f82478539bb9a1d1df44bd103121a12ae52142c07158dc52b97d2ec1d69ff ;;
  Linux-aarch64) processor=arm64 library_sha256=3a45a6305b3235a781ed9de25aa795a3862acd042782d1f864e1bdb656de212b ;;
  *) processor='' ;;
esac
library="@duckdb/node-bindings-linux-$processor@1.5.6-r.1"
header='duckdb@1.4.4'
header_sha256=5bb967dcbcd517670ba5f169f238fb9d6787e53752c60ebe24386169d76941ed
# The workers of folds and merges load this one, and so does `varve import` for files that the first cannot read.
newer="${library%@*}@2.0.1-r.2"
newer_sha256=54e7d80e9a4ff43c1b630bba24b9c5a60720797bc1d7ea3d4aa1644ba090cd54
[[ $newer != *-arm64@* ]] || newer_sha256=b103a8c0baed832573e7dfb82f9fcd69c19230f4616f4153f6b508789cc044e2
# The sources of the two libraries: change them together, and compare the notices with licenses.txt.
source='duckdb==1.5.6'
source_sha256=166a91dbfacfc0c9f08cc76c0243cb6d3d4296bfab5bad72a3cfb63140a5b7c8
newer_source='duckdb==2.0.1'
newer_source_sha256=5b3f493140e35b75298ee0fc606d98e3065e8601e64fe81b09326de7a6fd68e0

say() { echo "install_duckdb: $*" >&2; }

wanted="$library $newer $header $source $newer_source"
if [[ -f $folder/libduckdb.so && -f $folder/duckdb.h && -f $folder/NOTICES ]] &&
  [[ -z $processor || "$(cat "$folder/versions.txt" 2>/dev/null)" == "$wanted" ]]; then
  exit 0
fi
if [[ -z $processor ]]; then
  say "this script knows DuckDB for Linux on x86-64 and arm64; put duckdb.h, libduckdb.so and its NOTICES into $folder yourself"
  exit 1
fi
if ! command -v npm >/dev/null; then
  "$scripts/install_packages.sh" "$scripts/packages-npm.txt"
fi
if ! /usr/bin/python3 -I -c 'import pip' 2>/dev/null; then
  "$scripts/install_packages.sh" "$scripts/packages.txt" client
fi

work="$(mktemp -d)"
trap 'wait; rm -rf "$work"' EXIT

# fetch <package> <sha256> <files of one folder in it>...: leaves the files in $work.
fetch() {
  say "fetching $1"
  local archive
  archive="$work/$(cd "$work" && npm pack --silent --ignore-scripts "$1" | tail -n 1)"
  if ! echo "$2  $archive" | sha256sum --check --status; then
    say "$1 is not what was expected: SHA-256 $(sha256sum "$archive" | cut -d' ' -f1), pinned $2"
    exit 1
  fi
  tar -xzf "$archive" -C "$work" --strip-components="$(tr -dc / <<<"$3" | wc -c)" "${@:3}"
  rm "$archive"
}

# fetch_source <requirement> <sha256>: leaves DuckDB's tree in $work/<requirement>.
# pip checks and unpacks the package, and then prepares to build it. That fails without the build tools, which are not
# worth fetching, so its status says nothing. PKG-INFO is the last file of the package.
fetch_source() {
  say "fetching the source of $1"
  local own="$work/pip-$1"
  mkdir "$own"
  echo "$1 --hash=sha256:$2" >"$own/pin"
  TMPDIR="$own" /usr/bin/python3 -I -m pip download --disable-pip-version-check --no-deps --no-binary=duckdb \
    --no-build-isolation --no-clean --dest="$own" --requirement="$own/pin" </dev/null >"$own/log" 2>&1 || true
  local unpacked=("$own"/pip-*/duckdb*/PKG-INFO)
  if [[ ! -f ${unpacked[0]} ]]; then
    cat "$own/log" >&2
    say "pip did not get the source of $1"
    exit 1
  fi
  mv "$(dirname "${unpacked[0]}")/external/duckdb" "$work/$1"
}

(
  fetch_source "$source" "$source_sha256"
  fetch_source "$newer_source" "$newer_source_sha256"
) &
sources=$!
fetch "$library" "$library_sha256" package/libduckdb.so
fetch "$header" "$header_sha256" package/src/duckdb/src/include/duckdb.h

mkdir -p "$folder"
# Moved into place, as a running program may have the old library open.
install -C -m 644 "$work/duckdb.h" "$folder"
install -m 755 "$work/libduckdb.so" "$folder/libduckdb.so.new"
mv -f "$folder/libduckdb.so.new" "$folder/libduckdb.so"
fetch "$newer" "$newer_sha256" package/libduckdb.so
install -m 755 "$work/libduckdb.so" "$folder/libduckdb-2.so.new"
mv -f "$folder/libduckdb-2.so.new" "$folder/libduckdb-2.so"
wait "$sources"
"$scripts/duckdb_notices.py" "$folder/libduckdb.so" "$work/$source" "$folder/libduckdb-2.so" "$work/$newer_source" >"$work/NOTICES"
install -m 644 "$work/NOTICES" "$folder"
# Not called "version": C++ has a header of that name.
echo "$wanted" >"$folder/versions.txt"
