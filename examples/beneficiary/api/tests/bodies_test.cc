// What the body of a write may hold, and how its mistakes are reported.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "beneficiary/api/tests/api_fixture.h"

namespace beneficiary {
namespace {

using ::testing::ElementsAre;
using ::testing::UnorderedElementsAre;

class BodiesTest : public ApiTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Start());
    path_ = Create();
    account_ = path_ + "/bank-accounts/" + At(Get(path_).body, "/bank_accounts/0/id").substr(1, 36);
  }

  Reply Register(std::string_view body) { return Write("POST", kCollection, body); }
  Reply Patch(const std::string& path, std::string_view body) {
    return Write("PATCH", path, body, {{"If-Match", "*"}});
  }

  // Returns the pointer and the code of each error of a response, which must have this status.
  static std::vector<std::string> Errors(int status, const Reply& reply) {
    EXPECT_EQ(reply.status, status) << reply.body;
    std::vector<std::string> found;
    const boost::json::value problem = Parse(reply.body);
    if (!problem.as_object().contains("errors")) return found;
    for (const boost::json::value& error : problem.at("errors").as_array()) {
      found.push_back(absl::StrCat(error.at("pointer").as_string().c_str(), " ", error.at("code").as_string().c_str()));
    }
    return found;
  }

  // Expects every value of `sent` at the same place in `body`.
  static void ExpectHas(const std::string& body, const boost::json::value& sent, const std::string& pointer = "") {
    if (sent.is_object()) {
      for (const auto& member : sent.get_object()) ExpectHas(body, member.value(), pointer + "/" + member.key_c_str());
    } else if (sent.is_array()) {
      int index = 0;
      for (const auto& element : sent.get_array()) ExpectHas(body, element, absl::StrCat(pointer, "/", index++));
    } else {
      EXPECT_EQ(At(body, pointer), boost::json::serialize(sent)) << pointer;
    }
  }

  std::string path_;
  std::string account_;
};

TEST_F(BodiesTest, ARegistrationTakesEveryWritableField) {
  const std::string body = R"({"name":"Acme","type":"business","aliases":["a","b"],"email_addresses":["x@acme.es"],
      "email_notification":true,"address":{"city":"Madrid","floor":null,"country_code":"ES"},
      "reference_information":"Invoice","reason_for_trade":"goods","purpose_code":"P1",
      "regulatory":{"inn":"7707083893"},
      "bank_accounts":[{"account_holder":"Acme","currency":"EUR","iban":"ES9121000418450200051332",
                        "bank":{"name":"B","country_code":"ES"},"default":true,
                        "correspondent":{"swift_code":"COBADEFFXXX","account_number":"12345678"}}]})";
  const Reply created = Register(body);
  ASSERT_EQ(created.status, 201) << created.body;
  ExpectHas(created.body, Parse(body));
}

TEST_F(BodiesTest, EveryWrongTypeAndUnknownFieldIsNamedAtOnceWithItsPointer) {
  const Reply reply = Register(R"({"name":5,"id":"x","type":"robot","aliases":"a","email_addresses":["ok",7],
      "email_notification":"yes","address":[],"regulatory":{"inn":true,"zzz":1},
      "bank_accounts":[{"iban":1,"bank":{"x/y~z":1}},"no"],"status":"active"})");
  EXPECT_THAT(
      Errors(400, reply),
      UnorderedElementsAre("/name WRONG_TYPE", "/id UNKNOWN_FIELD", "/type UNKNOWN_VALUE", "/aliases WRONG_TYPE",
                           "/email_addresses/1 WRONG_TYPE", "/email_notification WRONG_TYPE", "/address WRONG_TYPE",
                           "/regulatory/inn WRONG_TYPE", "/regulatory/zzz UNKNOWN_FIELD",
                           "/bank_accounts/0/iban WRONG_TYPE", "/bank_accounts/0/bank/x~1y~0z UNKNOWN_FIELD",
                           "/bank_accounts/1 WRONG_TYPE", "/status UNKNOWN_FIELD"));
}

TEST_F(BodiesTest, WhatIsNotJsonIsOneError) {
  for (const std::string text : {"", "{", "{\"name\":\"a\"} x", "{'name':1}", "{\"name\":\"\xff\"}", "nul",
                                 "{\"a\":\"\\ud800\"}", "{\"name\":\"a\",}"}) {
    EXPECT_THAT(Errors(400, Register(text)), ElementsAre(" NOT_JSON")) << text;
  }
  EXPECT_THAT(Errors(400, Register("[1]")), ElementsAre(" WRONG_TYPE"));
  EXPECT_THAT(Errors(400, Register("7")), ElementsAre(" WRONG_TYPE"));
}

TEST_F(BodiesTest, AFieldGivenTwiceIsRefused) {
  EXPECT_THAT(Errors(400, Patch(path_, R"({"name":"a","name":"b"})")), ElementsAre(" DUPLICATE_FIELD"));
  EXPECT_THAT(Errors(400, Patch(path_, R"({"address":{"city":"a","city":"a"}})")), ElementsAre(" DUPLICATE_FIELD"));
  EXPECT_EQ(Patch(path_, R"({"name":"a\":\\","reference_information":"::\u003a"})").status, 200);
}

TEST_F(BodiesTest, NestingIsBounded) {
  EXPECT_THAT(Errors(400, Register(std::string(100000, '['))), ElementsAre(" NOT_JSON"));
}

