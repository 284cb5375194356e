// Converts the columns of the worker's messages for the codec (lake/codec/inlined_value.h).
//
// Thread-safety: a free function.
#pragma once

#include "lake/codec/column_tree.h"
#include "maintenance/fold.pb.h"

namespace varve {

inline ColumnTree TreeOf(const proto::FoldColumn& column) {
  ColumnTree tree{.id = column.id(),
                  .kind = ColumnTree::KindOf(column.type()),
                  .name = column.name(),
                  .type = column.type()};
  for (const proto::FoldColumn& field : column.fields()) tree.fields.push_back(TreeOf(field));
  return tree;
}

}  // namespace varve
