// The service behind the workloads command, token, batch and replay of ./dev bench counts. It has no read models.
#include <memory>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/auth/oidc.h"
#include "daybook/runtime/replay.h"
#include "scenarios/notes.h"

namespace daybook::bench {
namespace {

// POST /replay folds the whole log.
class ReplayRoute final : public app::Extension {
  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<rpc::ServiceEntry>& /*services*/) override {
    router.Add(http::Method::kPost, "/replay",
               [engine = context.engine](const http::Request&, http::Responder responder) {
                 const auto notes = runtime::Replay<Notes>(*engine->store().ReadAll(Position(1)));
                 if (!notes.ok()) return responder.Send(notes.status());
                 responder.Send(http::Response(http::StatusCode::kOk));
               });
    return absl::OkStatus();
  }
};

int Main(int argc, char** argv) {
  App app({.name = "notes", .about = "The service whose costs are counted.", .version = "1"});
  app.Add<Notes>({.snapshots = runtime::SnapshotPolicy::Recommended()});
  app.Command<Notes, daybook_bench::v1::AddNote>(http::Method::kPost, "/notes/{id}:add");
  return app.Authenticate(auth::Oidc()).With(std::make_unique<ReplayRoute>()).Main(argc, argv);
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) { return daybook::bench::Main(argc, argv); }
