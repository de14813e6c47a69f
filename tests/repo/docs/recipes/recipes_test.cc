// Runs the recipes of docs/guides in real services, with access control and several partitions.
#include <gmock/gmock.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/spec.h"
#include "daybook/testing/temporary_directory.h"
#include "tests/repo/docs/recipes/corrections.h"
#include "tests/repo/docs/recipes/periods.h"
#include "tests/repo/docs/recipes/retention.h"

namespace recipes {
namespace {

using daybook::http::testing::Headers;
using daybook::http::testing::Reply;
using daybook::testing::Eventually;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::size_t kPartitions = 2;

std::size_t Occurrences(const std::string& text, const std::string& part) {
  return std::vector<std::string>(absl::StrSplit(text, part)).size() - 1;
}

class RecipeTest : public ::testing::Test {
 protected:
  // Stops the service if it runs, and starts `app` on the same directory.
  void Restart(daybook::App app) {
    Stop();
    app_ = std::make_unique<daybook::App>(std::move(app));
    daybook::app::Settings settings = daybook::app::Settings::ForTests(data_dir());
    settings.partitions = kPartitions;
    settings.edges.admission.read_clients_header = "X-Read";
    settings.edges.admission.write_clients_header = "X-Write";
    settings.edges.admission.roles_header = "X-Roles";
    running_ = app_->Start(settings).value();
    EXPECT_TRUE(Eventually([&] { return Admin("GET", "/readyz").status == 200; }));
  }
  void Stop() { running_.reset(); }

  void ActAs(std::string client, std::string roles) {
    client_ = std::move(client);
    roles_ = std::move(roles);
  }

  Reply Send(std::string_view method, const std::string& path, std::string_view body = "", Headers headers = {}) const {
    headers.insert(headers.end(),
                   {{"X-Caller-Identity", "tester"}, {"X-Read", client_}, {"X-Write", client_}, {"X-Roles", roles_}});
    if (method != "GET") headers.emplace_back("Prefer", "wait=10");
    return daybook::http::testing::Client(running_->http_port()).Send(method, path, headers, body).value();
  }
  Reply Post(const std::string& path, const std::string& key, std::string_view body = "{}") const {
    return Send("POST", path, body, {{"Idempotency-Key", key}});
  }
  Reply Admin(std::string_view method, const std::string& path) const {
    return daybook::http::testing::Client(running_->admin_port()).Send(method, path).value();
  }
  template <class Row>
  Row Get(const std::string& path) const {
    const Reply reply = Send("GET", path);
    Row row;
    EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(reply.body, &row).ok()) << path << ": " << reply.body;
    return row;
  }

  std::string PathOf(const std::string& name) const { return directory_.path() + "/" + name; }
  std::string data_dir() const { return PathOf("data"); }

 private:
  daybook::testing::TemporaryDirectory directory_;
  std::string client_ = "*";
  std::string roles_ = "staff";
  std::unique_ptr<daybook::App> app_;
  std::unique_ptr<daybook::RunningApp> running_;
};

MATCHER(Succeeds, "") {
  *result_listener << arg.status << " " << arg.body;
  return arg.status == 200 || arg.status == 201;
}

MATCHER_P(IsRefusedWith, problem, "") {
  *result_listener << arg.status << " " << arg.body;
  return arg.status / 100 == 4 && absl::StrContains(arg.body, absl::StrCat("urn:daybook:problem:", problem));
}

class CorrectionRecipeTest : public RecipeTest {
 protected:
  void SetUp() override {
    Restart(corrections::MakeService());
    ASSERT_THAT(Send("PUT", "/entries/1", R"({"work":{"project":"roof","minutes":480}})"), Succeeds());
    ASSERT_THAT(Send("PUT", "/entries/2", R"({"work":{"project":"roof","minutes":30}})"), Succeeds());
  }

  void ExpectTheCorrectedValues() const {
    EXPECT_EQ(Get<v1::TimeEntryState>("/entries/1").work().minutes(), 48);
    EXPECT_EQ(Get<v1::ProjectTotal>("/projects/roof").minutes(), 30);
    EXPECT_EQ(Get<v1::ProjectTotal>("/projects/cellar").minutes(), 48);
  }

