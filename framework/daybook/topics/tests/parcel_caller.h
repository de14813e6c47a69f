#ifndef DAYBOOK_TOPICS_TESTS_PARCEL_CALLER_H_
#define DAYBOOK_TOPICS_TESTS_PARCEL_CALLER_H_

#include <gmock/gmock.h>
#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/v1/operations.pb.h"

namespace daybook::topics {

namespace pb = daybook_test::v1;
using http::testing::Client;
using http::testing::Headers;
using http::testing::Reply;
using ::testing::HasSubstr;

inline constexpr char kRiga[] = R"({"to":"Riga"})";
inline constexpr char kParcels[] = "/daybook_test.v1.Parcels/";
inline constexpr char kUnknownOperation[] = "/operations/0-157402e8-078d-5764-bea8-198235e56fd6";

inline Headers As(const std::string& client, Headers more = {}) {
  more.insert(more.end(), {{"x-caller-identity", "c"}, {"x-read", client}, {"x-write", client}});
  return more;
}

// The headers of a write that waits for the read models.
inline Headers Writing(const std::string& client, const std::string& key, Headers more = {}) {
  more.insert(more.end(), {{"idempotency-key", key}, {"prefer", "wait=60"}});
  return As(client, std::move(more));
}

inline pb::Send SendOf(const std::string& client) {
  pb::Send send;
  send.set_client_id(client);
  send.set_to("Riga");
  return send;
}

inline std::string StringIn(const Reply& reply, const char* field) {
  return std::string(boost::json::parse(reply.body).at(field).as_string());
}

// A client of one service.
struct Caller {
  Reply Send(const std::string& method, const std::string& path, const Headers& headers,
             const std::string& body = "") const {
    auto reply = Client(http_port, absl::Seconds(120)).Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.value_or(Reply());
  }
  Reply Get(const std::string& path, const std::string& client = "*") const { return Send("GET", path, As(client)); }
  Reply Admin(const std::string& path) const { return Client(admin_port).Get(path).value_or(Reply()); }
  bool BecomesReady() const {
    return testing::Eventually([&] { return Admin("/readyz").status == 200; });
  }

  template <class Request, class Response>
  absl::Status Call(const std::string& path, const Request& request, Response& response, const Headers& headers) const {
    const auto channel =
        ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", grpc_port), ::grpc::InsecureChannelCredentials());
    ::grpc::ClientContext context;
    for (const auto& [name, value] : headers) context.AddMetadata(name, value);
    const ::grpc::internal::RpcMethod method(path.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC);
    return rpc::FromGrpc(::grpc::internal::BlockingUnaryCall(channel.get(), method, &context, request, &response));
  }
  absl::Status CallSendParcel(const Headers& headers) const {
    pb::Parcel parcel;
    return Call(absl::StrCat(kParcels, "SendParcel"), SendOf("ACME"), parcel, headers);
  }

  std::uint16_t http_port = 0;
  std::uint16_t grpc_port = 0;
  std::uint16_t admin_port = 0;
};

// Each log has its own random identity.
inline std::string WithoutLogIdentities(std::string text) {
  for (const std::string label : {"Consistency-Token: ", R"(Token":")", R"(_token":")", R"(_token: ")"}) {
    for (std::size_t at = 0; (at = text.find(label, at)) != std::string::npos;) {
      at += label.size();
      const std::size_t size = text.find_first_of("\"\n", at) - at;
      std::optional<app::ConsistencyToken> token = app::ConsistencyToken::Parse(text.substr(at, size));
      if (!token) continue;
      token->log = 0;
      text.replace(at, size, token->Encode());
    }
  }
  return text;
}

// Sends requests, checks their status codes, and records their whole responses.
class Transcript {
 public:
  explicit Transcript(const Caller& caller) : caller_(caller) {}

