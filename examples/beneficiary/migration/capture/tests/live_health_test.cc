// What a live gateway says of itself while it cannot do its work.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>

#include "beneficiary/migration/capture/bos.h"
#include "beneficiary/migration/capture/tests/live_kit.h"
#include "daybook/capture/internal/gateway_status.h"
#include "daybook/observe/metrics.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/testing/internal/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::live_test {
namespace {

using capture::LiveGatewayOptions;
using cdc_test::GetFixture;
using ::testing::HasSubstr;

// A bus on which a gateway never comes to the end of what there is to read, until it is told otherwise. It counts who
// joins a group.
class EndlessBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;

  std::atomic<bool> is_endless = true;
  std::atomic<int> joined = 0;

  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    auto consumer = ForwardingBus::NewConsumer(options);
    if (!consumer.ok()) return consumer;
    return std::make_unique<Behind>(*this, *std::move(consumer));
  }
  absl::StatusOr<std::unique_ptr<bus::Membership>> Join(const bus::MembershipOptions& options) override {
    ++joined;
    return ForwardingBus::Join(options);
  }

 private:
  class Behind final : public testing::ForwardingConsumer {
   public:
    Behind(EndlessBus& bus, std::unique_ptr<bus::Consumer> inner) : ForwardingConsumer(std::move(inner)), bus_(bus) {}
    bool CaughtUp() const override { return !bus_.is_endless && ForwardingConsumer::CaughtUp(); }

   private:
    EndlessBus& bus_;
  };
};

// Brokers that take two seconds for each request, on a clock of their own. It measures how long a member is silent.
class SlowBus final : public testing::ForwardingBus, public Clock {
 public:
  using ForwardingBus::ForwardingBus;

  std::atomic<int> longest_silence_seconds = 0;

  Timestamp Now() const override { return System().Now(); }
  absl::Duration Monotonic() const override { return MonotonicNow() + absl::Seconds(seconds_.load()); }

  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    return std::make_unique<SlowConsumer>(*this, ForwardingBus::NewConsumer(options).value());
  }
  absl::StatusOr<std::unique_ptr<bus::TransactionalProducer>> NewTransactionalProducer(
      const bus::TransactionalProducerOptions& options) override {
    return std::make_unique<SlowProducer>(*this, ForwardingBus::NewTransactionalProducer(options).value());
  }
  absl::StatusOr<std::unique_ptr<bus::Membership>> Join(const bus::MembershipOptions& options) override {
    return std::make_unique<TimedMember>(*this, ForwardingBus::Join(options).value());
  }

 private:
  class SlowConsumer final : public testing::ForwardingConsumer {
   public:
    SlowConsumer(SlowBus& bus, std::unique_ptr<bus::Consumer> inner)
        : ForwardingConsumer(std::move(inner)), bus_(bus) {}
    absl::StatusOr<std::int32_t> PartitionCount(std::string_view topic, absl::Duration timeout) override {
      bus_.seconds_ += 2;
      return ForwardingConsumer::PartitionCount(topic, timeout);
    }
    absl::StatusOr<bus::OffsetRange> Offsets(const bus::TopicPartition& partition, absl::Duration timeout) override {
      bus_.seconds_ += 2;
      return ForwardingConsumer::Offsets(partition, timeout);
    }

   private:
    SlowBus& bus_;
  };

  class SlowProducer final : public testing::ForwardingTransactionalProducer {
   public:
    SlowProducer(SlowBus& bus, std::unique_ptr<bus::TransactionalProducer> inner)
        : ForwardingTransactionalProducer(std::move(inner)), bus_(bus) {}
    absl::Status Flush(absl::Duration timeout) override {
      bus_.seconds_ += 2;
      return ForwardingTransactionalProducer::Flush(timeout);
    }

   private:
    SlowBus& bus_;
  };

  class TimedMember final : public bus::Membership {
   public:
    TimedMember(SlowBus& bus, std::unique_ptr<bus::Membership> inner)
        : bus_(bus), inner_(std::move(inner)), polled_at_(bus.seconds_) {}
    absl::StatusOr<std::optional<bus::OwnershipChange>> Poll(absl::Duration timeout) override {
      const int now = bus_.seconds_;
      bus_.longest_silence_seconds = std::max(bus_.longest_silence_seconds.load(), now - polled_at_);
      polled_at_ = now;
      return inner_->Poll(timeout);
    }
    absl::Status Leave(absl::Duration timeout) override { return inner_->Leave(timeout); }
    std::vector<bus::TopicPartition> owned() const override { return inner_->owned(); }
    bus::GroupMetadata metadata() const override { return inner_->metadata(); }

   private:
    SlowBus& bus_;
    const std::unique_ptr<bus::Membership> inner_;
    int polled_at_;
  };

  std::atomic<int> seconds_ = 0;
};

