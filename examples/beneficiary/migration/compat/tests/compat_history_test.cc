// Whatever happens to the beneficiaries, BOS's list is what their states say.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <tuple>

#include "beneficiary/migration/compat/render.h"
#include "beneficiary/read_models/tests/random_commands.h"
#include "beneficiary/read_models/tests/view_log.h"

namespace beneficiary {
namespace {

class CompatHistory {
 public:
  using State = state::v1::BeneficiaryState;

  CompatHistory(std::uint32_t seed, ViewLog& log) : commands_(seed), log_(log) {
    for (const std::string& client : RandomCommands::kClients) log_.ListClient("uk", client);
  }

  void Step() {
    const RandomCommands::Command command = commands_.Next();
    log_.Append(command.id, command.events);
  }

  void CheckCompat(const CompatQuery& query) {
    for (const std::string& client : RandomCommands::kClients) {
      const std::string iban = Below(2) == 0 ? RandomCommands::kIbans[Below(3)] : "";
      const std::vector<const State*> visible = Visible(client, iban);
      const std::uint64_t page_size = 1 + Below(7);
      for (std::uint64_t page = 1; page <= visible.size() / page_size + 2; ++page) {
        std::string expected = "[";
        for (std::size_t i = (page - 1) * page_size; i < std::min<std::size_t>(page * page_size, visible.size()); ++i) {
          if (expected.size() > 1) expected += ',';
          AppendCompatJson(*visible[i], expected);
        }
        std::string body;
        const absl::StatusOr<std::uint64_t> total = query.AppendTo(
            {.instance = "uk", .client_id = client, .page = page, .page_size = page_size, .iban = iban}, body);
        ASSERT_TRUE(total.ok()) << total.status();
        ASSERT_EQ(*total, visible.size());
        ASSERT_EQ(body, expected + "]");
      }
    }
  }

 private:
  int Below(int n) { return commands_.Below(n); }

  std::vector<const State*> Visible(const std::string& client, const std::string& iban) {
    std::vector<const State*> out;
    for (const auto& [id, known] : commands_.known()) {
      const State& s = known.state;
      if (s.lifecycle() != State::LIFECYCLE_REGISTERED || s.removed() || s.client_id() != client) continue;
      const bool hit = std::any_of(s.bank_accounts().begin(), s.bank_accounts().end(),
                                   [&](const auto& a) { return a.active() && a.iban() == iban; });
      if (iban.empty() || hit) out.push_back(&s);
    }
    const auto order = [](const State* s) {
      const bool here = s->origin().system() != "bos";
      return std::make_tuple(here, here ? s->created_at_us() : std::stoll(s->origin().id()));
    };
    std::sort(out.begin(), out.end(), [&](const State* a, const State* b) { return order(a) < order(b); });
    return out;
  }

  RandomCommands commands_;
  ViewLog& log_;
};

TEST(CompatHistoryTest, ThePagesAreWhatTheStatesSay) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  CompatHistory history(seed, log);
  const CompatQuery cached = log.compat();
  const CompatQuery uncached = log.compat({.page_cache_bytes_max = 0});
  for (int round = 0; round < 30; ++round) {
    for (int step = 0; step < 25; ++step) history.Step();
    if (round % 7 == 0) log.Restart();
    log.WaitUntilShown();
    ASSERT_NO_FATAL_FAILURE(history.CheckCompat(round % 2 == 0 ? cached : uncached));
  }
}

}  // namespace
}  // namespace beneficiary
