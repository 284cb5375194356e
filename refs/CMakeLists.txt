varve_layer(refs PRECOMPILED varve_lake_headers
  LAYERS base mvcc columnar relations store tiers catalog lake interchange objects
  LIBRARIES nlohmann_json::nlohmann_json)
