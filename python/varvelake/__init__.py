"""Varve from Python: open or connect to a lake, query it with DuckDB, branch it and undo mistakes (docs/python.md)."""

from ._errors import AlreadyExists, Conflict, Error, GoldenMismatch, InvalidArgument, NotFound, Refused, Unavailable
from ._lake import Branch, Lake, connect, open

__all__ = ["AlreadyExists", "Branch", "Conflict", "Error", "GoldenMismatch", "InvalidArgument", "Lake", "NotFound",
           "Refused", "Unavailable", "connect", "open"]
