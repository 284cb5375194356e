"""Parquet files whose lists have two levels, which neither DuckDB nor Arrow can write.

Each file has one column `c`, whose leaves are 32-bit integers, and one uncompressed page for each leaf.
"""

import struct
from dataclasses import dataclass

REQUIRED, OPTIONAL, REPEATED = range(3)


@dataclass
class Node:
    name: str
    repetition: int
    children: tuple = ()
    is_list: bool = False  # whether it has the annotation LIST
    entries: tuple = ()  # for a leaf: the repetition level, the definition level and the value or None


@dataclass
class Layout:
    type: str
    column: Node
    rows: list  # as DuckDB prints them


def list_of(child, name="c", repetition=OPTIONAL):
    return Node(name, repetition, (child,), is_list=True)


def leaf(name, repetition, *entries):
    return Node(name, repetition, entries=entries)


EMPTY_AND_NULL = (0, 1, None), (0, 0, None)
LAYOUTS = {
    "integers": Layout(
        "INT[]", list_of(leaf("array", REPEATED, (0, 2, 1), (1, 2, 2), *EMPTY_AND_NULL, (0, 2, 3), (1, 2, 4))),
        ["[1, 2]", "[]", None, "[3, 4]"]),
    "structs": Layout(
        "STRUCT(x INT, y INT)[]",
        list_of(Node("array", REPEATED, (leaf("x", REQUIRED, (0, 2, 1), *EMPTY_AND_NULL, (0, 2, 3), (1, 2, 5)),
                                         leaf("y", OPTIONAL, (0, 3, 2), *EMPTY_AND_NULL, (0, 2, None), (1, 3, 6))))),
        ["[{'x': 1, 'y': 2}]", "[]", None, "[{'x': 3, 'y': NULL}, {'x': 5, 'y': 6}]"]),
    "lists": Layout(
        "INT[][]",
        list_of(list_of(leaf("array", REPEATED, (0, 3, 1), *EMPTY_AND_NULL, (0, 3, 2), (2, 3, 3), (1, 2, None)),
                        "array", REPEATED)),
        ["[[1]]", "[]", None, "[[2, 3], []]"]),
}


class Long(int):
    """An integer of 64 bits; a plain one has 32."""


def varint(number):
    return bytes([number & 127 | 128]) + varint(number >> 7) if number > 127 else bytes([number])


def thrift_type(value):
    return {int: 5, Long: 6, str: 8, list: 9, dict: 12}[type(value)]


def thrift(value):
    """Encodes a value in Thrift's compact protocol. A dict is a struct by field id."""
    if isinstance(value, int):
        return varint(2 * value)
    if isinstance(value, str):
        return varint(len(value)) + value.encode()
    if isinstance(value, list):
        return bytes([0xF0 | thrift_type(value[0])]) + varint(len(value)) + b"".join(map(thrift, value))
    return b"".join(bytes([thrift_type(item)]) + thrift(id) + thrift(item) for id, item in value.items()) + b"\0"


def page_of(entries):
    data = b""
    for level in 0, 1:
        runs = b"".join(bytes([2, entry[level]]) for entry in entries)  # each run has the length 1
        data += struct.pack("<I", len(runs)) + runs
    data += b"".join(struct.pack("<i", value) for _, _, value in entries if value is not None)
    return thrift({1: 0, 2: len(data), 3: len(data), 5: {1: len(entries), 2: 0, 3: 3, 4: 3}}) + data


def write_parquet(path, layout):
    """The numbers are the field ids and enumerators of the Parquet format."""
    body, schema, chunks = bytearray(b"PAR1"), [{4: "schema", 5: 1}], []

    def add(node, names):
        if node.children:
            schema.append({3: node.repetition, 4: node.name, 5: len(node.children)} | ({6: 3} if node.is_list else {}))
            for child in node.children:
                add(child, [*names, child.name])
            return
        schema.append({1: 1, 3: node.repetition, 4: node.name})
        page = page_of(node.entries)
        offset, size = Long(len(body)), Long(len(page))
        chunks.append({2: offset, 3: {1: 1, 2: [0, 3], 3: names, 4: 0, 5: Long(len(node.entries)), 6: size, 7: size,
                                      9: offset}})
        body.extend(page)

    add(layout.column, [layout.column.name])
    rows = Long(len(layout.rows))
    footer = thrift({1: 1, 2: schema, 3: rows, 4: [{1: chunks, 2: Long(len(body)), 3: rows}]})
    path.write_bytes(body + footer + struct.pack("<I", len(footer)) + b"PAR1")
