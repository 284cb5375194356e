varve_layer(catalog PRECOMPILED varve_catalog_headers LAYERS base mvcc columnar relations store tiers)
# Its function ReadCounters would hide the columnar reader's struct of that name from the files after it.
set_source_files_properties(snapshot_counters.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
