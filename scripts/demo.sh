#!/usr/bin/env bash
# A short tour of a small real DuckLake catalog: import it, serve it, recover a dropped table on a branch, and see a
# harmful commit refused. VARVE is the program; `make demo` sets it.
# Works in a directory of its own and removes it.
set -euo pipefail
cd "$(dirname "$0")/.."

: "${VARVE:?set VARVE to the path of the varve program, or run make demo}"
work="$(mktemp -d -t varve-demo.XXXXXX)"
trap 'rm -rf "$work"' EXIT
export VARVE_CATALOG="$work/lake.varve"

tell() { printf '\n# %s\n' "$*"; }

# Runs a command, shown as a user would type it.
show() {
  printf '$ varve'
  local word
  for word in "$@"; do
    if [[ $word == *[[:space:]]* ]]; then word="\"$word\""; fi
    printf ' %s' "$word"
  done
  printf '\n'
  "$VARVE" "$@" 2>&1
}

tell "1. Import a DuckLake catalog with its whole history, repair the statistics that DuckDB left wrong, and serve it."
show import --heal --from=csv:golden/data/ducklake-small
echo '$ varve serve &'
"$VARVE" serve --listen=127.0.0.1:0 >"$work/ready" 2>"$work/log" &
server=$!
trap 'kill "$server" 2>/dev/null || true; wait "$server" || true; rm -rf "$work"' EXIT
until grep -qs '^ready:' "$work/ready"; do
  kill -0 "$server" 2>/dev/null || { cat "$work/log" >&2; exit 1; }
  sleep 0.1
done
sed "s|$work/||" "$work/ready"

tell "2. Look at any snapshot. At 81 there was a table hr.copy with two rows, which someone has dropped since."
show ls tables hr --at=81
show ls tables hr

tell "3. Recover it on a branch, which copies nothing and leaves the lake as it is."
show branch create rescue
show undrop hr.copy --ref=rescue

tell "4. Review the branch, and publish it in one commit."
show branch diff rescue
show merge rescue
show ls tables hr

tell "5. A faulty client writes a negative row count. The commit guard refuses it."
if show sql -c "UPDATE ducklake_table_stats SET record_count = -5 WHERE table_id = 4"; then
  echo "demo: the commit was not refused" >&2
  exit 1
fi

tell "6. See which tables need maintenance. 'varve serve --maintain' would fold their small files and inlined rows."
show maintenance plan

cat <<EOF

# Now with your own DuckDB (docs/getting-started.md):
\$ $VARVE serve --catalog=lake.varve --http=127.0.0.1:9477
INSTALL ducklake; INSTALL postgres;
ATTACH 'ducklake:postgres:host=127.0.0.1 port=5477 dbname=lake' AS lake (DATA_PATH '/var/tmp/lake-data/');
EOF
