"""The clients of the production soak test, and the model that their answers must agree with."""

import collections
import random
import re
import threading
import time

import psycopg2

from tests.soak.pair import PASSWORD, DuckDb

from harness import CommandError, iceberg

VERSION = -1  # the key of the row that names the table's state
KEYS = 400


class Table:
    """Every transaction stores a new version, so any answer says which state it must equal."""

    def __init__(self, lake, name):
        self.lake, self.name = lake, name
        self.digests = [hash(((VERSION, 0),))]  # by version, also of transactions that have failed
        self.acknowledged = 0

    def __str__(self):
        return f"{self.lake}.{self.name}"

    def definition(self):
        return f"CREATE TABLE lake.{self.name} AS SELECT {VERSION} AS k, 0 AS v;"

    def read(self, duck):
        return duck.sql(f"SELECT k, v FROM lake.{self.name}")

    def check(self, rows, at_least=0):
        """Returns their version."""
        version = dict(rows).get(VERSION, -1)
        assert version >= 0 and self.digests[version] == hash(tuple(sorted(rows))), \
            f"{self}: these {len(rows)} rows are not version {version}: {sorted(rows)}"
        assert version >= at_least, f"{self}: version {version} was read after {at_least} was acknowledged"
        return version

    def change(self, rows, chance):
        """Registers the next version, and returns the statements that make it of these rows."""
        after, version, table = dict(rows), len(self.digests), f"lake.{self.name}"
        first = chance.randrange(KEYS)
        keys = range(first, min(first + chance.choice([1, 5, 60]), KEYS))  # inlined, or in a file
        where = f"WHERE k >= {keys.start} AND k < {keys.stop}"
        missing = [key for key in keys if key not in after]
        if missing and chance.random() < 0.8:
            after |= dict.fromkeys(missing, version)
            statement = f"INSERT INTO {table} SELECT unnest({missing}), {version}"
        elif chance.random() < 0.5:
            after |= {key: version for key in keys if key in after}
            statement = f"UPDATE {table} SET v = {version} {where}"
        else:
            after = {key: value for key, value in after.items() if key not in keys}
            statement = f"DELETE FROM {table} {where}"
        self.digests.append(hash(tuple(sorted((after | {VERSION: version}).items()))))
        return statement, f"UPDATE {table} SET v = {version} WHERE k = {VERSION}"


class Client(threading.Thread):
    """Repeats step(). Without a disturbance it may only meet a conflict, or time out on a busy machine."""

    PAUSE = 0.5
    HARMLESS = re.compile("Transaction conflict|timeout expired")

    def __init__(self, soak, table):
        super().__init__(daemon=True, name=f"{type(self).__name__} of {table}")
        self.soak, self.pair, self.table = soak, soak.pair, table
        self.chance = random.Random(soak.chance.random())
        self.counts = collections.Counter()
        self.last_success = 0  # when that step began
        self.failure = None

    def run(self):
        try:
            while not self.soak.is_over.wait(self.PAUSE * self.chance.uniform(0.5, 1.5)):
                self.try_step()
        except BaseException as failure:
            self.failure = failure
        finally:
            self.close()

    def try_step(self):
        self.began = time.monotonic()
        try:
            self.step()
            self.counts["done"] += 1
            self.last_success = self.began
        except (CommandError, psycopg2.Error, iceberg.ReaderError) as error:
            assert self.HARMLESS.search(str(error)) or not self.is_calm(), \
                f"{self.name} failed without a disturbance: {error}"
            self.counts["errors"] += 1
            self.soak.note(f"{self.name}: {error}")
            self.recover(error)

    def recover(self, error):
        pass

    def is_calm(self):
        """Whether nothing has been disturbed since the step began."""
        return self.began >= (self.soak.calm_since or float("inf"))


class DuckClient(Client):
    def __init__(self, soak, table):
        super().__init__(soak, table)
        self.duck, self.is_attached = DuckDb(), False

    def close(self):
        self.duck.close()

    def recover(self, error):
        """DuckDB 1.5.5 can meet an internal error when its server is killed, after which it must be restarted."""
        if "database has been invalidated" in str(error):
            self.counts["restarts of DuckDB"] += 1
            self.duck.close()
            self.duck, self.is_attached = DuckDb(), False

    def stay_attached(self, *options, **login):
        if not self.is_attached:
            self.pair.attach(self.duck, self.table.lake, *options, **login)
            self.is_attached = True

    def commit_change(self):
        """Returns the version that it has read. The shell goes on after an error, so statements are sent singly."""
        try:
            self.duck.sql("BEGIN")
            rows = self.table.read(self.duck)
            seen = self.table.check(rows)
            for statement in self.table.change(rows, self.chance):
                self.duck.sql(statement)
        except CommandError:
            self.duck.sql("ROLLBACK")
            raise
        self.commit()
        return seen

    def commit(self):
        self.duck.sql("COMMIT")

    def acknowledge(self, seen):
        """Versions since the last acknowledged one have had no clear answer, and may have been committed."""
        assert seen >= self.table.acknowledged, \
            f"{self.table}: the acknowledged version {self.table.acknowledged} is lost; a commit has followed {seen}"
        self.table.acknowledged = len(self.table.digests) - 1


class Writer(DuckClient):
    def step(self):
        self.stay_attached()
        self.acknowledge(self.commit_change())


class Visitor(DuckClient):
    """Stays away for about as long as its lake takes to close."""

    PAUSE = 3

    def step(self):
        try:
            self.pair.attach(self.duck, self.table.lake)
            self.acknowledge(self.commit_change())
        finally:
            self.duck.sql("DETACH DATABASE IF EXISTS lake")


class Brancher(DuckClient):
    """Writes on a new branch and merges it. A branch that is left behind expires."""

    PAUSE = 2

    def step(self):
        branch = f"b{self.counts.total()}"
        self.pair.sql(f"CALL varve.create_branch('{branch}', lifetime => '2 minutes')", self.table.lake)
        try:
            self.pair.attach(self.duck, f"{self.table.lake}@{branch}")
            seen = self.commit_change()
        finally:
            self.duck.sql("DETACH DATABASE IF EXISTS lake")
        self.pair.sql(f"CALL varve.merge('{branch}')", self.table.lake)
        self.acknowledge(seen)


class StandbyReader(DuckClient):
    def step(self):
        self.stay_attached("READ_ONLY", user="analyst", server="prefer-standby")
        self.table.check(self.table.read(self.duck))


class IcebergReader(Client):
    PAUSE = 2

    def __init__(self, soak, table):
        super().__init__(soak, table)
        self.reader = iceberg.ReaderProcess(iceberg.PYTHON, "-B", "-W", "ignore", iceberg.HERE / "reader_process.py")

    def close(self):
        self.reader.close()

    def step(self):
        acknowledged = self.table.acknowledged
        self.reader.connect(uri=f"http://127.0.0.1:{self.pair.writer().iceberg}", warehouse=self.table.lake,
                            credential=f"analyst:{PASSWORD}")
        self.reader.load("main", self.table.name)
        rows = [(row["k"], row["v"]) for row in self.reader.rows()]
        self.table.check(rows, acknowledged if self.is_calm() else 0)
