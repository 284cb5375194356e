"""REVOKE ends access to all that a name has ever shown. An undrop keeps grants. Widening a float needs only ALTER."""

import unittest

from access_test import DENIED
from fixture import PASSWORD
from guard_invariants_test import UUID, add, change, column, end, erase, snapshot, table
from ref_access_test import RefTest

UNSUPPORTED = "0A000"
FIRST, SECOND = 32, 33  # the next ids of the sample, whose last snapshot is 93 and has schema version 53
SALES = 1


def create(number, name, at, schema=SALES, kind="int32"):
    return table(number, name, at, schema, version=at - 40) + column(1, "i", kind, number, at)


def drop(number, at):
    return end("table", f"table_id = {number}", at) + end("column", f"table_id = {number}", at)


class DefinitionsTest(RefTest):
    def ddl(self, sql, ref="main"):
        self.admin(f"BEGIN; {snapshot('altered_table:32', 1, objects=2, files=1)} {sql} COMMIT", ref)

    def shown(self, ref="main", relation="table"):
        """The new ids of which the user sees any version, which is what time travel reads."""
        return {number for number, in self.ci(f"SELECT {relation}_id FROM ducklake_{relation}", ref) if number >= FIRST}


class CachedRightsTest(DefinitionsTest):
    def test_they_follow_every_kind_of_commit(self):
        self.admin("GRANT SELECT ON ALL TABLES IN SCHEMA sales TO ci")
        self.assertEqual(self.shown(), set())
        self.ddl(create(FIRST, "t", 94))
        self.assertEqual(self.shown(), {FIRST})
        (mapping,), = self.admin("SELECT max(next_file_id) FROM ducklake_snapshot")
        self.ddl(f"INSERT INTO ducklake_column_mapping VALUES ({mapping}, {FIRST}, 'map_by_name');"
                 f"INSERT INTO ducklake_name_mapping VALUES ({mapping}, 0, 'i', 1, NULL, false);")
        self.assertEqual(self.ci(f"SELECT source_name FROM ducklake_name_mapping WHERE mapping_id = {mapping}"),
                         [("i",)])
        self.admin("REVOKE SELECT ON ALL TABLES IN SCHEMA sales FROM ci; GRANT SELECT ON hr.people TO ci")
        self.assertEqual(self.shown(), set())


class RevokeTest(DefinitionsTest):
    def setUp(self):
        super().setUp()
        self.ddl(create(FIRST, "t", 94))
        self.admin("GRANT SELECT ON hr.people, sales.t TO ci")
        self.admin("CALL varve.create_tag('old')")

    def assert_revoked(self, statement="REVOKE SELECT ON sales.t FROM ci"):
        self.assertIn(FIRST, self.shown("old"))
        self.admin(statement)
        self.assertEqual((self.shown(), self.shown("old")), (set(), set()))

    def test_a_replaced_table(self):
        self.ddl(drop(FIRST, 95) + create(SECOND, "t", 95))
        self.admin("GRANT SELECT ON sales.t TO ci")
        self.assertEqual(self.shown(), {FIRST, SECOND})
        self.assert_revoked()

    def test_a_replaced_table_of_public(self):
        self.admin("REVOKE SELECT ON sales.t FROM ci; GRANT SELECT ON sales.t TO PUBLIC")
        self.ddl(drop(FIRST, 95) + create(SECOND, "t", 95))
        self.assert_revoked("REVOKE SELECT ON sales.t FROM PUBLIC")

    def test_a_dropped_table_stays_revoked_after_an_undrop(self):
        self.ddl(drop(FIRST, 95))
        self.assert_revoked()
        self.admin("CALL varve.undrop('sales.t')")
        self.assertEqual(self.shown(), set())

    def test_a_renamed_table_by_either_name(self):
        self.ddl(end("table", f"table_id = {FIRST}", 95) + "INSERT INTO ducklake_table SELECT table_id, table_uuid,"
                 f" 95, NULL, schema_id, 'u', path, true FROM ducklake_table WHERE table_id = {FIRST};")
        for name in ("t", "u"):
            self.admin("GRANT SELECT ON sales.u TO ci")
            self.assert_revoked(f"REVOKE SELECT ON sales.{name} FROM ci")

    def test_a_table_that_only_a_tag_still_has(self):
        self.ddl(drop(FIRST, 95))
        self.admin("BEGIN; SET LOCAL varve.guard = off;" + erase("table", f"table_id = {FIRST}") + "COMMIT")
        self.assert_revoked("REVOKE SELECT ON ALL TABLES IN SCHEMA sales FROM ci")

    def test_a_replaced_view(self):
        def view(number, at):
            return add("view", f"{number}, {UUID}, {at}, NULL, 1, 'w', 'duckdb', 'SELECT 1', ''")

        self.ddl(view(34, 95))
        self.admin("GRANT SELECT ON sales.w TO ci")
        self.ddl(end("view", "view_id = 34", 96) + view(35, 96))
        self.assertEqual(self.shown(relation="view"), {34})
        self.admin("REVOKE SELECT ON sales.w FROM ci")
        self.assertEqual(self.shown(relation="view"), set())

    def test_a_table_of_a_branch(self):
        self.ddl(create(FIRST, "b", 94), "ci/1")
        self.admin("GRANT SELECT ON sales.b TO ci", "ci/1")
        self.assertEqual(self.shown("ci/1"), {FIRST})
        self.admin("REVOKE SELECT ON sales.b FROM ci")
        self.assertEqual((self.shown("ci/1"), self.shown()), (set(), {FIRST}))

    def test_a_ref_cannot_revoke_a_grant_on_the_lake(self):
        self.ddl(drop(FIRST, 95) + create(SECOND, "t", 95))
        self.admin("CALL varve.create_branch('b')")
        self.assertEqual(self.server.sql("REVOKE SELECT ON sales.t FROM ci", lake="lake@b"), UNSUPPORTED)

    def test_a_name_that_nothing_has_had(self):
        self.assertEqual(self.server.sql("REVOKE SELECT ON sales.never FROM ci"), "42P01")
        self.assertEqual(self.server.sql("REVOKE USAGE ON SCHEMA never FROM ci"), "3F000")


