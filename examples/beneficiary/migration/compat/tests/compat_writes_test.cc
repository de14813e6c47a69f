#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "beneficiary/api/tests/api_fixture.h"
#include "beneficiary/domain/identity.h"
#include "beneficiary/migration/compat/bos_api.h"
#include "beneficiary/migration/merge/bos_ids.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr char kAccount[] =
    R"({"currency":"EUR","iban":"ES9121000418450200051332","bank":{"name":"CaixaBank","swift_code":"CAIXESBBXXX",)"
    R"("country_code":"ES","address_line_1":""}})";

// BOS's own API, as its callers use it.
class CompatWritesTest : public ApiTest {
 protected:
  CompatWritesTest() { compat_instance_ = "uk"; }

  // As if BOS had just sent this beneficiary. `stream`: its id, if it was created here.
  void Sync(const std::string& key, commands::v1::SyncFromBos command, std::string stream = "") {
    command.set_instance("uk");
    command.set_legacy_id(key);
    if (stream.empty()) stream = daybook::NameBasedUuid(kNamespace, BosBeneficiaryName("uk", key)).ToString();
    const auto outcome = engine_->executor<Beneficiary>().ExecuteAndWait(stream, std::move(command), {});
    ASSERT_TRUE(outcome.ok() && !outcome->rejection) << outcome.status();
  }
  static commands::v1::SyncFromBos Acme() {
    commands::v1::SyncFromBos command;
    command.mutable_image()->set_client_id(kClientId);
    command.mutable_image()->mutable_details()->set_name("Acme");
    command.mutable_image()->mutable_details()->set_type(types::v1::ENTITY_TYPE_BUSINESS);
    command.mutable_image()->set_active(true);
    return command;
  }
  Reply Ask(std::string_view method, const std::string& path, const std::string& body = "", Headers headers = {}) {
    headers.emplace_back("Content-Type", "application/json");
    return Send(method, path, headers, body);
  }
};

TEST_F(CompatWritesTest, ABeneficiaryIsCreatedChangedShownAndRemovedInBossWords) {
  const Reply created = Ask(
      "POST", "/beneficiaries",
      absl::StrCat(R"({"client_id":"EBPCLI000042","name":"Acme","aliases":["a"],"emails":["ap@acme.es"],"accounts":[)",
                   kAccount, "]}"));
  ASSERT_EQ(created.status, 201) << created.body;
  EXPECT_EQ(At(created.body, "/bank_accounts/0/bank_name"), "\"CaixaBank\"");
  EXPECT_EQ(At(created.body, "/email_addresses/0"), "\"ap@acme.es\"");
  const std::string id = At(created.body, "/beneficiary_id").substr(1, 36);
  const std::string path = "/beneficiaries/" + id;
  EXPECT_EQ(Get(path).body, created.body);
  EXPECT_EQ(Get("/client/beneficiaries?client_id=EBPCLI000042").body, "[" + created.body + "]") << "at once, as at BOS";

  const Reply changed =
      Ask("PATCH", path, R"({"name":"Acme 2","aliases":["b"],"address":{"city":"Madrid"},"purpose_code":null})");
  EXPECT_EQ(changed.status, 200) << changed.body;
  EXPECT_EQ(At(changed.body, "/name"), "\"Acme 2\"");
  EXPECT_EQ(At(changed.body, "/aliases"), "[\"b\"]");
  EXPECT_EQ(At(changed.body, "/city"), "\"Madrid\"");
  EXPECT_EQ(Ask("DELETE", path).status, 204);
  for (const Reply& gone : {Get(path), Ask("PATCH", path, R"({"name":"x"})")}) {
    EXPECT_EQ(gone.status, 404);
    EXPECT_EQ(gone.body, R"({"detail":"No Beneficiary matches the given query."})");
  }
}

TEST_F(CompatWritesTest, ABeneficiaryIsFoundByItsKeyAtBosWhereverItWasCreated) {
  Sync("1234", Acme());
  EXPECT_EQ(At(Get("/beneficiaries/1234").body, "/beneficiary_id"), "\"1234\"");
  EXPECT_EQ(Ask("PATCH", "/beneficiaries/1234", R"({"name":"New"})").status, 200);
  const Reply created = Ask("POST", "/beneficiaries", R"({"client_id":"EBPCLI000042","name":"Here"})");
  ASSERT_EQ(created.status, 201) << created.body;
  const std::string id = At(created.body, "/beneficiary_id").substr(1, 36);
  commands::v1::SyncFromBos back = Acme();
  back.mutable_image()->mutable_details()->set_name("Here");
  back.mutable_image()->set_written_revision(1);
  Sync("1235", back, id);
  EXPECT_EQ(Ask("PATCH", "/beneficiaries/" + id, R"({"name":"By its id"})").status, 200);  // shown by now
  const Reply by_key = Ask("PATCH", "/beneficiaries/1235", R"({"name":"By its key"})");
  EXPECT_EQ(by_key.status, 200) << by_key.body;
  EXPECT_EQ(Get("/beneficiaries/" + id).body, by_key.body);
  EXPECT_EQ(At(by_key.body, "/beneficiary_id"), "\"1235\"");
  EXPECT_EQ(Get("/beneficiaries/9").status, 404);
  EXPECT_EQ(Get("/beneficiaries/x").status, 404);
}

