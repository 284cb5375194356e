#!/usr/bin/env bash
# Installs a released DuckDB with its extensions, for tests, benchmarks and the demo. scripts/clients/ has the pins.
#
# Usage: install_client.sh [version]   (1.5.5 if not given)
#
# It makes two programs in build/third_party/client-VERSION/: `duckdb`, the shell, and `python`, which can import duckdb.
# Both have a home folder of their own, so the user's ~/.duckdb is neither read nor changed.
set -euo pipefail
cd "$(dirname "$0")/.."

version="${1:-1.5.5}"
pins="scripts/clients/$version.txt"
folder="$PWD/build/third_party/client-$version"

fail() {
  echo "install_client: $*" >&2
  exit 1
}

[[ -f $pins ]] || fail "unknown client '$version'; choose one of: $(basename -a -s .txt scripts/clients/*.txt | xargs)"
scripts/install_packages.sh scripts/packages.txt client
wanted="$(cat "$pins" scripts/install_client.sh <(echo "$folder") <(/usr/bin/python3 --version 2>&1) | sha256sum)"
if grep -qsxF -- "$wanted" "$folder/installed"; then
  exit 0
fi

echo "install_client: fetching DuckDB $version" >&2
rm -rf "$folder"
mkdir -p "$folder/home"
# pip refuses a package without a checksum as soon as one package has one.
if ! /usr/bin/python3 -m pip install --quiet --only-binary=:all: --no-compile --disable-pip-version-check \
  --target="$folder/packages" --requirement="$pins" </dev/null 2>"$folder/pip.log"; then
  cat "$folder/pip.log" >&2
  fail "DuckDB $version cannot be installed here: pip did not get the packages of $pins"
fi

# wrap <name> <program>
wrap() {
  printf '#!/usr/bin/env bash\nHOME=%q PYTHONPATH=%q exec %q "$@"\n' "$folder/home" "$folder/packages" "$2" >"$folder/$1"
  chmod +x "$folder/$1"
}
chmod +x "$folder/packages/duckdb_cli/duckdb"
wrap duckdb "$folder/packages/duckdb_cli/duckdb"
wrap python /usr/bin/python3

# DuckDB checks the signature of an extension when it loads it.
while IFS= read -r -d '' extension; do
  "$folder/duckdb" -bail -c "SET autoinstall_known_extensions = false;
    INSTALL '${extension//\'/\'\'}'; LOAD $(basename "$extension" .duckdb_extension)" </dev/null ||
    fail "DuckDB $version does not accept $extension"
  rm "$extension"
done < <(find "$folder/packages" -name '*.duckdb_extension' -print0 | sort -z)
"$folder/duckdb" -bail -c "LOAD ducklake; LOAD postgres" </dev/null ||
  fail "the packages of $pins lack the ducklake or the postgres extension"
echo "$wanted" >"$folder/installed"