TEST_F(BodiesTest, APatchChangesWhatItNamesAndClearsWhatIsNull) {
  ASSERT_EQ(Patch(path_, R"({"purpose_code":"P1","regulatory":{"inn":"7707083893"}})").status, 200);
  const std::string patch = R"({"name":"New","reference_information":null,"address":{"city":null,"floor":"3"},
      "regulatory":null,"email_addresses":[],"email_notification":false})";
  const Reply patched = Patch(path_, patch);
  ASSERT_EQ(patched.status, 200) << patched.body;
  ExpectHas(patched.body, Parse(patch));
  EXPECT_EQ(At(patched.body, "/email_addresses"), "[]");
  EXPECT_EQ(At(patched.body, "/purpose_code"), "\"P1\"");
  EXPECT_EQ(At(patched.body, "/address/post_code"), "\"28014\"");
  ASSERT_EQ(Patch(path_, R"({"email_addresses":["x@acme.es"]})").status, 200);
  EXPECT_EQ(At(Patch(path_, R"({"email_addresses":null})").body, "/email_addresses"), "[]");
}

TEST_F(BodiesTest, AnEmptyObjectInAPatchLosesNothing) {
  ASSERT_EQ(Patch(path_, R"({"regulatory":{"inn":"7707083893"}})").status, 200);
  const std::string before = Patch(account_, R"({"correspondent":{"swift_code":"COBADEFFXXX"}})").body;
  for (const char* const patch : {"{}", R"({"address":{}})", R"({"regulatory":{}})"}) {
    EXPECT_EQ(Patch(path_, patch).body, before) << patch;
  }
  for (const char* const patch : {"{}", R"({"bank":{}})", R"({"correspondent":{}})"}) {
    EXPECT_EQ(Patch(account_, patch).body, before) << patch;
  }
}

TEST_F(BodiesTest, NullOnNameTypeOrNotificationIsABrokenRule) {
  EXPECT_THAT(Errors(422, Patch(path_, R"({"name":null,"type":null,"email_notification":null})")),
              ElementsAre("/name REQUIRED", "/type REQUIRED", "/email_notification REQUIRED"));
}

TEST_F(BodiesTest, APatchKnowsOnlyWhatItMayChange) {
  EXPECT_THAT(Errors(400, Patch(path_, R"({"aliases":[],"bank_accounts":[],"version":1})")),
              UnorderedElementsAre("/aliases UNKNOWN_FIELD", "/bank_accounts UNKNOWN_FIELD", "/version UNKNOWN_FIELD"));
}

TEST_F(BodiesTest, AnAccountPatchReachesIntoBankAndCorrespondent) {
  ASSERT_EQ(Patch(account_, R"({"correspondent":{"swift_code":"COBADEFFXXX","account_number":"12345678"}})").status,
            200);
  const std::string patch = R"({"bank":{"name":"B"},"correspondent":null,"status":"inactive","swift_code":null})";
  const Reply patched = Patch(account_, patch);
  ASSERT_EQ(patched.status, 200) << patched.body;
  ExpectHas(patched.body, Parse(patch), "/bank_accounts/0");
  EXPECT_EQ(At(patched.body, "/bank_accounts/0/bank/country_code"), "\"ES\"");
  EXPECT_THAT(Errors(400, Patch(account_, R"({"status":"gone","default":true})")),
              UnorderedElementsAre("/status UNKNOWN_VALUE", "/default UNKNOWN_FIELD"));
  EXPECT_THAT(Errors(400, Patch(account_, R"({"status":"deleted"})")), ElementsAre("/status UNKNOWN_VALUE"));
  EXPECT_THAT(Errors(422, Patch(account_, R"({"status":null})")), ElementsAre("/status REQUIRED"));
}

TEST_F(BodiesTest, AScreeningResultNeedsAStatusAndReadsTheTime) {
  const auto record = [&](std::string_view body) { return Write("POST", path_ + ":screening-result", body); };
  EXPECT_EQ(At(record(R"({"status":"clear","checked_at":"2026-01-02T03:04:05+01:00"})").body, "/screening"),
            R"({"status":"clear","checked_at":"2026-01-02T02:04:05.000000Z"})");
  EXPECT_THAT(Errors(422, record("{}")), ElementsAre("/status REQUIRED"));
  EXPECT_THAT(Errors(400, record(R"({"status":"x","checked_at":"soon"})")),
              UnorderedElementsAre("/status UNKNOWN_VALUE", "/checked_at NOT_A_TIME"));
}

TEST_F(BodiesTest, ARetryMaySpellItsBodyDifferently) {
  const auto send = [&](std::string_view body) {
    return Write("PATCH", path_, body, {{"If-Match", "\"1\""}, {"Idempotency-Key", "once"}});
  };
  EXPECT_EQ(send(R"({"name":"\u00e9\/","purpose_code":null})").status, 200);
  EXPECT_EQ(send("  {\"purpose_code\" : null,\n\"name\":\"\xc3\xa9/\"} ").status, 200);
  EXPECT_EQ(ProblemOf(send("{}")), "422 idempotency-key-reused");
}

TEST_F(BodiesTest, AWriteWithoutFieldsTakesNoBodyOrAnEmptyObject) {
  EXPECT_EQ(Write("POST", path_ + ":deactivate", "").status, 200);
  EXPECT_EQ(Write("POST", path_ + ":activate", " {} ").status, 200);
  EXPECT_THAT(Errors(400, Write("POST", path_ + ":activate", R"({"a":1})")), ElementsAre("/a UNKNOWN_FIELD"));
}

}  // namespace
}  // namespace beneficiary
