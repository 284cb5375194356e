"""An expiry that the server takes over leaves the lake that the client would have left."""

import json
import os
import random
import signal
import unittest
from unittest import mock

import psycopg2
from fixture import LakeTest, varve
from model_client import TABLE
from operated import wait
from past_test import QUEUE, PastTest

SEED = int(os.environ.get("VARVE_TEST_SEED", random.randrange(1 << 30)))
IS_SHOWN = ("(end_snapshot IS NULL OR EXISTS (SELECT FROM ducklake_snapshot"
            " WHERE snapshot_id >= begin_snapshot AND snapshot_id < end_snapshot))")
OF_TABLES = ("table table_stats table_column_stats partition_info partition_column column column_tag sort_info"
             " sort_expression schema_versions inlined_data_tables column_mapping").split()
OF_FILES = ["file_column_stats", "file_variant_stats", "file_partition_value"]
FILES = 3_500  # their rows take two steps


def expire(cursor, snapshots, end="COMMIT"):
    """Takes DuckLake's steps in its order, and returns the number of data files that it had to delete itself."""
    def values(query, *parameters):
        cursor.execute(query, parameters)
        return [value for value, in cursor.fetchall()]

    def delete(relations, column, ids):
        for relation in relations if ids else []:
            cursor.execute(f"DELETE FROM ducklake_{relation} WHERE {column} IN %s", [tuple(ids)])

    cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
    delete(["snapshot", "snapshot_changes"], "snapshot_id", snapshots)
    tables = values(f"SELECT table_id FROM ducklake_table EXCEPT SELECT table_id FROM ducklake_table WHERE {IS_SHOWN}")
    files = {"data_file": []}
    for kind in "data_file", "delete_file":
        files[kind] = values(f"SELECT {kind}_id FROM ducklake_{kind} WHERE table_id IN %s OR data_file_id IN %s"
                             f" OR NOT {IS_SHOWN}", (-1, *tables), (-1, *files["data_file"]))
        cursor.execute(f"INSERT INTO ducklake_files_scheduled_for_deletion SELECT DISTINCT {kind}_id,"
                       " CASE WHEN f.path_is_relative THEN s.path || t.path ELSE '' END || f.path, f.path_is_relative,"
                       f" now() FROM ducklake_{kind} f JOIN ducklake_table t USING (table_id)"
                       f" JOIN ducklake_schema s USING (schema_id) WHERE {kind}_id IN %s", [(-1, *files[kind])])
        delete([kind], f"{kind}_id", files[kind])
    delete(OF_FILES, "data_file_id", files["data_file"])
    inlined = values("SELECT table_name FROM ducklake_inlined_data_tables WHERE table_id IN %s", (-1, *tables))
    delete(OF_TABLES, "table_id", tables)
    for name in inlined + [f"ducklake_inlined_delete_{table}" for table in tables]:
        cursor.execute(f"DROP TABLE IF EXISTS {name}")
    for relation in "schema", "view", "tag":
        cursor.execute(f"DELETE FROM ducklake_{relation} WHERE NOT {IS_SHOWN}")
    cursor.execute(end)
    return len(files["data_file"])


class BothPathsTest(LakeTest):
    @staticmethod
    def contents(server):
        """DuckLake leaves some expired definitions behind, which only an excision removes."""
        queries = [f"SELECT * FROM ducklake_{relation}"
                   for relation in ["snapshot", "data_file", "delete_file", "table_stats", *OF_FILES]]
        queries += [f"SELECT * FROM ducklake_{relation} WHERE {IS_SHOWN}"
                    for relation in ("schema", "table", "view", "column", "tag", "partition_info")]
        queries.append("SELECT data_file_id, path FROM ducklake_files_scheduled_for_deletion")
        return {query: sorted(server.sql(query), key=repr) for query in queries}

    @staticmethod
    def findings(server):
        lines = varve("verify", "--format=json", server.flag).stdout.splitlines()
        return {(finding["rule"], finding["key"]) for finding in map(json.loads, lines)}

    def test_random_snapshots_of_the_sample(self):
        plain = self.serve(f"--catalog={self.owned_lake('plain')}", "--catalog-only")
        with mock.patch.dict(os.environ, VARVE_TEST_LARGE_CHANGE="0"):
            large = self.serve(f"--catalog={self.owned_lake('large')}", "--catalog-only")
        *snapshots, _ = (s for s, in plain.sql("SELECT snapshot_id FROM ducklake_snapshot ORDER BY 1"))
        random.Random(SEED).shuffle(snapshots)
        deleted = {plain: 0, large: 0}
        for part in range(6):
            for server in deleted:
                with server.cursor() as cursor:
                    deleted[server] += expire(cursor, snapshots[part::6])
            self.assertEqual(self.contents(large), self.contents(plain), f"seed {SEED}")
            self.assertLessEqual(self.findings(large), self.findings(plain))
        self.assertGreater(deleted[plain], 0)
        self.assertEqual(deleted[large], 0)


