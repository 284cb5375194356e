"""A client that loses a race hears the error on which it retries."""

from tests.client.harness import varve
from tests.server.effects.fixture import ServerTest


def snapshot(number):
    return (f"INSERT INTO ducklake_snapshot VALUES ({number}, now(), 0, 9, 9);"
            f"INSERT INTO ducklake_snapshot_changes VALUES ({number}, '')")


def comment(number):
    return (f"UPDATE ducklake_tag SET end_snapshot = {number} WHERE end_snapshot IS NULL;"
            f"INSERT INTO ducklake_tag VALUES (0, {number}, NULL, 'comment', 'at {number}')")


class ClientRacesTest(ServerTest):
    def lake(self):
        self.name = "lake" + self.database
        varve("init", f"--catalog={self.server.catalog(self.name)}", f"--data-path={self.server.data_path(self.name)}/")
        return self.connect(self.varve, dbname=self.name)

    def test_a_writer_that_sends_its_snapshot_last_hears_of_a_duplicate_key(self):
        sql = self.lake()
        for number in 1, 2:
            self.assertEqual(sql(f"{comment(number)}; {snapshot(number)}"), [])
        for late in 1, 2:  # it ends the live row before its begin, and at it
            self.assertEqual(sql(f"BEGIN; {comment(late)}"), [])
            self.assertEqual(sql(snapshot(late)), "23505")
            sql("ROLLBACK")

    def test_an_end_before_the_begin_fails_the_commit(self):
        sql = self.lake()
        sql(f"{comment(1)}; {snapshot(1)}")
        self.assertEqual(sql("BEGIN; UPDATE ducklake_tag SET end_snapshot = 0 RETURNING end_snapshot"), [(0,)])
        self.assertEqual(sql("COMMIT"), "22023")
        self.assertIn("end_snapshot is 0, before the begin 1", sql.error[0])
        self.assertEqual(sql("SELECT end_snapshot FROM ducklake_tag"), [(None,)])

    def test_a_row_that_ends_where_it_begins_is_visible_at_no_snapshot(self):
        sql = self.lake()
        self.assertEqual(sql(f"{comment(1)}; {snapshot(1)}"), [])
        self.assertEqual(sql(f"{comment(2)}; {comment(2)}; UPDATE ducklake_tag SET value = 'last' "
                             f"WHERE end_snapshot IS NULL; {snapshot(2)}"), [])
        self.assertEqual(sql(f"{comment(3)}; UPDATE ducklake_tag SET end_snapshot = 3 WHERE begin_snapshot = 3;"
                             + snapshot(3)), [])
        self.assertEqual([sql(f"SELECT value FROM ducklake_tag AT (VERSION => {number})") for number in range(4)],
                         [[], [("at 1",)], [("last",)], []])
        self.server.varve("verify", lake=self.name)

    def test_the_second_creator_of_a_lake_hears_of_a_duplicate_key(self):
        create = ("CREATE TABLE ducklake_metadata (key varchar NOT NULL, value varchar NOT NULL, scope varchar, "
                  "scope_id bigint); INSERT INTO ducklake_metadata VALUES ('version', '1.0')")
        second = self.connect(self.varve)
        second("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM pg_class")
        self.assertEqual(self.sql(create), [])
        self.assertEqual(second(f"{create}; COMMIT"), "23505")
        self.assertEqual(second.error[2], "pg_type_typname_nsp_index")
