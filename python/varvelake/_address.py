"""Where a lake is, in the terms of libpq, of the program and of DuckDB."""

from __future__ import annotations

import dataclasses
import os
import pwd
import re
import uuid
from urllib.parse import unquote, urlsplit

from ._errors import InvalidArgument

__tracebackhide__ = True  # pytest would print arguments, which have passwords


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def identifier(text: str) -> str:
    return '"' + text.replace('"', '""') + '"'


@dataclasses.dataclass(frozen=True)
class Address:
    parameters: dict[str, str]  # of libpq
    metadata_schema: str | None = None
    password: str | None = dataclasses.field(default=None, repr=False)  # apart, to keep it out of commands and errors

    @staticmethod
    def parse(url: str, metadata_schema: str | None) -> Address:
        try:
            parts = urlsplit(url if "://" in url else f"postgresql://{url}", allow_fragments=False)
            given = {"host": parts.hostname, "port": str(parts.port or 5477), "user": parts.username,
                     "password": parts.password, "dbname": parts.path[1:] or "lake"}
            given.update((name, value) for name, value in (pair.split("=") for pair in parts.query.split("&") if pair))
            if parts.scheme not in ("postgresql", "postgres") or not all(map(str.isidentifier, given)):
                raise ValueError
            if re.match(r"\s*\w+\s*=", url):  # libpq's other form
                raise ValueError
        except ValueError:
            raise InvalidArgument("expected postgresql://[USER[:PASSWORD]@]HOST[:PORT][/LAKE][?NAME=VALUE]") from None
        parameters = {name: unquote(value) for name, value in given.items() if value is not None}
        try:
            pwd.getpwuid(os.geteuid())
        except KeyError:  # as in many containers; libpq then has no default
            parameters.setdefault("user", os.environ.get("PGUSER", str(os.geteuid())))
        return Address(parameters, metadata_schema, parameters.pop("password", None))

    def ref(self) -> str | None:
        """The name of the branch or tag."""
        ref = self.parameters["dbname"].partition("@")[2].partition("~")[0]
        return None if ref in ("", "main") else ref

    def of_ref(self, name: str, ref_id: int) -> Address:
        """With its id, a ref that has been replaced gives an error, not the rows of its successor."""
        database = f"{self.parameters['dbname'].partition('@')[0]}@{name}~{ref_id}"
        marked = f"{uuid.uuid4().hex[:12]} {self.parameters.get('application_name', 'varvelake')}"
        return dataclasses.replace(self, parameters=self.parameters | {"dbname": database, "application_name": marked})

    def with_search_path(self) -> Address:
        if self.metadata_schema in (None, "public"):
            return self
        schema = re.sub(r"([\s\\])", r"\\\1", identifier(str(self.metadata_schema)))
        options = f"{self.parameters.get('options', '')} -csearch_path={schema}"
        return dataclasses.replace(self, parameters=self.parameters | {"options": options})

    def conninfo(self) -> str:
        return " ".join(name + "='" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
                        for name, value in self.parameters.items())

    def attach_statements(self, name: str, data_path: str | None, *, replace: bool = False,
                          version: str | None = None) -> str:
        """Creates a missing lake only if there is a data path. `version` is that of DuckLake."""
        statements = "INSTALL ducklake; INSTALL postgres; LOAD postgres;"
        options = ["CREATE_IF_NOT_EXISTS false" if data_path is None else f"DATA_PATH {literal(data_path)}"]
        if version is not None:
            options.append(f"DUCKLAKE_VERSION {literal(version)}")
        if self.metadata_schema is not None:
            options.append(f"METADATA_SCHEMA {literal(self.metadata_schema)}")
        if self.password is not None:
            secret = f"varve_{uuid.uuid4().hex}"
            statements += f"CREATE TEMPORARY SECRET {secret} (TYPE postgres, PASSWORD {literal(self.password)});"
            options.append(f"META_SECRET {literal(secret)}")
        path = literal(f"ducklake:postgres:{self.conninfo()}")
        attach = "ATTACH OR REPLACE" if replace else "ATTACH"
        return f"{statements} {attach} {path} AS {identifier(name)} ({', '.join(options)})"
