#include "relations/relation_directory.h"

#include <algorithm>
#include <mutex>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/edit_distance.h"
#include "base/strings.h"
#include "relations/ducklake_version.h"
#include "relations/relation_tree.h"

namespace varve {
namespace {

// Names an error lists before it says "and N more".
constexpr size_t kListedNames = 6;

std::string ListNames(const std::vector<std::string_view>& names) {
  const size_t listed = std::min(names.size(), kListedNames);
  std::string text = StrJoin(std::span(names).first(listed), ", ");
  if (names.size() > listed) {
    StrAppend(&text, " and ", names.size() - listed, " more");
  }
  return text;
}

const std::vector<RelationRef>& UndescribedRelations() {
  static const auto& relations = *new std::vector<RelationRef>([] {
    const DuckLakeVersion version = *ParseDuckLakeVersion(kUndescribedDuckLake, "");
    std::vector<RelationRef> older;
    for (const RelationRef& relation : BuiltinRelations()) {
      older.push_back(
          std::make_shared<const RelationSchema>(RelationOfVersion(*relation, version)));
    }
    return older;
  }());
  return relations;
}

class Builtins {
 public:
  explicit Builtins(std::vector<RelationRef> relations) : relations_(std::move(relations)) {
    for (size_t i = 0; i < relations_.size(); ++i) {
      by_id_.emplace(relations_[i]->id, i);
      by_lower_name_.emplace(AsciiStrToLower(relations_[i]->name), i);
    }
  }

  const std::vector<RelationRef>& relations() const { return relations_; }
  bool Has(RelationId id) const { return by_id_.contains(id); }
  RelationRef FindById(RelationId id) const {
    const auto it = by_id_.find(id);
    return it == by_id_.end() ? nullptr : relations_[it->second];
  }
  RelationRef FindByName(std::string_view name) const {
    const auto it = by_lower_name_.find(AsciiStrToLower(name));
    return it == by_lower_name_.end() ? nullptr : relations_[it->second];
  }

  // `base` with those of `put` that are built in; itself if none is.
  static std::shared_ptr<const Builtins> Overlay(const std::shared_ptr<const Builtins>& base,
                                                 std::span<const RelationRef> put) {
    std::vector<RelationRef> relations;
    for (const RelationRef& relation : put) {
      if (!base->Has(relation->id)) continue;
      if (relations.empty()) relations = base->relations_;
      relations[base->by_id_.at(relation->id)] = relation;
    }
    return relations.empty() ? base : std::make_shared<const Builtins>(std::move(relations));
  }

 private:
  std::vector<RelationRef> relations_;
  absl::flat_hash_map<RelationId, size_t> by_id_;
  absl::flat_hash_map<std::string, size_t> by_lower_name_;
};

bool IsNameBefore(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return absl::ascii_tolower(c); };
  return std::ranges::lexicographical_compare(a, b, {}, lower, lower);
}

struct InOrderOfIds {
  bool operator()(const RelationSchema& a, const RelationSchema& b) const { return a.id < b.id; }
};

// Two may have one name while a change is under way.
struct InOrderOfNames {
  bool operator()(const RelationSchema& a, const RelationSchema& b) const {
    return EqualsIgnoreCase(a.name, b.name) ? a.id < b.id : IsNameBefore(a.name, b.name);
  }
};

}  // namespace

struct RelationDirectory::Contents {
  RelationRef FindDynamic(RelationId id) const {
    RelationRef first = by_id.LowerBound([&](const RelationSchema& one) { return one.id < id; });
    return first != nullptr && first->id == id ? std::move(first) : nullptr;
  }

  void RemoveDynamic(RelationId id) {
    if (const RelationRef relation = FindDynamic(id)) {
      by_id.Erase(*relation);
      by_name.Erase(*relation);
    }
  }

  std::shared_ptr<const Builtins> builtins;
  RelationTree<InOrderOfIds> by_id;  // the dynamic ones
  RelationTree<InOrderOfNames> by_name;
  mutable std::once_flag listed;
  mutable std::vector<RelationRef> all;
};

RelationDirectory::RelationDirectory(std::vector<RelationRef> stored) {
  static const auto& undescribed = *new std::shared_ptr<const Builtins>(
      std::make_shared<const Builtins>(UndescribedRelations()));
  auto contents = std::make_shared<Contents>();
  contents->builtins = Builtins::Overlay(undescribed, stored);
  std::erase_if(stored, [](const RelationRef& relation) { return undescribed->Has(relation->id); });
  contents->by_id = RelationTree<InOrderOfIds>(stored);
  contents->by_name = RelationTree<InOrderOfNames>(std::move(stored));
  contents_ = std::move(contents);
}

