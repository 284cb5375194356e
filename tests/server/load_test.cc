// A lake under load, its server killed, its disk full: every commit that a client was told of is
// there, and what clients read agrees at any time.
//
// VARVE_LOAD_SECONDS and VARVE_LOAD_CLIENTS make it longer and larger than in a run of all tests.

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "catalog/catalog_state.h"
#include "lake/verify/verify.h"
#include "server/lake_service.h"
#include "server/server.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/seed.h"
#include "tests/server/load.h"
#include "tests/store/support/child_process.h"
#include "tests/store/support/fault_file_system.h"

namespace varve {
namespace {

using std::chrono::milliseconds;

int Setting(const char* name, int otherwise) {
  const char* const given = std::getenv(name);
  return given != nullptr ? std::atoi(given) : otherwise;
}

struct Serving {
  // The server ends first.
  std::unique_ptr<LakeService> service;
  std::unique_ptr<Server> server;
};

absl::StatusOr<Serving> Serve(const std::string& path, const CatalogOptions& options = {}) {
  Serving serving;
  VARVE_ASSIGN_OR_RETURN(serving.service,
                         LakeService::Open({.catalog = path, .catalog_options = options}));
  VARVE_ASSIGN_OR_RETURN(serving.server,
                         Server::Start(serving.service.get(), {.listen = "127.0.0.1:0"}));
  return serving;
}

class LoadTest : public ::testing::Test {
 protected:
  void SetUp() override { CopyNewCatalog(path(), "1.1"); }

  std::string path() const { return dir_ / "catalog"; }

  void ExpectSoundCatalog() const {
    const absl::StatusOr<std::unique_ptr<Catalog>> catalog = Catalog::Open(path());
    ASSERT_TRUE(catalog.ok()) << catalog.status();
    ASSERT_TRUE((*catalog)->WaitForMemory().ok());
    const auto summary = Verify((*catalog)->Current(), {}, [](const Finding& finding) {
      EXPECT_EQ(finding.severity, Severity::kNote) << finding.relation << " " << finding.key << " "
                                                   << finding.rule << ": " << finding.message;
    });
    EXPECT_TRUE(summary.ok()) << summary.status();
  }

  const TempDir dir_;
};

TEST_F(LoadTest, ClientsSeeWhatWasCommittedAndNothingElse) {
  const int clients = Setting("VARVE_LOAD_CLIENTS", 24);
  const int writers = std::max(4, clients * 2 / 25);
  Load load({.writers = writers, .readers = writers, .idlers = clients - 2 * writers});
  {
    const absl::StatusOr<Serving> serving = Serve(path());
    ASSERT_TRUE(serving.ok()) << serving.status();
    const uint16_t port = serving->server->port();
    load.MakeTables(port);
    load.Run(port, std::chrono::seconds(Setting("VARVE_LOAD_SECONDS", 3)));
    load.ExpectNothingIsLost(port);
  }
  EXPECT_GT(load.commits(), 0);
  EXPECT_GT(load.readings(), 0);
  std::printf("%lld commits, %lld tried again, %lld readings\n",
              static_cast<long long>(load.commits()), static_cast<long long>(load.conflicts()),
              static_cast<long long>(load.readings()));
  ExpectSoundCatalog();
}

// Serves the catalog in the folder and writes the port beside it, until it is killed.
const ChildBody kServer("serve", [](const std::string& folder, const ChildBody::Say& say) {
  const absl::StatusOr<Serving> serving = Serve(folder + "/catalog");
  if (!serving.ok()) {
    std::fprintf(stderr, "%s\n", serving.status().ToString().c_str());
    return 1;
  }
  std::ofstream(folder + "/port") << serving->server->port();
  say('r');
  std::this_thread::sleep_for(std::chrono::hours(1));
  return 0;
});

TEST_F(LoadTest, AKilledServerHasLostNothingItHadAcknowledged) {
  Load load({});
  for (int life = 0; life < 4; ++life) {
    ChildProcess server(kServer, dir_.path());
    ASSERT_EQ(server.Hear(), 'r');
    uint16_t port = 0;
    std::ifstream(dir_ / "port") >> port;
    if (life == 0) {
      load.MakeTables(port);
    } else {
      load.ExpectNothingIsLost(port);
    }
    load.RunUntilKilled(port, milliseconds(200 + (TestSeed() >> life) % 800),
                        [&] { server.Kill(); });
  }
  EXPECT_GT(load.commits(), 0);
  ExpectSoundCatalog();
}

TEST_F(LoadTest, AFullDiskOrOneThatFailsLosesNothingThatWasAcknowledged) {
  for (const auto kind :
       {FaultFileSystem::Fault::Kind::kNoSpace, FaultFileSystem::Fault::Kind::kIoError}) {
    const TempDir attic;
    Load load({});
    std::filesystem::remove_all(path());
    CopyNewCatalog(path(), "1.1");
    const auto disk = std::make_shared<FaultFileSystem>(attic.path());
    {
      const absl::StatusOr<Serving> serving = Serve(path(), {.file_system = disk});
      ASSERT_TRUE(serving.ok()) << serving.status();
      const uint16_t port = serving->server->port();
      load.MakeTables(port);
      load.Run(port, milliseconds(300));
      disk->Arm({.at = 200 + TestSeed() % 500, .kind = kind, .lasting = true});
      load.Run(port, milliseconds(700), /*server_may_die=*/true);
    }
    disk->Arm({});
    disk->DropUnsynced(FaultFileSystem::Tail::kGone);
    const absl::StatusOr<Serving> serving = Serve(path());
    ASSERT_TRUE(serving.ok()) << serving.status();
    load.ExpectNothingIsLost(serving->server->port());
    EXPECT_GT(load.commits(), 0);
    load.Run(serving->server->port(), milliseconds(100));  // and on it goes
  }
}

}  // namespace
}  // namespace varve
