// From recorded change records to what the queries serve: gateway, committer, domain and read models together, judged
// by what BOS itself answered (tests/fixtures).
#include <gtest/gtest.h>

#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "beneficiary/migration/capture/bos.h"
#include "beneficiary/migration/capture/tests/fixtures.h"
#include "beneficiary/read_models/tests/expect_served.h"
#include "beneficiary/read_models/tests/fixture_set.h"
#include "daybook/base/hash.h"
#include "daybook/capture/internal/executor_sink.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"

namespace beneficiary {
namespace {

namespace cdc = daybook::cdc;
using daybook::capture::ExecutorSink;
using daybook::capture::InstanceGateway;
using daybook::cdc_test::Fixture;
using daybook::cdc_test::GetFixture;

constexpr absl::Duration kLimit = absl::Seconds(120);
constexpr std::size_t kRecordsPerBatch = 500;

// The whole app with a gateway, both in `data_dir`. If that is "", nothing outlasts the service.
class Service {
 public:
  Service(const std::string& data_dir, const std::string& instance)
      : app_((data_dir.empty() ? scratch_.path() : data_dir) + "/app") {
    if (data_dir.empty()) {
      rows_ = daybook::store::NewMemoryKeyValue();
    } else {
      rows_ = *daybook::store::OpenRocksKeyValue({.path = data_dir + "/gateway"});
    }
    sink_ = std::make_unique<ExecutorSink>(app_.engine().router(), Bos().actor());
    // Dead letters need a place, and no set has any.
    absl::StatusOr<std::unique_ptr<InstanceGateway>> gateway = InstanceGateway::Open(
        {.database = &Bos(), .data_dir = letters_.path(), .instance = instance}, rows_.get(), sink_.get());
    EXPECT_TRUE(gateway.ok()) << gateway.status();
    gateway_ = *std::move(gateway);
  }

  ServedApp& app() { return app_; }
  InstanceGateway& gateway() { return *gateway_; }

  absl::Status Ingest(const std::vector<cdc::Record>& records) {
    for (std::size_t at = 0; at < records.size(); at += kRecordsPerBatch) {
      const std::size_t size = std::min(kRecordsPerBatch, records.size() - at);
      DAYBOOK_RETURN_IF_ERROR(gateway_->engine().Ingest({records.data() + at, size}));
    }
    DAYBOOK_RETURN_IF_ERROR(gateway_->engine().Flush());
    return gateway_->engine().Drain(kLimit);
  }

 private:
  daybook::testing::TemporaryDirectory letters_;
  daybook::testing::TemporaryDirectory scratch_;
  ServedApp app_;
  std::unique_ptr<daybook::store::KeyValue> rows_;
  std::unique_ptr<ExecutorSink> sink_;
  std::unique_ptr<InstanceGateway> gateway_;
};

using daybook::cdc_test::OtherThanBos;
using daybook::cdc_test::Repeated;

class EndToEndFixtureTest : public ::testing::TestWithParam<const char*> {
 protected:
  void ExpectServedAsBosDoes(Service& service) {
    ServedApp& app = service.app();
    ASSERT_NO_FATAL_FAILURE(app.WaitUntilShown());
    ExpectV1AsRecorded(app, set_, 200);
    for (const FixtureSet::CompatPage& page : set_.compat) {
      const ServedApp::Reply reply =
          app.Get("/client/beneficiaries?client_id=" + page.client_id + "&page=" + std::to_string(page.page));
      ASSERT_EQ(reply.status, 200) << reply.body;
      ASSERT_EQ(reply.Header("X-Total-Count"), std::to_string(page.total)) << OtherThanBos();
      ASSERT_EQ(daybook::ToHex(daybook::Sha256(reply.body)), page.sha256) << page.client_id << "\n"
                                                                          << reply.body << OtherThanBos();
    }
  }

  const Fixture& fixture_ = GetFixture(GetParam());
  const FixtureSet set_ = LoadFixtureSet(GetParam());
};

TEST_P(EndToEndFixtureTest, TheFileIsServedAsBosServesItAndASecondTimeChangesNothing) {
  const daybook::testing::TemporaryDirectory directory;
  {
    Service service(directory.path(), set_.instance);
    ASSERT_EQ(service.gateway().IngestFile(fixture_.path), absl::OkStatus());
    ExpectServedAsBosDoes(service);
    const std::uint64_t commands = service.gateway().counters().commands;
    const daybook::Position end = service.app().engine().store().DurableWatermark();
    EXPECT_GE(commands, set_.definitive.size());

    ASSERT_EQ(service.gateway().IngestFile(fixture_.path), absl::OkStatus());
    EXPECT_EQ(service.gateway().counters().commands, commands) << Repeated();
    EXPECT_EQ(service.app().engine().store().DurableWatermark(), end) << Repeated();
  }
  Service again(directory.path(), set_.instance);
  ExpectServedAsBosDoes(again);
}

TEST_P(EndToEndFixtureTest, NoInterleavingAndNoRedeliveryChangesWhatIsServed) {
  const int runs = (GetParam() == std::string("sample") ? 120 : 40) / daybook::cdc_test::CaseShare();
  const std::uint32_t first_seed = std::random_device()() % 1'000'000;
  std::cout << "seeds " << first_seed << " to " << first_seed + static_cast<std::uint32_t>(runs) - 1 << std::endl;
  for (int run = 0; run < runs; ++run) {
    const std::uint64_t seed = first_seed + static_cast<std::uint64_t>(run);
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    std::mt19937_64 random(seed);
    std::vector<cdc::Record> records;
    for (const std::size_t i : daybook::cdc_test::Interleaving(fixture_.records, seed)) {
      records.push_back(daybook::cdc_test::View(fixture_.records[i]));
    }
    Service service("", set_.instance);
    ASSERT_EQ(service.Ingest(records), absl::OkStatus());
    // Any suffix twice, as after a consumer's restart.
    records.erase(records.begin(), records.begin() + static_cast<std::ptrdiff_t>(random() % records.size()));
    const std::uint64_t commands = service.gateway().counters().commands;
    ASSERT_EQ(service.Ingest(records), absl::OkStatus());
    EXPECT_EQ(service.gateway().counters().commands, commands) << Repeated();
    ExpectServedAsBosDoes(service);
    if (HasFatalFailure()) return;
  }
}

INSTANTIATE_TEST_SUITE_P(Sets, EndToEndFixtureTest, ::testing::ValuesIn(kFixtureSets), [](const auto& set) {
  std::string name = set.param;
  for (char& c : name) c = c == '-' ? '_' : c;
  return name;
});

}  // namespace
}  // namespace beneficiary
