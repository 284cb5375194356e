#!/usr/bin/env bash
# Installs packages from PyPI into a folder of their own, unless it has them already. Its bin/python imports them.
#
# Usage: install_python_packages.sh <folder under build/third_party> <requirement>...
set -euo pipefail
cd "$(dirname "$0")/.."

folder="$PWD/build/third_party/$1"
shift

if grep -qsxF -- "$*" "$folder/installed"; then
  exit 0
fi
rm -rf "$folder"
/usr/bin/python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore \
  --target="$folder/packages" "$@" </dev/null
mkdir "$folder/bin"
# shellcheck disable=SC2016
printf '#!/usr/bin/env bash\nPYTHONPATH=%q${PYTHONPATH:+:$PYTHONPATH} exec /usr/bin/python3 "$@"\n' \
  "$folder/packages" >"$folder/bin/python"
chmod +x "$folder/bin/python"
echo "$*" >"$folder/installed"
