"""What is known of the pairs, for the plain layout and DuckDB 1.5."""


def pairs(overtaken, rivals):
    return [f"{first}/{second}" for first in overtaken.split() for second in rivals.split()]


def both_ways(one, other):
    return pairs(one, other) + pairs(other, one)


# They damage a lake that has no guard. By the rule under which verify reports it; None: it cannot.
DAMAGING = {
    "inlined-delete-without-file": both_ways("delete_few delete_few_own update_few merge_into", "merge_files"),
    "rewrite-missed-deletes": both_ways("delete_few delete_few_own update_few", "rewrite_files"),
    "delete-files-overlap": [*both_ways("delete_many delete_many_own", "delete_again_own flush"),
                             *both_ways("delete_again_own", "flush"), "delete_again_own/delete_again_own"],
    "inlined-delete-repeated": pairs("flush", "delete_whole_file create_table rename_table varve_undrop"),
    "inlined-columns-differ": pairs("rename_table", "add_column drop_column rename_column retype_column"),
    "table-without-columns": ["rename_table/drop_table"],
    "null-in-not-null-column": pairs("set_not_null", "insert_inlined insert_file"),
    None: both_ways("delete_few", "delete_many"),
}

# They damage a lake in PostgreSQL, where expiry hides the rival from the client's conflict check. Varve keeps what
# that check reads, with or without the guard.
DAMAGING_AFTER_EXPIRY = pairs(
    "delete_few delete_many delete_many_own delete_again_own delete_whole_file update_few update_many update_many_own "
    "merge_into flush merge_files rewrite_files", "update_then_expire")

# They would leave a right lake, and the guard refuses them all the same.
HARMLESS_BUT_REFUSED = {
    "One deletes inline and the other by a delete file, from the same data file. Only the Parquet file could tell "
    "that the rows differ.": [*both_ways("delete_few", "delete_many_own delete_again_own"),
                              *both_ways("delete_few_own", "delete_many delete_many_own delete_again_own")],
    "A rename writes the table as it was at its base. The guard does not ask how the rival has altered it.":
        ["rename_table/set_not_null"],
}


def listed(groups):
    return [pair for group in groups.values() for pair in group]
