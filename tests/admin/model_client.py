"""Sends the catalog what DuckDB 1.5 sends for inserts, deletes and maintenance, and reads as it does.

The table has one integer column. Its files are empty on disk; their contents are in a dictionary.
"""

import contextlib
import itertools
import uuid
from collections import defaultdict

TABLE = 1


def visible(snapshot):
    return f"begin_snapshot <= {snapshot} AND (end_snapshot IS NULL OR end_snapshot > {snapshot})"


class ModelClient:
    def __init__(self, server, data_path, contents=None, **login):
        self.server, self.data_path, self.login = server, data_path, login
        self.folder = data_path / "main/t"
        # By name: [(value, snapshot or None)] of a data file, {position: snapshot or None} of a delete file.
        self.contents = {} if contents is None else contents

    def on(self, ref=None, **login):
        return ModelClient(self.server, self.data_path, self.contents,
                           **self.login | login | ({"lake": f"lake@{ref}"} if ref else {}))

    def query(self, text):
        with self.server.cursor(**self.login) as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else []

    def head(self):
        return self.query("SELECT max(snapshot_id) FROM ducklake_snapshot")[0][0]

    # --- Reading ---

    def inlined_tables(self):
        return [name for name, in self.query("SELECT table_name FROM ducklake_inlined_data_tables"
                                             f" WHERE table_id = {TABLE} ORDER BY schema_version")]

    def inlined_deletes(self, snapshot):
        """{data file: {position: snapshot}}"""
        found = defaultdict(dict)
        if self.query(f"SELECT 1 FROM pg_tables WHERE tablename = 'ducklake_inlined_delete_{TABLE}'"):
            for file, position, begin in self.query(f"SELECT * FROM ducklake_inlined_delete_{TABLE}"
                                                    f" WHERE begin_snapshot <= {snapshot}"):
                found[file][position] = begin
        return found

    def delete_files(self, snapshot):
        """{data file: (id, name, begin)}"""
        rows = self.query("SELECT data_file_id, delete_file_id, path, begin_snapshot FROM ducklake_delete_file"
                          f" WHERE {visible(snapshot)}")
        assert len(rows) == len({row[0] for row in rows}), f"two delete files of one data file: {rows}"
        return {row[0]: row[1:] for row in rows}

    def open(self, name):
        assert (self.folder / name).exists(), f"{name} was deleted"
        return self.contents[name]

    def file_rows(self, snapshot):
        """[(value, data file, position)]"""
        delete_files, inlined = self.delete_files(snapshot), self.inlined_deletes(snapshot)
        rows = []
        for file, name in self.query(f"SELECT data_file_id, path FROM ducklake_data_file WHERE {visible(snapshot)}"):
            deleted = self.open(delete_files[file][1]) if file in delete_files else {}
            assert not deleted.keys() & inlined[file].keys(), "a position is deleted twice"
            deleted = deleted | inlined[file]
            rows += [(value, file, position) for position, (value, begin) in enumerate(self.open(name))
                     if (begin or 0) <= snapshot and not (position in deleted and (deleted[position] or 0) <= snapshot)]
        return rows

    def inlined_rows(self, snapshot):
        return [value for table in self.inlined_tables()
                for value, in self.query(f"SELECT i FROM {table} WHERE {visible(snapshot)}")]

    def read(self, snapshot=None):
        snapshot = self.head() if snapshot is None else snapshot
        return sorted([row[0] for row in self.file_rows(snapshot)] + self.inlined_rows(snapshot))

    def count(self):
        """count(*) at the latest snapshot, for which DuckDB reads no file."""
        head = self.head()
        files = dict(self.query(f"SELECT data_file_id, record_count FROM ducklake_data_file WHERE {visible(head)}"))
        deletes = self.query(f"SELECT data_file_id, delete_count FROM ducklake_delete_file WHERE {visible(head)}")
        deletes += [(file, len(positions)) for file, positions in self.inlined_deletes(head).items()]
        return sum(files.values()) - sum(n for file, n in deletes if file in files) + len(self.inlined_rows(head))

    def bounds(self):
        """The table's minimum and maximum, if it has them, and whether DuckDB takes them for exact."""
        found = self.query("SELECT min_value, max_value, record_count FROM ducklake_table_column_stats"
                           f" JOIN ducklake_table_stats USING (table_id) WHERE table_id = {TABLE} AND column_id = 1"
                           " AND min_value IS NOT NULL AND max_value IS NOT NULL")
        return (int(found[0][0]), int(found[0][1]), found[0][2] == self.count()) if found else None

    # --- Writing ---

    @contextlib.contextmanager
    def commit(self, change, alters=False, objects=0):
        """Collects statements in self.batch, and sends them with the snapshot self.snapshot."""
        (head, version, next_object, next_file), = self.query(
            "SELECT snapshot_id, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot"
            " ORDER BY snapshot_id DESC LIMIT 1")
        self.snapshot, self.version, self.object = head + 1, version + alters, next_object
        self.file_ids, self.batch = itertools.count(next_file), []
        yield
        self.query(f"INSERT INTO ducklake_snapshot VALUES ({self.snapshot}, now(), {self.version},"
                   f" {next_object + objects}, {next(self.file_ids) + 1});" + "".join(f"{s};" for s in self.batch)
                   + f"INSERT INTO ducklake_snapshot_changes VALUES ({self.snapshot}, '{change}', NULL, NULL, NULL)")

    def add(self, relation, *values):
        texts = ("NULL" if value is None else repr(value) for value in values)
        self.batch.append(f"INSERT INTO ducklake_{relation} VALUES ({', '.join(texts)})")

    def write(self, contents, _kind="parquet"):
        name = f"{uuid.uuid4().hex}.parquet"
        self.folder.mkdir(parents=True, exist_ok=True)
        (self.folder / name).touch()
        self.contents[name] = contents
        return name

    def key_of(self, _name):
        return None

    def add_data_file(self, rows, begin, first_row_id=None, partial_max=None):
        file, values = next(self.file_ids), [value for value, _ in rows]
        name = self.write(rows)
        self.add("data_file", file, TABLE, begin, None, None, name, True, "parquet", len(rows), 9, 1,
                 first_row_id, None, self.key_of(name), None, partial_max)
        self.add("file_column_stats", file, TABLE, 1, 9, len(rows), 0, str(min(values)), str(max(values)), None, None)
        return file

    def add_delete_file(self, file, positions, begin, partial_max=None, kind="parquet"):
        name = self.write(positions, kind)
        self.add("delete_file", next(self.file_ids), TABLE, begin, None, file, name, True,
                 kind, len(positions), 9, 1, self.key_of(name), partial_max)

    def release(self, relation, file, name):
        self.batch += [f"DELETE FROM ducklake_{relation} WHERE {relation}_id = {file}",
                       "INSERT INTO ducklake_files_scheduled_for_deletion"
                       f" VALUES ({file}, 'main/t/{name}', true, now())"]

    def add_column(self, table, number):
        self.add("column", number, self.snapshot, None, table, number, "i" if number == 1 else f"c{number}", "int32",
                 None, None, True, None, None, None)
        self.add("schema_versions", self.snapshot, self.version, table)
        name = f"ducklake_inlined_data_{table}_{self.version}"
        self.batch.append(f"CREATE TABLE {name} (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, i INTEGER"
                          + "".join(f", c{n} INTEGER" for n in range(2, number + 1)) + ")")
        self.add("inlined_data_tables", table, name, self.version)

    def create_table(self, name="t"):
        with self.commit(f'created_table:"main"."{name}"', alters=True, objects=1):
            self.add("table", self.object, str(uuid.uuid4()), self.snapshot, None, 0, name, f"{name}/", True)
            self.add_column(self.object, 1)

    def alter(self):
        with self.commit(f"altered_table:{TABLE}", alters=True):
            (columns,), = self.query(f"SELECT count(*) FROM ducklake_column WHERE table_id = {TABLE}")
            self.add_column(TABLE, columns + 1)

    def insert(self, count, inlined=False):
        """Each value is its row's id."""
        with self.commit(f"{'inlined_insert' if inlined else 'inserted_into_table'}:{TABLE}"):
            stats = self.query(f"SELECT next_row_id FROM ducklake_table_stats WHERE table_id = {TABLE}")
            values = range(first := stats[0][0] if stats else 0, first + count)
            if not stats:
                self.add("table_stats", TABLE, 0, 0, 0)
                self.add("table_column_stats", TABLE, 1, False, None, "0", "0", None)
            self.batch += [f"UPDATE ducklake_table_stats SET record_count = record_count + {count},"
                           f" next_row_id = {values.stop} WHERE table_id = {TABLE}",
                           f"UPDATE ducklake_table_column_stats SET max_value = '{values[-1]}'"
                           f" WHERE table_id = {TABLE} AND column_id = 1"]
            if inlined:
                self.batch += [f"INSERT INTO {self.inlined_tables()[-1]} (row_id, begin_snapshot, i)"
                               f" VALUES ({value}, {self.snapshot}, {value})" for value in values]
            else:
                self.add_data_file([(value, None) for value in values], self.snapshot, first)

    def delete(self, values, how="parquet", late_by=0):
        """how: parquet, puffin or inlined. late_by: the snapshots that others committed after the file was written."""
        head = self.head()
        positions = defaultdict(set)
        for value, file, position in self.file_rows(head):
            if value in values:
                positions[file].add(position)
        changes = [f"inlined_delete:{TABLE}"] + [f"deleted_from_table:{TABLE}"] * (how != "inlined")
        with self.commit(",".join(changes)):
            self.batch += [f"UPDATE {table} SET end_snapshot = {self.snapshot} WHERE end_snapshot IS NULL"
                           f" AND i IN ({', '.join(map(str, values))})" for table in self.inlined_tables()]
            old = self.delete_files(head)
            for file, new in positions.items():
                if how == "inlined":
                    self.batch.append(f"CREATE TABLE IF NOT EXISTS ducklake_inlined_delete_{TABLE}"
                                      " (file_id BIGINT, row_id BIGINT, begin_snapshot BIGINT)")
                    for position in new:
                        self.add(f"inlined_delete_{TABLE}", file, position, self.snapshot)
                elif how == "puffin" or file not in old:
                    earlier = self.take_over(old.get(file))
                    self.add_delete_file(file, dict.fromkeys(new | earlier.keys()), self.snapshot, kind=how)
                else:
                    dated = dict.fromkeys(new, self.snapshot - late_by)
                    self.add_dated_deletes(file, dated | self.take_over(old[file]))

    def take_over(self, delete_file):
        if delete_file is None:
            return {}
        number, name, begin = delete_file
        self.release("delete_file", number, name)
        return {position: snapshot or begin for position, snapshot in self.open(name).items()}

    def add_dated_deletes(self, file, positions):
        self.add_delete_file(file, positions, min(positions.values()), max(positions.values()))

    def merge(self):
        head = self.head()
        with_deletes = {file for file, in self.query("SELECT data_file_id FROM ducklake_delete_file")}
        files = [row for row in self.query("SELECT data_file_id, path, begin_snapshot FROM ducklake_data_file"
                                           " WHERE end_snapshot IS NULL ORDER BY begin_snapshot")
                 if row[0] not in with_deletes | self.inlined_deletes(head).keys()]
        with self.commit(f"merge_adjacent:{TABLE}"):
            if len(files) > 1:
                rows = [(value, snapshot or begin) for _, name, begin in files for value, snapshot in self.open(name)]
                self.add_data_file(rows, files[0][2], partial_max=max(snapshot for _, snapshot in rows))
                for file, name, _ in files:
                    self.release("data_file", file, name)
                    self.batch.append(f"DELETE FROM ducklake_file_column_stats WHERE data_file_id = {file}")

    def flush(self):
        head, tables = self.head(), self.inlined_tables()
        with self.commit(f"inline_flush:{TABLE}"):
            for table in tables:
                if rows := self.query(f"SELECT i, begin_snapshot, end_snapshot FROM {table} ORDER BY row_id"):
                    begins = [begin for _, begin, _ in rows]
                    file = self.add_data_file([row[:2] for row in rows], min(begins), partial_max=max(begins))
                    if ends := {position: row[2] for position, row in enumerate(rows) if row[2]}:
                        self.add_delete_file(file, ends, min(ends.values()))  # DuckDB gives it no partial_max
                    self.batch.append(f"DELETE FROM {table} WHERE begin_snapshot <= {head}")
            old = self.delete_files(head)
            for file, positions in self.inlined_deletes(head).items():
                self.add_dated_deletes(file, self.take_over(old.get(file)) | positions)
                self.batch.append(f"DELETE FROM ducklake_inlined_delete_{TABLE}")
        for table in tables[:-1]:
            self.query(f"DELETE FROM ducklake_inlined_data_tables WHERE table_name = '{table}'; DROP TABLE {table}")

    @contextlib.contextmanager
    def cleaning_up(self):
        """Reads the deletion queue, lets the caller in, deletes the files, and then removes their rows."""
        with self.server.cursor(**self.login) as cursor:
            cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ;"
                           "SELECT data_file_id, path FROM ducklake_files_scheduled_for_deletion")
            files = cursor.fetchall()
            yield
            for _, path in files:
                (self.data_path / path).unlink()
            if files:
                cursor.execute("DELETE FROM ducklake_files_scheduled_for_deletion WHERE data_file_id IN %s",
                               [tuple(file for file, _ in files)])
            cursor.execute("COMMIT")

    def clean_up(self):
        with self.cleaning_up():
            pass
