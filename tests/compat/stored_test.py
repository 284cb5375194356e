"""What a release stored opens with all its rows and accepts writes. The reference is that release's own export."""

import shutil
import time
import unittest

from tests.compat.samples import SampleTest, csv_rows

LOG = "file:/proc/self/cwd/log"  # as in make_sample.sh
NEW_SNAPSHOT = """
    INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, snapshot_time + interval '1 second', schema_version,
        next_catalog_id, next_file_id FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
    INSERT INTO ducklake_snapshot_changes SELECT max(snapshot_id), '', NULL, 'after the upgrade', NULL
        FROM ducklake_snapshot"""


class EveryRelease:
    """Tests for a SampleTest whose sample has "catalog", "checkpoint" and "catalog.export"."""

    known_errors = set()
    expired_snapshots = ()
    unknown_bounds = ()  # rows of ducklake_table_column_stats that are served, but not exported

    def tables(self, export):
        tables = {file.stem: sorted(file.read_text().splitlines())
                  for file in (self.folder / export).glob("ducklake_*.csv")}
        self.assertIn("ducklake_snapshot", tables)
        return tables

    def assert_tables(self, export, reference, without_expired, without_statistics=()):
        found, expected = self.tables(export), self.tables(reference)
        for row in without_statistics:
            expected["ducklake_table_column_stats"].remove(row)
        for name in without_expired:
            expected[name] = [row for row in expected[name] if row.partition(",")[0] not in self.expired_snapshots]
        self.assertEqual(found.keys(), expected.keys())
        for name, rows in expected.items():
            with self.subTest(name):
                self.assertEqual(found[name], rows)

    def assert_verifies(self, catalog):
        done = self.varve("verify", f"--catalog={catalog}", "--format=csv", check=False)
        errors = {row["rule"] for row in csv_rows(done.stdout) if row["severity"] == "error"}
        self.assertEqual(errors, self.known_errors, done.stdout)
        self.assertEqual(done.returncode != 0, bool(errors), done.stderr)

    def assert_whole(self, catalog, reference="catalog.export"):
        self.varve("export", f"--catalog={catalog}", "--history", "--to=csv:exported")
        relations = "ducklake_snapshot", "ducklake_snapshot_changes"
        self.assert_tables("exported", reference, without_expired=relations, without_statistics=self.unknown_bounds)
        for name in relations if self.expired_snapshots else ():
            stored = self.varve("scan", name, "--history", "--format=csv", f"--catalog={catalog}").stdout
            self.assertLessEqual(set(self.expired_snapshots), {row["snapshot_id"] for row in csv_rows(stored)})
        self.assert_verifies(catalog)

    def assert_serves_and_commits(self, catalog, *flags, reference="catalog.export"):
        with self.serve(f"--catalog={catalog}", *flags) as conninfo:
            (self.folder / "served").mkdir()
            self.psql(conninfo, *(rf"\copy {name} TO 'served/{name}.csv' (FORMAT csv, HEADER, NULL '\N')"
                                  for name in self.tables(reference)))
            self.assert_tables("served", reference, without_expired=["ducklake_snapshot"])
            self.psql(conninfo, NEW_SNAPSHOT)
        self.assertIn("after the upgrade", self.varve("log", "--limit=1", f"--catalog={catalog}").stdout)
        self.assert_verifies(catalog)

    def scan_tags(self, catalog):
        """Reads both versions of a column's comment, one of which no retained snapshot shows. Returns the warnings."""
        done = self.varve("scan", "column_tag", "--history", "--path=columnar", "--format=csv", f"--catalog={catalog}")
        self.assertEqual(len(csv_rows(done.stdout)), 2)
        return done.stderr

    def test_catalog(self):
        self.assert_whole("catalog")
        self.assert_serves_and_commits("catalog")

    def test_checkpoint_is_read_in_place(self):
        self.assert_whole("checkpoint")

    def test_checkpoint_is_restored(self):
        self.varve("checkpoint", "restore", "checkpoint", "--to=restored")
        self.assertEqual(self.scan_tags("restored"), "")
        self.assert_whole("restored")
        self.assert_serves_and_commits("restored")

    def test_readers_bypass_outdated_columnar_files(self):
        for catalog in "catalog", "checkpoint":
            self.assertIn("from the row store", self.scan_tags(catalog))

    def test_any_writer_rebuilds_outdated_columnar_files(self):
        self.varve("pin", "upgrade")
        self.assertEqual(self.scan_tags("catalog"), "")
        self.varve("flush")
        self.varve("compact", "--full")
        self.assertEqual(self.scan_tags("catalog"), "")
        self.assert_whole("catalog")

    def test_pin_still_protects_its_snapshot(self):
        (pin,) = csv_rows(self.varve("pins", "--format=csv").stdout)
        scan = "scan", "data_file", f"--at={pin['snapshot']}", "--columns=path", "--format=csv"
        files = csv_rows(self.varve(*scan).stdout)
        self.assertTrue(files)
        self.varve("gc", "apply", "--keep-last=1")
        self.varve("excise", "apply")
        self.assertEqual(csv_rows(self.varve(*scan).stdout), files)


