"""Those who take main's data elsewhere: a mirror fed by table_changes, and PostgreSQL after an export."""

import re

from by_name.lake import Ref, expect
from by_name.model import State
from harness import CommandError
from history.client_faults import release_has


class Mirror:
    """Polls after each merge and undo. A table that is new, or whose columns have changed, is copied afresh."""

    def __init__(self, lake):
        self.lake, self.position, self.tables = lake, 0, {}

    def changes(self, table, first, last):
        schema, name = table.name.split(".")
        columns = "".join(f", {column}" for _, column in table.columns)
        return self.lake.query(self.lake.main, f"""
            SELECT snapshot_id, change_type IN ('insert', 'update_postimage') AS is_there, id{columns}
            FROM ducklake_table_changes(current_catalog(), '{schema}', '{name}', {first}, {last}) ORDER BY ALL""")

    def exists_at(self, table, snapshot):
        schema, name = table.name.split(".")
        return bool(self.lake.metadata(self.lake.main, f"""
            SELECT 1 FROM ducklake_table t JOIN ducklake_schema s USING (schema_id)
            JOIN ducklake_table earlier USING (table_id)
            WHERE t.end_snapshot IS NULL AND t.table_name = '{name}' AND schema_name = '{schema}'
            AND earlier.begin_snapshot <= {snapshot} AND {snapshot} < coalesce(earlier.end_snapshot, 1e9)"""))

    def meets_fault(self, table, first, last):
        """Whether DuckDB is known to list the changes of these snapshots wrongly (docs/wrong-answers.md)."""
        lake, (schema, name) = self.lake, table.name.split(".")
        ((table_id, has_inlined_deletes),) = lake.metadata(lake.main, f"""
            SELECT table_id, to_regclass('ducklake_inlined_delete_' || table_id) IS NOT NULL
            FROM ducklake_table t JOIN ducklake_schema s USING (schema_id)
            WHERE t.end_snapshot IS NULL AND table_name = '{name}' AND schema_name = '{schema}'""")
        faults = []
        if release_has(lake.duck.version, "first-delete-misdated"):
            faults.append(f"""SELECT 1 FROM ducklake_delete_file d JOIN ducklake_data_file f USING (data_file_id)
                              WHERE f.table_id = {table_id} AND f.partial_max IS NOT NULL AND d.partial_max IS NULL
                              AND d.begin_snapshot >= {first}""")
        if has_inlined_deletes and release_has(lake.duck.version, "inlined-deletes-of-ended-file"):
            faults.append(f"""SELECT 1 FROM ducklake_inlined_delete_{table_id} JOIN ducklake_data_file
                              ON file_id = data_file_id WHERE end_snapshot BETWEEN {first} AND {last}""")
        return bool(faults) and bool(lake.metadata(lake.main, " UNION ALL ".join(faults)))

    def poll(self, is_undo):
        lake = self.lake
        first, last = self.position + 1, lake.head(lake.main)
        for token, table in lake.main.state.tables.items():
            known = self.tables.get(token)
            if first <= last and known is not None and known.columns == table.columns and first >= lake.floor:
                self.follow(known, table, first, last, is_undo)
        self.position, self.tables = last, dict(lake.main.state.tables)

    def skip(self):
        """The changes of a client's own statements are not Varve's to get right."""
        self.position, self.tables = max(self.lake.main.past), dict(self.lake.main.state.tables)

    def follow(self, known, table, first, last, is_undo):
        try:
            rows, changes = dict(known.rows), self.changes(table, first, last)
        except CommandError as error:
            if not (advice := re.search(r"DuckDB 1.5 would list wrongly.* at snapshot (\d+)", error.message)):
                raise
            snapshot = int(advice[1])
            self.lake.tally["ranges that the feed refuses"] += 1
            if self.exists_at(table, snapshot):
                return  # the mirror is copied afresh
            return self.follow(known.with_rows({}), table, snapshot + 1, last, is_undo)
        for _, is_there, key, *values in changes:
            rows.pop(key, None)
            if is_there:
                rows[key] = {token: value for (token, _), value in zip(table.columns, values) if value is not None}
        wrong = sorted(table.with_rows(rows).changes_since(table))
        if is_undo:
            difference = table.changes_since(known)
            listed = sorted([(False, key) for key in difference if key in known.rows]
                            + [(True, key) for key, row in difference.items() if row is not None])
            expect(sorted(change[1:3] for change in changes), listed, f"the changes of an undo of {table.name}")
        elif wrong and self.meets_fault(table, first, last):
            self.lake.tally["faults of DuckDB's feed"] += 1
            return
        expect(wrong, [], f"rows in which the mirror of {table.name} is wrong, by snapshots {first} to {last}")
        self.lake.tally["polls"] += 1


def read_all_snapshots(lake, ref):
    tables = lake.metadata(ref, """
        SELECT DISTINCT n.snapshot_id, schema_name || '.' || table_name FROM ducklake_snapshot n
        JOIN ducklake_table t ON t.begin_snapshot <= n.snapshot_id AND n.snapshot_id < coalesce(t.end_snapshot, 1e9)
        JOIN ducklake_schema s USING (schema_id) ORDER BY 1, 2""")
    queries = []
    for snapshot, name in tables:
        quoted = '"' + name.replace(".", '"."', 1) + '"'
        queries.append(f"SELECT {snapshot}, '{name}', count(*), sum(hash(t))::TEXT "
                       f"FROM {quoted} t AT (VERSION => {snapshot})")
    return set(lake.query(ref, ";".join(queries)))


def check_export(lake, conninfo):
    """`conninfo` is of an empty database. The server has stopped maintaining the lake."""
    lake.attach(lake.main)  # a rewrite caches later definitions for earlier snapshots
    expected = read_all_snapshots(lake, lake.main)
    lake.varve("export", "--history", "--without-refs", "--hold=none", f"--to=postgres:{conninfo}")
    exported = Ref("exported", State(), alias="exported")
    attach = f"ATTACH 'ducklake:postgres:{conninfo}' AS exported"
    lake.duck.sql(attach)
    lake.write(exported, "CHECKPOINT")
    lake.duck.sql(f"DETACH exported; {attach}")
    found = read_all_snapshots(lake, exported)
    expect(sorted(expected - found), [], "what a CHECKPOINT of the export has changed")
    lake.tally["snapshots of tables in exports"] += len(expected)
