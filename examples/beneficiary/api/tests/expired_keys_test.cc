// After the outcome retention, an Idempotency-Key is refused.
#include <gtest/gtest.h>

#include <string>

#include "beneficiary/api/tests/api_fixture.h"
#include "beneficiary/domain/identity.h"
#include "daybook/app/internal/identifiers.h"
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
  void Configure(daybook::app::EngineOptions& options) override { options.clock = &clock; }
  Reply Post(const std::string& path, const std::string& body) {
    return Write("POST", path, body, {{"Idempotency-Key", "row 7"}});
  }
  void ExpectRefusedRetry(const std::string& collection, const std::string& body) {
    const Reply created = Post(collection, body);
    ASSERT_EQ(created.status, 201) << created.body;
    EXPECT_EQ(Write("DELETE", std::string(created.Header("Location"))).status, 204);
    clock.Advance(absl::Hours(169));
    const Reply again = Post(collection, body);
    EXPECT_EQ(again.status, 409);
    EXPECT_NE(again.body.find("idempotency-key-expired"), std::string::npos) << again.body;
  }
};

TEST_F(ExpiredKeysTest, CreateNoSecondBeneficiary) { ExpectRefusedRetry(kCollection, kAcme); }

TEST_F(ExpiredKeysTest, CreateNoSecondBankAccount) { ExpectRefusedRetry(Create() + "/bank-accounts", kAccount); }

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
  const Reply refused = Post(kCollection, kAcme);
  EXPECT_EQ(refused.status, 409);
  EXPECT_EQ(refused.body.find("expired"), std::string::npos) << refused.body;
}

}  // namespace
}  // namespace beneficiary::expired_keys_test
