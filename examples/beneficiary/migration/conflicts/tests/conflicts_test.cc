// What was overwritten, as the API and the page for people show it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "beneficiary/api/tests/access_fixture.h"

namespace beneficiary {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kAll[] = "/v1/conflicts";

class ConflictsTest : public AccessFixture {
 protected:
  // Both sides change the name, and BOS's stays: it owns the client.
  void ChangeOnBothSides(const std::string& here, const std::string& at_bos) {
    commands::v1::AmendBeneficiary amended;
    amended.set_name(here);
    const auto outcome = engine_->executor<Beneficiary>().ExecuteAndWait(kId, amended, {});
    ASSERT_TRUE(outcome.ok() && !outcome->rejection) << outcome.status();
    commands::v1::SyncFromBos sync = SyncFor(kClientId);
    sync.mutable_image()->mutable_details()->set_name(at_bos);
    BosSays(sync);
  }
  Reply GetAs(const std::string& clients, const std::string& target) {
    return Get(target, {{"X-Caller-Identity", "ebo"}, {"X-Read-Clients", clients}});
  }
};

TEST_F(ConflictsTest, EachOverwrittenValueIsListedForWhoMayReadTheClient) {
  EXPECT_EQ(GetAs("*", kAll).body, R"({"items":[],"next_cursor":null})");
  ChangeOnBothSides("Acme Here", "Acme There");
  const std::string of_client = absl::StrCat(kAll, "?client_id=", kClientId);
  for (const std::string& target : {std::string(kAll), of_client}) {
    const Reply reply = GetAs(kClientId, target);
    EXPECT_EQ(At(reply.body, "/items/0/field"), "\"/name\"") << reply.body;
    EXPECT_EQ(At(reply.body, "/items/0/bos_value"), "\"Acme There\"");
    EXPECT_EQ(At(reply.body, "/items/0/daybook_value"), "\"Acme Here\"");
    EXPECT_EQ(At(reply.body, "/items/0/winner"), "\"bos\"");
    EXPECT_EQ(At(reply.body, "/items/0/rule"), "\"owner\"");
    EXPECT_EQ(At(reply.body, "/items/0/beneficiary_id"), absl::StrCat("\"", kId, "\""));
  }
  EXPECT_EQ(GetAs(kOtherClientId, kAll).body, R"({"items":[],"next_cursor":null})");
  EXPECT_EQ(GetAs(kOtherClientId, of_client).status, 403);
  EXPECT_EQ(GetAs("*", absl::StrCat(kAll, "?limit=201")).status, 400);
}

TEST_F(ConflictsTest, ABrowserGetsAPageWhereTextStaysText) {
  ChangeOnBothSides("Acme Here", "<script>alert('1')</script>&\"");
  const auto open_page = [&](const std::string& target) {
    return Get(target, {{"X-Caller-Identity", "ebo"}, {"X-Read-Clients", "*"}, {"Accept", "text/html,*/*;q=0.8"}});
  };
  Reply page = open_page(kAll);
  EXPECT_EQ(page.status, 200);
  EXPECT_EQ(page.Header("Content-Type"), "text/html; charset=utf-8");
  EXPECT_THAT(page.body, HasSubstr("&lt;script&gt;alert(&#39;1&#39;)&lt;/script&gt;&amp;&quot;"));
  EXPECT_THAT(page.body, HasSubstr("Acme Here"));
  EXPECT_THAT(page.body, Not(HasSubstr("<script")));
  page = open_page(absl::StrCat(kAll, "?client_id=%22%3E%3Cscript%3E"));
  EXPECT_THAT(page.body, HasSubstr("value=\"&quot;&gt;&lt;script&gt;\""));
  EXPECT_THAT(page.body, HasSubstr("There are none."));
  EXPECT_EQ(open_page(absl::StrCat(kAll, "?cursor=wrong")).status, 400);
}

}  // namespace
}  // namespace beneficiary
