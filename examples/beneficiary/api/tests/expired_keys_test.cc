// After the outcome retention, an Idempotency-Key counts as new.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "beneficiary/api/tests/api_fixture.h"
#include "beneficiary/domain/identity.h"
#include "daybook/app/identifiers.h"
#include "daybook/base/uuid_source.h"
#include "daybook/testing/fake_clock.h"

namespace beneficiary::expired_keys_test {
namespace {

constexpr char kAccount[] = R"({"account_holder":"Acme","currency":"EUR","iban":"DE89370400440532013000",)"
                            R"("bank":{"name":"Nordbank","country_code":"DE"}})";

// A base class, so that the clock outlives the engine.
struct PastClock {
  // In the past, because the deadlines of requests come from the system's clock.
  daybook::testing::FakeClock clock{
      daybook::FromAbslTime(daybook::ToAbslTime(daybook::Clock::System().Now()) - absl::Hours(24 * 100))};
};

class ExpiredKeysTest : public PastClock, public ApiTest {
 protected:
  daybook::app::EngineOptions Options() const override {
    daybook::app::EngineOptions options;
    options.clock = &clock;
    return options;
  }
  Reply Post(const std::string& path, const std::string& body) {
    return Write("POST", path, body, {{"Idempotency-Key", "row 7"}});
  }
  // Creates something with one key in each of four weeks, and deletes the first during the second.
  void ExpectNewResources(const std::string& collection, const std::string& body) {
    std::set<std::string> paths;
    std::string first;
    for (int week = 0; week < 4; ++week) {
      const Reply created = Post(collection, body);
      ASSERT_EQ(created.status, 201) << created.body;
      const std::string path(created.Header("Location"));
      EXPECT_TRUE(paths.insert(path).second) << path;
      EXPECT_EQ(Get(path).status, 200);
      if (week == 0) first = path;
      if (week == 1) {
        EXPECT_EQ(Write("DELETE", first).status, 204);
      }
      EXPECT_EQ(Post(collection, body).Header("Location"), path);
      if (week > 0) {
        EXPECT_EQ(Write("DELETE", path).status, 204);
      }
      clock.Advance(absl::Hours(169));
    }
  }
};

TEST_F(ExpiredKeysTest, CreateAnotherBeneficiary) { ExpectNewResources(kCollection, kAcme); }

TEST_F(ExpiredKeysTest, CreateAnotherBankAccount) { ExpectNewResources(Create() + "/bank-accounts", kAccount); }

// After a restore, the beneficiary can come back from BOS without the outcome of the command that created it.
TEST_F(ExpiredKeysTest, ALostOutcomeIsNotAnExpiredOne) {
  const daybook::CommandId id = daybook::app::CommandIdOfKey(kNamespace, "anonymous", kCollection, "row 7");
  commands::v1::RegisterBeneficiary other;
  other.set_client_id(kClientId);
  other.mutable_details()->set_name("Acme Iberia SL");
  other.mutable_details()->set_type(types::v1::ENTITY_TYPE_BUSINESS);
  const auto stored = engine_->executor<Beneficiary>().ExecuteAndWait(
      daybook::NameBasedUuid(kNamespace, id.ToString()).ToString(), other, {});
  ASSERT_TRUE(stored.ok() && stored->event_count == 1) << stored.status();
  EXPECT_EQ(Post(kCollection, kAcme).status, 409);
  clock.Advance(absl::Hours(169));
  EXPECT_EQ(Post(kCollection, kAcme).status, 201);
}

}  // namespace
}  // namespace beneficiary::expired_keys_test