class D0b0062Test(EveryRelease, SampleTest):
    release = "d0b0062"
    # The first is caused by that release's restore, and reported by its verify too; the second by DuckDB.
    known_errors = {"table-bounds-too-narrow", "past-outside-bounds"}

    def assert_serves_and_commits(self, catalog, *flags, **options):
        """Only the owner of the files shows its clients the deletion queue."""
        self.varve("adopt", "--allow-missing-files", f"--catalog={catalog}")
        super().assert_serves_and_commits(catalog, "--catalog-only", *flags, **options)

    def test_heal_repairs_its_statistics(self):
        self.varve("heal")
        self.varve("verify")

    def test_catalog_written_by_the_library(self):
        self.known_errors = set()
        self.unknown_bounds = ["1,2" + r",\N" * 5]
        self.assert_whole("example", "example.export")
        self.assert_serves_and_commits("example", reference="example.export")


class Fe3cd40Test(EveryRelease, SampleTest):
    release = "fe3cd40"
    expired_snapshots = "0", "2", "3"  # by gc: still stored, but neither exported nor offered to SQL clients

    def test_users_keep_passwords_and_roles(self):
        for flags in ["--catalog=catalog"], ["--catalog=fresh", f"--store={LOG}"]:
            with self.serve(*flags) as conninfo:
                refused = self.psql(f"{conninfo} password=wrong", "SELECT 1", check=False)
                self.assertIn("authentication failed", refused.stderr)
                reader = f"{conninfo} user=bo password=bo-password"
                self.assertEqual(self.psql(reader, "SELECT view_name FROM ducklake_view").stdout, "recent\n")
                self.assertRegex(self.psql(reader, NEW_SNAPSHOT, check=False).stderr, "read-only|permission denied")

    def test_log_alone(self):
        self.assert_whole(LOG, "log.export")
        self.assert_serves_and_commits("fresh", f"--store={LOG}", reference="log.export")
        self.assertIn("after the upgrade", self.varve("log", "--limit=1", f"--catalog={LOG}").stdout)

    def test_a_copy_of_the_log_awaits_adoption(self):
        shutil.copytree(self.folder / "log", self.folder / "copied")
        with self.serve("--catalog=fresh", f"--store=file:{self.folder}/copied"):
            hung = time.monotonic() + 120
            while "varve adopt" not in self.varve("doctor", "--catalog=fresh", check=False).stdout:
                self.assertLess(time.monotonic(), hung)
                time.sleep(0.2)

    def test_log_with_its_writers_directory(self):
        self.assert_serves_and_commits("replica", f"--store={LOG}", reference="log.export")

    def test_writer_of_a_log_rebuilds_outdated_columnar_files(self):
        with self.serve("--catalog=replica", f"--store={LOG}"):
            hung = time.monotonic() + 120
            while self.scan_tags(LOG) and time.monotonic() < hung:
                time.sleep(0.2)
        self.assertEqual(self.scan_tags(LOG), "")
        self.assert_whole(LOG, "log.export")


