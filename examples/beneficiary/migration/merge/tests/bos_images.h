#ifndef BENEFICIARY_MIGRATION_MERGE_TESTS_BOS_IMAGES_H_
#define BENEFICIARY_MIGRATION_MERGE_TESTS_BOS_IMAGES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/bos_image.h"

// A beneficiary as BOS has it, and the commands and events that bring it here.
namespace beneficiary {

inline constexpr std::string_view kImage =
    R"(client_id: "EBPCLI000042"
       details { name: "Acme" type: ENTITY_TYPE_BUSINESS reference_information: "Invoice" reason_for_trade: "rent" }
       active: true screening_status: SCREENING_STATUS_PENDING
       address { city: "Madrid" street_name: "C. de Sevilla" country_code: "ES" }
       aliases { alias: "a" legacy_id: "1" } aliases { alias: "b" legacy_id: "2" }
       emails { email: "e@x.y" legacy_id: "5" } emails { email: "e@x.y" legacy_id: "10" }
       bank_accounts { id: "acc-7" legacy_id: "7" currency: "EUR" iban: "ES91" swift_code: "CAIXESBBXXX"
                       bank { name: "CaixaBank" country_code: "ES" } is_default: true active: true }
       bank_accounts { id: "acc-30" legacy_id: "30" currency: "USD" account_number: "1" daily_limit: "10.5000"
                       bank { name: "Chase" country_code: "US" } active: true }
       regulatory { inn: "1" kpp: "2" } created_at_us: 100 updated_at_us: 200 )";

inline types::v1::BosImage Image(std::string_view changes = "") {
  return Make<types::v1::BosImage>(std::string(kImage) + std::string(changes));
}

inline commands::v1::SyncFromBos Sync(const types::v1::BosImage& image) {
  commands::v1::SyncFromBos c;
  c.set_instance("uk");
  c.set_legacy_id("1234");
  *c.mutable_image() = image;
  return c;
}

inline events::v1::SyncedFromBos Synced(const types::v1::BosImage& image, std::int64_t updated_at_us) {
  events::v1::SyncedFromBos e;
  *e.mutable_image() = image;
  e.set_updated_at_us(updated_at_us);
  return e;
}

// The image after BOS has applied the write of `written`.
inline types::v1::BosImage EchoOf(const Beneficiary::State& written, types::v1::BosImage image) {
  image.set_written_revision(RevisionForBos(written, 1, written.bos_image().written_revision()));
  return image;
}

// The events of the first sync with kImage.
inline std::vector<Beneficiary::Event> FirstSync() {
  auto spec = BeneficiarySpec();
  return spec.On("id-1").When(Sync(Image())).decision().events();
}

inline BeneficiarySpec AfterFirstSync(const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
  BeneficiarySpec spec(file, line);
  spec.On("id-1").Given(FirstSync());
  return spec;
}

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_MERGE_TESTS_BOS_IMAGES_H_
