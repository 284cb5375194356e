// An ordered set of relations whose copies share their nodes: a persistent treap. Copying takes
// constant time, and a change copies one path of logarithmic length.
//
// Thread-safety: a value; nodes are immutable, so copies are independent of each other.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"
#include "relations/relation.h"

namespace varve {

// `Less` orders two RelationSchemas, and tells apart any two with different ids.
template <typename Less>
class RelationTree {
 public:
  explicit RelationTree(std::vector<RelationRef> relations = {}) {
    std::ranges::sort(relations,
                      [](const RelationRef& a, const RelationRef& b) { return Less()(*a, *b); });
    root_ = Build(relations);
  }

  // Requires: it is not in the set.
  void Insert(const RelationRef& relation) {
    const auto [before, after] = Split(root_, *relation);
    root_ = Join(Join(before, Make(nullptr, relation, nullptr)), after);
  }
  void Erase(const RelationSchema& relation) {
    const auto [before, after] = Split(root_, relation);
    root_ = Join(before, after);
  }

  // The first relation that is not `is_before`; null: there is none.
  template <typename IsBefore>
  RelationRef LowerBound(const IsBefore& is_before) const {
    const Node* first = nullptr;
    for (const Node* node = root_.get(); node != nullptr;) {
      if (is_before(*node->relation)) {
        node = node->right.get();
      } else {
        first = std::exchange(node, node->left.get());
      }
    }
    return first == nullptr ? nullptr : first->relation;
  }

  // Calls `visit` in order, from the first relation that is not `is_before`, until it says false.
  template <typename IsBefore, typename Visitor>
  void VisitFrom(const IsBefore& is_before, const Visitor& visit) const {
    Visit(root_.get(), is_before, visit);
  }

 private:
  struct Node;
  using NodeRef = std::shared_ptr<const Node>;
  struct Node {
    NodeRef left;
    RelationRef relation;
    NodeRef right;
  };

  static size_t PriorityOf(const RelationRef& relation) {
    return absl::Hash<RelationId>()(relation->id);
  }

  static NodeRef Make(NodeRef left, RelationRef relation, NodeRef right) {
    return std::make_shared<const Node>(
        Node{.left = std::move(left), .relation = std::move(relation), .right = std::move(right)});
  }

  static NodeRef Build(std::span<const RelationRef> sorted) {
    if (sorted.empty()) return nullptr;
    const auto top =
        static_cast<size_t>(std::ranges::max_element(sorted, {}, PriorityOf) - sorted.begin());
    return Make(Build(sorted.first(top)), sorted[top], Build(sorted.subspan(top + 1)));
  }

  // What is before `at`, and what is after it.
  static std::pair<NodeRef, NodeRef> Split(const NodeRef& node, const RelationSchema& at) {
    if (node == nullptr) return {};
    if (Less()(*node->relation, at)) {
      auto [before, after] = Split(node->right, at);
      return {Make(node->left, node->relation, std::move(before)), std::move(after)};
    }
    if (Less()(at, *node->relation)) {
      auto [before, after] = Split(node->left, at);
      return {std::move(before), Make(std::move(after), node->relation, node->right)};
    }
    return {node->left, node->right};
  }

  static NodeRef Join(const NodeRef& before, const NodeRef& after) {
    if (before == nullptr || after == nullptr) return before == nullptr ? after : before;
    return PriorityOf(before->relation) > PriorityOf(after->relation)
               ? Make(before->left, before->relation, Join(before->right, after))
               : Make(Join(before, after->left), after->relation, after->right);
  }

  template <typename IsBefore, typename Visitor>
  static bool Visit(const Node* node, const IsBefore& is_before, const Visitor& visit) {
    for (; node != nullptr; node = node->right.get()) {
      if (is_before(*node->relation)) continue;
      if (!Visit(node->left.get(), is_before, visit) || !visit(node->relation)) return false;
    }
    return true;
  }

  NodeRef root_;
};

}  // namespace varve
