varve_layer(admin PRECOMPILED varve_lake_headers
  LAYERS replication refs maintenance
  LIBRARIES OpenSSL::Crypto)
