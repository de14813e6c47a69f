#ifndef DAYBOOK_APP_TESTS_OUTBOX_FIXTURE_H_
#define DAYBOOK_APP_TESTS_OUTBOX_FIXTURE_H_

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/app.h"
#include "daybook/app/tests/recipes.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

// A service with an outbox, on a clock that the tests move.
namespace recipes_test {

namespace process = daybook::process;
using daybook::testing::Eventually;

template <class Outbox = Reminders>
daybook::App Billing() {
  daybook::App app({.name = "billing"});
  app.Add<Series>().Add<Invoice>().Outbox<Outbox, Invoice>();
  return app;
}

class OutboxTest : public ::testing::Test {
 protected:
  struct Attempt {
    process::OutsideCall call;
    v1::Mail mail;
    process::AnswerOf<v1::MailSent> done;
  };

  absl::Status TryOpen(const daybook::App& app) {
    engine_.reset();
    options_.data_dir = directory_.path();
    options_.clock = &clock_;
    DAYBOOK_ASSIGN_OR_RETURN(engine_, app.Open(options_));
    return absl::OkStatus();
  }
  void Open(const daybook::App& app = Billing()) {
    const absl::Status opened = TryOpen(app);
    DAYBOOK_CHECK(opened.ok(), opened.ToString());
  }
  // An invoice's first letter is its destination.
  void HandleMail() {
    const process::CallOptions options = {
        .in_flight_max = 2, .time_limit = absl::Hours(1000), .destination_of = [](const process::OutsideCall& call) {
          return call.process_key.substr(0, 1);
        }};
    engine_->processes().AnswerCalls<v1::Mail, v1::MailSent>("mail", options,
                                                             [this](const auto& call, const auto& mail, auto done) {
                                                               const absl::MutexLock lock(&mu_);
                                                               attempts_.push_back({call, mail, std::move(done)});
                                                             });
  }
  // Waits for the next attempt, while the clock moves in these steps.
  Attempt Next(absl::Duration step = absl::ZeroDuration()) {
    const bool is_called = Eventually([&] {
      clock_.Advance(step);
      const absl::MutexLock lock(&mu_);
      return taken_ < attempts_.size();
    });
    if (!is_called) throw std::runtime_error(daybook::testing::DataFault("a call was lost"));
    const absl::MutexLock lock(&mu_);
    return std::move(attempts_[taken_++]);
  }
  void Issue(const std::string& key, absl::Duration due_in = absl::Hours(24)) {
    const auto issue =
        Text<v1::Issue>(absl::StrCat("amount: 1 due_us: ", clock_.Now().micros() + absl::ToInt64Microseconds(due_in)));
    ASSERT_TRUE(engine_->executor<Invoice>().ExecuteAndWait(key, issue, {}).ok());
  }
  void Pay(const std::string& key) {
    ASSERT_TRUE(engine_->executor<Invoice>().ExecuteAndWait(key, v1::Pay(), {}).ok());
  }
  std::uint64_t Events(std::string_view category, const std::string& key) {
    return engine_->store().Head({category, key})->revision.value();
  }
  process::ProcessStatus Status() { return engine_->processes().Status().front(); }
  bool HasPending(std::uint64_t calls, std::uint64_t timers) {
    return Eventually([&] {
      const process::ProcessStatus status = Status();
      return status.calls == calls && status.deadlines == timers && status.commands == 0;
    });
  }
  // Returns whether a timer survives a restart, while the process manager cannot store it.
  bool KeepsATimerWhoseHandoverFails() {
    options_.partition.queue_bytes_max = 64;  // enough for an invoice's commands, but not for a handover
    Open();
    Issue("a");
    EXPECT_TRUE(HasPending(1, 1));
    clock_.Advance(absl::Minutes(1));
    EXPECT_TRUE(Eventually([&] { return Status().held == 1; }));
    StopGracefully();
    options_ = {};
    Open();
    Issue("b", absl::Hours(25));
    clock_.Advance(absl::Hours(25));
    EXPECT_TRUE(Eventually([&] { return Events("invoice", "b") == 2; }));
    EXPECT_TRUE(Eventually([&] { return Status().deadlines + Status().commands == 0; }));
    return Events("invoice", "a") == 2;
  }
  void AwaitHandovers(const std::string& key, std::uint64_t count) {
    ASSERT_TRUE(Eventually([&] {
      clock_.Advance(absl::Seconds(1));
      return Events("reminders", key) >= count;
    }));
  }
  void StopGracefully() { engine_->Stop(absl::Minutes(1)); }

  daybook::testing::TemporaryDirectory directory_;
  daybook::testing::FakeClock clock_{daybook::Clock::System().Now()};
  daybook::app::EngineOptions options_;
  absl::Mutex mu_;
  std::vector<Attempt> attempts_ ABSL_GUARDED_BY(mu_);
  std::size_t taken_ = 0;
  std::unique_ptr<daybook::app::Engine> engine_;
};

}  // namespace recipes_test

#endif  // DAYBOOK_APP_TESTS_OUTBOX_FIXTURE_H_
