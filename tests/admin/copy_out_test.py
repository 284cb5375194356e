"""COPY TO STDOUT sends every row once, however the rows fall into batches and parts of batches."""

import io
import unittest

from fixture import LakeTest


class CopyOutTest(LakeTest):
    def test_rows_survive_a_round_trip(self):
        with self.serve(f"--catalog={self.lake()}").cursor() as cursor:
            cursor.execute("CREATE TABLE copied (n bigint, s text)")
            for count in (0, 1, 512, 513, 1024, 5000):
                expected = [(n, None if n % 7 == 0 else "x" * (n % 200)) for n in range(1, count + 1)]
                query = (f"SELECT n::bigint, CASE WHEN n % 7 > 0 THEN repeat('x', n % 200) END "
                         f"FROM generate_series(1, {count}) n")
                for form in ("binary", "text", "csv"):
                    with self.subTest(count=count, form=form):
                        data = io.BytesIO()
                        cursor.copy_expert(f"COPY ({query}) TO STDOUT (FORMAT {form})", data)
                        data.seek(0)
                        cursor.execute("TRUNCATE copied")
                        cursor.copy_expert(f"COPY copied FROM STDIN (FORMAT {form})", data)
                        cursor.execute("SELECT n, s FROM copied ORDER BY n")
                        self.assertEqual(cursor.fetchall(), expected)


if __name__ == "__main__":
    unittest.main()