  static constexpr std::string_view kCorrection = R"({"work":{"project":"cellar","minutes":48},"reason":"Mistyped."})";
};

TEST_F(CorrectionRecipeTest, ReadModelsAreCorrectedOnceAndReadersSeeBothEvents) {
  ActAs("*", "staff,supervisor");
  ASSERT_THAT(Post("/entries/1:correct", "first", kCorrection), Succeeds());
  ExpectTheCorrectedValues();

  Stop();
  ASSERT_GT(std::filesystem::remove_all(data_dir() + "/read-models"), 0U);
  Restart(corrections::MakeService());
  EXPECT_THAT(Post("/entries/1:correct", "first", kCorrection), Succeeds());
  EXPECT_THAT(Post("/entries/1:correct", "second", kCorrection), Succeeds());
  ExpectTheCorrectedValues();
  for (const char* path : {"/entries/1/history", "/events?subject=time_entry/1"}) {
    const std::string events = Send("GET", path).body;
    EXPECT_THAT(events, ContainsRegex("480.*before.*480.*after.*48.*Mistyped")) << path;
    EXPECT_EQ(Occurrences(events, "Mistyped"), 1U) << events;
  }
}

TEST_F(CorrectionRecipeTest, ACorrectionNeedsTheRoleAReasonAndACurrentETag) {
  EXPECT_THAT(Post("/entries/1:correct", "a", kCorrection), IsRefusedWith("role-required"));
  ActAs("*", "staff,supervisor");
  EXPECT_THAT(Post("/entries/1:correct", "b", R"({"work":{"project":"roof"}})"), IsRefusedWith("reason-missing"));
  const std::string seen(Send("GET", "/entries/1").Header("ETag"));
  const auto correct = [&](const std::string& key, std::string_view body) {
    return Send("POST", "/entries/1:correct", body, {{"Idempotency-Key", key}, {"If-Match", seen}});
  };
  EXPECT_THAT(correct("c", kCorrection), Succeeds());
  EXPECT_EQ(correct("d", R"({"work":{"project":"roof"},"reason":"Void."})").status, 412);
  ExpectTheCorrectedValues();
}

class PeriodRecipeTest : public RecipeTest {
 protected:
  void SetUp() override {
    Restart(periods::MakeService());
    ActAs("c7", "accountant");
    ASSERT_THAT(Send("PUT", "/periods/cash~1", R"({"client_id":"c7"})"), Succeeds());
    ASSERT_THAT(Post("/periods/cash~1:post", "sale", kEntry), Succeeds());
  }

  v1::PeriodState Period(int number) const { return Get<v1::PeriodState>(absl::StrCat("/periods/cash~", number)); }

  static constexpr std::string_view kEntry = R"({"amount_cents":700})";
};

TEST_F(PeriodRecipeTest, TheBalanceIsCarriedForwardOnceDespiteRetriesAndARestart) {
  ASSERT_THAT(Post("/periods/cash~1:close", "close"), Succeeds());
  EXPECT_THAT(Post("/periods/cash~1:close", "close"), Succeeds());
  Restart(periods::MakeService());
  EXPECT_THAT(Post("/periods/cash~1:close", "close"), Succeeds());
  EXPECT_THAT(Post("/periods/cash~1:close", "close-again"), Succeeds());

  EXPECT_TRUE(Period(1).is_closed());
  EXPECT_EQ(Period(1).version(), 3U);
  EXPECT_EQ(Period(2).opening_cents(), 700);
  EXPECT_EQ(Period(2).version(), 1U);
  EXPECT_THAT(Send("PUT", "/periods/cash~3", R"({"client_id":"c7"})"), IsRefusedWith("not-the-first-period"));
}

TEST_F(PeriodRecipeTest, ALateEntryIsRejectedAndThenBookedInTheOpenPeriod) {
  ASSERT_THAT(Post("/periods/cash~1:close", "close"), Succeeds());
  Restart(periods::MakeService());
  EXPECT_THAT(Post("/periods/cash~1:post", "sale", kEntry), Succeeds()) << "a retry is not a late entry";
  EXPECT_THAT(Post("/periods/cash~1:post", "refund", R"({"amount_cents":-50})"), IsRefusedWith("period-closed"));
  EXPECT_THAT(Post("/periods/cash~2:post", "late-refund", R"({"amount_cents":-50,"late_for":1})"), Succeeds());
  EXPECT_THAT(Post("/periods/cash~2:post", "huge", R"({"amount_cents":"9223372036854775807"})"),
              IsRefusedWith("amount-too-large"));

  EXPECT_EQ(Period(1).balance_cents(), 700);
  EXPECT_EQ(Period(1).version(), 3U) << "a rejection is not an event";
  EXPECT_EQ(Period(2).balance_cents(), 650);
  EXPECT_THAT(Send("GET", "/periods/cash~2/history").body, HasSubstr(R"("late_for":1)"));
}

TEST_F(PeriodRecipeTest, AnEntryThatRacesWithTheCloseIsCarriedForwardOrRejected) {
  std::int64_t accepted = 0;
  std::jthread poster([&] {
    for (; accepted < 10'000; ++accepted) {
      const Reply reply = Post("/periods/cash~1:post", absl::StrCat("race-", accepted), kEntry);
      if (reply.status == 200) continue;
      EXPECT_THAT(reply, IsRefusedWith("period-closed"));
      break;
    }
  });
  EXPECT_TRUE(Eventually([&] { return Period(1).version() > 3; }));
  EXPECT_THAT(Post("/periods/cash~1:close", "close"), Succeeds());
  poster.join();
  const std::int64_t total_cents = 700 * (1 + accepted);
  EXPECT_EQ(Period(1).balance_cents(), total_cents);
  EXPECT_EQ(Period(2).opening_cents(), total_cents);
}

struct Person {
  std::string id;
  std::string name;
  std::vector<std::string> emails;
};

class RetentionRecipeTest : public RecipeTest {
 protected:
  using Client = retention::Client;
  using Contact = retention::Contact;

