#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/host.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_topics.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"

namespace daybook::app {
namespace {

namespace json = boost::json;
using ::daybook::testing::Eventually;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kRow[] =
    R"({"op":"c","source":{"table":"payee","lsn":4711},"after":{"name":"Anna","age":7,"is_active":true,"note":null}})";

// A process that has set one record aside.
class DeadLetterPagesTest : public ::testing::Test {
 protected:
  static constexpr absl::Duration kLimit = absl::Seconds(60);

  void SetUp() override {
    for (const std::string topic : {"rows", "rows.dlq"}) {
      ASSERT_EQ(bus_->admin().CreateTopic({.topic = topic}, kLimit), absl::OkStatus());
    }
    auto producer = *bus_->NewProducer({.name = "test"});
    bus::Record record;
    record.topic = "rows";
    record.key = R"({"id":12})";
    record.value = kRow;
    ASSERT_TRUE(producer->Send({.topic = "rows", .key = record.key, .value = record.value}, [](const auto&) {}).ok());
    bus::HeaderList headers;
    const absl::Status why = absl::InvalidArgumentError("age is no text");
    ASSERT_TRUE(producer
                    ->Send(bus::MakeDeadLetter(record, {"test", "VALUE_CONVERTER", why}, "rows.dlq", headers),
                           [](const auto&) {})
                    .ok());
    ASSERT_TRUE(producer->Flush(kLimit).ok());
    auto letters = bus::DeadLetterTopics::Start({.name = "test", .topics = {"rows"}}, *bus_);
    ASSERT_TRUE(letters.ok()) << letters.status();
    bus::DeadLetterBox& box = host_.Keep(*std::move(letters));
    host_.AddDeadLetters(box);
    ASSERT_TRUE(Eventually([&] { return box.List().ok() && box.List()->size() == 1; }));
    ASSERT_EQ(host_.ServeAdmin("127.0.0.1:0"), absl::OkStatus());
    id_ = box.List()->front().id;
  }
  void TearDown() override { host_.Stop(); }

  http::testing::Reply Send(const std::string& method, const std::string& target,
                            const http::testing::Headers& headers = {}) {
    http::testing::Client client(host_.admin_port());
    auto reply = client.Send(method, target, headers);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return *std::move(reply);
  }
  json::value Get(const std::string& target) {
    const http::testing::Reply reply = Send("GET", target);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return json::parse(reply.body);
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  Host host_{{"tester", "1.2", ""}};
  std::string id_;
};

TEST_F(DeadLetterPagesTest, AListHasNoContent) {
  const json::value list = Get("/dead-letters");
  ASSERT_EQ(list.at("letters").as_array().size(), 1u);
  const json::value& letter = list.at("letters").at(0);
  EXPECT_EQ(letter.at("record"), "rows/0@0");
  EXPECT_EQ(letter.at("error"), "INVALID_ARGUMENT");
  EXPECT_EQ(letter.at("message"), "age is no text");
  EXPECT_EQ(list.at("waiting").at("rows.dlq"), 1);
  EXPECT_TRUE(list.at("next").is_null());
  EXPECT_THAT(json::serialize(list), Not(HasSubstr("Anna")));
}

TEST_F(DeadLetterPagesTest, ContentIsMaskedUnlessAProgramOnThisMachineAsksForIt) {
  const json::value masked = Get("/dead-letters/" + id_);
  EXPECT_EQ(masked.at("value"), json::parse(R"({"op":"c","source":{"table":"payee","lsn":4711},)"
                                            R"("after":{"name":"Xxxx","age":"9","is_active":true,"note":null}})"));
  EXPECT_EQ(masked.at("key").at("id"), "99");
  const std::string plain = absl::StrCat("/dead-letters/", id_, "/plain");
  EXPECT_EQ(Get(plain).at("value"), json::parse(kRow));
  EXPECT_EQ(Send("GET", plain, {{"Origin", "http://evil.example"}}).status, 403);
  EXPECT_EQ(Send("GET", "/dead-letters/000000000000").status, 404);
}

TEST_F(DeadLetterPagesTest, OneThatWasSentBackIsNotSentAgain) {
  EXPECT_THAT(Send("GET", "/metrics").body, HasSubstr("dead_letters{kept_in=\"rows.dlq\"} 1"));
  EXPECT_EQ(Send("POST", absl::StrCat("/dead-letters/", id_, ":resend")).status, 200);
  EXPECT_EQ(Send("POST", absl::StrCat("/dead-letters/", id_, ":resend")).status, 409);
  EXPECT_EQ(Send("POST", absl::StrCat("/dead-letters/", id_, ":discard")).status, 409);
  EXPECT_THAT(Send("GET", "/metrics").body, HasSubstr("dead_letters{kept_in=\"rows.dlq\"} 0"));
  EXPECT_EQ(bus::ReadTail(*bus_, {"rows", bus::BusPartition(0)}, 10, kLimit)->size(), 2u);
}

TEST_F(DeadLetterPagesTest, SeveralAreDecidedAboutAtOnce) {
  const auto post = [&](const std::string& target, const json::value& body) {
    http::testing::Client client(host_.admin_port());
    return *client.Send("POST", target, {{"Content-Type", "application/json"}}, json::serialize(body));
  };
  const http::testing::Reply reply = post("/dead-letters:discard", {{"letters", {id_, "000000000000"}}});
  ASSERT_EQ(reply.status, 200) << reply.body;
  const json::value answer = json::parse(reply.body);
  EXPECT_EQ(answer.at("done"), (json::array{json::string(id_)}));
  ASSERT_EQ(answer.at("left").as_array().size(), 1u);
  EXPECT_EQ(answer.at("left").at(0).at("id"), "000000000000");
  EXPECT_EQ(post("/dead-letters:resend", {{"letters", {id_, id_}}}).status, 400);
  EXPECT_EQ(post("/dead-letters:resend", json::array{id_}).status, 400);
  EXPECT_TRUE(Get("/dead-letters").at("letters").as_array().empty());
}

TEST_F(DeadLetterPagesTest, TheVersionTellsThisBuildFromOthers) {
  EXPECT_GE(Get("/version").at("revision").as_string().size(), 16u);
}

}  // namespace
}  // namespace daybook::app
