"""verify finds what races of real clients leave without the guard, and DuckDB reads the right rows after heal."""

import functools
import re
import unittest

from harness import CommandError, client_version
from pairs.arena import Arena
from pairs.operations import FIRST, RIVALS, START, TABLE

# Without the guard, ordinary statements leave these.
STATISTICS = {"past-outside-bounds", "bounds-of-former-type"}


def needs_damage_of(*pairs):
    """Marks a test that repairs what DuckDB 1.5 does in these races. With 2.0, it checks that they do no damage."""
    def decorate(repair):
        @functools.wraps(repair)
        def test(self):
            if client_version() < (2, 0):
                return repair(self)
            for pair in pairs:
                outcome = self.arena.run(pair)
                self.assertEqual((outcome.damage, set(outcome.rules) - STATISTICS), ("", set()), pair)
        return test
    return decorate


class RaceDamageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.arena = cls.enterClassContext(Arena(guard="off"))

    def race(self, pair, *rules):
        outcome = self.arena.run(pair)
        self.assertNotEqual(outcome.damage, "")
        self.assertEqual(outcome.rules, list(rules))

    def sql(self, statements):
        return self.arena.attach("rival").sql(statements)

    def catalog_sql(self, statements):
        self.arena.server.varve("sql", "-c", statements, lake=self.arena.lake)

    def choices(self):
        """Heals what is certain. Returns the open choices; the damage must still be reported."""
        rows = [row for row in self.arena.report("heal") if row["what"] == "to decide"]
        self.assertEqual(self.arena.broken_rules(), sorted({row["rule"] for row in rows}))
        return [row["key"] for row in rows]

    def choose(self, *choices):
        return self.arena.report("heal", f"--choose={','.join(choices)}")

    def assert_sound(self):
        self.assertEqual(self.arena.broken_rules(), [])
        self.assertEqual(self.arena.damage(), "")
        self.assertEqual(self.arena.damage_after_writing(), "")
        self.assertLessEqual(set(self.arena.broken_rules()), STATISTICS)

    @needs_damage_of("flush/create_table", "rewrite_files/delete_few", "update_few/rewrite_files",
                     "rename_table/add_column", "rename_table/rename_column")
    def test_heal_repairs_what_is_certain(self):
        for pair, rule in [("flush/create_table", "inlined-delete-repeated"),
                           ("rewrite_files/delete_few", "rewrite-missed-deletes"),
                           ("update_few/rewrite_files", "rewrite-missed-deletes"),
                           ("rename_table/add_column", "inlined-columns-differ"),
                           ("rename_table/rename_column", "inlined-columns-differ")]:
            with self.subTest(pair):
                self.race(pair, rule)
                self.assertEqual({row["what"] for row in self.arena.report("heal")}, {"healed"})
                self.assert_sound()

    @needs_damage_of("rename_table/drop_column", "rename_table/retype_column")
    def test_a_renamed_table_with_stale_columns_takes_inserts_again(self):
        for rival in ("drop_column", "retype_column"):
            with self.subTest(rival):
                rules = self.arena.race(f"rename_table/{rival}").rules
                self.assertEqual(set(rules) - STATISTICS, {"inlined-columns-differ"})
                self.arena.report("heal")
                self.assert_sound()

    @needs_damage_of("rename_table/drop_table")
    def test_a_table_that_was_renamed_after_its_drop_stays_dropped(self):
        self.assertIn("table-without-columns", self.arena.race("rename_table/drop_table").rules)
        self.arena.report("heal")
        self.arena.legal = [RIVALS["drop_table"].change(START, START)]
        self.assertEqual(self.arena.damage(reads_past=True), "")
        self.assert_sound()

    @needs_damage_of("delete_few/merge_files", "merge_files/delete_few")
    def test_deletes_from_a_merged_file_must_be_made_again(self):
        for pair in ("delete_few/merge_files", "merge_files/delete_few"):
            with self.subTest(pair):
                self.race(pair, "inlined-delete-without-file")
                (choice,) = self.choices()
                self.assertRegex(choice, r"^lost-deletes:\d+\.\d+=give-up$")
                self.choose(choice)
                self.sql(f"DELETE FROM {TABLE} WHERE id = {FIRST[100]}")
                self.assert_sound()

    @needs_damage_of("update_few/merge_files")
    def test_the_old_version_of_an_updated_row_is_found_by_its_row_id(self):
        self.race("update_few/merge_files", "inlined-delete-without-file")
        self.choose(*self.choices())
        ((row, snapshots),) = self.sql(
            f"SELECT rowid, to_json(list(snapshot_id)) FROM {TABLE} GROUP BY rowid HAVING count(*) > 1")
        self.sql(f"DELETE FROM {TABLE} WHERE rowid = {row} AND snapshot_id = {min(snapshots)}")
        self.assert_sound()

    @needs_damage_of("delete_again_own/delete_again_own")
    def test_of_two_delete_files_one_is_chosen_and_the_other_applied_again(self):
        for answer in ("older", "newer"):
            with self.subTest(answer):
                self.race("delete_again_own/delete_again_own", "delete-files-overlap", "repeated-key")
                (choice,) = [choice for choice in self.choices() if choice.endswith(answer)]
                (removed,) = self.choose(choice)
                (path,) = self.arena.server.data_path().rglob(re.search(r" path=(\S+)", removed["before"])[1])
                self.sql(f"DELETE FROM {TABLE} WHERE (filename, file_row_number) IN "
                         f"(SELECT (file_path, pos) FROM '{path}')")
                self.assert_sound()

    @needs_damage_of("delete_few/delete_many")
    def test_a_flush_repairs_a_row_that_was_deleted_twice(self):
        self.race("delete_few/delete_many")
        self.sql("CALL ducklake_flush_inlined_data('lake')")
        self.assert_sound()

    @needs_damage_of("set_not_null/insert_inlined", "set_not_null/insert_file")
    def test_nulls_are_allowed_or_deleted(self):
        for rival in ("insert_inlined", "insert_file"):
            with self.subTest(rival):
                self.race(f"set_not_null/{rival}", "null-in-not-null-column")
                self.choose(*self.choices())
                self.arena.legal = [RIVALS[rival].change(START, START)]
                self.assert_sound()
                self.race(f"set_not_null/{rival}", "null-in-not-null-column")
                self.sql(f"DELETE FROM {TABLE} WHERE id >= 20000")
                self.assertEqual(self.arena.broken_rules(), [])

    def test_mistakes_in_plain_sql_are_asked_about(self):
        self.assertFalse(self.arena.race("create_table/flush").is_harmful)
        self.catalog_sql("UPDATE ducklake_column SET column_type = 'number' WHERE column_name = 'w'")
        self.assertEqual(self.arena.broken_rules(), ["unknown-type"])
        question = self.choices()[0].removesuffix("TYPE")
        with self.assertRaisesRegex(CommandError, "DuckLake has no such type"):
            self.choose(question + "decimal(99,2)")
        self.choose(question + "int32")

        (file,), *_ = self.sql("SELECT data_file FROM ducklake_list_files('lake', 't', schema => 's')")
        self.sql(f"CALL ducklake_add_data_files('lake', 't', '{file}', schema => 's')")
        self.assertEqual(self.arena.broken_rules(), ["path-repeated"])
        self.choose(*self.choices())
        self.assert_sound()

    def test_erased_files_are_reported_until_they_are_given_up(self):
        self.arena.race("create_table/add_column")
        self.catalog_sql("DELETE FROM ducklake_data_file WHERE row_id_start = 0")
        self.assertEqual(self.arena.broken_rules(), ["live-rows-missing"])
        self.choose(*self.choices())
        self.assertEqual(self.arena.report("verify"), [])


if __name__ == "__main__":
    unittest.main()
