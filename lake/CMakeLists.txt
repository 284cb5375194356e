varve_layer(lake PRECOMPILED varve_lake_headers
  LAYERS base mvcc columnar relations store tiers catalog objects
  LIBRARIES PkgConfig::pc_prometheus nlohmann_json::nlohmann_json)
# Linkers go through the rooms that refer to each other so many times.
set_property(TARGET varve_lake PROPERTY LINK_INTERFACE_MULTIPLICITY 4)
