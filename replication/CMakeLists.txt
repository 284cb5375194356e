varve_layer(replication PRECOMPILED varve_lake_headers
  LAYERS base mvcc columnar relations store tiers catalog lake interchange objects
  LIBRARIES PkgConfig::pc_xxhash)
varve_check_thread_safety(varve_replication)