class SchemaTest(DefinitionsTest):
    def setUp(self):
        super().setUp()
        self.ddl(add("schema", f"{FIRST}, {UUID}, 94, NULL, 's', 's/', true") + create(SECOND, "t", 94, FIRST))
        self.admin("GRANT SELECT ON hr.people TO ci; GRANT SELECT ON ALL TABLES IN SCHEMA s TO ci")
        self.ddl(drop(SECOND, 95) + end("schema", f"schema_id = {FIRST}", 95))

    def test_an_undrop_or_a_restore_brings_the_grants_back(self):
        for words in (["undrop", "s"], ["undrop", "s.t"], ["restore", "--schema=s", "--to=94"]):
            with self.subTest(words):
                self.admin("CALL varve.create_branch('b', replace => true)")
                self.must(*words, f"{self.server.flag}/lake@b", environment={"PGUSER": "admin", "PGPASSWORD": PASSWORD})
                self.assertEqual(self.tables("b"), {"people", "t"})

    def test_they_can_then_be_revoked(self):
        self.admin("CALL varve.undrop('s')")
        self.assertEqual(self.server.sql("REVOKE SELECT ON s.t FROM ci"), UNSUPPORTED)
        self.admin("REVOKE SELECT ON ALL TABLES IN SCHEMA s FROM ci")
        self.assertEqual(self.shown(), set())

    def test_a_new_schema_of_the_name_gets_none_and_revokes_the_old_ones(self):
        self.ddl(add("schema", f"36, {UUID}, 96, NULL, 's', 's/', true") + create(37, "t", 96, 36))
        self.assertEqual(self.shown(), {SECOND})
        self.assertEqual(self.server.sql("REVOKE SELECT ON s.t FROM ci"), UNSUPPORTED)
        self.admin("REVOKE USAGE ON SCHEMA s FROM ci")
        self.assertEqual(self.shown(), set())


class FloatWideningTest(DefinitionsTest):
    WIDEN = (end("column", f"table_id = {FIRST}", 95) + column(1, "i", "float64", FIRST, 95)
             + add("schema_versions", f"95, 55, {FIRST}"))
    EXACT = "min_value = min_value::real::double precision::text, max_value = max_value::real::double precision::text"

    def setUp(self):
        super().setUp()
        self.ddl(create(FIRST, "t", 94, kind="float32") + add("table_stats", f"{FIRST}, 2, 2, 9")
                 + "INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative,"
                   f" file_format, record_count, file_size_bytes, row_id_start) VALUES (57, {FIRST}, 94, 'f', true,"
                   " 'parquet', 2, 9, 0);"
                 + "INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, value_count, null_count,"
                   f" min_value, max_value) VALUES (57, {FIRST}, 1, 2, 0, '0.1', '99.1');")

    def commit(self, assignments, alter=WIDEN):
        return self.ci(f"BEGIN; {snapshot(f'altered_table:{FIRST}', 1)} {alter}"
                       + change("file_column_stats", assignments, f"table_id = {FIRST}") + "COMMIT")

    def test_a_writer_widens_the_bounds_but_cannot_falsify_them(self):
        self.admin("GRANT writer ON DATABASE lake TO ci")
        for assignments in ("min_value = '0.2'", "max_value = '99'", f"{self.EXACT}, null_count = 1"):
            self.assertEqual(self.commit(assignments), DENIED, assignments)
        self.assertEqual(self.commit(self.EXACT, alter=""), DENIED)
        self.assertEqual(self.commit(self.EXACT), [])

    def test_a_writer_erases_bounds_only_with_a_change_of_the_type(self):
        self.admin("GRANT writer ON DATABASE lake TO ci")
        erased, retype = "min_value = NULL, max_value = NULL", self.WIDEN.replace("float64", "varchar")
        self.assertEqual(self.commit(erased, alter=self.WIDEN.replace("float64", "float32")), DENIED)
        self.assertEqual(self.commit(self.EXACT, alter=retype), DENIED)
        self.assertEqual(self.commit(erased, alter=retype), [])

    def test_it_needs_no_privilege_on_rows(self):
        self.admin("GRANT SELECT, UPDATE ON sales.t TO ci")
        self.assertEqual(self.commit(self.EXACT), DENIED)
        self.admin("REVOKE UPDATE ON sales.t FROM ci; GRANT ALTER ON sales.t TO ci")
        self.assertEqual(self.commit(self.EXACT), [])


if __name__ == "__main__":
    unittest.main()