class Format2Test(SampleTest):
    """A lake with the branch "load" and the tag "q3" (make_refs_sample.sh). The reference is what its writer read."""

    release, format = "format2", 2
    updated_at = 7  # the snapshot of the branch's UPDATE

    def assert_refs_whole(self, catalog, refs=("main", "load", "q3")):
        for ref in refs:
            references = sorted((self.folder / f"{ref}.rows").iterdir())
            self.assertTrue(references)
            for reference in references:
                done = self.varve("scan", reference.stem, "--history", "--format=csv", "--path=columnar",
                                  f"--ref={ref}", f"--catalog={catalog}")
                self.assertEqual(done.stdout, reference.read_text(), reference)
                self.assertNotIn("row store", done.stderr)
            self.varve("verify", "--files", f"--ref={ref}", f"--catalog={catalog}")

    def assert_branch_is_served(self, *flags):
        with self.serve(*flags) as conninfo:
            branch = f"{conninfo} dbname=lake@load"
            inlined = self.psql(branch, "SELECT min(table_name) FROM ducklake_inlined_data_tables WHERE table_id = 2")
            notes = f"SELECT id, begin_snapshot FROM {inlined.stdout.strip()} WHERE end_snapshot IS NULL ORDER BY id"
            self.assertEqual(self.psql(branch, notes).stdout, f"1|{self.updated_at}\n2|4\n")
            self.assertEqual(self.psql(f"{conninfo} dbname=lake@q3", notes).stdout, "1|4\n2|4\n")
            self.psql(branch, NEW_SNAPSHOT)
            new = "SELECT count(*) FROM ducklake_snapshot_changes WHERE commit_message = 'after the upgrade'"
            self.assertEqual([self.psql(each, new).stdout for each in (branch, conninfo)], ["1\n", "0\n"])

    def test_catalog(self):
        self.assertEqual((self.folder / "catalog/VARVE").read_text(), f"varve catalog, format {self.format}\n")
        self.assert_refs_whole("catalog")
        self.assert_branch_is_served(f"--store={LOG}")

    def test_the_oldest_columnar_file_is_held_for_the_refs(self):
        min((self.folder / "catalog/columnar").iterdir()).unlink()
        scans = [self.varve("scan", "data_file", "--path=columnar", f"--ref={ref}", check=False)
                 for ref in ("main", "load", "q3")]
        self.assertEqual([scan.returncode == 0 for scan in scans], [True, False, False])

    def test_the_branch_is_merged(self):
        with self.serve("--catalog=catalog", "--detach"):
            pass
        self.assertIn("main.notes", self.varve("merge", "load", check=False).stderr)  # main has dropped it
        merged = csv_rows(self.varve("merge", "load", "--exclude=notes", "--strict=false", "--format=csv").stdout)
        self.assertEqual([(row["object"], row["rows_added"]) for row in merged],
                         [("main.events", "100"), ("main.own", "1")])
        self.varve("verify", "--files")

    def test_checkpoint_is_restored(self):
        self.varve("checkpoint", "restore", "checkpoint", "--to=restored")
        self.assert_refs_whole("restored", ["load"])
        self.assert_branch_is_served("--catalog=restored")

    def test_log_alone(self):
        self.assert_refs_whole(LOG, ["load"])
        self.assert_branch_is_served("--catalog=fresh", f"--store={LOG}")


class Format3Test(Format2Test):
    """The same lake, whose refs were made from a branch that is gone (make_refs_sample.sh --derived)."""

    release, format = "format3", 3
    updated_at = 9


class RangesTest(SampleTest):
    """Three tables had three files each. Table 2 has expired, and 3 is being dropped (make_ranges_sample.sh)."""

    release = "ranges"

    def tables(self, *command):
        return "".join(row["table_id"] for row in csv_rows(self.varve(*command, "--format=csv").stdout))

    def test_the_ranges_apply(self):
        self.assertEqual(self.tables("scan", "data_file"), "111")
        self.assertEqual(self.tables("scan", "file_column_stats", "--at=10"), "111333")
        feed = csv_rows(self.varve("changes", "data_file", "--from-snapshot=10", "--format=csv").stdout)
        self.assertEqual([row["change"] for row in feed], 3 * ["erased"] + 3 * ["ended"])
        self.varve("verify", "--files")
        self.varve("undrop", "dropped")
        self.varve("compact")
        self.assertEqual(self.tables("scan", "data_file"), "111333")
        self.varve("verify", "--files")


class PathTimesTest(RangesTest):
    """The same, with the derived column path_time in its columnar files."""

    release = "path-times"

    def test_every_path_is_found(self):
        self.varve("tag", "create", "t")  # finishes the drop, so that the columnar files answer
        scan = ("scan", "data_file", "--at=10", "--path=columnar")
        paths = [row["path"] for row in csv_rows(self.varve(*scan, "--format=csv").stdout)]
        self.assertEqual([self.tables(*scan, f"--where=path = '{path}'") for path in paths], list("111333"))