std::shared_ptr<const RelationDirectory> RelationDirectory::With(
    std::span<const RelationRef> put, std::span<const RelationId> removed) const {
  auto contents = std::make_shared<Contents>();
  contents->builtins = Builtins::Overlay(contents_->builtins, put);
  contents->by_id = contents_->by_id;
  contents->by_name = contents_->by_name;
  for (const RelationId id : removed) contents->RemoveDynamic(id);
  for (const RelationRef& relation : put) {
    if (contents->builtins->Has(relation->id)) continue;
    contents->RemoveDynamic(relation->id);
    contents->by_id.Insert(relation);
    contents->by_name.Insert(relation);
  }
  auto directory = std::make_shared<RelationDirectory>(*this);
  directory->contents_ = std::move(contents);
  return directory;
}

const std::vector<RelationRef>& RelationDirectory::relations() const {
  std::call_once(contents_->listed, [this] {
    contents_->all = builtins();
    contents_->by_id.VisitFrom([](const RelationSchema&) { return false; },
                               [this](const RelationRef& relation) {
                                 contents_->all.push_back(relation);
                                 return true;
                               });
  });
  return contents_->all;
}

const std::vector<RelationRef>& RelationDirectory::builtins() const {
  return contents_->builtins->relations();
}

bool RelationDirectory::HasBuiltinsOf(const RelationDirectory& other) const {
  return builtins() == other.builtins();
}

RelationRef RelationDirectory::FindById(RelationId id) const {
  RelationRef builtin = contents_->builtins->FindById(id);
  return builtin != nullptr ? std::move(builtin) : contents_->FindDynamic(id);
}

RelationRef RelationDirectory::FindByName(std::string_view full_name) const {
  RelationRef found = contents_->builtins->FindByName(full_name);
  if (found != nullptr) return found;
  found = contents_->by_name.LowerBound(
      [&](const RelationSchema& relation) { return IsNameBefore(relation.name, full_name); });
  return found != nullptr && EqualsIgnoreCase(found->name, full_name) ? std::move(found) : nullptr;
}

std::vector<RelationRef> RelationDirectory::FindByPrefix(std::string_view prefix) const {
  std::vector<RelationRef> found;
  contents_->by_name.VisitFrom(
      [&](const RelationSchema& relation) { return IsNameBefore(relation.name, prefix); },
      [&](const RelationRef& relation) {
        if (!StartsWithIgnoreCase(relation->name, prefix)) return false;
        found.push_back(relation);
        return true;
      });
  return found;
}

absl::StatusOr<RelationRef> RelationDirectory::Resolve(std::string_view name) const {
  if (RelationRef exact = FindByName(name); exact != nullptr) {
    return exact;
  }
  std::vector<RelationRef> matches;
  for (const RelationRef& relation : relations()) {
    if (EqualsIgnoreCase(relation->short_name(), name)) {
      return relation;
    }
    if (!name.empty() && (StartsWithIgnoreCase(relation->name, name) ||
                          StartsWithIgnoreCase(relation->short_name(), name))) {
      matches.push_back(relation);
    }
  }
  if (matches.size() == 1) {
    return matches.front();
  }
  std::vector<std::string_view> names;
  for (const RelationRef& relation : matches.empty() ? relations() : matches) {
    names.push_back(relation->short_name());
    if (matches.empty()) {
      names.push_back(relation->name);
    }
  }
  if (!matches.empty()) {
    return absl::InvalidArgumentError(
        StrCat("relation '", name, "' could be ", ListNames(names), "; write more of the name"));
  }
  const std::string hint = DidYouMean(name, names);
  return absl::NotFoundError(
      StrCat("unknown relation '", name, "'",
             hint.empty() ? "; expected a table of the catalog itself, such as data_file" : hint));
}

std::string_view NearestName(std::string_view word,
                             const std::vector<std::string_view>& candidates) {
  const std::string lower = AsciiStrToLower(word);
  std::string_view nearest;
  size_t least = std::max<size_t>(1, word.size() / 3) + 1;
  for (const std::string_view candidate : candidates) {
    const size_t distance = EditDistance(lower, AsciiStrToLower(candidate));
    if (distance < least) {
      least = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

std::string DidYouMean(std::string_view word, const std::vector<std::string_view>& candidates) {
  const std::string_view nearest = NearestName(word, candidates);
  return nearest.empty() ? std::string() : StrCat("; did you mean '", nearest, "'?");
}

std::string UnknownColumnMessage(const RelationSchema& relation, std::string_view name) {
  std::vector<std::string_view> names;
  for (const ColumnSchema& column : relation.columns.columns()) {
    names.push_back(column.name);
  }
  const std::string hint = DidYouMean(name, names);
  return StrCat("unknown column '", name, "' of ", relation.name,
                hint.empty() ? StrCat("; its columns are ", StrJoin(names, ", ")) : hint);
}

}  // namespace varve
