"""Runs in PyIceberg's Python."""

import pyarrow.parquet
from pyiceberg import expressions
from pyiceberg.catalog.rest import RestCatalog

from calls import answer_calls

PREDICATES = {"=": expressions.EqualTo, "<": expressions.LessThan, "<=": expressions.LessThanOrEqual,
              ">": expressions.GreaterThan, ">=": expressions.GreaterThanOrEqual, "IS NULL": expressions.IsNull,
              "IS NOT NULL": expressions.NotNull}


class Reader:
    def connect(self, **properties):
        self.catalog = RestCatalog("varve", **properties)

    def tables(self, parent=()):
        found = self.catalog.list_tables(parent) if parent else []
        return sorted(found + [name for inner in self.catalog.list_namespaces(parent) for name in self.tables(inner)])

    def load(self, *name):
        """Returns the ids of its snapshots. The other methods read this table."""
        self.table = self.catalog.load_table(name)
        return [snapshot.snapshot_id for snapshot in self.table.snapshots()]

    def history(self):
        logged = {entry.snapshot_id for entry in self.table.history()}
        return [{"id": one.snapshot_id, "parent": one.parent_snapshot_id, "operation": one.summary.operation.value,
                 "lake": int(one.summary["ducklake-snapshot"]), "is_logged": one.snapshot_id in logged}
                for one in self.table.snapshots()]

    def appended(self, after=None, until=None):
        scan = self.table.incremental_append_scan(from_snapshot_id_exclusive=after, to_snapshot_id_inclusive=until)
        return scan.to_arrow().to_pylist()

    def scan(self, where="true", snapshot=None):
        """`where` is a text, or a list of a column, a predicate and its constant."""
        if isinstance(where, list):
            where = PREDICATES[where[1]](where[0], *where[2:])
        return self.table.scan(where, snapshot_id=snapshot)

    def rows(self, **scan):
        return self.scan(**scan).to_arrow().to_pylist()

    def count(self, **scan):
        return self.scan(**scan).count()

    def planned_files(self, **scan):
        return len(list(self.scan(**scan).plan_files()))

    def sequence_numbers(self):
        """The data sequence numbers of the live files, under "DATA" and "POSITION_DELETES"."""
        numbers = {}
        for manifest in self.table.current_snapshot().manifests(self.table.io):
            for entry in manifest.fetch_manifest_entry(self.table.io):
                assert manifest.min_sequence_number <= entry.sequence_number <= entry.file_sequence_number
                numbers.setdefault(entry.data_file.content.name, []).append(entry.sequence_number)
        return numbers

    def planned_paths(self):
        return [task.file.file_path for task in self.scan().plan_files()]

    def save(self, path, **scan):
        pyarrow.parquet.write_table(self.scan(**scan).to_arrow(), path)

    def drop(self):
        self.catalog.drop_table(self.table.name())

    def query_with_polars(self, query, options=None):
        import polars
        frame = polars.scan_iceberg(self.table, storage_options=options)
        return polars.SQLContext(t=frame).execute(query).collect().rows()


answer_calls(Reader)
