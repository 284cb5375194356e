#!/usr/bin/env bash
# A short tour with a real DuckDB: write a table, overwrite a column by mistake, undo that, load on a branch, and merge it.
# It fails if a step does, or if DuckDB reads other rows than it should.
#
# VARVE is the program and DUCKDB a shell with the ducklake and postgres extensions; `make demo` sets both.
# Works in a directory of its own and removes it.
set -euo pipefail

: "${VARVE:?set VARVE to the path of the varve program, or run make demo}"
: "${DUCKDB:?set DUCKDB to the path of a DuckDB shell, or run make demo}"
work="$(mktemp -d -t varve-demo.XXXXXX)"
trap 'rm -rf "$work"' EXIT
export VARVE_CATALOG="$work/lake.varve"

tell() { printf '\n# %s\n' "$*"; }

fail() {
  echo "demo: $*" >&2
  exit 1
}

# Runs a command, shown as a user would type it.
show() {
  echo "\$ varve $*"
  "$VARVE" "$@" 2>&1
}

# duck <database> <flag of the output format> <statements>
duck() {
  "$DUCKDB" -bail -init /dev/null "$2" -c "SET autoinstall_known_extensions = false;
    ATTACH 'ducklake:postgres:host=127.0.0.1 port=$port dbname=$1' AS lake;
    USE lake; $3" </dev/null
}

# sql <database> <statement>
sql() {
  echo "duckdb $1> $2;"
  duck "$1" -box "$2"
}

# orders <database> <expected row, as CSV>...: shows the table, and checks the rows that it has shown.
orders() {
  local shown found
  shown="$(sql "$1" "FROM orders ORDER BY id")"
  echo "$shown"
  found="$(sed -n '/^│ *[0-9]/ { s/ //g; s/│/,/g; s/^,//; s/,$//; p }' <<<"$shown" | paste -sd ' ')"
  [[ $found == "${*:2}" ]] || fail "orders in $1 should have the rows '${*:2}', and has '$found'"
}

tell "1. Start a server, attach DuckDB, and write a table."
echo "\$ varve serve --data-path=$work/data/ &"
"$VARVE" serve --data-path="$work/data/" --listen=127.0.0.1:0 >"$work/ready" 2>"$work/log" &
server=$!
trap 'kill "$server" 2>/dev/null || true; wait "$server" || true; rm -rf "$work"' EXIT
until grep -qs '^ready:' "$work/ready"; do
  kill -0 "$server" 2>/dev/null || fail "the server did not start: $(cat "$work/log")"
  sleep 0.1
done
port="$(sed -n 's/^ready:.*://p' "$work/ready")"
echo "duckdb> ATTACH 'ducklake:postgres:host=127.0.0.1 port=$port dbname=lake' AS lake; USE lake;"
sql lake "CREATE TABLE orders (id INT, item TEXT, amount INT)"
sql lake "INSERT INTO orders VALUES (1, 'kayak', 900), (2, 'paddle', 80), (3, 'rope', 15)"
orders lake 1,kayak,900 2,paddle,80 3,rope,15

tell "2. Make a mistake: an update without its WHERE."
sql lake "UPDATE orders SET amount = 0"
orders lake 1,kayak,0 2,paddle,0 3,rope,0

tell "3. Undo it while the server runs: find the last good snapshot, and restore the table."
show log
show restore orders --to=2
orders lake 1,kayak,900 2,paddle,80 3,rope,15

tell "4. Load into a branch, which copies nothing. The lake does not see that, and takes other writes."
show branch create load
sql lake@load "INSERT INTO orders VALUES (4, 'tent', 300)"
sql lake "UPDATE orders SET amount = 70 WHERE id = 2"
orders lake@load 1,kayak,900 2,paddle,80 3,rope,15 4,tent,300
orders lake 1,kayak,900 2,paddle,70 3,rope,15

tell "5. Merge the branch in one commit. Both sides have changed the table, so say that both changes are meant to stay."
show merge load --strict=false
orders lake 1,kayak,900 2,paddle,70 3,rope,15 4,tent,300

cat <<EOF

# Now with your own DuckDB (docs/getting-started.md):
\$ $VARVE serve --catalog=lake.varve --data-path=data/ --http=127.0.0.1:9477
INSTALL ducklake; INSTALL postgres;
ATTACH 'ducklake:postgres:host=127.0.0.1 port=5477 dbname=lake' AS lake;
EOF
