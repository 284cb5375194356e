#!/usr/bin/env bash
# Makes an archive that runs from any folder: what install.sh installs, with every library but glibc's in lib/varve,
# and their licences. It needs Debian or a derivative, whose packages say under which terms a library comes.
#
# Usage: make_dist.sh <build folder> [folder]     prints the glibc that it needs, and last the archive's path
set -euo pipefail
export LC_ALL=C

here="$(cd "$(dirname "$0")/.." && pwd)"
build="$(realpath "${1:?usage: make_dist.sh <build folder> [folder]}")" folder="$(realpath "${2:-$here/build}")"
duckdb="$here/build/third_party/duckdb"
name="varve-$("$build/bin/varve" --version | sed -n '1s/^varve //p')-linux-$(uname -m)"
work="$(realpath "$(mktemp -d)")"
trap 'rm -rf "$work"' EXIT
root="$work/$name"
libraries="$root/lib/varve" licenses="$root/share/doc/varve/licenses"

fail() {
  echo "make_dist: $*" >&2
  exit 1
}

# The files that the loader would load for these, without glibc's: those must match the system's loader.
needed_by() {
  local listing
  listing="$(env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$@")"
  if grep 'not found' <<<"$listing" >&2; then fail "a library is missing"; fi
  sed -nE 's/^\t.* => (.*) \(0x[0-9a-f]+\)$/\1/p' <<<"$listing" |
    grep -vE '/(ld-linux[^/]*|lib(c|m|mvec|dl|pthread|resolv|rt|util|anl)\.so\.[0-9]+)$' | sort -u
}

# dpkg knows a file under /lib or under /usr/lib, which are one folder.
package_of() {
  local file
  file="$(realpath "$1")"
  { dpkg-query -S "$file" || dpkg-query -S "${file#/usr}"; } 2>/dev/null | sed -n '1s/: .*//p' ||
    fail "no package owns $file, so its licence is unknown"
}

DESTDIR="$root" "$here/scripts/install.sh" "$build" "$duckdb/libduckdb.so" ""
install -m 644 "$duckdb"/libduckdb*.so "$libraries"
install -D -m 644 -t "$root/share/doc/varve" "$here"/{LICENSE,README.md,CONTRIBUTING.md}
cp -r "$here"/{docs,deploy} "$root/share/doc/varve"
[[ -f $duckdb/LICENSE ]] || fail "$duckdb/LICENSE is missing: run scripts/install_duckdb.sh"
install -D -m 644 "$duckdb/LICENSE" "$licenses/duckdb"
cp -rL /usr/share/common-licenses "$licenses" # Debian's copyright files refer to them

ours=("$root/bin/varve" "$(realpath "$root/lib/libvarve.so")")
needed_by "${ours[@]}" "$libraries"/*.so >"$work/needed"
while read -r library; do
  install -m 644 "$library" "$libraries"
  package_of "$library"
done <"$work/needed" >"$work/packages"
# These are compiled into the program from their headers.
printf '%s\n' libasio-dev libtomlplusplus-dev nlohmann-json3-dev >>"$work/packages"
sort -u "$work/packages" | while read -r package; do
  install -m 644 "/usr/share/doc/${package%:*}/copyright" "$licenses/${package%:*}"
  dpkg-query -W -f='${Package} ${Version}, unmodified, from the source package ${source:Package} ${source:Version}\n' "$package"
done >"$licenses/PACKAGES"

# RPATH, unlike RUNPATH, also serves the libraries' own dependencies, and goes before LD_LIBRARY_PATH.
for file in "${ours[@]}"; do
  patchelf --force-rpath --set-rpath "\$ORIGIN/../lib/varve" "$file"
done
needed_by "${ours[@]}" >"$work/needed"
if grep -vF "$root/" "$work/needed" >&2; then fail "these would be loaded from outside the archive"; fi

glibc="$(readelf --version-info --wide "${ours[@]}" "$libraries"/* | sed -nE 's/.*Name: GLIBC_([0-9.]+) .*/\1/p' | sort -V | tail -n 1)"
cat >"$root/README" <<END
Run bin/varve from here, or through a symbolic link. The folder can be moved as a whole.
It needs Linux on $(uname -m) with glibc $glibc or later.
share/doc/varve has the manual and the licences.
END

chmod -R u+w,go=u-w "$root"
tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner -czf "$work/archive" "$name"
mv "$work/archive" "$folder/$name.tar.gz"
echo "needs glibc $glibc or later"
echo "$folder/$name.tar.gz"
