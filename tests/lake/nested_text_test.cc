#include "lake/codec/nested_text.h"

#include <gtest/gtest.h>

#include <string>

#include "base/strings.h"

namespace varve {
namespace {

// "id=value" for each leaf of STRUCT(name VARCHAR, scores INT[], tags MAP(VARCHAR, INT)).
std::string LeavesOf(std::optional<std::string_view> text) {
  using Kind = ColumnTree::Kind;
  const ColumnTree column = {
      .id = 1,
      .kind = Kind::kStruct,
      .fields = {{.id = 2, .name = "name"},
                 {.id = 3, .kind = Kind::kList, .name = "scores", .fields = {{.id = 4}}},
                 {.id = 5, .kind = Kind::kMap, .name = "tags", .fields = {{.id = 6}, {.id = 7}}}}};
  std::string leaves;
  const auto visit = [&](int64_t id, std::optional<std::string_view> value) {
    StrAppend(&leaves, id, "=", value.value_or("<null>"), ";");
  };
  return ForEachLeafValue(column, text, visit) ? leaves : "malformed";
}

TEST(NestedText, VisitsEachValueOfEachLeaf) {
  EXPECT_EQ(LeavesOf(R"({'name': 'O\'Neil, }', 'scores': [1, NULL], 'tags': {a=1, 'b='=NULL}})"),
            "2=O'Neil, };4=1;4=<null>;6=a;7=1;6=b=;7=<null>;");
  EXPECT_EQ(LeavesOf("{'name': 'NULL', 'scores': [], 'tags': {}}"), "2=NULL;");
  EXPECT_EQ(LeavesOf("{'name': NULLS, 'scores': NULL, 'tags': NULL}"), "2=NULLS;");
}

TEST(NestedText, TheFieldsOfANullStructAreNull) {
  EXPECT_EQ(LeavesOf(std::nullopt), "2=<null>;");
}

TEST(NestedText, RefusesWhatIsNoValueOfTheColumn) {
  for (const std::string_view text :
       {"", "{'name': 'a'}", "{'name': 'a", "{'other': 1, 'scores': [], 'tags': {}}",
        "{'name': a, 'scores': [[1]], 'tags': {}}", "{'name': a, 'scores': [], 'tags': {}} "}) {
    EXPECT_EQ(LeavesOf(text), "malformed") << text;
  }
}

}  // namespace
}  // namespace varve
