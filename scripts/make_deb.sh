#!/usr/bin/env bash
# Makes a Debian package of the program, with a user and a unit that serves /var/lib/varve.
#
# Usage: make_deb.sh <build folder> <libduckdb.so> [folder]     prints the package's path
set -euo pipefail

here="$(cd "$(dirname "$0")/.." && pwd)"
build="$(realpath "$1")" library="$(realpath "$2")" folder="$(realpath "${3:-$here/build}")"
version="$("$build/bin/varve" --version | sed -n '1s/^varve //p')"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
root="$work/varve"

DESTDIR="$root" "$here/scripts/install.sh" "$build" "$library" /usr
install -D -m 644 "$here/deploy/varve.service" "$root/lib/systemd/system/varve.service"
install -D -m 644 "$here/deploy/varve.toml" "$root/etc/varve/varve.toml"
# Debian wants every notice in this one file, and minimal systems keep no other file of /usr/share/doc.
(cd "$root/usr/share/doc/varve/licenses" && find . -maxdepth 1 -type f -printf '%P\n' | LC_ALL=C sort | xargs tail -n +1) \
  >"$root/usr/share/doc/varve/copyright"
for file in prometheus-alerts.yml grafana-dashboard.json; do
  install -D -m 644 "$here/deploy/$file" "$root/usr/share/doc/varve/$file"
done

# What the program is linked with; dpkg-shlibdeps wants a source package's control file.
mkdir -p "$work/debian" "$root/DEBIAN"
printf 'Source: varve\n\nPackage: varve\nArchitecture: any\n' >"$work/debian/control"
depends="$(cd "$work" && dpkg-shlibdeps -O -e"$root/usr/bin/varve" -e"$root/usr/lib/libvarve.so" 2>/dev/null | sed -n 's/^shlibs:Depends=//p')"
cat >"$root/DEBIAN/control" <<EOF
Package: varve
Version: $version
Architecture: $(dpkg --print-architecture)
Maintainer: Varve maintainers <varve@localhost>
Installed-Size: $(du -sk --exclude=DEBIAN "$root" | cut -f1)
Depends: $depends, adduser
Section: database
Priority: optional
Description: versioned catalog for DuckLake lakehouses
 Keeps the catalog of a DuckLake and serves it to DuckDB as if it were
 PostgreSQL: fast with millions of files and a long history, readable at any
 snapshot, and able to restore, compare, check and mend a lake.
EOF
echo /etc/varve/varve.toml >"$root/DEBIAN/conffiles"
cat >"$root/DEBIAN/postinst" <<'EOF'
#!/bin/sh
set -e
if [ "$1" = configure ]; then
  adduser --quiet --system --group --home /var/lib/varve --no-create-home varve
  install -d -o varve -g varve -m 0700 /var/lib/varve
  # It is not started by itself: `systemctl enable --now varve`.
  [ ! -d /run/systemd/system ] || systemctl daemon-reload
fi
EOF
cat >"$root/DEBIAN/prerm" <<'EOF'
#!/bin/sh
set -e
if [ "$1" = remove ] && [ -d /run/systemd/system ]; then
  systemctl disable --now varve
fi
EOF
chmod 755 "$root/DEBIAN/postinst" "$root/DEBIAN/prerm"

package="$folder/varve_${version}_$(dpkg --print-architecture).deb"
dpkg-deb --root-owner-group -Zzstd --build "$root" "$package" >/dev/null
echo "$package"
