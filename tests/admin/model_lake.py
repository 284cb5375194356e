"""A lake whose files exist only in memory, with a client that writes statistics as carelessly as DuckDB does.

The reader here knows every value, so it can tell whether the catalog's statistics would mislead DuckDB.
"""

import contextlib
import struct
import uuid
from dataclasses import dataclass, field

TABLE = 1
VISIBLE = "begin_snapshot <= %(at)s AND (end_snapshot IS NULL OR end_snapshot > %(at)s)"


def as_float32(value):
    return struct.unpack("f", struct.pack("f", value))[0]


def value_of(text, kind):
    """A text of the catalog, as a reader takes it."""
    if text is None:
        return None
    return {"int32": int, "int64": int, "float64": float, "float32": lambda x: as_float32(float(x))}[kind](text)


def text_of(value, kind):
    return None if value is None else f"{value:.6g}" if kind == "float32" else repr(value)


@dataclass
class Storage:
    """By path: the rows of data files, as {column id: value} with an optional "row_id", and those of delete files."""

    directory: object
    files: dict = field(default_factory=dict)

    def write(self, content):
        path = f"{len(self.files)}.parquet"
        self.files[path] = content
        (self.directory / path).write_text("x")
        return path


class Reader:
    def __init__(self, cursor, storage):
        self.cursor, self.storage = cursor, storage

    def select(self, text, **parameters):
        self.cursor.execute(text, parameters)
        return self.cursor.fetchall()

    def snapshots(self):
        return [row[0] for row in self.select("SELECT snapshot_id FROM ducklake_snapshot ORDER BY 1")]

    def columns(self, at):
        """{id: (type, initial default)}"""
        rows = self.select(f"SELECT column_id, column_type, initial_default FROM ducklake_column WHERE {VISIBLE}",
                           at=at)
        return {column: (kind, value_of(default, kind)) for column, kind, default in rows}

    def files(self, at):
        """{data file id: its rows that are not deleted, by position}"""
        deletes = dict(self.select(f"SELECT data_file_id, path FROM ducklake_delete_file WHERE {VISIBLE}", at=at))
        files = self.select(f"SELECT data_file_id, path, row_id_start FROM ducklake_data_file WHERE {VISIBLE}", at=at)
        return {file: {position: row if first is None else {"row_id": first + position} | row
                       for position, row in enumerate(self.storage.files[path])
                       if position not in self.storage.files.get(deletes.get(file), ())}
                for file, path, first in files}

    def rows(self, at):
        rows = [row for file in self.files(at).values() for row in file.values()]
        inlined = self.select(f"SELECT row_id, c1 FROM ducklake_inlined_data_1_1 WHERE {VISIBLE}", at=at)
        rows += [{"row_id": row_id, 1: value} for row_id, value in inlined]
        defaults = {column: default for column, (_, default) in self.columns(at).items()}
        return [defaults | row for row in rows] if defaults else []

    def counts(self):
        return next(iter(self.select("SELECT record_count, next_row_id FROM ducklake_table_stats")), None)

    def bounds(self):
        """{column id: (contains_null, min_value, max_value)}"""
        rows = self.select("SELECT column_id, contains_null, min_value, max_value FROM ducklake_table_column_stats")
        return {row[0]: row[1:] for row in rows}

    def wrong_answers(self, in_past=True):
        """Yields what DuckDB would conclude wrongly, each beginning with the name of the correction.

        Only DuckDB 1.5 applies a table's statistics in the past.
        """
        snapshots, bounds, counts = self.snapshots(), self.bounds(), self.counts()
        latest = self.columns(snapshots[-1])
        for at in snapshots:
            rows = self.rows(at)
            if len({row["row_id"] for row in rows}) < len(rows):
                yield f"next-row-id: snapshot {at} has a row id twice"
            for column, (kind, _) in self.columns(at).items() if in_past or at == snapshots[-1] else ():
                if column in bounds and not allows(bounds[column], kind, [row[column] for row in rows]):
                    yield f"cover-bounds: {bounds[column]} of column {column} at snapshot {at}"
                if rows and column in bounds and kind != latest.get(column, [kind])[0] in ("int32", "int64"):
                    yield f"cover-bounds: column {column} has another type at snapshot {at}"
        last = snapshots[-1]
        rows, columns, files = self.rows(last), latest, self.files(last)
        if rows and (counts is None or counts[1] <= max(row["row_id"] for row in rows)):
            yield f"next-row-id: {counts}"
        for column, (kind, _) in columns.items():
            values = [row[column] for row in rows if row[column] is not None]
            answers = [value_of(text, kind) for text in bounds.get(column, (None,) * 3)[1:]]
            if kind.startswith("int") and counts and counts[0] == len(rows) and None not in answers:
                if answers != [min(values, default=None), max(values, default=None)]:
                    yield f"inexact-count: min and max of column {column} are not {answers}"
        for file, column, low, high in self.select(
                "SELECT data_file_id, column_id, min_value, max_value FROM ducklake_file_column_stats"):
            if file in files and column in columns:
                if not allows((True, low, high), columns[column][0], [row[column] for row in files[file].values()]):
                    yield f"widened-types: {low} to {high} of column {column} in file {file}"


