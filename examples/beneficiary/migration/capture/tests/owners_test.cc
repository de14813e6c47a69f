#include "beneficiary/migration/capture/owners.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>

#include "daybook/http/server.h"
#include "daybook/testing/eventually.h"

namespace beneficiary {
namespace {

namespace http = daybook::http;

std::unique_ptr<http::Server> Serve(http::Router router) {
  http::ServerOptions options;
  options.address = "127.0.0.1:0";
  auto server = http::Server::Start(std::move(router), options);
  EXPECT_TRUE(server.ok()) << server.status();
  return server.ok() ? *std::move(server) : nullptr;
}

TEST(OwnersTest, ItFollowsTheSwitchAndKeepsWhatItSaidLast) {
  std::atomic<bool> moved = false;
  std::atomic<bool> fails = false;
  std::atomic<int> unchanged = 0;
  std::atomic<int> failed = 0;
  http::Router router;
  router.Add(http::Method::kGet, "/api/writes", http::Answering([&](const http::Request& request) {
               if (fails) {
                 ++failed;
                 return http::Response(http::StatusCode::kServiceUnavailable);
               }
               const std::string tag = moved ? "\"2\"" : "\"1\"";
               if (request.Header("If-None-Match") == tag) {
                 ++unchanged;
                 return http::Response(http::StatusCode::kNotModified);
               }
               http::Response answer(http::StatusCode::kOk, http::kJson,
                                     moved ? R"({"for_all":"daybook","clients":{}})"
                                           : R"({"for_all":"bos","clients":{"EBPCLI000042":"daybook"}})");
               answer.AddHeader("ETag", tag);
               return answer;
             }));
  const auto server = Serve(std::move(router));
  ASSERT_NE(server, nullptr);
  const auto owners = Owners::Start(server->address(), absl::Seconds(30));
  ASSERT_TRUE(owners.ok()) << owners.status();
  EXPECT_EQ((*owners)->Of("EBPCLI000042"), "daybook");
  EXPECT_EQ((*owners)->Of("EBPCLI000043"), "bos");
  EXPECT_TRUE(daybook::testing::Eventually([&] { return unchanged > 0; }, absl::Seconds(30)));
  EXPECT_EQ((*owners)->Of("EBPCLI000042"), "daybook");
  moved = true;
  EXPECT_TRUE(
      daybook::testing::Eventually([&] { return (*owners)->Of("EBPCLI000043") == "daybook"; }, absl::Seconds(30)));
  fails = true;
  EXPECT_TRUE(daybook::testing::Eventually([&] { return failed > 1; }, absl::Seconds(30)));
  EXPECT_EQ((*owners)->Of("EBPCLI000043"), "daybook");
}

TEST(OwnersTest, NobodyOwnsAnythingWhileTheSwitchHasNeverAnswered) {
  const auto server = Serve(http::Router());  // 404
  ASSERT_NE(server, nullptr);
  const auto owners = Owners::Start(server->address(), absl::Seconds(30));
  ASSERT_TRUE(owners.ok()) << owners.status();
  EXPECT_EQ((*owners)->Of("EBPCLI000042"), "");
  EXPECT_FALSE(Owners::Start("nowhere").ok());  // no port
}

}  // namespace
}  // namespace beneficiary
