varve_layer(admin PRECOMPILED varve_lake_headers
  LAYERS replication refs maintenance iceberg
  LIBRARIES OpenSSL::Crypto)
