#define MY_SERVICE_TEST
#include "../service.cc"  // NOLINT(bugprone-suspicious-include)

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/spec.h"
#include "daybook/testing/temporary_directory.h"

namespace my_service {
namespace {

using daybook::Code;
using daybook::http::testing::Client;
using daybook::testing::Eventually;
using ItemSpec = daybook::testing::Spec<Item>;

v1::CreateItem Create(const std::string& name) {
  v1::CreateItem command;
  command.set_name(name);
  return command;
}
v1::CloseItem Close(const std::string& reason) {
  v1::CloseItem command;
  command.set_reason(reason);
  return command;
}
v1::ItemCreated Created(const std::string& name) {
  v1::ItemCreated event;
  event.set_name(name);
  return event;
}
v1::ItemClosed Closed(const std::string& reason) {
  v1::ItemClosed event;
  event.set_reason(reason);
  return event;
}

TEST(ItemSpec, IsCreatedOnceWithAName) {
  ItemSpec().When(Create("Desk")).Then(Created("Desk")).ThenRetryIsUnchanged();
  ItemSpec().When(Create("")).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/name"});
  ItemSpec().Given(Created("Desk")).When(Create("Chair")).ThenRejected(Code::kAlreadyExists, "ITEM_EXISTS");
}

TEST(ItemSpec, IsClosedOnce) {
  ItemSpec().Given(Created("Desk")).When(Close("sold")).Then(Closed("sold")).ThenRetryIsUnchanged();
  ItemSpec().When(Close("sold")).ThenRejected(Code::kNotFound, "ITEM_NOT_FOUND");
}

// Starts the service on an empty directory and free ports.
class ItemServiceTest : public ::testing::Test {
 protected:
  void SetUp() override { Start(); }

  // Starts it, or starts it again with the same data.
  void Start() {
    running_.reset();
    auto started = MakeService().Start(daybook::app::Settings::ForTests(directory_.path()));
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }

  daybook::testing::TemporaryDirectory directory_;
  std::unique_ptr<daybook::RunningApp> running_;
};

TEST_F(ItemServiceTest, AnItemSurvivesARestart) {
  const std::string closed = R"({"id":"desk","name":"Desk","status":"STATUS_CLOSED","version":2})";
  {
    Client client(running_->http_port());
    auto created = client.Send("PUT", "/items/desk", {{"Prefer", "wait=5"}}, R"({"name":"Desk"})");
    ASSERT_TRUE(created.ok()) << created.status();
    EXPECT_EQ(created->status, 201) << created->body;
    auto answer = client.Post("/items/desk:close", R"({"reason":"sold"})",
                              {{"Idempotency-Key", "close-desk"}, {"Prefer", "wait=5"}});
    ASSERT_TRUE(answer.ok()) << answer.status();
    EXPECT_EQ(answer->body, closed);
  }
  Start();
  std::string shown;  // it answers 503 until the read model is complete again
  EXPECT_TRUE(Eventually([&] {
    const auto answer = Client(running_->http_port()).Get("/items/desk");
    if (answer.ok()) shown = answer->body;
    return shown == closed;
  })) << shown;
}

TEST_F(ItemServiceTest, ASubscriberGetsTheEvents) {
  Client client(running_->http_port());
  ASSERT_TRUE(client.Send("PUT", "/items/desk", {}, R"({"name":"Desk"})").ok());
  const auto page = client.Get("/events?subject=item/desk");
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_NE(page->body.find(R"("data":{"name":"Desk")"), std::string::npos) << page->body;
}

}  // namespace
}  // namespace my_service
