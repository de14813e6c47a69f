// The service behind the workloads of ./dev bench counts that need no read models.
#include <google/protobuf/timestamp.pb.h>

#include <memory>
#include <string>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/app/message_json.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/internal/check.h"
#include "daybook/runtime/replay.h"
#include "scenarios/notes.h"

namespace daybook::bench {
namespace {

constexpr int kTimestampsPerRequest = 10'000;
constexpr char kTimestampJson[] = R"("2026-11-01T09:30:00.123456Z")";

google::protobuf::Timestamp ReadTimestamp() {
  google::protobuf::Timestamp time;
  std::vector<Violation> malformed;
  DAYBOOK_CHECK(app::ReadJson(kTimestampJson, time, malformed) && malformed.empty(), "the timestamp is valid");
  return time;
}

void ReadTimestamps(const http::Request& /*request*/, http::Responder responder) {
  for (int i = 0; i < kTimestampsPerRequest; ++i) ReadTimestamp();
  responder.Send(http::Response(http::StatusCode::kOk));
}

void PrintTimestamps(const http::Request& /*request*/, http::Responder responder) {
  const google::protobuf::Timestamp time = ReadTimestamp();
  for (int i = 0; i < kTimestampsPerRequest; ++i) {
    std::string text;
    app::AppendJson(time, text);
    DAYBOOK_CHECK(text == kTimestampJson, "the timestamp is printed as it was read");
  }
  responder.Send(http::Response(http::StatusCode::kOk));
}

// Each route repeats work that is too small for a request of its own. POST /replay folds the whole log.
class LoopRoutes final : public app::Extension {
  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<rpc::ServiceEntry>& /*services*/) override {
    router.Add(http::Method::kPost, "/replay",
               [engine = context.engine](const http::Request&, http::Responder responder) {
                 const auto notes = runtime::Replay<Notes>(*engine->store().ReadAll(Position(1)));
                 if (!notes.ok()) return responder.Send(notes.status());
                 responder.Send(http::Response(http::StatusCode::kOk));
               });
    router.Add(http::Method::kPost, "/timestamps/read", ReadTimestamps);
    router.Add(http::Method::kPost, "/timestamps/print", PrintTimestamps);
    return absl::OkStatus();
  }
};

int Main(int argc, char** argv) {
  App app({.name = "notes", .about = "The service whose costs are counted.", .version = "1"});
  app.Add<Notes>({.snapshots = runtime::SnapshotPolicy::Recommended()});
  app.Command<Notes, daybook_bench::v1::AddNote>(http::Method::kPost, "/notes/{id}:add");
  return app.Authenticate(auth::Oidc()).With(std::make_unique<LoopRoutes>()).Main(argc, argv);
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) { return daybook::bench::Main(argc, argv); }
