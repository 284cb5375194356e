#include "catalog/ref_set.h"

#include <algorithm>

#include "base/strings.h"

namespace varve {

namespace {

std::vector<Csn> SortedOf(const RefSet& refs, Csn Ref::*commit) {
  std::vector<Csn> commits;
  commits.reserve(refs.size());
  for (const auto& [name, ref] : refs) commits.push_back((*ref).*commit);
  std::ranges::sort(commits);
  return commits;
}

}  // namespace

std::string Ref::Label() const {
  return StrCat(kind(), " '", name, "'");
}

std::vector<Csn> ForksOf(const RefSet& refs) {
  return SortedOf(refs, &Ref::fork);
}

std::vector<Csn> BasesOf(const RefSet& refs) {
  return SortedOf(refs, &Ref::base);
}

}  // namespace varve