  Reply Rest(int status, const std::string& method, const std::string& path, const Headers& headers,
             const std::string& body = "") {
    const Reply reply = caller_.Send(method, path, headers, body);
    std::string text = absl::StrCat(method, " ", path, ": ", reply.status, "\n");
    for (const auto& [name, value] : reply.headers) {
      if (name != "Date" && name != "Content-Length") absl::StrAppend(&text, name, ": ", value, "\n");
    }
    entries_.push_back(WithoutLogIdentities(text + reply.body));
    EXPECT_EQ(reply.status, status) << entries_.back();
    return reply;
  }

  template <class Response, class Request>
  Response Grpc(absl::StatusCode code, const std::string& path, const Request& request, const Headers& headers) {
    Response response;
    const absl::Status status = caller_.Call(path, request, response, headers);
    entries_.push_back(WithoutLogIdentities(absl::StrCat(path, ": ", status.ToString(), "\n", response.DebugString())));
    EXPECT_EQ(status.code(), code) << entries_.back();
    return response;
  }

  const std::vector<std::string>& entries() const { return entries_; }

 private:
  const Caller caller_;
  std::vector<std::string> entries_;
};

inline void PlayRest(Transcript& t) {
  const std::string list = "/clients/ACME/parcels";
  t.Rest(200, "GET", "/openapi.json", As("*"));
  t.Rest(401, "GET", list, {});
  t.Rest(404, "GET", "/parcels/none", As("*"));
  t.Rest(400, "POST", list, As("*"), kRiga);
  t.Rest(422, "POST", list, Writing("*", "rejected"), "{}");
  const Reply created = t.Rest(201, "POST", list, Writing("ACME", "a"), kRiga);
  const std::string path(created.Header("Location"));
  t.Rest(201, "POST", list, Writing("ACME", "a"), kRiga);
  t.Rest(422, "POST", list, Writing("ACME", "a"), R"({"to":"Oslo"})");
  t.Rest(304, "GET", path, As("ACME", {{"If-None-Match", std::string(created.Header("ETag"))}}));
  t.Rest(428, "PATCH", path, Writing("*", "b"), R"({"grams":5})");
  t.Rest(412, "PATCH", path, Writing("*", "c", {{"If-Match", "\"9\""}}), R"({"grams":5})");
  t.Rest(404, "PATCH", "/parcels/none", Writing("*", "d", {{"If-Match", "\"1\""}}), R"({"grams":5})");
  const Reply weighed = t.Rest(200, "PATCH", path, Writing("ACME", "e", {{"If-Match", "\"1\""}}), R"({"grams":5})");
  t.Rest(200, "GET", path, As("ACME", {{"Consistency-Token", std::string(weighed.Header("Consistency-Token"))}}));
  t.Rest(400, "GET", path, As("*", {{"Consistency-Token", "nonsense"}}));

  t.Rest(403, "GET", path, As("OTHER"));
  t.Rest(403, "GET", "/parcels/none", As("OTHER"));
  t.Rest(403, "DELETE", path, Writing("OTHER", "f"));
  t.Rest(403, "POST", list, Writing("OTHER", "g"), kRiga);
  t.Rest(200, "GET", list, As("OTHER"));
  const Headers write_only = {
      {"x-caller-identity", "c"}, {"x-write", "ACME"}, {"idempotency-key", "h"}, {"prefer", "wait=60"}};
  const std::string operation(t.Rest(202, "POST", list, write_only, kRiga).Header("Operation-Location"));
  t.Rest(200, "GET", operation, As("ACME"));
  t.Rest(403, "GET", operation, {{"x-caller-identity", "other"}, {"x-read", "OTHER"}, {"x-write", "OTHER"}});
  t.Rest(404, "GET", kUnknownOperation, As("*"));

  const auto post = [](const std::string& client) {
    return absl::StrCat(R"({"method":"POST","path":"/clients/)", client,
                        R"(/parcels","headers":{"Idempotency-Key":"i"},"body":{"to":"Bern"}})");
  };
  const Reply batch = t.Rest(200, "POST", "/operations:batch", As("ACME", {{"prefer", "wait=60"}}),
                             absl::StrCat(R"({"requests":[)", post("ACME"), ",", post("OTHER"), "]}"));
  EXPECT_THAT(batch.body, ::testing::AllOf(HasSubstr(R"("status":201)"), HasSubstr(R"("status":403)")));
  const Reply page = t.Rest(200, "GET", list + "?limit=2", As("ACME"));
  t.Rest(200, "GET", list + "?cursor=" + StringIn(page, "next_cursor"), As("ACME"));
  t.Rest(204, "DELETE", path, Writing("ACME", "j"));
  t.Rest(404, "GET", path, As("*"));
}

