#include "daybook/admin/internal/model_pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>

#include "daybook/app/tests/parcel.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Headers = std::vector<std::pair<std::string, std::string>>;

class ModelPagesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    fails_at_13 = true;
    auto started = MakeParcelApp().Start(Settings::ForTests(directory_.path()));
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }
  void TearDown() override { fails_at_13 = false; }

  static auto Ask(std::uint16_t port, const std::string& method, const std::string& path, const std::string& body = "",
                  const Headers& headers = {}) {
    http::testing::Client client(port);
    auto reply = client.Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return *std::move(reply);
  }
  auto Send(const std::string& method, const std::string& path, const std::string& body = "",
            const Headers& headers = {}) {
    return Ask(running_->http_port(), method, path, body, headers);
  }
  auto Operate(const std::string& method, const std::string& path) { return Ask(running_->admin_port(), method, path); }

  std::string SendParcel(const std::string& key) {
    const auto sent =
        Send("POST", "/clients/ACME/parcels", R"({"to":"Riga"})", {{"Idempotency-Key", key}, {"Prefer", "wait=20"}});
    EXPECT_EQ(sent.status, 201) << sent.body;
    return std::string(sent.Header("Location"));
  }

  // Answered once parcels.v1 has met the event that it fails at.
  auto Weigh13(const std::string& path) {
    return Send("PATCH", path, R"({"grams":13})", {{"If-Match", "*"}, {"Prefer", "wait=20, models=\"parcels.v1\""}});
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<RunningApp> running_;
};

struct Parcels2 : Parcels<false> {
  static constexpr std::string_view kName = "parcels.v2";
};

TEST_F(ModelPagesTest, TheETagChangesWhenReadersAreSwitchedToAnotherVersion) {
  const std::string path = SendParcel("k");
  EXPECT_EQ(Send("GET", path, "", {{"If-None-Match", "\"1\""}}).status, 304);
  running_.reset();
  App app = MakeParcelApp();
  app.Project<Parcels2, ParcelAggregate>().Replaces<Parcels<false>>();
  running_ = *app.Start(Settings::ForTests(directory_.path()));
  EXPECT_TRUE(testing::Eventually([&] { return Operate("POST", "/models/parcels.v2:serve").status == 200; }));
  const auto shown = Send("GET", path, "", {{"If-None-Match", "\"1\""}});
  EXPECT_EQ(shown.status, 200);
  EXPECT_EQ(shown.Header("ETag"), "\"1.v2\"");
  EXPECT_EQ(Send("GET", path, "", {{"If-None-Match", "\"1.v2\""}}).status, 304);
  for (const char* const tag : {"\"1\"", "\"2.v2\""}) {  // writes compare the revision alone
    const auto weighed = Send("PATCH", path, R"({"grams":7})", {{"If-Match", tag}, {"Prefer", "wait=20"}});
    EXPECT_EQ(weighed.status, 200) << weighed.body;
  }
  EXPECT_EQ(Operate("POST", "/models/parcels.v1:serve").status, 200);
  EXPECT_EQ(Send("GET", path).Header("ETag"), "\"3\"");
}

TEST_F(ModelPagesTest, AParkedChangeIsNeverMissingWithoutAWord) {
  const std::string path = SendParcel("k");
  const std::string other = SendParcel("other");
  EXPECT_EQ(Send("GET", "/clients/ACME/parcels").Header("Missing-Changes"), "");
  const auto weighed = Weigh13(path);
  EXPECT_EQ(weighed.status, 202) << weighed.body;
  EXPECT_THAT(weighed.body, HasSubstr(R"("pending":["parcels.v1","parcels_by_client.v1"])"));

  EXPECT_EQ(Send("GET", path).status, 503);
  EXPECT_THAT(Send("GET", path).body, HasSubstr("changes-parked"));
  EXPECT_EQ(Send("GET", other).status, 200);
  const Headers token = {{"Consistency-Token", std::string(weighed.Header("Consistency-Token"))}};
  EXPECT_THAT(Send("GET", other, "", token).body, HasSubstr("changes-parked"));
  // The list has a read model of its own, which nobody has waited for.
  EXPECT_TRUE(testing::Eventually([&] { return Send("GET", "/clients/ACME/parcels").status == 503; }));
  const auto partial = Send("GET", "/clients/ACME/parcels", "", {{"Prefer", "wait=1, handling=lenient"}});
  EXPECT_EQ(partial.status, 200);
  EXPECT_EQ(partial.Header("Missing-Changes"), "1");
  EXPECT_EQ(Send("GET", "/clients/ACME/parcels", "", {{"Prefer", "handling=strict, handling=lenient"}}).status, 503);
}

TEST_F(ModelPagesTest, OperatorsSeeAndReleaseWhatIsParked) {
  const std::string path = SendParcel("k");
  ASSERT_EQ(Weigh13(path).status, 202);
  EXPECT_EQ(Operate("GET", "/readyz").status, 200);
  EXPECT_THAT(Operate("GET", "/readyz?verbose").body, HasSubstr("[!]read_models: parcels.v1 has parked 1 events"));
  EXPECT_THAT(Operate("GET", "/status").body, HasSubstr(R"("parked_events":1,"parked_keys":1,"oldest_parked_at":"2)"));
  EXPECT_THAT(Operate("GET", "/metrics").body,
              AllOf(HasSubstr("projection_parked_events{projection=\"parcels.v1\"} 1\n"),
                    HasSubstr("projection_oldest_parked_seconds{projection=\"parcels.v1\"} ")));
  const auto parked = boost::json::parse(Operate("GET", "/models/parcels.v1/parked").body);
  const auto& key = parked.at("keys").at(0);
  EXPECT_EQ(std::string(key.at("key").as_string()), "parcel/" + path.substr(path.rfind('/') + 1));
  EXPECT_THAT(std::string(key.at("error").as_string()), HasSubstr("13 grams"));

  const std::string retry = "/models/parcels.v1/parked:retry";
  EXPECT_EQ(Operate("POST", retry).status, 400);
  EXPECT_EQ(Operate("POST", retry + "?key=nobody").status, 404);
  EXPECT_THAT(Operate("POST", retry + "?all").body, HasSubstr(R"("applied":0,"dropped":0,"parked":1,"error":"par)"));
  fails_at_13 = false;
  EXPECT_THAT(Operate("POST", retry + "?all").body, HasSubstr(R"("applied":1,"dropped":0,"parked":0,"error":null)"));
  EXPECT_THAT(Send("GET", path).body, HasSubstr(R"("grams":13)"));
  EXPECT_EQ(Operate("GET", "/models/nobody.v1/parked").status, 404);
}

}  // namespace
}  // namespace daybook::app
