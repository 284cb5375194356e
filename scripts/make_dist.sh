#!/usr/bin/env bash
# Makes an archive of what make_bundle.sh collects, which runs from any folder.
#
# Usage: make_dist.sh <build folder> [folder]     prints the glibc that it needs, and last the archive's path
set -euo pipefail
export LC_ALL=C

here="$(cd "$(dirname "$0")/.." && pwd)"
build="$(realpath "${1:?usage: make_dist.sh <build folder> [folder]}")" folder="$(realpath "${2:-$here/build}")"
name="varve-$("$build/bin/varve" --version | sed -n '1s/^varve //p')-linux-$(uname -m)"
work="$(realpath "$(mktemp -d)")"
trap 'rm -rf "$work"' EXIT
root="$work/$name"

glibc="$("$here/scripts/make_bundle.sh" "$build" "$root")"
cat >"$root/README" <<END
Run bin/varve from here, or through a symbolic link. The folder can be moved as a whole.
It needs Linux on $(uname -m) with glibc $glibc or later, and libstdc++.
share/doc/varve has the manual and the licences.
END

chmod -R u+w,go=u-w "$root"
tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner -czf "$work/archive" "$name"
mv "$work/archive" "$folder/$name.tar.gz"
echo "needs glibc $glibc or later"
echo "$folder/$name.tar.gz"
