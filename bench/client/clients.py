"""The two clients that are timed: a DuckDB shell, and a plain connection to the catalog."""

import subprocess
from pathlib import Path
from typing import Any

import psycopg2


class DuckDb:
    """A shell that stays open, with the lake attached as `lake`. Not thread-safe."""

    END = "-- end of output --\n"

    def __init__(self, program: str, conninfo: str, data_path: Path | str) -> None:
        self._shell = subprocess.Popen([program, "-batch", "-csv", "-noheader"], text=True, stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.attach = f"ATTACH 'ducklake:postgres:{conninfo}' AS lake (DATA_PATH '{data_path}/')"
        # The SQL that fills the lakes is written for DuckLake 1.0, which is all that DuckDB 1.5 creates.
        if not self.run(".bail off\nSELECT version()").startswith("v1."):
            self.run("LOAD ducklake; SET ducklake_default_version = '1.0'")
        self.run(self.attach)

    def attempt(self, sql: str) -> str:
        """The output, which may be an error."""
        assert self._shell.stdin and self._shell.stdout
        self._shell.stdin.write(f"{sql};\n.print {self.END}")
        self._shell.stdin.flush()
        output = ""
        while (line := self._shell.stdout.readline()) != self.END:
            if not line:
                raise RuntimeError(f"DuckDB exited: {output}")
            output += line
        return output

    def run(self, sql: str) -> str:
        output = self.attempt(sql)
        if "Error" in output:
            raise RuntimeError(f"{sql[:200]}\n{output[-2000:]}")
        return output

    def pid(self) -> int:
        return self._shell.pid

    def close(self) -> None:
        if self._shell.returncode is None:
            self._shell.kill()
            self._shell.communicate()


class Connection:
    """In autocommit mode, with the simple query protocol."""

    def __init__(self, conninfo: str) -> None:
        self._connection = psycopg2.connect(conninfo)
        self._connection.autocommit = True

    def run(self, sql: str) -> list[tuple[Any, ...]]:
        with self._connection.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall() if cursor.description else []

    def close(self) -> None:
        self._connection.close()


def execute(conninfo: str, *statements: str) -> None:
    connection = Connection(conninfo)
    try:
        for statement in statements:
            connection.run(statement)
    finally:
        connection.close()
