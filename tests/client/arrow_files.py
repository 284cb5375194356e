"""PyArrow as a writer and a judge of Parquet files, for a Python that has it.

    arrow_files.py copy FROM TO OPTIONS    writes the rows again, with write_table's options in JSON
    arrow_files.py describe FILE...        prints the types of the columns, and a digest of the bits of each
"""

import hashlib
import json
import sys

import pyarrow as pa
import pyarrow.parquet as pq


def as_bits(kind):
    """A type of the same layout whose Python values keep every bit."""
    if isinstance(kind, pa.BaseExtensionType):
        return as_bits(kind.storage_type)
    if pa.types.is_struct(kind):
        return pa.struct([(field.name, as_bits(field.type)) for field in kind])
    if pa.types.is_map(kind):
        return pa.map_(as_bits(kind.key_type), as_bits(kind.item_type))
    if pa.types.is_list(kind):
        return pa.list_(as_bits(kind.value_type))
    if pa.types.is_floating(kind) or pa.types.is_temporal(kind):
        return pa.int32() if kind.bit_width == 32 else pa.int64()
    return kind


def name_of(kind):
    """Without the names of elements, which each writer chooses."""
    inner = [kind.key_type, kind.item_type] if pa.types.is_map(kind) else [
        kind.field(i).type for i in range(kind.num_fields)]
    return f"{str(kind).partition('<')[0]}<{', '.join(map(name_of, inner))}>" if inner else str(kind)


def describe(paths):
    types, values = {}, {}
    for path in paths:
        for batch in pq.ParquetFile(path).iter_batches():
            for field, column in zip(batch.schema, batch.columns):
                if not field.name.startswith("_ducklake"):
                    types.setdefault(field.name, set()).add(name_of(field.type))
                    values.setdefault(field.name, []).extend(
                        zip(batch["id"].to_pylist(), column.view(as_bits(field.type)).to_pylist()))
    return {name: [sorted(types[name]), hashlib.sha256(repr(sorted(rows)).encode()).hexdigest()]
            for name, rows in values.items()}


if __name__ == "__main__":
    if sys.argv[1] == "copy":
        pq.write_table(pq.read_table(sys.argv[2]), sys.argv[3], row_group_size=1000, **json.loads(sys.argv[4]))
    else:
        print(json.dumps(describe(sys.argv[2:])))
