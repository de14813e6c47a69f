// Pages far down the compatibility list are found by counts, whatever the keys look like.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <tuple>

#include "beneficiary/migration/compat/compat_order.h"
#include "beneficiary/read_models/tests/view_log.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary {
namespace {

using Shown = events::v1::BeneficiaryRegistered;

// Of any size, now and then below zero.
std::int64_t RandomNumber(std::mt19937_64& random) {
  const auto number = static_cast<std::int64_t>(random() >> (1 + random() % 63));
  return random() % 8 == 0 ? -number : number;
}

Shown RandomBeneficiary(int n, std::mt19937_64& random) {
  Shown e;
  e.set_id(daybook::NameBasedUuid(daybook::kUuidNamespaceDns, std::to_string(n)).ToString());
  e.set_client_id("C1");
  e.set_active(true);
  const bool here = random() % 4 == 0;
  const std::string legacy_id = random() % 16 == 0 ? "text " + std::to_string(n) : std::to_string(RandomNumber(random));
  e.mutable_origin()->set_system(here ? "daybook" : "bos");
  e.mutable_origin()->set_instance(here ? "" : "uk");
  e.mutable_origin()->set_id(here ? e.id() : legacy_id);
  // Many at the same moment, as a batch of commands leaves them.
  e.set_created_at_us(1'700'000'000'000'000 + static_cast<std::int64_t>(random() % 50) * 40'000'000);
  return e;
}

// Legacy numbers, other legacy keys, and then those created here.
bool IsBefore(const Shown& a, const Shown& b) {
  const auto order = [](const Shown& e) {
    const std::string& id = e.origin().id();
    if (e.origin().system() != "bos") return std::make_tuple(2, e.created_at_us(), id);
    return id.starts_with("text") ? std::make_tuple(1, std::int64_t{0}, id) : std::make_tuple(0, std::stol(id), id);
  };
  return order(a) < order(b);
}

std::vector<std::string> PageOf(const CompatQuery& query, std::uint64_t page, std::uint64_t page_size) {
  std::string body;
  EXPECT_TRUE(query.AppendTo({.instance = "uk", .client_id = "C1", .page = page, .page_size = page_size}, body).ok());
  std::vector<std::string> ids;
  const std::string start = R"({"beneficiary_id":")";
  for (std::size_t at = 0; (at = body.find(start, at)) != std::string::npos;) {
    at += start.size();
    ids.push_back(body.substr(at, body.find('"', at) - at));
  }
  return ids;
}

void CheckPages(const CompatQuery& query, std::vector<Shown> shown) {
  std::sort(shown.begin(), shown.end(), IsBefore);
  for (const std::size_t page_size : {std::size_t{1}, std::size_t{7}, std::size_t{100}}) {
    for (std::size_t first = 0; first < shown.size() + page_size; first += page_size) {
      std::vector<std::string> expected;
      for (std::size_t i = first; i < std::min(first + page_size, shown.size()); ++i) {
        expected.push_back(shown[i].origin().id());
      }
      ASSERT_EQ(PageOf(query, first / page_size + 1, page_size), expected) << first;
    }
  }
}

TEST(DeepPagesTest, EachPageHasWhatBelongsThereAndNoCountsRemain) {
  const std::uint64_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937_64 random(seed);
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  log.ListClient("uk", "C1");
  std::map<std::string, Shown> by_legacy_id;  // each once
  for (int n = 0; n < 400; ++n) {
    const Shown e = RandomBeneficiary(n, random);
    by_legacy_id.emplace(e.origin().id(), e);
  }
  std::vector<Shown> shown;
  for (const auto& [id, e] : by_legacy_id) shown.push_back(e);
  for (const Shown& e : shown) log.Append(e.id(), {e});
  log.WaitUntilShown();
  CheckPages(log.compat(), shown);

  std::shuffle(shown.begin(), shown.end(), random);
  while (!shown.empty()) {
    const std::size_t left = shown.size() > 100 ? shown.size() / 2 : 0;
    for (; shown.size() > left; shown.pop_back()) log.Append(shown.back().id(), {events::v1::BeneficiaryRemoved()});
    log.WaitUntilShown();
    CheckPages(log.compat(), shown);
  }
  for (const auto& [key, value] : DumpModels(*models)) EXPECT_FALSE(key.starts_with("compat.v2/k")) << key;
}

TEST(DeepPagesTest, OrdersSortAsNumbers) {
  std::vector<std::int64_t> numbers = {INT64_MIN, INT64_MIN + 1, -65537, -65536, -257,  -256,     -255, -2, -1, 0,
                                       1,         255,           256,    65535,  65536, INT64_MAX};
  std::vector<std::string> orders;
  for (const std::int64_t number : numbers) {
    state::v1::BeneficiaryState state;
    state.mutable_origin()->set_system("bos");
    state.mutable_origin()->set_id(std::to_string(number));
    orders.push_back(internal::CompatOrder(state));
    EXPECT_LE(internal::CountedBytes(orders.back().front()), orders.back().size());
  }
  EXPECT_TRUE(std::is_sorted(orders.begin(), orders.end()));
}

}  // namespace
}  // namespace beneficiary
