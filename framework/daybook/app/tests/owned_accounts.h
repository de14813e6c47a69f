#ifndef DAYBOOK_APP_TESTS_OWNED_ACCOUNTS_H_
#define DAYBOOK_APP_TESTS_OWNED_ACCOUNTS_H_

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "access_test/v1/accounts.pb.h"
#include "daybook/app/app.h"
#include "daybook/app/tests/other_methods.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/http/testing/client.h"
#include "daybook/projection/folding.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

// A service with an owner and roles, and a fixture that calls it.
namespace daybook::app::owned {

namespace v1 = ::access_test::v1;
using http::Method;
using http::testing::Headers;
using http::testing::Reply;

template <class EnabledEvent>
struct AccountWith {
  static constexpr std::string_view kCategory = "account";
  using State = v1::AccountState;
  using Command = std::variant<v1::Open, v1::Enable, v1::Close>;
  using Event = std::variant<v1::Opened, EnabledEvent, v1::Closed>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& /*state*/, const v1::Open& command, const Context& /*context*/) {
    v1::Opened opened;
    opened.set_tenant(command.tenant());
    opened.set_name(command.name());
    return Emit(opened);
  }
  static Decision Decide(const State& /*state*/, const v1::Enable& /*command*/, const Context& /*context*/) {
    return Emit(EnabledEvent());
  }
  static Decision Decide(const State& /*state*/, const v1::Close& /*command*/, const Context& /*context*/) {
    return Emit(v1::Closed());
  }
  static void Evolve(State& state, const v1::Opened& event) {
    state.set_tenant(event.tenant());
    state.set_name(event.name());
  }
  static void Evolve(State& state, const EnabledEvent& /*event*/) { state.set_status(v1::STATUS_ENABLED); }
  static void Evolve(State& state, const v1::Closed& /*event*/) { state.set_status(v1::STATUS_CLOSED); }
};
using Account = AccountWith<v1::Enabled>;

// A closed account has no row, and the row of an account named "damaged" is not a message.
struct Accounts {
  static constexpr std::string_view kName = "accounts.v1";
  using RowMessage = v1::AccountState;

  static void On(const projection::Folded<v1::AccountState>& account, ViewWriter& out) {
    v1::AccountState row = account.state;
    row.set_id(std::string(account.stream.key()));
    if (row.status() == v1::STATUS_CLOSED) return out.Delete(row.id());
    out.Put(row.id(), row.name() == "damaged" ? "\xff" : row.SerializeAsString());
  }
};

inline App NewApp() {
  App app({.name = "accounts", .about = "Accounts.", .version = "0.1.0"});
  app.With(OtherMethodsOf({"access_test.v1.Accounts", "access_test.v1.Courses", "access_test.v1.WalletService"}));
  return app;
}

// Declares no access rule, list or history.
inline App BasicApp() {
  App app = NewApp();
  app.Add<Account>().Project<Accounts, Account>();
  app.Command<Account, v1::Open>(Method::kPut, "/accounts/{id}");
  app.Command<Account, v1::Close>(Method::kDelete, "/accounts/{id}");
  app.Command<Account, v1::Enable>(Method::kPut, "/accounts/{id}/enabled");
  return app;
}

inline Headers As(const std::string& tenants, const std::string& roles = "", Headers more = {}) {
  more.insert(more.end(), {{"x-caller-identity", "ann"}, {"x-read", tenants}, {"x-write", tenants}});
  if (!roles.empty()) more.emplace_back("x-roles", roles);
  return more;
}

inline std::vector<std::string> FieldOfItems(const Reply& page, const char* field) {
  std::vector<std::string> values;
  const boost::json::value body = boost::json::parse(page.body);
  for (const boost::json::value& item : body.at("items").as_array()) {
    const boost::json::value& value = item.at(field);
    values.push_back(value.is_string() ? std::string(value.as_string()) : boost::json::serialize(value));
  }
  return values;
}

// Returns "" on the last page.
inline std::string CursorOf(const Reply& page) {
  const boost::json::value cursor = boost::json::parse(page.body).at("next_cursor");
  return cursor.is_null() ? "" : std::string(cursor.as_string());
}

class OwnedTest : public ::testing::Test {
 protected:
  OwnedTest() {
    settings_.edges.admission.read_clients_header = "x-read";
    settings_.edges.admission.write_clients_header = "x-write";
    settings_.edges.admission.roles_header = "x-roles";
  }

  void Start(const App& app) {
    running_.reset();
    running_ = app.Start(settings_).value();
    EXPECT_TRUE(testing::Eventually(
        [&] { return http::testing::Client(running_->admin_port()).Get("/readyz").value_or(Reply()).status == 200; }));
  }
  std::string Refusal(const App& app) {
    running_.reset();
    return app.Start(settings_).status().ToString();
  }

  Reply Send(const std::string& method, const std::string& path, const Headers& headers, const std::string& body = "") {
    return http::testing::Client(running_->http_port(), absl::Minutes(2)).Send(method, path, headers, body).value();
  }
  Reply Get(const std::string& path, const Headers& headers = As("*", "*")) { return Send("GET", path, headers); }
  // Writes with every right, and waits for the read models.
  Reply Write(const std::string& method, const std::string& path, const std::string& body = "") {
    Reply reply = Send(method, path, As("*", "*", {{"prefer", "wait=60"}}), body);
    EXPECT_LT(reply.status, 300) << reply.body;
    return reply;
  }
  Reply Open(const std::string& id, const std::string& tenant, const std::string& name = "") {
    return Write("PUT", "/accounts/" + id, absl::StrCat(R"({"tenant":")", tenant, R"(","name":")", name, "\"}"));
  }
  void Enable(const std::string& id) { Write("PUT", "/accounts/" + id + "/enabled"); }

  template <class Request, class Response>
  absl::Status Call(const std::string& path, const Request& request, Response& response, const Headers& headers) {
    const auto channel =
        ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", running_->grpc_port()), ::grpc::InsecureChannelCredentials());
    ::grpc::ClientContext context;
    for (const auto& [name, value] : headers) context.AddMetadata(name, value);
    const ::grpc::internal::RpcMethod method(path.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC);
    return rpc::FromGrpc(::grpc::internal::BlockingUnaryCall(channel.get(), method, &context, request, &response));
  }

  testing::TemporaryDirectory directory_;
  Settings settings_ = Settings::ForTests(directory_.path());
  std::unique_ptr<RunningApp> running_;
};

}  // namespace daybook::app::owned

#endif  // DAYBOOK_APP_TESTS_OWNED_ACCOUNTS_H_