  daybook::App Service() const {
    return retention::MakeService(daybook::erasure::Sweep({absl::Hours(24), PathOf("register")}));
  }

  template <class A>
  static void Execute(daybook::app::Engine& engine, const std::string& key, typename A::Command command) {
    const auto outcome = engine.executor<A>().ExecuteAndWait(key, std::move(command), {});
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    EXPECT_FALSE(outcome->rejection.has_value()) << key;
  }

  static void Register(daybook::app::Engine& engine, const Person& person) {
    v1::RegisterClient command;
    command.set_client_id(person.id);
    command.set_name(person.name);
    Execute<Client>(engine, person.id, command);
    for (std::size_t i = 0; i < person.emails.size(); ++i) {
      v1::AddContact add;
      add.set_client_id(person.id);
      add.set_email(person.emails[i]);
      Execute<Contact>(engine, absl::StrCat(person.id, "~", i + 1), add);
    }
  }

  // Runs the service six years ago, when two clients depart. One rejoins, and a third departs two years later.
  void RunInThePast() const {
    const absl::Duration year = absl::Hours(24 * 365);
    daybook::testing::FakeClock clock(
        daybook::FromAbslTime(daybook::ToAbslTime(daybook::Clock::System().Now()) - 6 * year));
    std::ofstream(PathOf("register")).close();
    const daybook::App app = Service();
    const auto engine = app.Open({.data_dir = data_dir(), .partitions = kPartitions, .clock = &clock}).value();
    for (const Person& person : {departed_, rejoined_, recent_}) Register(*engine, person);
    Execute<Client>(*engine, departed_.id, v1::Depart());
    Execute<Client>(*engine, rejoined_.id, v1::Depart());
    EXPECT_TRUE(Eventually([&] {
      clock.Advance(absl::Seconds(10));
      return engine->processes().Status().front().deadlines == 2;
    }));
    clock.Advance(2 * year);
    Execute<Client>(*engine, rejoined_.id, v1::Rejoin());
    Execute<Client>(*engine, recent_.id, v1::Depart());
  }

  // Returns how many of the person's values occur in the files of the data directory.
  std::size_t ValuesInFiles(const Person& person) const {
    std::string bytes;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(data_dir())) {
      if (!entry.is_regular_file()) continue;
      std::ostringstream file;
      file << std::ifstream(entry.path(), std::ios::binary).rdbuf();
      bytes += file.view();
    }
    std::size_t found = absl::StrContains(bytes, person.name) ? 1 : 0;
    for (const std::string& email : person.emails) found += absl::StrContains(bytes, email) ? 1 : 0;
    return found;
  }

  bool IsSwept(const std::string& stream) const {
    return absl::StrContains(Admin("GET", "/erasures?stream=" + stream).body, R"("state":"swept")");
  }

