#!/usr/bin/env bash
# Fills a folder that runs from any place, for the archive and the wheel: what install.sh installs, with every library
# but those of glibc and GCC in lib/varve, and their licences. It needs Debian or a derivative, whose packages say under
# which terms a library comes.
#
# Usage: make_bundle.sh <build folder> <new folder> [--program-only]     prints the version of glibc that it needs
#   --program-only: leave out the C library, and the libraries that only it loads
set -euo pipefail
export LC_ALL=C

here="$(cd "$(dirname "$0")/.." && pwd)"
build="$(realpath "$1")" root="$(realpath "${2:?usage: make_bundle.sh <build folder> <new folder>}")"
duckdb="$here/build/third_party/duckdb"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
libraries="$root/lib/varve"

fail() {
  echo "make_bundle: $*" >&2
  exit 1
}

# The files that the loader would load for these, without those of glibc and GCC: they must match the system's loader.
needed_by() {
  local listing
  listing="$(env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$@")"
  if grep 'not found' <<<"$listing" >&2; then fail "a library is missing"; fi
  sed -nE 's/^\t.* => (.*) \(0x[0-9a-f]+\)$/\1/p' <<<"$listing" |
    grep -vE '/(ld-linux[^/]*|lib(c|m|mvec|dl|pthread|resolv|rt|util|anl|stdc\+\+|gcc_s)\.so\.[0-9]+)$' | sort -u
}

DESTDIR="$root" "$here/scripts/install.sh" "$build" "$duckdb/libduckdb.so" ""
install -m 644 "$duckdb"/libduckdb*.so "$libraries"
install -D -m 644 -t "$root/share/doc/varve" "$here"/{LICENSE,README.md,CHANGELOG.md,CONTRIBUTING.md}
cp -r "$here"/{docs,deploy} "$root/share/doc/varve"

ours=("$root/bin/varve")
if [[ ${3:-} == --program-only ]]; then
  rm "$root"/lib/libvarve.so*
else
  ours+=("$(realpath "$root/lib/libvarve.so")")
fi
needed_by "${ours[@]}" "$libraries"/*.so >"$work/needed"
mapfile -t needed <"$work/needed"
install -m 644 "${needed[@]}" "$libraries"
"$here/scripts/write_notices.py" "$root" "$duckdb" "${needed[@]}"

"$here/scripts/lower_glibcxx.py" "${ours[@]}" "$libraries"/*

# RPATH, unlike RUNPATH, also serves the libraries' own dependencies, and goes before LD_LIBRARY_PATH.
for file in "${ours[@]}"; do
  patchelf --force-rpath --set-rpath "\$ORIGIN/../lib/varve" "$file"
done
# auditwheel resolves each library by itself.
for file in "$libraries"/*; do
  [[ $file == */libduckdb* ]] || patchelf --force-rpath --set-rpath "\$ORIGIN" "$file"
done
needed_by "${ours[@]}" >"$work/needed"
if grep -vF "$root/" "$work/needed" >&2; then fail "these would be loaded from outside the bundle"; fi

newest() {
  readelf --version-info --wide "${ours[@]}" "$libraries"/* | sed -nE "s/.*Name: $1_([0-9.]+) .*/\1/p" | sort -V | tail -n 1
}
# Systems with glibc 2.34 have the libstdc++ of GCC 11. Beyond that, only a system as new as this one is sure to do.
if dpkg --compare-versions "$(newest GLIBCXX)" le 3.4.29; then
  newest GLIBC
else
  getconf GNU_LIBC_VERSION | cut -d ' ' -f 2
fi
