#!/usr/bin/env bash
# Installs dbt for tests/ecosystem, with the DuckDB of install_client.sh. It makes the program build/third_party/dbt/dbt.
set -euo pipefail
cd "$(dirname "$0")/.."

version=1.5.5
packages=(dbt-core==1.11.17 dbt-duckdb==1.11.1 "duckdb==$version")
folder="$PWD/build/third_party/dbt"

scripts/install_client.sh "$version"
if grep -qsxF -- "${packages[*]}" "$folder/installed"; then
  exit 0
fi
rm -rf "$folder"
/usr/bin/python3 -m pip install --quiet --no-compile --disable-pip-version-check --root-user-action=ignore \
  --target="$folder/packages" "${packages[@]}" </dev/null
printf '#!/usr/bin/env bash\nHOME=%q PYTHONPATH=%q DO_NOT_TRACK=1 exec /usr/bin/python3 %q "$@"\n' \
  "$PWD/build/third_party/client-$version/home" "$folder/packages" "$folder/packages/bin/dbt" >"$folder/dbt"
chmod +x "$folder/dbt"
echo "${packages[*]}" >"$folder/installed"
