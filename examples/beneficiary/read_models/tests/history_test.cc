// Random histories: whatever happens to the beneficiaries, the read models are what the states say, and a rebuild from
// zero gives the same bytes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <tuple>

#include "beneficiary/migration/compat/render.h"
#include "beneficiary/read_models/tests/random_commands.h"
#include "beneficiary/read_models/tests/view_log.h"

namespace beneficiary {
namespace {

using State = state::v1::BeneficiaryState;

class History {
 public:
  History(std::uint32_t seed, ViewLog& log) : commands_(seed), log_(log) {
    for (const std::string& client : RandomCommands::kClients) log_.ListClient("uk", client);
  }

  void Step() {
    const RandomCommands::Command command = commands_.Next();
    log_.Append(command.id, command.events);
  }

  void CheckLists(const ListQuery& query) {
    for (const std::string& client : RandomCommands::kClients) {
      ListRequest request;
      request.filter.client_id = client;
      if (Below(2) == 0) request.filter.currency = RandomCommands::kCurrencies[Below(2)];
      if (Below(2) == 0) request.filter.iban = RandomCommands::kIbans[Below(3)];
      if (Below(3) == 0) request.filter.status = static_cast<ListFilter::Status>(Below(3));
      if (Below(3) == 0) request.filter.q = "NAME " + std::to_string(Below(3));
      request.limit = 1 + Below(5);
      const std::string seen = AllPages(
          request, [&](const ListRequest& next, std::string& page) { return query.AppendItemsTo(next, page); });
      ASSERT_EQ(seen, Expected([&](const State& s) { return Listed(s, request.filter); }));
    }
  }

  void CheckReviews(const ListQuery& query) {
    const auto may_read = [](std::string_view client_id) { return client_id != "C2"; };
    ReviewsRequest request{.may_read = may_read, .limit = static_cast<std::size_t>(1 + Below(5)), .cursor = ""};
    const std::string seen = AllPages(request, [&](const ReviewsRequest& next, std::string& page) {
      std::string framed;
      const absl::StatusOr<ListPage> result = query.AppendReviewsTo(next, framed);
      const std::size_t begin = framed.find('[') + 1;
      page = framed.substr(begin, framed.rfind(']') - begin);
      return result;
    });
    ASSERT_EQ(seen, Expected([&](const State& s) {
                return !s.removed() && !s.screening().review().empty() && may_read(s.client_id());
              }));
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

  // The items of all pages from the first one.
  template <class Request, class Read>
  static std::string AllPages(Request request, Read read) {
    std::string seen;
    do {
      std::string page;
      const absl::StatusOr<ListPage> result = read(request, page);
      EXPECT_TRUE(result.ok()) << result.status();
      if (!result.ok()) break;
      if (!page.empty()) seen += (seen.empty() ? "" : ",") + page;
      request.cursor = result->next_cursor;
    } while (!request.cursor.empty());
    return seen;
  }

  template <class Is>
  std::string Expected(Is is_wanted) {
    std::string expected;
    for (const auto& [id, known] : commands_.known()) {
      if (known.state.lifecycle() != State::LIFECYCLE_REGISTERED || !is_wanted(known.state)) continue;
      if (!expected.empty()) expected += ',';
      AppendDefinitiveJson(known.state, daybook::Revision(known.revision), expected);
    }
    return expected;
  }

  static bool Listed(const State& s, const ListFilter& filter) {
    using Status = ListFilter::Status;
    if (s.client_id() != filter.client_id) return false;
    const Status status = s.removed() ? Status::kDeleted : s.active() ? Status::kActive : Status::kInactive;
    if (filter.status ? status != *filter.status : status == Status::kDeleted) return false;
    const auto any_account = [&s](auto matches) {
      return std::any_of(s.bank_accounts().begin(), s.bank_accounts().end(), matches);
    };
    if (filter.currency && !any_account([&](const auto& a) { return a.currency() == *filter.currency; })) return false;
    if (filter.iban && !any_account([&](const auto& a) { return a.active() && a.iban() == *filter.iban; })) {
      return false;
    }
    return !filter.q || s.details().name()[5] == filter.q->back();  // "Name 1" or "name 1!", and "NAME 1"
  }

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

TEST(HistoryTest, TheReadModelsAreWhatTheStatesSayAndEqualARebuild) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  History history(seed, log);
  const CompatQuery cached = log.compat();
  const CompatQuery uncached = log.compat({.page_cache_bytes_max = 0});
  for (int round = 0; round < 30; ++round) {
    for (int step = 0; step < 25; ++step) history.Step();
    if (round % 7 == 0) log.Restart();
    log.WaitUntilShown();
    history.CheckLists(log.list());
    history.CheckLists(log.list(ListProjectionV1::kName));
    history.CheckReviews(log.list());
    history.CheckReviews(log.list(ListProjectionV1::kName));
    history.CheckCompat(round % 2 == 0 ? cached : uncached);
    history.CheckCompat(log.compat({}, CompatProjectionV1::kName));
    if (::testing::Test::HasFatalFailure()) return;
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