inline void PlayGrpc(Transcript& t) {
  using Code = absl::StatusCode;
  const std::string parcels = kParcels;
  const auto sent = t.Grpc<pb::Parcel>(Code::kOk, parcels + "SendParcel", SendOf("ACME"), Writing("ACME", "k"));
  t.Grpc<pb::Parcel>(Code::kPermissionDenied, parcels + "SendParcel", SendOf("ACME"), Writing("OTHER", "l"));
  pb::Weigh weigh;
  weigh.set_id(sent.id());
  weigh.set_grams(250);
  t.Grpc<google::protobuf::Empty>(Code::kAborted, parcels + "WeighParcel", weigh,
                                  Writing("*", "m", {{"if-match", "\"9\""}}));
  v1::BatchRequest batch;
  v1::BatchCommand& command = *batch.add_requests();
  command.mutable_command()->PackFrom(weigh);
  command.set_if_match("\"1\"");
  t.Grpc<v1::BatchResponse>(Code::kOk, "/daybook.v1.Operations/Batch", batch, As("ACME", {{"prefer", "wait=60"}}));
  pb::GetParcelRequest get;
  get.set_id(sent.id());
  EXPECT_EQ(t.Grpc<pb::Parcel>(Code::kOk, parcels + "GetParcel", get, As("ACME")).grams(), 250);
  t.Grpc<pb::Parcel>(Code::kPermissionDenied, parcels + "GetParcel", get, As("OTHER"));
  pb::ListParcelsRequest list;
  list.set_client_id("ACME");
  EXPECT_EQ(t.Grpc<pb::ListParcelsResponse>(Code::kOk, parcels + "ListParcels", list, As("ACME")).items_size(), 3);
}

inline std::vector<std::string> PlayAll(const Caller& caller) {
  Transcript transcript(caller);
  PlayRest(transcript);
  PlayGrpc(transcript);
  return transcript.entries();
}

inline app::Settings RestrictingSettings(const std::string& data_dir) {
  app::Settings settings = app::Settings::ForTests(data_dir);
  settings.edges.admission.read_clients_header = "x-read";
  settings.edges.admission.write_clients_header = "x-write";
  return settings;
}

// Records how a query service calls an extension.
struct Probe final : app::Extension {
  absl::Status Start(app::Engine& /*engine*/, app::Host& /*host*/) override {
    was_started = true;
    return absl::OkStatus();
  }
  absl::Status Serve(const app::ApiContext& context, http::Router& /*router*/,
                     std::vector<rpc::ServiceEntry>& /*services*/) override {
    engine = context.engine;
    return absl::OkStatus();
  }

  bool was_started = false;
  std::optional<app::Engine*> engine;
};

// A running service.
struct Node : Caller {
  Node(App declared, const std::string& data_dir) {
    auto extension = std::make_unique<Probe>();
    probe = extension.get();
    declared.With(std::move(extension));
    running = declared.Start(RestrictingSettings(data_dir)).value();
    http_port = running->http_port();
    grpc_port = running->grpc_port();
    admin_port = running->admin_port();
  }

  app::Engine& engine() const { return *probe->engine.value_or(nullptr); }
  ::testing::AssertionResult Reports(const std::string& text) const {
    std::string body;
    const bool found =
        testing::Eventually([&] { return (body = Admin("/readyz?verbose").body).find(text) != std::string::npos; });
    return ::testing::AssertionResult(found) << body;
  }

  Probe* probe = nullptr;
  std::unique_ptr<RunningApp> running;
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_PARCEL_CALLER_H_
