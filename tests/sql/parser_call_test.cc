#include "sql/syntax/parser_call.h"

#include <gtest/gtest.h>
#include <pg_query.h>

#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <thread>

#include "sql/syntax/message_walk.h"

namespace varve::sql {
namespace {

constexpr std::string_view kParsedTexts[] = {
    "",
    "; ;",
    "SELECT 0 , -1 , 1.50 , 3000000000 , '' , 'a''b' , E'\\101' , B'' , X'1f' , NULL , true",
    "SELECT DISTINCT a , t.* , b [ 1 : ] , $1 , CASE WHEN c THEN 1 END , count ( * ) FROM t",
    "SELECT DISTINCT ON ( a ) sum ( b ORDER BY c ) FILTER ( WHERE d ) OVER ( ROWS 1 PRECEDING )",
    "SELECT 1 FROM a NATURAL JOIN b , LATERAL f ( 1 ) g , ROWS FROM ( h ( ) ) GROUP BY CUBE ( a )",
    "( SELECT 1 LIMIT ALL ) UNION ALL TABLE t ORDER BY 1 DESC NULLS LAST FOR UPDATE SKIP LOCKED",
    "SELECT a IN ( 1 , 2 ) , b BETWEEN 1 AND 2 , c IS NOT NULL , ARRAY [ ] :: int [ ] , ROW ( )",
    "WITH w ( a ) AS ( VALUES ( 1 ) , ( NULL ) ) UPDATE t SET ( a , b ) = ( 1 , DEFAULT ) FROM w",
    "INSERT INTO s.t ( a ) VALUES ( 'é' ) ON CONFLICT ( a ) DO UPDATE SET a = 1 RETURNING *",
    "BEGIN ISOLATION LEVEL SERIALIZABLE ; DELETE FROM ONLY t WHERE ctid = '(0,1)' ; COMMIT",
    "COPY ( SELECT \"A\" FROM t ) TO STDOUT ( FORMAT \"binary\" , HEADER , DELIMITER '' )",
    "CREATE TEMP TABLE t ( a int PRIMARY KEY , b varchar ( 3 ) DEFAULT '' , UNIQUE ( a , b ) )",
    "ALTER TABLE t ADD COLUMN c numeric ( 5 , 2 ) , DROP d ; DROP TABLE IF EXISTS a , b.c CASCADE",
    "GRANT SELECT ( a ) ON t TO PUBLIC , u ; CREATE USER u PASSWORD '' ; COMMENT ON TABLE t IS ''",
    "SET LOCAL a.b = 1 , 'c' ; SET TIME ZONE INTERVAL '1' HOUR ; EXPLAIN ( ANALYZE ) SELECT 1",
};

std::string PackedTree(const PgQuery__ParseResult& tree) {
  std::string packed(protobuf_c_message_get_packed_size(&tree.base), '\0');
  protobuf_c_message_pack(&tree.base, reinterpret_cast<uint8_t*>(packed.data()));
  return packed;
}

// Packing does not tell a null text from an empty one, but readers of the tree would.
bool HasNullText(const PgQuery__ParseResult& tree) {
  bool has_null = false;
  WalkMessages(tree.base, [&](const ProtobufCMessage& message) {
    ForEachField(message, [&](const ProtobufCFieldDescriptor& field) {
      has_null |= field.type == PROTOBUF_C_TYPE_STRING &&
                  FieldAt<const char*>(message, field.offset) == nullptr;
    });
    return true;
  });
  return has_null;
}

// Returns whether the text is valid.
bool ExpectSameAsSerialized(const std::string& text, TreeTransfer transfer = TreeTransfer::kCopy) {
  SCOPED_TRACE(text);
  Arena memory;
  const ParserOutcome outcome = CallParser(text, &memory, transfer);
  // This also reuses the memory of the library's own tree.
  const PgQueryProtobufParseResult plain = pg_query_parse_protobuf(text.c_str());
  const bool is_valid = plain.error == nullptr;
  EXPECT_EQ(outcome.error.has_value(), !is_valid);
  EXPECT_EQ(outcome.tree != nullptr, is_valid);
  if (outcome.error.has_value() && !is_valid) {
    EXPECT_EQ(outcome.error->message, plain.error->message);
    EXPECT_EQ(outcome.error->position, plain.error->cursorpos);
  } else if (outcome.tree != nullptr) {
    EXPECT_EQ(outcome.transfer, transfer);
    EXPECT_FALSE(HasNullText(*outcome.tree));
    EXPECT_EQ(PackedTree(*outcome.tree), std::string(plain.parse_tree.data, plain.parse_tree.len));
  }
  pg_query_free_protobuf_parse_result(plain);
  return is_valid;
}

// With one word left out, or replaced by another of the text.
std::string WithOtherWord(std::string_view text, std::mt19937* random) {
  const auto any_word = [&] {
    const size_t begin = text.rfind(' ', (*random)() % (text.size() + 1)) + 1;
    return text.substr(begin, text.find(' ', begin) - begin);
  };
  const std::string_view word = any_word();
  const std::string_view other = (*random)() % 2 == 0 ? "" : any_word();
  return std::string(text).replace(word.data() - text.data(), word.size(), other);
}

TEST(ParserCallTest, CopiesTheTreeThatTheLibraryWouldSerialize) {
  for (const std::string_view text : kParsedTexts)
    EXPECT_TRUE(ExpectSameAsSerialized(std::string(text))) << text;
}

TEST(ParserCallTest, UnpacksATreeThatItHasNotCopied) {
  for (const std::string_view text : kParsedTexts)
    EXPECT_TRUE(ExpectSameAsSerialized(std::string(text), TreeTransfer::kSerialize)) << text;
}

TEST(ParserCallTest, ThreadsGetTheTreesAndErrorsOfTheirOwnTexts) {
  const auto parse_variants = [](unsigned seed) {
    std::mt19937 random(seed);
    int valid = 0;
    int invalid = 0;
    for (const std::string_view text : kParsedTexts) {
      for (int i = 0; i < 100; ++i)
        ++(ExpectSameAsSerialized(WithOtherWord(text, &random)) ? valid : invalid);
    }
    EXPECT_GT(valid, 300);
    EXPECT_GT(invalid, 300);
  };
  const std::jthread other(parse_variants, 1);
  parse_variants(2);
}

}  // namespace
}  // namespace varve::sql
