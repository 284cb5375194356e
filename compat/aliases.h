// Names that types had in an earlier release. Every forwarding header includes this one.
#pragma once

#include "catalog/catalog_state.h"
#include "relations/scan.h"

namespace varve {

using RowReaderOptions = ScanOptions;
using StoreState = CatalogState;

}  // namespace varve
