varve_layer(store
  LAYERS base mvcc relations
  LIBRARIES varve::rocksdb PkgConfig::pc_xxhash)
varve_check_thread_safety(varve_store)
