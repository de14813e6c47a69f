// A program with its own flags, log and gRPC server, which embeds two apps. It runs until its standard input ends.
#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>

#include <iostream>
#include <limits>
#include <memory>
#include <string>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "daybook/app/embedded.h"
#include "daybook/app/json_calls.h"
#include "daybook/erasure/sweep.h"
#include "daybook/subscriptions/serve.h"
#include "embedding/orders.h"
#include "google/rpc/error_details.pb.h"
#include "payee/service.h"
#include "shop/v1/front.grpc.pb.h"

ABSL_FLAG(std::string, data_dir, "shop-data", "where the shop keeps its files");
ABSL_FLAG(int, log_level, 1, "0 = warnings and errors, 1 = also information");
ABSL_FLAG(std::string, bank, "", "the bank's URL; required");

namespace shop {
namespace {

class Front final : public v1::Front::Service {
  grpc::Status Greet(grpc::ServerContext*, const google::protobuf::Empty*, google::rpc::Status* response) override {
    google::rpc::LocalizedMessage greeting;
    greeting.set_message("Welcome");
    response->add_details()->PackFrom(greeting);
    return grpc::Status::OK;
  }
};

void WriteLog(const daybook::LogRecord& record) {
  if (absl::GetFlag(FLAGS_log_level) == 0 && record.level < daybook::LogLevel::kWarning) return;
  std::clog << "[daybook] " << record.json << std::endl;
}

daybook::App MakeOrders() {
  daybook::App app({.name = "orders", .about = "Orders.", .version = "0.1.0"});
  app.Add<Order>().Project<OrderBook, Order>();
  app.Command<Order, v1::Place>(daybook::http::Method::kPut, "/orders/{id}");
  app.View<OrderBook, v1::OrderState>("/orders/{id}");
  app.Process<daybook::process::Saga<Payment>, daybook::process::From::kBeginning, Order>();
  // [extensions]
  const auto bank = [] { return daybook::app::Partner{.name = "bank", .url = absl::GetFlag(FLAGS_bank)}; };
  app.With(daybook::app::JsonCalls<v1::OrderId, google::protobuf::Empty>("charge", bank, "/charges"));
  app.With(daybook::erasure::Sweep({.interval = absl::Hours(24)}));
  app.With(daybook::subscriptions::Serve());
  // [extensions]
  return app;
}

absl::Status OrderTea(const daybook::EmbeddedApp& orders) {
  // [calls]
  v1::Place place;
  place.set_item("tea");
  DAYBOOK_ASSIGN_OR_RETURN(const auto written, orders.Execute<Order>("7", place, {.idempotency_key = "first"}));
  if (written.outcome.rejection) return absl::FailedPreconditionError(written.outcome.rejection->reason);

  const auto row = orders.Get<OrderBook, v1::OrderState>({"7"}, {.token = written.token});
  if (row.ok()) std::cout << "order 7 is " << row->value.status() << std::endl;
  // [calls]
  return row.status();
}

absl::Status Run() {
  // [embed]
  const std::string dir = absl::GetFlag(FLAGS_data_dir);
  DAYBOOK_ASSIGN_OR_RETURN(auto orders, MakeOrders().Embed({.data_dir = dir + "/orders", .log = WriteLog}));
  DAYBOOK_ASSIGN_OR_RETURN(auto payees, payee::MakeService().Embed({.data_dir = dir + "/payees", .log = WriteLog}));
  // [embed]
  DAYBOOK_RETURN_IF_ERROR(OrderTea(*orders));

  Front front;
  int port = 0;
  // [server]
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  builder.RegisterService(&front);
  DAYBOOK_RETURN_IF_ERROR(orders->AddServicesTo(builder));
  DAYBOOK_RETURN_IF_ERROR(payees->AddServicesTo(builder, "payees"));
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  // [server]
  if (server == nullptr) return absl::UnavailableError("the gRPC server did not start");
  std::cout << "listening on 127.0.0.1:" << port << std::endl;

  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  server->Shutdown(gpr_time_from_seconds(2, GPR_TIMESPAN));
  return absl::OkStatus();
}

}  // namespace
}  // namespace shop

int main(int argc, char** argv) {
  absl::ParseCommandLine(argc, argv);
  const absl::Status status = shop::Run();
  if (!status.ok()) std::cerr << status << '\n';
  return status.ok() ? 0 : 1;
}
