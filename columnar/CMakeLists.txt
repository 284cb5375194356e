varve_layer(columnar LAYERS base mvcc
  LIBRARIES varve::rocksdb PkgConfig::pc_zstd PkgConfig::pc_xxhash)
