// What a server serves: it lets clients in and gives them their sessions.
//
// Thread-safety: any thread. Ownership: outlives the server.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/served_directory.h"
#include "server/login.h"
#include "server/notifications.h"
#include "server/program_command.h"
#include "sql/session.h"
#include "sql/tables/system/system_context.h"

namespace varve {

class Service {
 public:
  virtual ~Service() = default;
  // Whether clients on other machines have to prove who they are. If not, the server listens to
  // this machine only.
  virtual bool has_users() const = 0;
  // What the client has to know; nullopt: nothing. `is_local`: it comes from this machine. Errors
  // are told to the client.
  virtual absl::StatusOr<std::optional<ScramVerifier>> VerifierFor(const LoginRequest& request,
                                                                   bool is_local) = 0;
  virtual absl::StatusOr<std::unique_ptr<sql::Session>> OpenSession(const LoginRequest& request,
                                                                    sql::SessionEvents events) = 0;

  // See Gate::is_follower.
  virtual bool is_follower() const { return false; }

  // Ties a connection's login to the user that has its name now.
  virtual void Identify(LoginRequest* /*request*/) const {}
  // A statement of the client has failed.
  virtual void NoteFailure(const LoginRequest& /*request*/, const absl::Status& /*error*/) {}
  // Which lake's snapshots a LISTEN with this search path asks for; null: those of every lake.
  virtual std::unique_ptr<SnapshotSubscription> SubscribeToSnapshots(
      const LoginRequest& /*request*/, const std::string& /*search_path*/) {
    return nullptr;
  }
  // Whether a listening client may get the notification.
  virtual bool MayReceive(const LoginRequest& /*request*/,
                          const Notification& /*notification*/) const {
    return true;
  }

  // The directory whose owner may connect without a password. A service that names one must check
  // LoginRequest::peer in OpenSession.
  struct Directory {
    std::string path;
    admin::ServedAs served_as = admin::ServedAs::kCatalog;
  };
  virtual std::optional<Directory> directory() const { return std::nullopt; }

  // See Surroundings::RunStatement. `request`: whose it is.
  virtual std::optional<absl::StatusOr<std::string>> RunStatement(const LoginRequest& /*request*/,
                                                                  std::string_view /*text*/) {
    return std::nullopt;
  }

  // Starts a command of the program (program_command.h) on the lake that the client is connected
  // to.
  virtual absl::StatusOr<std::unique_ptr<sql::RunningStatement>> StartCommand(
      const LoginRequest& /*request*/, ProgramCommand /*command*/) {
    return absl::UnimplementedError("this server runs no commands");
  }

  // The server is up: what it offers the service. All may be called until Detach returned.
  struct Offers {
    std::function<void(const Notification&)> tell;  // to everyone who listens
    std::function<std::vector<sql::SystemSession>()> sessions;
    std::function<void()> close_connections;  // each as soon as it is in no transaction
    std::function<void(int32_t process, sql::BackendSignal signal)> signal;
    std::function<bool()> has_listeners;  // whether `tell` may reach anybody; takes no lock
  };
  virtual void Attach(Offers /*offers*/) {}
  virtual void Detach() {}
};

}  // namespace varve
