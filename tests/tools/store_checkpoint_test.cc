// Checkpoints of a lake whose columnar files lie in a store.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "base/strings.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"

namespace varve {
namespace {

TEST(StoreCheckpoint, HasTheColumnarFilesThatOthersReadInTheStore) {
  const TempDir dir;
  const std::string store = StrCat("file:", dir / "store");
  const auto run = [&](std::string_view who, std::vector<std::string> arguments) {
    const Outcome outcome =
        RunVarve(store, std::move(arguments), {.environment = {{"XDG_CACHE_HOME", dir / who}}});
    EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  };
  run("ana", {"import", "--heal", StrCat("--from=csv:", SmallCatalogSource())});
  run("ben", {"ls", "tables"});
  run("ben", {"checkpoint", "create", dir / "checkpoint"});
  EXPECT_TRUE(std::filesystem::exists(dir / "checkpoint/columnar"));
  const Outcome verified = RunVarve("", {"checkpoint", "verify", dir / "checkpoint"});
  EXPECT_EQ(verified.exit_code, 0) << verified.err;
}

}  // namespace
}  // namespace varve
