#ifndef BENEFICIARY_API_TESTS_ACCESS_FIXTURE_H_
#define BENEFICIARY_API_TESTS_ACCESS_FIXTURE_H_

#include <string>

#include "absl/synchronization/notification.h"
#include "beneficiary/api/tests/api_fixture.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/app/internal/access/admission.h"

namespace beneficiary {

inline constexpr char kOtherClientId[] = "EBPCLI000043";

// Restricts callers to the clients and roles that their headers list.
inline daybook::app::AdmissionOptions Restricting() {
  daybook::app::AdmissionOptions options;
  options.read_clients_header = "X-Read-Clients";
  options.write_clients_header = "X-Write-Clients";
  options.roles_header = "X-Roles";
  return options;
}

// What the gateway says of a beneficiary of this client at BOS.
inline commands::v1::SyncFromBos SyncFor(const std::string& client_id) {
  commands::v1::SyncFromBos command;
  command.set_instance("uk");
  command.set_legacy_id("7");
  types::v1::BosImage& image = *command.mutable_image();
  image.set_client_id(client_id);
  image.mutable_details()->set_name("Acme Iberia SL");
  image.mutable_details()->set_type(types::v1::ENTITY_TYPE_BUSINESS);
  image.set_active(true);
  types::v1::BankAccount& account = *image.add_bank_accounts();
  account.set_id("00000000-0000-5000-8000-000000000007");
  account.set_legacy_id("7");
  account.set_currency("EUR");
  account.set_iban("ES9121000418450200051332");
  account.mutable_bank()->set_country_code("ES");
  account.set_active(true);
  return command;
}

// A beneficiary that BOS has given to kClientId, behind an edge that restricts callers.
class AccessFixture : public ApiTest {
 protected:
  static constexpr char kId[] = "00000000-0000-5000-8000-000000000001";
  static constexpr char kAccount[] = "00000000-0000-5000-8000-000000000007";
  static constexpr char kUnknownId[] = "00000000-0000-5000-8000-0000000000ff";

  void SetUp() override {
    settings_.edges.admission = Restricting();
    compat_instance_ = "uk";
    ASSERT_NO_FATAL_FAILURE(Start());
    BosSays(SyncFor(kClientId));
    for (const char* client : {kClientId, kOtherClientId}) BosHasClient(client);
  }

  void BosSays(const commands::v1::SyncFromBos& command) {
    const auto outcome = engine_->executor<Beneficiary>().ExecuteAndWait(kId, command, {});
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    WaitUntilShown(outcome->position);
  }
  void LeaveScreeningToPeople(const std::string& reason) {
    commands::v1::RequestScreeningReview review;
    review.set_reason(reason);
    const auto outcome = engine_->executor<Beneficiary>().ExecuteAndWait(kId, review, {});
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    WaitUntilShown(outcome->position);
  }
  void BosHasClient(const std::string& client_id) {
    commands::v1::SyncClient client;
    client.set_instance("uk");
    client.set_legacy_id(client_id.substr(6));
    client.set_client_id(client_id);
    const auto outcome = engine_->executor<Client>().ExecuteAndWait("client-" + client_id, client, {});
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    WaitUntilShown(outcome->position);
  }
  void WaitUntilShown(daybook::Position position) {
    absl::Notification shown;
    engine_->models().WhenReached(engine_->models().Names(), position, absl::Seconds(20), [&](absl::Status status) {
      EXPECT_TRUE(status.ok()) << status;
      shown.Notify();
    });
    shown.WaitForNotification();
  }
  daybook::Revision RevisionOf(std::string_view id) {
    const auto loaded = engine_->executor<Beneficiary>().Load(id);
    EXPECT_TRUE(loaded.ok()) << loaded.status();
    return loaded.ok() ? loaded->revision : daybook::Revision();
  }
};

}  // namespace beneficiary

#endif  // BENEFICIARY_API_TESTS_ACCESS_FIXTURE_H_