TEST_F(CompatWritesTest, EveryMistakeIsNamedByTheFieldThatBosHas) {
  const Reply empty = Ask("POST", "/beneficiaries", "{}");
  EXPECT_EQ(empty.status, 400);
  EXPECT_EQ(empty.body, R"({"client_id":["This field is required."],"name":["This field is required."]})");
  const Reply wrong =
      Ask("POST", "/beneficiaries",
          R"({"client_id":"EBPCLI000042","name":"Acme","bogus":1,"emails":["x"],"accounts":[{"bank_id":7}]})");
  EXPECT_EQ(wrong.status, 400);
  EXPECT_THAT(wrong.body, AllOf(HasSubstr("\"bogus\":["), HasSubstr("only BOS knows a bank_id")));
  EXPECT_EQ(Ask("POST", "/beneficiaries", R"({"client_id":"EBPCLI000042","name":7,"type":"business"})").body,
            R"({"name":["Expected a string, not a number."],"type":["There is no such field here."]})");
  const Reply rule = Ask("POST", "/beneficiaries", R"({"client_id":"EBPCLI000042","name":"Acme","emails":["x"]})");
  EXPECT_EQ(rule.status, 400);
  EXPECT_THAT(rule.body, HasSubstr("{\"emails\":["));
  Sync("1234", Acme());
  EXPECT_THAT(Ask("PATCH", "/beneficiaries/1234", R"({"client_id":"EBPCLI000043"})").body, HasSubstr("Only BOS can"));
  EXPECT_EQ(Ask("POST", "/beneficiaries", "[").status, 400);
}

TEST_F(CompatWritesTest, ARetryWithTheSameKeyChangesNothingMore) {
  const std::string body = R"({"client_id":"EBPCLI000042","name":"Acme"})";
  const Reply first = Ask("POST", "/beneficiaries", body, {{"Idempotency-Key", "one"}});
  ASSERT_EQ(first.status, 201) << first.body;
  EXPECT_EQ(Ask("POST", "/beneficiaries", body, {{"Idempotency-Key", "one"}}).body, first.body);
  EXPECT_NE(Ask("POST", "/beneficiaries", body).body, first.body) << "without a key each one is new";
  EXPECT_EQ(Get("/client/beneficiaries?client_id=EBPCLI000042").Header("X-Total-Count"), "2");
}

TEST_F(CompatWritesTest, ClientsAreListedPageByPage) {
  EXPECT_EQ(Get("/clients").body, "[]");
  for (const std::string key : {"1", "2", "3"}) {
    commands::v1::SyncClient command;
    command.set_instance("uk");
    command.set_legacy_id(key);
    command.set_client_id("EBPCLI00000" + key);
    const std::string stream = daybook::NameBasedUuid(kNamespace, BosClientName("uk", key)).ToString();
    ASSERT_TRUE(engine_->executor<Client>().ExecuteAndWait(stream, std::move(command), {}).ok());
  }
  Ask("POST", "/beneficiaries", R"({"client_id":"EBPCLI000001","name":"Acme"})");  // shown by now
  EXPECT_EQ(Get("/clients").body, R"(["EBPCLI000001","EBPCLI000002","EBPCLI000003"])");
  EXPECT_EQ(Get("/clients?after=EBPCLI000002").body, R"(["EBPCLI000003"])");
  EXPECT_EQ(Get("/clients?after=EBPCLI000003").body, "[]");
}

TEST_F(CompatWritesTest, ReadsWaitForTheConsistencyToken) {
  Sync("1234", Acme());
  const std::string future =
      engine_->history().TokenOf("beneficiary", {daybook::PartitionId(), daybook::Position(99)}).Encode();
  for (const char* const path : {"/clients", "/beneficiaries/1234"}) {
    EXPECT_EQ(Get(path).status, 200) << path;
    EXPECT_EQ(Get(path, {{"Consistency-Token", future}}).status, 503) << path;
    EXPECT_EQ(Get(path, {{"Consistency-Token", "x"}}).status, 400) << path;
  }
}

TEST_F(CompatWritesTest, AReplicaThatLacksAWriteDoesNotReturnTheOlderState) {
  Sync("1234", Acme());
  const auto caller = daybook::app::Caller::Unlimited();
  const compat::BosApi api({engine_->models(), engine_, nullptr, &engine_->history()},
                           *engine_->models().Model(CompatProjection::kName), "uk");
  ASSERT_TRUE(daybook::testing::Eventually([&] { return Get("/beneficiaries/1234").status == 200; }));
  EXPECT_TRUE(api.Show(caller, "1234", daybook::Revision(1)).ok());
  EXPECT_FALSE(api.Show(caller, "1234", daybook::Revision(99)).ok());
}

}  // namespace
}  // namespace beneficiary
