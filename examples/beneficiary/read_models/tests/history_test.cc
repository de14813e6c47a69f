// Random histories: whatever happens to the beneficiaries, /v1 is what their states say, and a rebuild from the first
// event gives the same rows.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "absl/strings/str_cat.h"
#include "beneficiary/read_models/tests/random_commands.h"
#include "beneficiary/read_models/tests/served_app.h"
#include "beneficiary/read_models/tests/view_log.h"

namespace beneficiary {
namespace {

// Compares /v1 with the states that random commands have led to.
class NaiveDirectory {
 public:
  using State = state::v1::BeneficiaryState;
  using Known = RandomCommands::Known;

  NaiveDirectory(RandomCommands& commands, ServedApp& app) : commands_(commands), app_(app) {}

  void CheckDetails() {
    for (const auto& [id, known] : commands_.known()) {
      const ServedApp::Reply reply = app_.Get("/v1/beneficiaries/" + id);
      ASSERT_EQ(reply.status, Exists(known.state) ? 200 : 404) << reply.body;
      if (!Exists(known.state)) continue;
      ASSERT_EQ(SummaryOfJson(boost::json::parse(reply.body)), Summary(known));
      bodies_[id] = reply.body;
      const ServedApp::Reply restricted = app_.Get("/v1/beneficiaries/" + id, "C1,C3");
      ASSERT_EQ(restricted.status, known.state.client_id() == "C2" ? 403 : 200) << restricted.body;
    }
  }

  // Call CheckDetails first: a list's items must be the bytes that it has read.
  void CheckList(const std::string& client) {
    const std::string status = Sometimes({"active", "inactive", "deleted"});
    const std::string instance = Sometimes({"uk", "daybook"});
    const std::string currency = Sometimes(RandomCommands::kCurrencies);
    const std::string country = Sometimes(RandomCommands::kCountries);
    const std::string iban = Sometimes(RandomCommands::kIbans);
    const std::string digit = Sometimes({"0", "1", "2"});
    std::string list = absl::StrCat("/v1/clients/", client, "/beneficiaries?limit=", 1 + commands_.Below(5));
    const auto add = [&](const char* prefix, const std::string& value) { list += value.empty() ? "" : prefix + value; };
    add("&status=", status);
    add("&instance=", instance);
    add("&currency=", currency);
    add("&bank_country=", country);
    add("&iban=", iban);
    add("&q=NAME%20", digit);
    const std::string expected = Expected([&](const State& s) {
      const auto any = [&](auto matches) { return std::ranges::any_of(s.bank_accounts(), matches); };
      return s.client_id() == client && (status.empty() ? !s.removed() : status == StatusOf(s)) &&
             (instance.empty() || (instance == "uk") == (s.origin().system() == "bos")) &&
             (currency.empty() || any([&](const auto& a) { return a.currency() == currency; })) &&
             (country.empty() || any([&](const auto& a) { return a.bank().country_code() == country; })) &&
             (iban.empty() || any([&](const auto& a) { return a.active() && a.iban() == iban; })) &&
             (digit.empty() || s.details().name()[5] == digit[0]);  // "Name 1" or "name 1!"
    });
    ASSERT_EQ(app_.AllPages(list, commands_.Below(2) == 0 ? "*" : client).items_json, expected) << list;
  }

  void CheckReviews(const std::string& readable) {
    const std::string list = absl::StrCat("/v1/screening-reviews?limit=", 1 + commands_.Below(5));
    ASSERT_EQ(app_.AllPages(list, readable).items_json, Expected([&](const State& s) {
                return !s.removed() && !s.screening().review().empty() &&
                       (readable == "*" || readable.contains(s.client_id()));
              }))
        << readable;
  }

 private:
  static bool Exists(const State& s) { return s.lifecycle() == State::LIFECYCLE_REGISTERED; }
  static std::string StatusOf(const State& s) { return s.removed() ? "deleted" : s.active() ? "active" : "inactive"; }

  // The two summaries have what the random commands vary.
  static boost::json::array Summary(const Known& known) {
    const State& s = known.state;
    boost::json::array out = {s.id(), s.client_id(), known.revision, StatusOf(s), s.details().name(), s.origin().id()};
    for (const types::v1::BankAccount& a : s.bank_accounts()) {
      out.push_back({a.id(), a.iban(), a.currency(), a.bank().country_code(), a.active() ? "active" : "inactive"});
    }
    return out;
  }
  static boost::json::array SummaryOfJson(const boost::json::value& b) {
    boost::json::array out = {b.at("id"),     b.at("client_id"), b.at("version"),
                              b.at("status"), b.at("name"),      b.at("origin").at("id")};
    for (const boost::json::value& a : b.at("bank_accounts").as_array()) {
      out.push_back({a.at("id"), a.at("iban"), a.at("currency"), a.at("bank").at("country_code"), a.at("status")});
    }
    return out;
  }

  // Returns one of the values, or more often "".
  std::string Sometimes(const std::vector<std::string>& values) {
    return commands_.Below(4) > 0 ? "" : values[commands_.Below(static_cast<int>(values.size()))];
  }

  std::string Expected(auto is_wanted) {
    std::string items;
    for (const auto& [id, known] : commands_.known()) {
      if (Exists(known.state) && is_wanted(known.state)) items += (items.empty() ? "" : ",") + bodies_.at(id);
    }
    return items;
  }

  RandomCommands& commands_;
  ServedApp& app_;
  std::map<std::string, std::string> bodies_;
};

void AppendRandom(RandomCommands& commands, EventWriter& log) {
  for (int step = 0; step < 25; ++step) {
    const RandomCommands::Command command = commands.Next();
    log.Append(command.id, command.events);
  }
}

TEST(HistoryTest, V1IsWhatTheStatesSay) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  RandomCommands commands(seed);
  ServedLog log;
  for (int round = 0; round < 30; ++round) {
    AppendRandom(commands, log);
    if (round % 7 == 0) log.Restart();
    NaiveDirectory naive(commands, log.Shown());
    ASSERT_NO_FATAL_FAILURE(naive.CheckDetails());
    for (int i = 0; i < 15; ++i) ASSERT_NO_FATAL_FAILURE(naive.CheckList(RandomCommands::kClients[i % 3]));
    for (const char* readable : {"*", "C1,C3", "C2"}) ASSERT_NO_FATAL_FAILURE(naive.CheckReviews(readable));
  }
}

TEST(HistoryTest, TheRowsEqualARebuild) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  RandomCommands commands(seed);
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  for (const std::string& client : RandomCommands::kClients) log.ListClient("uk", client);
  for (int round = 0; round < 30; ++round) {
    AppendRandom(commands, log);
    if (round % 7 == 0) log.Restart();
    log.WaitUntilShown();
  }
  const std::unique_ptr<daybook::store::KeyValue> rebuilt = daybook::store::NewMemoryKeyValue();
  daybook::projection::ProjectionRunner runner(log.store(), *rebuilt, {});
  ViewLog::AddAll(runner);
  runner.Start();
  ASSERT_TRUE(runner.WaitUntil(runner.Names(), log.store().DurableWatermark(), absl::Seconds(60)).ok());
  EXPECT_EQ(DumpModels(*models), DumpModels(*rebuilt));
}

}  // namespace
}  // namespace beneficiary
