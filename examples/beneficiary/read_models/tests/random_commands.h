#ifndef BENEFICIARY_READ_MODELS_TESTS_RANDOM_COMMANDS_H_
#define BENEFICIARY_READ_MODELS_TESTS_RANDOM_COMMANDS_H_

#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <variant>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary {

// Random commands on forty beneficiaries of three clients, and the states that they lead to.
class RandomCommands {
 public:
  using State = state::v1::BeneficiaryState;

  inline static const std::vector<std::string> kClients = {"C1", "C2", "C3"};
  inline static const std::vector<std::string> kIbans = {"ES91", "GB12", "DE89"};
  inline static const std::vector<std::string> kCurrencies = {"EUR", "GBP"};
  inline static const std::vector<std::string> kCountries = {"ES", "GB"};

  struct Command {
    std::string id;
    std::vector<Beneficiary::Event> events;
  };
  // What became of one beneficiary.
  struct Known {
    State state;
    std::uint64_t revision = 0;
  };

  // The beneficiaries of one partition are none of another's.
  explicit RandomCommands(std::uint32_t seed, int partition = 0) : random_(seed), first_(partition * 40) {}

  Command Next() {
    const int n = first_ + Below(40);
    Command command{daybook::NameBasedUuid(daybook::kUuidNamespaceDns, std::to_string(n)).ToString(), {}};
    Known& known = known_[command.id];
    if (known.state.lifecycle() != State::LIFECYCLE_REGISTERED) {
      command.events.push_back(Registered(n, command.id));
    } else {
      for (int i = 1 + Below(3); i > 0; --i) command.events.push_back(Change());
      if (Below(12) == 0) command.events.push_back(events::v1::BeneficiaryPurged());
    }
    for (const Beneficiary::Event& event : command.events) {
      std::visit([&](const auto& e) { Beneficiary::Evolve(known.state, e); }, event);
      ++known.revision;
    }
    return command;
  }

  const std::map<std::string, Known>& known() const { return known_; }

  int Below(int n) { return static_cast<int>(random_() % static_cast<std::uint32_t>(n)); }

 private:
  // Every third one is created here.
  events::v1::BeneficiaryRegistered Registered(int n, const std::string& id) {
    events::v1::BeneficiaryRegistered e;
    e.set_id(id);
    e.set_client_id(kClients[Below(3)]);
    e.mutable_details()->set_name("Name " + std::to_string(Below(3)));
    e.set_active(Below(2) == 0);
    e.set_removed(Below(5) == 0);
    e.mutable_origin()->set_system(n % 3 == 0 ? "daybook" : "bos");
    e.mutable_origin()->set_instance(n % 3 == 0 ? "" : "uk");
    e.mutable_origin()->set_id(n % 3 == 0 ? id : std::to_string(n));
    e.set_created_at_us(++now_us_);
    for (int i = Below(3); i > 0; --i) *e.add_bank_accounts() = Account(i);
    return e;
  }

  types::v1::BankAccount Account(int i) {
    types::v1::BankAccount account;
    account.set_id("account " + std::to_string(i));
    account.set_legacy_id(std::to_string(i));
    account.set_iban(kIbans[Below(3)]);
    account.set_currency(kCurrencies[Below(2)]);
    account.mutable_bank()->set_country_code(kCountries[Below(2)]);
    account.set_active(Below(3) > 0);
    return account;
  }

  Beneficiary::Event Change() {
    switch (Below(8)) {
      case 0: {
        events::v1::MovedToClient e;
        e.set_client_id(kClients[Below(3)]);
        return e;
      }
      case 1:
        return events::v1::BeneficiaryRemoved();
      case 2:
        return events::v1::BeneficiaryRestored();
      case 3: {
        events::v1::BankAccountAdded e;
        *e.mutable_bank_account() = Account(1 + Below(4));
        return e;
      }
      case 4: {
        events::v1::BankAccountRemoved e;
        e.set_account_id("account " + std::to_string(1 + Below(4)));
        return e;
      }
      case 5: {
        events::v1::DetailsAmended e;
        e.mutable_details()->set_name("name " + std::to_string(Below(3)) + "!");
        return e;
      }
      case 6: {
        events::v1::ScreeningResultRecorded e;
        if (Below(2) == 0) e.mutable_screening()->set_review("UNDECIDED");
        return e;
      }
      default:
        return events::v1::BeneficiaryDeactivated();
    }
  }

  std::mt19937 random_;
  const int first_;
  std::map<std::string, Known> known_;
  std::int64_t now_us_ = 1'700'000'000'000'000;
};

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_TESTS_RANDOM_COMMANDS_H_