class CompressedFlushTest(SampleTest):
    """The rows of a large flush, kept for tags (make_flush_sample.sh)."""

    release = "flush"

    def test_a_tag_gets_them_back(self):
        self.varve("tag", "create", "t", "--at=2")
        rows = csv_rows(self.varve("scan", "ducklake_inlined_data_1_1", "--ref=t", "--format=csv").stdout)
        self.assertEqual([int(row["i"]) for row in rows], list(range(1200)))


class EarlierTagTest(SampleTest):
    """A tag of snapshot 1 that has the rows of snapshot 3. A lease that has ended retained it (make_tag_sample.sh)."""

    release = "9244bd1-tag"

    def test_it_keeps_its_rows(self):
        with self.serve("--catalog=catalog") as conninfo:
            rows = self.psql(f"{conninfo} dbname=lake@q3", "SELECT snapshot_id FROM ducklake_snapshot",
                             "SELECT record_count FROM ducklake_data_file WHERE begin_snapshot <= 1")
            self.assertEqual(rows.stdout, "1\n100\n")

    def test_verify_reports_it_on_main_and_on_the_tag(self):
        for ref in ("main", "q3"):
            done = self.varve("verify", f"--ref={ref}", "--format=csv", check=False)
            self.assertEqual([row["rule"] for row in csv_rows(done.stdout) if row["severity"] == "error"],
                             ["tag-has-later-rows"])
        self.assertIn("--replace --at=1", self.varve("clone", "copy", "--ref=q3", check=False).stderr)
        self.varve("tag", "drop", "q3")
        self.varve("verify")


class Release9244bd1Test(Fe3cd40Test):
    release = "9244bd1"

    def test_readers_bypass_outdated_columnar_files(self):
        for catalog in "catalog", "checkpoint":  # none is outdated
            self.assertEqual(self.scan_tags(catalog), "")


class Release9244bd1RefsTest(Format2Test):
    release = "9244bd1"
    archive = "refs.tar.zst"


class ReleaseA90f1a0Test(Release9244bd1Test):
    release = "a90f1a0"


class ReleaseA90f1a0RefsTest(Format3Test):
    release = "a90f1a0"
    archive = "refs.tar.zst"


class ReleaseFd83096Test(Release9244bd1Test):
    release = "fd83096"

    def tables(self, export):
        """This release's export leaves out the changes of expired snapshots, which are served until their excision."""
        tables = super().tables(export)
        if export == "served":
            changes = tables["ducklake_snapshot_changes"]
            changes[:] = [row for row in changes if row.partition(",")[0] not in self.expired_snapshots]
        return tables


class ReleaseFd83096RefsTest(Format3Test):
    release = "fd83096"
    archive = "refs.tar.zst"


class CheckpointFormat3Test(SampleTest):
    """See make_schemas_sample.sh."""

    release = "checkpoint3"

    def test_every_schema_is_restored(self):
        self.varve("checkpoint", "verify", "checkpoint")
        self.varve("checkpoint", "restore", "checkpoint", "--to=catalog")
        query = "SELECT n, value FROM state.runs, ducklake.ducklake_metadata WHERE key = 'data_path'"
        self.assertEqual(csv_rows(self.varve("sql", "--format=csv", "-c", query).stdout),
                         [{"n": "7", "value": "/data/ducklake/"}])


class ReleaseFd83096SchemasTest(CheckpointFormat3Test):
    release = "fd83096"
    archive = "schemas.tar.zst"


class UnknownVersionTest(SampleTest):
    """Release 0.4 let a client migrate it to DuckLake 7.0 (make_unknown_version_sample.sh)."""

    release = "a90f1a0"
    archive = "unknown-version.tar.zst"

    def test_it_is_read_but_neither_maintained_nor_healed(self):
        for command in "heal", "maintenance apply", "gc apply --keep-last=1", "excise apply", "expire 0", "doctor":
            done = self.varve(*command.split(), check=False)
            self.assertNotEqual(done.returncode, 0, command)
            self.assertRegex(done.stdout + done.stderr, "7.0.*use a newer varve", command)
        self.assertEqual([row["id"] for row in csv_rows(self.varve("log", "--format=csv").stdout)], ["1", "0"])


if __name__ == "__main__":
    unittest.main()
