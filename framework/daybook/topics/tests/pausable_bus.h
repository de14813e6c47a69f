#ifndef DAYBOOK_TOPICS_TESTS_PAUSABLE_BUS_H_
#define DAYBOOK_TOPICS_TESTS_PAUSABLE_BUS_H_

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::topics {

// While it is paused, its consumers receive nothing.
class PausableBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    DAYBOOK_ASSIGN_OR_RETURN(auto inner, ForwardingBus::NewConsumer(options));
    return std::make_unique<Consumer>(std::move(inner), is_paused);
  }

  std::atomic<bool> is_paused = false;

 private:
  struct Consumer final : testing::ForwardingConsumer {
    Consumer(std::unique_ptr<bus::Consumer> inner, const std::atomic<bool>& paused)
        : ForwardingConsumer(std::move(inner)), is_paused(paused) {}
    absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions& options) override {
      absl::StatusOr<bus::RecordBatch> batch = ForwardingConsumer::Poll(options);
      EXPECT_TRUE(testing::Eventually([this] { return !is_paused; }));
      return batch;
    }
    const std::atomic<bool>& is_paused;
  };
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_PAUSABLE_BUS_H_