def allows(statistics, kind, values):
    contains_null, low, high = statistics[0], value_of(statistics[1], kind), value_of(statistics[2], kind)
    return all(contains_null is not False if value is None else
               (low is None or low <= value) and (high is None or value <= high) for value in values)


class Client(Reader):
    """Each public method is one commit to the table main.t, whose first column is an int32."""

    # Whether an ALTER creates an inlined table for the new columns, which must all be numbers. Otherwise the server
    # does, but only in a lake of DuckLake 1.0.
    renews_inlined_table = False

    def insert(self, relation, **values):
        self.cursor.execute(f"INSERT INTO ducklake_{relation} ({', '.join(values)}) VALUES %s",
                            [tuple(values.values())])

    def end(self, relation, where="true"):
        self.cursor.execute(f"UPDATE ducklake_{relation} SET end_snapshot = {self.at}"
                            f" WHERE end_snapshot IS NULL AND {where}")

    @contextlib.contextmanager
    def commit(self, changes, files=0, is_ddl=False, objects=0):
        self.cursor.execute("BEGIN")
        (last, version, self.object, self.file), = self.select(
            "SELECT snapshot_id, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot"
            " ORDER BY 1 DESC LIMIT 1")
        self.at = last + 1
        self.cursor.execute("INSERT INTO ducklake_snapshot VALUES (%s, now(), %s, %s, %s)",
                            [self.at, version + is_ddl, self.object + objects, self.file + files])
        self.insert("snapshot_changes", snapshot_id=self.at, changes_made=changes)
        if is_ddl:
            self.insert("schema_versions", begin_snapshot=self.at, schema_version=version + 1, table_id=TABLE)
        yield
        if self.renews_inlined_table and changes.startswith("altered_table"):
            self._renew_inlined_table(version + 1)
        self.cursor.execute("COMMIT")

    def _renew_inlined_table(self, version):
        declarations = {"int32": "INTEGER", "int64": "BIGINT", "float32": "REAL", "float64": "DOUBLE PRECISION"}
        columns = ", ".join(f"c{column} {declarations[kind]}"
                            for column, (kind, _) in sorted(self.columns(self.at).items()))
        name = f"ducklake_inlined_data_1_{version}"
        self.cursor.execute(f"CREATE TABLE {name} (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT,"
                            f" {columns})")
        self.insert("inlined_data_tables", table_id=TABLE, table_name=name, schema_version=version)

    def _define(self, column, kind, default=None, **more):
        self.insert("column", column_id=column, begin_snapshot=self.at, table_id=TABLE, column_order=column,
                    column_name=f"c{column}", column_type=kind, initial_default=default, nulls_allowed=True, **more)

    def _set_bounds(self, column, kind, values):
        known = [value for value in values if value is not None]
        self.cursor.execute(f"DELETE FROM ducklake_table_column_stats WHERE column_id = {column}")
        self.insert("table_column_stats", table_id=TABLE, column_id=column, contains_null=None in values,
                    contains_nan=False if kind.startswith("float") else None,
                    min_value=text_of(min(known, default=None), kind),
                    max_value=text_of(max(known, default=None), kind))

    def _count(self, rows):
        """Numbers new rows and adds them to the statistics. An unknown bound is taken for "no values so far"."""
        count, first = self.counts() or (0, 0)
        self.cursor.execute("DELETE FROM ducklake_table_stats")
        self.insert("table_stats", table_id=TABLE, record_count=count + len(rows), next_row_id=first + len(rows),
                    file_size_bytes=1)
        bounds = self.bounds()
        for column, (kind, _) in self.columns(self.at).items():
            contains_null, *old = bounds.get(column, (False,))
            values = [value_of(text, kind) for text in old if text is not None] + [None] * bool(contains_null)
            if column in rows[0]:
                self._set_bounds(column, kind, values + [row[column] for row in rows])
        return [row | {"row_id": first + i} for i, row in enumerate(rows)]

    def _add_file(self, rows, first_row_id, begin=None, **more):
        self.insert("data_file", data_file_id=self.file, table_id=TABLE, begin_snapshot=begin or self.at,
                    path=self.storage.write(rows), path_is_relative=True, file_format="parquet", record_count=len(rows),
                    file_size_bytes=1, row_id_start=first_row_id, **more)
        for column, (kind, _) in self.columns(self.at).items():
            if column in rows[0]:
                known = [row[column] for row in rows if row[column] is not None]
                self.insert("file_column_stats", data_file_id=self.file, table_id=TABLE, column_id=column,
                            value_count=len(known), null_count=len(rows) - len(known),
                            contains_nan=False if kind.startswith("float") else None,
                            min_value=text_of(min(known, default=None), kind),
                            max_value=text_of(max(known, default=None), kind))

    def create(self):
        with self.commit('created_table:"main"."t"', is_ddl=True, objects=1):
            self.insert("table", table_id=TABLE, table_uuid=str(uuid.uuid4()), begin_snapshot=self.at, schema_id=0,
                        table_name="t", path="t/", path_is_relative=True)
            self._define(1, "int32")
            self.cursor.execute("CREATE TABLE ducklake_inlined_data_1_1"
                                " (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, c1 INTEGER)")
            self.insert("inlined_data_tables", table_id=TABLE, table_name="ducklake_inlined_data_1_1", schema_version=1)

    def append(self, rows, partitioning=None, partition=None):
        with self.commit(f"inserted_into_table:{TABLE}", files=1):
            self._add_file(rows, self._count(rows)[0]["row_id"], partition_id=partitioning)
            if partitioning is not None:
                self.insert("file_partition_value", data_file_id=self.file, table_id=TABLE, partition_key_index=0,
                            partition_value=partition)

    def _inline(self, value):
        (row,) = self._count([{1: value}])
        self.insert("inlined_data_1_1", row_id=row["row_id"], begin_snapshot=self.at, c1=value)

    def inline(self, value):
        with self.commit(f"inlined_insert:{TABLE}", files=1):
            self._inline(value)

    def _delete(self, file, position):
        (count,), = self.select(f"SELECT record_count FROM ducklake_data_file WHERE data_file_id = {file}")
        deleted = set(range(count)) - set(self.files(self.at)[file]) | {position}
        self.end("delete_file", f"data_file_id = {file}")
        self.insert("delete_file", delete_file_id=self.file, table_id=TABLE, begin_snapshot=self.at,
                    data_file_id=file, path=self.storage.write(deleted), path_is_relative=True, format="parquet",
                    delete_count=len(deleted), file_size_bytes=1)

    def delete(self, file, position):
        with self.commit(f"deleted_from_table:{TABLE}", files=1):
            self._delete(file, position)

    def replace_row(self, file, position, value, keeps_id, inlined=None):
        """An UPDATE, or a DELETE and an INSERT. Only the contents of the new file tell which."""
        with self.commit(f"deleted_from_table:{TABLE},inserted_into_table:{TABLE},inlined_insert:{TABLE}", files=2):
            old = self.files(self.at)[file][position]
            self._delete(file, position)
            self.file += 1
            (new,) = self._count([{1: value}])
            self._add_file([old | {1: value} if keeps_id else {1: value}], new["row_id"])
            if inlined is not None:
                self._inline(inlined)

    def flush(self):
        """Requires: at most one inlined row is deleted."""
        rows = self.select("SELECT row_id, c1, begin_snapshot, end_snapshot FROM ducklake_inlined_data_1_1 ORDER BY 1")
        deleted = [(position, row[3]) for position, row in enumerate(rows) if row[3] is not None]
        with self.commit(f"inline_flush:{TABLE}", files=1 + len(deleted)):
            self._add_file([{"row_id": row_id, 1: value} for row_id, value, *_ in rows], rows[0][0],
                           begin=rows[0][2], partial_max=rows[-1][2])
            for position, end in deleted:
                self.insert("delete_file", delete_file_id=self.file + 1, table_id=TABLE, begin_snapshot=end,
                            data_file_id=self.file, path=self.storage.write({position}), path_is_relative=True,
                            format="parquet", delete_count=1, file_size_bytes=1)
            self.cursor.execute("DELETE FROM ducklake_inlined_data_1_1")

    def merge(self, *files):
        """Writes no row ids if the files seem to have consecutive ones. The past of the merged file is not modeled."""
        with self.commit(f"merge_adjacent:{TABLE}", files=1):
            ranges = self.select("SELECT row_id_start, row_id_start + record_count, begin_snapshot"
                                 " FROM ducklake_data_file WHERE data_file_id IN %(files)s ORDER BY 3", files=files)
            starts, ends, begins = zip(*ranges)
            is_run = None not in starts and starts[1:] == ends[:-1]
            rows = [{1: row[1]} if is_run else row for file in files for row in self.files(self.at)[file].values()]
            self._add_file(rows, starts[0] if is_run else None, begin=begins[0], partial_max=self.at - 1)
            for relation in "data_file", "file_column_stats":
                self.cursor.execute(f"DELETE FROM ducklake_{relation} WHERE data_file_id IN %s", [files])

    def rewrite(self, writes_bounds=True):
        """Replaces all files by one without the deleted rows, and computes the statistics from the live rows."""
        with self.commit(f"rewrite_delete:{TABLE}", files=1):
            columns = self.columns(self.at)
            defaults = {column: default for column, (_, default) in columns.items()}
            kept = [defaults | row for file in self.files(self.at).values() for row in file.values()]
            self.end("data_file")
            self.end("delete_file")
            if kept:
                self._add_file(kept, None)
            rows = self.rows(self.at)
            self.cursor.execute(f"UPDATE ducklake_table_stats SET record_count = {len(rows)}")
            for column, (kind, _) in columns.items() if writes_bounds else ():
                self._set_bounds(column, kind, [row[column] for row in rows])

    def add_column(self, kind, default=None, count=1):
        with self.commit(f"altered_table:{TABLE}", is_ddl=True):
            (last,), = self.select("SELECT max(column_id) FROM ducklake_column")
            for column in range(last + 1, last + 1 + count):
                self._define(column, kind, default)

    def widen(self, column, kind, loses_default=False):
        with self.commit(f"altered_table:{TABLE}", is_ddl=True):
            (default,), = self.select(
                f"SELECT initial_default FROM ducklake_column WHERE column_id = {column} AND end_snapshot IS NULL")
            self.end("column", f"column_id = {column}")
            self._define(column, kind, None if loses_default else default)

    def partition(self, transform, column=1):
        """Returns the id of the partitioning."""
        with self.commit(f"altered_table:{TABLE}", is_ddl=True, objects=1):
            self.end("partition_info")
            self.insert("partition_info", partition_id=self.object, table_id=TABLE, begin_snapshot=self.at)
            self.insert("partition_column", partition_id=self.object, table_id=TABLE, partition_key_index=0,
                        column_id=column, transform=transform)
        return self.object

    def drop(self):
        with self.commit(f"dropped_table:{TABLE}", is_ddl=True):
            for relation in "table", "column", "data_file", "delete_file":
                self.end(relation)

    def purge_statistics(self):
        self.cursor.execute("DELETE FROM ducklake_table_stats; DELETE FROM ducklake_table_column_stats")

    def expire_all_but_last(self):
        last = self.snapshots()[-1]
        self.cursor.execute(f"DELETE FROM ducklake_snapshot WHERE snapshot_id < {last};"
                            f"DELETE FROM ducklake_snapshot_changes WHERE snapshot_id < {last}")