class ManyFilesTest(PastTest):
    """Only the snapshot `full` shows the many files."""

    def setUp(self):
        super().setUp()
        client = self.client
        self.do("insert", 1)
        with client.commit(f"inserted_into_table:{TABLE}"):
            for row_id in range(1, 1 + FILES):
                client.add_data_file([(0, None)], client.snapshot, row_id)
            client.batch.append(f"UPDATE ducklake_table_stats SET record_count = {1 + FILES},"
                                f" next_row_id = {1 + FILES}")
        self.full = client.head()
        with client.commit(f"deleted_from_table:{TABLE}"):
            client.batch.append(f"UPDATE ducklake_data_file SET end_snapshot = {client.snapshot}"
                                " WHERE row_id_start > 0")

    def expire(self, end="COMMIT", **login):
        with self.server.cursor(**login) as cursor:
            self.assertEqual(expire(cursor, range(self.full + 1), end), 0)

    def assert_files_after_clean_up(self, count):
        self.client.clean_up()
        self.assertEqual(len(list(self.client.folder.iterdir())), count)
        self.must("verify", "--files", self.flag)

    def test_the_files_are_scheduled_when_commit_returns(self):
        self.expire()
        self.assert_files_after_clean_up(1)
        self.assertEqual(self.client.query("SELECT count(*) FROM ducklake_file_column_stats"), [(1,)])

    def test_a_rollback_keeps_everything(self):
        self.expire("ROLLBACK")
        self.assert_files_after_clean_up(1 + FILES)
        self.assertEqual(len(self.client.read(self.full)), 1 + FILES)

    def test_no_file_is_an_orphan_before_the_commit(self):
        known = " UNION ".join(f"SELECT s.path || t.path || f.path FROM ducklake_{kind} f JOIN ducklake_table t"
                               " USING (table_id) JOIN ducklake_schema s USING (schema_id)"
                               for kind in ("data_file", "delete_file"))
        with self.server.cursor() as cursor:
            expire(cursor, range(self.full + 1), end=known)
            self.assertEqual(cursor.rowcount, 1 + FILES)

    def test_a_script_that_asks_for_the_files_first_finds_them(self):
        found = self.client.query(f"BEGIN; DELETE FROM ducklake_snapshot WHERE snapshot_id <= {self.full};"
                                  f"SELECT count(*) FROM ducklake_data_file WHERE NOT {IS_SHOWN}")
        self.assertEqual(found, [(FILES,)])

    def test_a_pin_keeps_its_rows(self):
        self.client.query(f"CALL varve.pin('kept', snapshot => {self.full})")
        self.expire()
        self.assert_files_after_clean_up(1 + FILES)
        self.assertEqual(len(self.client.read(self.full)), 1 + FILES)

    def test_a_tag_keeps_its_files_until_it_is_dropped(self):
        tag = self.tag(self.full)
        self.expire()
        self.assert_files_after_clean_up(1 + FILES)
        self.assertEqual(len(tag.read()), 1 + FILES)
        self.must("tag", "drop", f"at{self.full}", self.flag)
        self.assert_files_after_clean_up(1)

    def test_restored_files_are_not_scheduled(self):
        self.must("restore", "t", f"--to={self.full}", self.flag)
        self.expire()
        self.assert_files_after_clean_up(1 + FILES)

    def test_a_file_that_another_table_has_added_is_not_scheduled(self):
        client = self.client
        (name,), = client.query("SELECT path FROM ducklake_data_file WHERE row_id_start = 5")
        client.create_table("other")
        other = client.object
        with client.commit(f"inserted_into_table:{other}"):
            client.add("data_file", next(client.file_ids), other, client.snapshot, None, None,
                       str(client.folder / name), False, "parquet", 1, 9, 1, 0, None, None, None, None)
            client.add("table_stats", other, 1, 1, 9)
        self.expire()
        self.assert_files_after_clean_up(2)

    def test_a_writer_may_not_expire(self):
        self.must("user", "add", "ann", "--role=writer", f"--lakes={self.folder}/lakes")
        self.assertRaises(psycopg2.errors.InsufficientPrivilege, self.expire, user="ann")
        self.assertEqual(len(self.client.on(user="ann").read(self.full)), 1 + FILES)

    def kill_during_expiry(self, failpoint):
        with mock.patch.dict(os.environ, VARVE_FAILPOINT=failpoint):
            self.restart()
        self.assertRaises(psycopg2.OperationalError, self.expire)
        self.assertEqual(self.server.process.wait(), -signal.SIGKILL)

    def test_a_killed_server_finishes_after_its_restart(self):
        self.kill_during_expiry("excise/before_step")
        self.must("verify", "--files", self.flag)
        self.assertIn("have expired", varve("retract", self.full + 1, self.flag).stderr)
        self.restart()
        wait(lambda: len(self.client.query(QUEUE)) == FILES, "the excision")
        self.assert_files_after_clean_up(1)

    def test_a_kill_between_steps_schedules_each_file_once(self):
        self.kill_during_expiry("excise/between_steps")
        self.restart()
        self.assertEqual(self.client.read(), [0])
        wait(lambda: len(self.client.query(QUEUE)) == FILES, "the excision")
        self.assert_files_after_clean_up(1)


if __name__ == "__main__":
    unittest.main()
