#!/usr/bin/env bash
# Checks the order of rooms: a file includes only its own folder and those before it, and other libraries.
# Usage: include_graph_test.sh <repository root>
set -euo pipefail

# Each folder of sources, the lowest first. A folder within a room has a place of its own.
order='base base/datetime mvcc columnar/encoding columnar relations store store/refs store/load tiers
  catalog catalog/upkeep objects lake/codec lake/inspect lake/files lake lake/statistics lake/pruning lake/protect lake/access lake/migrate lake/retract lake/verify lake/guard lake/heal lake/client lake/commit
  interchange/tables interchange/csv interchange/postgres interchange/sqlite interchange/duckdb interchange/heal interchange interchange/checkpoint
  compat replication refs refs/merge maintenance maintenance/worker maintenance/client iceberg admin
  capi
  sql/values sql/limits sql/locks sql/syntax sql/tables sql/tables/system sql/tables/varve sql/general sql/joins
  sql/settings sql/transaction sql/query sql/names sql/dml sql/ddl sql server web web/iceberg tools'
# These see all of them, and none of them sees these. But tests/<room> sees no room above.
outside='tests golden bench fuzz examples'

# Prints every include (or import of a .proto file) below $1 that breaks the rule. Programs of an earlier release
# (tests/compat) keep that release's paths.
violations() {
  (cd "$1" && grep -rnE --include='*.h' --include='*.cc' --include='*.proto' --exclude-dir=d0b0062 \
    '^[[:space:]]*(#[[:space:]]*include|import( public| weak)?)[[:space:]]*[<"]' \
    $(ls -d $(printf '%s\n' $order tests | cut -d/ -f1 | sort -u) 2>/dev/null)) |
    awk -v order="$order" -v outside="$outside" '
      BEGIN {
        count = split(order, folders, " ")
        for (i = 1; i <= count; ++i) {
          place[folders[i]] = i
          room = folders[i]
          sub("/.*", "", room)
          last[room] = i  # place of the last folder in it
        }
        split(outside, names, " ")
        for (i in names) last[names[i]] = count + 1
      }
      # The folder of a file, and the room it is in or tests.
      function FolderOf(path) { sub("/[^/]*$", "", path); return path }
      function RoomOf(path) { sub("^tests/", "", path); sub("/.*", "", path); return path }
      # A folder without a place breaks the rule by being included, or by including.
      function PlaceOf(folder, unknown) { return folder in place ? place[folder] : unknown }
      {
        path = $0
        sub(":.*", "", path)
        included = $0
        sub("^[^<\"]*[<\"]", "", included)
        sub("[>\"].*", "", included)
        first = included
        sub("/.*", "", first)
        is_test = path ~ "^tests/"
        if (included ~ /\.\.\//) { print; next }
        if (!(first in last)) next  # another library
        from = is_test ? last[RoomOf(path)] : PlaceOf(FolderOf(path), 0)
        to = is_test && included ~ "^tests/" ? last[RoomOf(included)] : PlaceOf(FolderOf(included), count + 1)
        if (to > from) print
      }'
}

# The check itself is checked first: it must find planted violations and pass the includes beside them.
planted="$(mktemp -d)"
trap 'rm -rf "$planted"' EXIT
plant() {
  mkdir -p "$planted/$(dirname "$1")"
  printf '%s\n' "${@:2}" >"$planted/$1"
}
plant base/upward.h '#include <vector>' '#include "absl/status/status.h"' '#include "base/status.h"' \
  '#include "mvcc/visibility.h"'
plant catalog/read.cc '#include "catalog/read.h"' '#include "catalog/upkeep/flush.h"'
plant catalog/upkeep/flush.cc '#include "catalog/read.h"' '#include "../read.h"'
plant lake/new/part.cc '#include "base/status.h"'
plant mvcc/m.proto 'import "google/protobuf/descriptor.proto";' 'import "relations/entities.proto";'
plant tests/catalog/read_test.cc '#include "catalog/upkeep/flush.h"' '#include "tests/seed.h"' '#include "lake/lake.h"'
plant tools/main.cc '#include "server/server.h"' '#include "tests/catalog/world.h"'
found="$(violations "$planted" | cut -d: -f1-2 | LC_ALL=C sort | tr '\n' ' ')"
if [[ $found != "base/upward.h:4 catalog/read.cc:2 catalog/upkeep/flush.cc:2 lake/new/part.cc:1 mvcc/m.proto:2 \
tests/catalog/read_test.cc:3 tools/main.cc:2 " ]]; then
  echo "this check is broken: of the planted violations it found: $found"
  exit 1
fi

found="$(violations "${1:?usage: include_graph_test.sh <repository root>}")"
if [[ -n $found ]]; then
  echo "includes that do not follow this order (each may use itself and those before it):"
  echo "  $order"
  echo "$found"
  exit 1
fi
