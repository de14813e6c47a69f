#include "daybook/admin/internal/state_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/app/tests/parcel.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using ::testing::HasSubstr;

TEST(StatePageTest, ShowsAnAggregateAsItWas) {
  const testing::TemporaryDirectory directory;
  const auto running = MakeParcelApp().Start(Settings::ForTests(directory.path()));
  ASSERT_TRUE(running.ok()) << running.status();
  http::testing::Client callers((*running)->http_port());
  const std::vector<std::pair<std::string, std::string>> key = {{"Idempotency-Key", "k"}};
  const auto sent = callers.Send("POST", "/clients/ACME/parcels", key, R"({"to":"Riga"})");
  ASSERT_TRUE(sent.ok()) << sent.status();
  const std::string path(boost::json::parse(sent->body).at("resource").as_string());
  ASSERT_EQ(callers.Send("DELETE", path, key, "")->status, 202);

  http::testing::Client operators((*running)->admin_port());
  const std::string page = "/state?stream=parcel/" + path.substr(path.rfind('/') + 1);
  const std::string now = operators.Get(page)->body;
  EXPECT_THAT(now, HasSubstr(R"("revision":2,"position":2,"recorded_at":"2)"));
  EXPECT_THAT(now, HasSubstr(R"("state":{"client_id":"ACME","is_there":false)"));
  const auto first = boost::json::parse(operators.Get(page + "&at=1")->body);
  EXPECT_EQ(first.at("state").at("is_there"), true);
  const std::string at(first.at("recorded_at").as_string());
  EXPECT_THAT(operators.Get(page + "&at=" + at)->body, HasSubstr(R"("is_there":)"));
  EXPECT_THAT(operators.Get(page + "&at=2000-01-01T00:00:00Z")->body, HasSubstr("has 0 events at that time"));
  EXPECT_EQ(operators.Get(page + "&at=3")->status, 404);
  EXPECT_EQ(operators.Get(page + "&at=yesterday")->status, 400);
  EXPECT_EQ(operators.Get("/state?stream=letter/7")->status, 404);
  EXPECT_EQ(operators.Get("/state")->status, 400);
}

}  // namespace
}  // namespace daybook::app