class GatewayHealthTest : public ::testing::Test {
 protected:
  LiveGatewayOptions Options() {
    LiveGatewayOptions options;
    options.database = &beneficiary::Bos();
    options.data_dir = directory_.path();
    options.sources = {{"uk", "bos-uk"}};
    options.session_timeout = absl::Milliseconds(500);
    options.hang_timeout = absl::Minutes(1);
    return options;
  }
  static std::string MetricsOf(Instance& gateway) {
    observe::Metrics metrics;
    capture::ExposeLiveGateway(*gateway, gateway.options().sources, metrics);
    return metrics.Text();
  }

  testing::TemporaryDirectory directory_;
  const std::unique_ptr<bus::Bus> bus_ = testing::NewForgettingMemoryBus();
};

// At whichever write: some are made while records are applied, others between.
TEST_F(GatewayHealthTest, AFullDiskStopsItWithTheReasonAndAnotherOneTakesOver) {
  for (int writes = 4; writes < 10; ++writes) {
    SCOPED_TRACE(::testing::Message() << "at write " << writes);
    const std::unique_ptr<bus::Bus> bus = testing::NewForgettingMemoryBus();
    MakeTopics(*bus, GetFixture("sample"), "bos-uk");
    Instance full(*bus, Options());
    ASSERT_EQ(full.Start(writes, MortalKeyValue::Death::kDiskFull), absl::OkStatus());
    Produce(*bus, GetFixture("sample"), "bos-uk");
    ASSERT_TRUE(Eventually([&] { return full.IsStopped() || (full.IsActive() && full.IsQuiet()); }));
    if (!full.IsStopped()) {  // it needs fewer writes if more records come together
      EXPECT_GT(writes, 4);
      break;
    }
    for (const absl::Status& said : {full->status().error, full->Readiness()}) {
      EXPECT_THAT(std::string(said.message()), HasSubstr("No space left on device. Make room"));
    }
    EXPECT_THAT(capture::StatusJson(full->status()), HasSubstr("No space left on device"));
    EXPECT_THAT(MetricsOf(full), HasSubstr("gateway_stopped 1"));

    Instance other(*bus, Options());
    ASSERT_EQ(other.Start(), absl::OkStatus());
    EXPECT_TRUE(Eventually([&] { return other.IsActive() && other.IsQuiet(); }));
    ExpectNothingTwice(ReadCommands(*bus, "uk"));
  }
}

TEST_F(GatewayHealthTest, OneThatHangsInAWriteSaysSo) {
  MakeTopics(*bus_, GetFixture("sample"), "bos-uk");
  Instance gateway(*bus_, Options());
  gateway.options().hang_timeout = absl::Seconds(2);
  ASSERT_EQ(gateway.Start(), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return gateway->Readiness().ok(); }));
  gateway.gate().Close();
  Produce(*bus_, GetFixture("sample"), "bos-uk");
  ASSERT_TRUE(Eventually([&] { return gateway.gate().IsHolding(); }));
  EXPECT_TRUE(Eventually([&] { return absl::IsUnavailable(gateway->Readiness()); }));
  EXPECT_THAT(capture::StatusJson(gateway->status()), HasSubstr("has made no progress for"));
  EXPECT_THAT(MetricsOf(gateway), HasSubstr("gateway_stopped 1"));
  gateway.gate().Open();
  EXPECT_TRUE(Eventually([&] { return gateway->Readiness().ok(); })) << gateway->Readiness();
}

// Otherwise it loses its partition during each takeover, and starts the next one from the beginning.
TEST_F(GatewayHealthTest, SlowBrokersDoNotKeepItFromPollingItsGroup) {
  MakeTopics(*bus_, GetFixture("sample"), "bos-uk");
  Produce(*bus_, GetFixture("sample"), "bos-uk");
  SlowBus slow(*bus_);
  Instance gateway(slow, Options());
  gateway.options().clock = &slow;
  gateway.options().hang_timeout = absl::Seconds(30);
  ASSERT_EQ(gateway.Start(), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return gateway.IsActive() && gateway->Readiness().ok(); })) << gateway->Readiness();
  const std::uint64_t rounds = gateway->status().rounds;
  ASSERT_TRUE(Eventually([&] { return gateway->status().rounds >= rounds + 2; }));
  EXPECT_LT(slow.longest_silence_seconds, 30);
  EXPECT_EQ(gateway->status().takeovers, 1U);
  ExpectNothingTwice(ReadCommands(*bus_, "uk"));
}

// Whoever joins the group may become the owner at once.
TEST_F(GatewayHealthTest, OneThatStartsAsksForTheWorkOnlyWhenItHasReadWhatThereIs) {
  MakeTopics(*bus_, GetFixture("sample"), "bos-uk");
  Produce(*bus_, GetFixture("sample"), "bos-uk");
  EndlessBus endless(*bus_);
  Instance gateway(endless, Options());
  ASSERT_EQ(gateway.Start(), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return gateway->status().rounds >= 20; }));
  EXPECT_EQ(endless.joined, 0);
  EXPECT_TRUE(absl::IsUnavailable(gateway->Readiness()));
  endless.is_endless = false;
  EXPECT_TRUE(Eventually([&] { return gateway.IsActive() && gateway->Readiness().ok(); })) << gateway->Readiness();
  EXPECT_EQ(endless.joined, 1);
}

}  // namespace
}  // namespace daybook::live_test