  // Sweeps until the departed client and its contacts are reported as swept.
  bool SweepUntilFinished() const {
    const auto is_forgotten = [&](const std::string& id) {
      return absl::StrContains(Send("GET", "/contacts/" + id).body, R"("is_forgotten":true)");
    };
    if (!Eventually([&] { return is_forgotten("c7~1") && is_forgotten("c7~2"); })) return false;
    return Eventually([&] {
      if (IsSwept("client/c7") && IsSwept("contact/c7~1") && IsSwept("contact/c7~2")) return true;
      if (!absl::StrContains(Admin("GET", "/erasures").body, R"("activity":")")) Admin("POST", "/erasures/sweep");
      return false;
    });
  }

  // The values look random, so that compression cannot hide them from a search of the files.
  const Person departed_ = {"c7", "Zq7wXk2LmP9v", {"Hw3tRb8NcY5d", "Jf6sVg1QeU4a"}};
  const Person rejoined_ = {"c8", "Mn5yDp0KoB7i", {"Tx9cGz3WrE2l"}};
  const Person recent_ = {"c9", "Ab4hSu8FjC6q", {"Oy1kIv7ZnL0w"}};
};

TEST_F(RetentionRecipeTest, OnlyAnExpiredClientAndItsContactsLeaveTheFiles) {
  RunInThePast();
  ASSERT_EQ(ValuesInFiles(departed_), 3U);

  Restart(Service());
  ASSERT_TRUE(SweepUntilFinished());
  EXPECT_EQ(Get<v1::ClientState>("/clients/c7").status(), v1::ClientState::STATUS_FORGOTTEN);
  EXPECT_THAT(Send("GET", "/clients/c7/history").body, Not(HasSubstr(departed_.name)));
  Stop();
  EXPECT_EQ(ValuesInFiles(departed_), 0U);
  EXPECT_EQ(ValuesInFiles(rejoined_), 2U);
  EXPECT_EQ(ValuesInFiles(recent_), 2U);

  Restart(Service());
  EXPECT_TRUE(IsSwept("client/c7"));
  EXPECT_EQ(Get<v1::ClientState>("/clients/c7").name(), "");
  EXPECT_EQ(Get<v1::ClientState>("/clients/c8").name(), rejoined_.name);
  EXPECT_EQ(Get<v1::ContactState>("/contacts/c9~1").email(), recent_.emails[0]);
  EXPECT_THAT(Post("/clients/c7:rejoin", "rejoin"), IsRefusedWith("no-such-client"));
}

TEST_F(RetentionRecipeTest, ARestoredTimerErasesTheClientAgain) {
  RunInThePast();
  std::filesystem::copy(data_dir(), PathOf("backup"), std::filesystem::copy_options::recursive);
  Restart(Service());
  ASSERT_TRUE(SweepUntilFinished());
  Stop();

  std::filesystem::remove_all(data_dir());
  std::filesystem::rename(PathOf("backup"), data_dir());
  ASSERT_EQ(ValuesInFiles(departed_), 3U);
  Restart(Service());
  ASSERT_TRUE(SweepUntilFinished()) << Admin("GET", "/erasures").body;
  Stop();
  EXPECT_EQ(ValuesInFiles(departed_), 0U);
}

TEST_F(RetentionRecipeTest, AContactNeedsAnActiveClientOfItsOwn) {
  Restart(Service());
  ActAs("c7", "staff");
  ASSERT_THAT(Send("PUT", "/clients/c7", R"({"client_id":"c7"})"), Succeeds());
  EXPECT_THAT(Send("PUT", "/contacts/c7~1", R"({"client_id":"c7"})"), Succeeds());
  EXPECT_THAT(Send("PUT", "/contacts/c8~1", R"({"client_id":"c7"})"), IsRefusedWith("wrong-key"));
  ASSERT_THAT(Post("/clients/c7:depart", "depart"), Succeeds());
  EXPECT_THAT(Send("PUT", "/contacts/c7~2", R"({"client_id":"c7"})"), IsRefusedWith("client-not-active"));
  EXPECT_THAT(Get<v1::ClientState>("/clients/c7").contact_ids(), ::testing::ElementsAre("c7~1"));
}

TEST(RetentionRecipeSpec, TheTimerOfAnEarlierDepartureErasesNothing) {
  v1::ClientRegistered registered;
  registered.set_name("Ann Lee");
  v1::ClientDeparted first;
  first.set_erase_at_us(1);
  v1::ClientDeparted second;
  second.set_erase_at_us(2);
  v1::ForgetClient forget;
  forget.set_erase_at_us(1);

  daybook::testing::Spec<retention::Client> spec;
  spec.Given(registered, first, v1::ClientRejoined()).When(forget).ThenNothing();
  spec.Given(second).When(forget).ThenNothing();
  forget.set_erase_at_us(2);
  spec.When(forget).Then(v1::ClientForgotten()).ThenRetryIsUnchanged();
}

}  // namespace
}  // namespace recipes
