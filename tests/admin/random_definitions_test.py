"""Random CREATE, ALTER and DROP TABLE, with savepoints and a second writer, leave the tables that a model has."""

import random
import unittest

from fixture import LakeTest

LISTING = ("SELECT relname, attname FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid "
           "WHERE relname LIKE 'r\\_%' AND attnum > 0 ORDER BY relname, attnum")


def random_change(rng, tables):
    """A statement, and the tables after it: for each name its columns and the value in its one row."""
    number = rng.randrange(10**6)
    name, other = (f"r_{n}" for n in rng.sample(range(12), 2))
    if name not in tables:
        return (f"CREATE TABLE {name} (v int); INSERT INTO {name} VALUES ({number})", tables | {name: (("v",), number)})
    rest = {key: table for key, table in tables.items() if key != name}
    columns, value = tables[name]
    if other not in tables:
        return f"ALTER TABLE {name} RENAME TO {other}", rest | {other: tables[name]}
    if rng.random() < 0.5:
        return f"ALTER TABLE {name} ADD c{number} int", rest | {name: ((*columns, f"c{number}"), value)}
    return f"DROP TABLE {name}", rest


class RandomDefinitionsTest(LakeTest):
    def check(self, cursor, tables):
        cursor.execute(LISTING)
        self.assertEqual(cursor.fetchall(), [(name, column) for name in sorted(tables) for column in tables[name][0]])
        for name, (_, value) in tables.items():
            cursor.execute(f"SELECT v FROM {name}")
            self.assertEqual(cursor.fetchall(), [(value,)])

    def run_transaction(self, rng, cursor, other, tables):
        cursor.execute("BEGIN")
        savepoints = []
        for _ in range(rng.randrange(1, 15)):
            kind = rng.random()
            if kind < 0.2:
                cursor.execute(f"SAVEPOINT s{len(savepoints)}")
                savepoints.append(tables)
            elif kind < 0.35 and savepoints:
                del savepoints[rng.randrange(len(savepoints)) + 1:]
                cursor.execute(f"ROLLBACK TO s{len(savepoints) - 1}")
                tables = savepoints[-1]
                self.check(cursor, tables)
            elif kind < 0.45:
                other.execute(f"CREATE TABLE other_{rng.randrange(10**9)} (a int)")
            else:
                statement, tables = random_change(rng, tables)
                cursor.execute(statement)
        cursor.execute("COMMIT")
        return tables

    def test_tables_follow_the_model(self):
        rng, tables, flag = random.Random(30), {}, f"--catalog={self.lake()}"
        server = self.serve(flag)
        with server.cursor() as cursor, server.cursor() as other:
            for _ in range(40):
                tables = self.run_transaction(rng, cursor, other, tables)
                self.check(other, tables)
        server.kill()
        with self.serve(flag).cursor() as cursor:
            self.check(cursor, tables)


if __name__ == "__main__":
    unittest.main()
