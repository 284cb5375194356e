#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>

#include "lake/codec/column_tree.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/nested_spelling.h"
#include "lake/codec/nested_text.h"
#include "lake/codec/variant_encoding.h"

namespace varve {
namespace {

constexpr std::string_view kVariantOf42("\x01\x00\x00\x14\x2a\x00\x00\x00", 8);

NestedFault FaultOfText(std::string_view type, std::string_view text) {
  return FindFault(ParseDuckDbType(type).value(), text);
}

TEST(InlinedCodec, ATypeThatDuckDbPrintsIsSpelledAgain) {
  const std::optional<ColumnTree> column =
      ParseDuckDbType(R"(STRUCT("a ""b" DECIMAL(4,1)[][], c MAP(VARCHAR, VARIANT))[])");
  ASSERT_TRUE(column.has_value());
  EXPECT_TRUE(column->Contains("variant"));
  EXPECT_EQ(*DuckDbTypeOf(*column),
            R"(STRUCT("a ""b" DECIMAL(4,1)[][], "c" MAP(VARCHAR, VARIANT))[])");
  EXPECT_FALSE(ParseDuckDbType("STRUCT(variant INTEGER)")->Contains("variant"));
  for (const std::string_view text : {"STRUCT(a INTEGER", "MAP(INTEGER)", "INTEGER[3]"}) {
    EXPECT_FALSE(ParseDuckDbType(text).has_value()) << text;
  }
}

TEST(InlinedCodec, AnUnsafeTypeNameIsRefused) {
  EXPECT_FALSE(DuckDbTypeOf({.name = "c", .type = "int; select 1"}).ok());
}

TEST(InlinedCodec, WhatDuckDb2PrintsIsNeverRespelled) {
  for (const std::string_view text :
       {R"({'a': 'C:\\dir'})", R"({'a': 'O\'Neil'})", R"({'a': '\'', 'b': '\'\''})", "{'a': ''}",
        R"({'a': 'x\' y\' z'})", R"x({'a': 'CAST(\'x\' AS INT)', 'b': 'c::d'})x",
        R"({'a': '\\x00\\xFF', 'b': {'c': 'end\\'}})",
        "{'a': '\\\\', 'j': [{\"k\": \"it's\"\n}]}"}) {
    EXPECT_EQ(RespellStruct(text, /*is_from_duckdb_1=*/false), std::nullopt) << text;
  }
}

TEST(InlinedCodec, SqlConstantsProveThemselves) {
  for (const std::string_view text : {R"({'a': CAST('\x00' AS VARCHAR), 'b': 'O''Neil'})",
                                      R"({'a': '\x00'::VARCHAR, 'b': 'O''Neil'})"}) {
    EXPECT_EQ(RespellStruct(text, /*is_from_duckdb_1=*/false), R"({'a': '\\x00', 'b': 'O\'Neil'})");
  }
}

TEST(InlinedCodec, ABackslashIsDoubledOnlyForDuckDb1) {
  EXPECT_EQ(RespellStruct(R"({'a': 'a\\b'})", /*is_from_duckdb_1=*/true), R"({'a': 'a\\\\b'})");
  EXPECT_EQ(RespellStruct(R"({'a': 'a\\b'})", /*is_from_duckdb_1=*/false), std::nullopt);
  // No cast prints this backslash alone.
  EXPECT_EQ(RespellStruct(R"({'a': 'C:\dir'})", /*is_from_duckdb_1=*/false), R"({'a': 'C:\\dir'})");
  EXPECT_EQ(RespellStruct("{'a': 'plain'}", /*is_from_duckdb_1=*/true), std::nullopt);
}

TEST(InlinedCodec, ADoublingIsUndoneOutsideOfListsAndMaps) {
  EXPECT_EQ(UndoDoubledBackslashes(R"({'a': '\\\\x00', 'b': ['\\x00']})"),
            R"({'a': '\\x00', 'b': ['\\x00']})");
  EXPECT_EQ(UndoDoubledBackslashes(R"({'a': 'x\\' y\' z'})"), R"({'a': 'x\' y\' z'})");
  EXPECT_EQ(UndoDoubledBackslashes(R"({'a': 'O\'Neil'})"), std::nullopt);
}

TEST(InlinedCodec, TheLeavesWithBytesOrJsonAreExamined) {
  EXPECT_EQ(FaultOfText("STRUCT(a BLOB)", R"({'a': '\\x00'})"), NestedFault::kNone);
  EXPECT_EQ(FaultOfText("BLOB[]", R"([\x00, NULL])"), NestedFault::kNone);
  EXPECT_EQ(FaultOfText("STRUCT(a BLOB)", R"({'a': '\\\\x00'})"), NestedFault::kBlob);
  EXPECT_EQ(FaultOfText("VARIANT[]", R"(['\\x01\\x00\\x00\\x04', NULL])"), NestedFault::kNone);
  EXPECT_EQ(FaultOfText("VARIANT[]", "[42]"), NestedFault::kVariant);
  EXPECT_EQ(FaultOfText("VARIANT[]", "[{'a': 1, 'b': 2}]"), NestedFault::kVariant);
  EXPECT_EQ(FaultOfText("JSON[]", R"([{"a": [1, "]\""]}, "x", null, 1.5])"), NestedFault::kNone);
  EXPECT_EQ(FaultOfText("JSON[]", R"(['"x"'])"), NestedFault::kJsonList);
  EXPECT_EQ(FaultOfText("JSON[]", "[1, NULL]"), NestedFault::kJsonList);
}

TEST(InlinedCodec, NoTextOrTruncatedMetadataIsAVariant) {
  EXPECT_TRUE(IsEncodedVariant(kVariantOf42));
  for (size_t size = 0; size <= 3; ++size) {
    EXPECT_FALSE(IsEncodedVariant(kVariantOf42.substr(0, size))) << size;
  }
  EXPECT_FALSE(IsEncodedVariant(std::string(200, '1')));
}

TEST(InlinedCodec, AVariantIsTheSameBytesInAColumnOfBytesOrOfText) {
  const ColumnTree column{.name = "v", .type = "variant"};
  const std::string escaped = EscapedBlobText(kVariantOf42);
  EXPECT_EQ(*PortableValueOf(column, TypeKind::kBlob, Datum::Bytes(kVariantOf42)), kVariantOf42);
  EXPECT_EQ(*PortableValueOf(column, TypeKind::kText, Datum::Bytes(escaped)), kVariantOf42);
  EXPECT_FALSE(PortableValueOf(column, TypeKind::kText, Datum::Bytes("42")).ok());
}

}  // namespace
}  // namespace varve
