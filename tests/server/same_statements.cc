#include "tests/server/same_statements.h"

#include <gtest/gtest.h>

#include <memory>

#include "base/strings.h"
#include "tests/server/both_servers.h"
#include "tests/server/messages.h"
#include "tests/server/replay/wire.h"

namespace varve {

std::vector<std::string> Answers(uint16_t port, const Statements& statements) {
  const std::unique_ptr<Target> target = SocketTarget(StrCat("127.0.0.1:", port));
  absl::StatusOr<std::unique_ptr<Wire>> wire = target->Connect();
  EXPECT_TRUE(wire.ok()) << wire.status();
  EXPECT_TRUE((*wire)->Send(StartupMessage("varve", BothServers::Get().database)).ok());
  EXPECT_TRUE((*wire)->Receive().ok());
  std::vector<std::string> answers;
  for (const std::string_view statement : statements) {
    EXPECT_TRUE((*wire)->Send(QueryMessage(statement)).ok());
    const absl::StatusOr<std::string> answer = (*wire)->Receive();
    EXPECT_TRUE(answer.ok()) << answer.status();
    std::vector<std::string> told = answer.ok() ? Told(*answer) : std::vector<std::string>();
    // Whether the columns were told of before the first row failed is a matter of buffers.
    if (told.size() > 1 && told[0].starts_with("T") && told[1].starts_with("E")) {
      told.erase(told.begin());
    }
    // Varve reports this setting as PostgreSQL 18 does, for connection pools.
    std::erase_if(told, [](const std::string& line) { return line.starts_with("S search_path="); });
    answers.push_back(StrCat(statement, "\n", StrJoin(told, "\n")));
  }
  return answers;
}

void ExpectSame(const Statements& statements) {
  ASSERT_EQ(BothServers::Get().error, "");
  EXPECT_EQ(Answers(BothServers::Get().varve_port, statements),
            Answers(BothServers::Get().postgres_port, statements));
}

}  // namespace varve
