varve_layer(server PRECOMPILED varve_sql_headers
  LAYERS replication sql
  LIBRARIES OpenSSL::SSL OpenSSL::Crypto)
varve_check_thread_safety(varve_server)
