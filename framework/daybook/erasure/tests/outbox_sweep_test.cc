// Erasure of the values that outboxes and tagged events pass on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/erasure/tests/patients.h"
#include "daybook/subscriptions/listen.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/tests/reserved_address.h"

namespace daybook::erasure {
namespace {

struct Letters {
  static constexpr std::string_view kCategory = "letters";
  using Input = std::variant<pb::Admitted, pb::Forgotten>;
  static inline std::atomic<bool> is_broken = false;  // for the patient "bad"

  static void On(const pb::PatientState& patient, const Recorded<pb::Admitted>& recorded, Outgoing& out) {
    if (is_broken && recorded.stream.key() == "bad") throw std::runtime_error("no template");
    pb::Letter letter;
    letter.set_name(patient.name());
    out.Call("post", letter);
    out.Schedule("reminder", Timestamp::FromMicros(2 * recorded.metadata.recorded_at.micros()), recorded.stream,
                 letter);
  }
  static void On(const pb::PatientState& /*patient*/, const Recorded<pb::Forgotten>& /*recorded*/, Outgoing& out) {
    out.Call("post", pb::Letter());
  }
};

using OutboxSweepTest = PatientsTest;

TEST_F(OutboxSweepTest, PendingWorkWithErasedValuesIsDroppedAndSwept) {
  App app = PatientApp();
  Start(std::move(app.Outbox<Letters, Patient>()));
  std::atomic<bool> is_told = false;
  engine().processes().AnswerCalls<pb::Letter, pb::Letter>(
      "post", {.retry = process::RetryPolicy{absl::Milliseconds(1)}},
      [&](const auto& /*call*/, const pb::Letter& letter, auto done) {
        if (!letter.name().empty()) return done(absl::UnavailableError("the post is closed"));
        is_told = true;
        done(letter);
      });
  EXPECT_TRUE(Admit("7", kName));
  EXPECT_TRUE(testing::Eventually([&] { return engine().processes().Failures("letters").contains("7"); }));
  Forget("7");
  EXPECT_TRUE(testing::Eventually([&] {
    const process::ProcessStatus status = engine().processes().Status().front();
    return is_told && status.calls + status.deadlines == 0;
  }));
  SweepNow();
  Stop();
  EXPECT_THAT(Traces(), ::testing::IsEmpty());
}

TEST_F(OutboxSweepTest, AnErasureDropsTheDeadLettersWithPersonalValuesAndKeepsTheOthers) {
  App app = PatientApp();
  Start(std::move(app.Outbox<Letters, Patient>()));
  engine().processes().AnswerCalls<pb::Letter, pb::Letter>(
      "post", {}, [](const auto& /*call*/, const pb::Letter& letter, auto done) {
        done(process::CallRefusedError("unknown: " + letter.name()));
      });
  const auto has_letters = [this](int count) {
    const std::string text = "\"outbox/letters\":" + std::to_string(count);
    return testing::Eventually([&] { return Admin("GET", "/dead-letters").body.find(text) != std::string::npos; });
  };
  EXPECT_TRUE(Admit("7", kName));
  ASSERT_TRUE(has_letters(1));
  const auto first_id = [this] {
    const std::string list = Admin("GET", "/dead-letters").body;
    return list.substr(list.find("\"id\":") + 6, 12);
  };
  const std::string personal = first_id();
  Forget("7");  // its own call has no name
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  ASSERT_TRUE(has_letters(1));
  const std::string other = first_id();
  EXPECT_NE(other, personal);
  EXPECT_TRUE(Admit("7", ""));
  Forget("7");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  EXPECT_EQ(Admin("GET", "/dead-letters/" + other).status, 200);
  Stop();
  EXPECT_THAT(Traces(), ::testing::IsEmpty());
}

// It listens to its own service, which rejects a second patient with the same name.
struct Twins {
  static constexpr std::string_view kName = "twins";
  using Input = std::variant<pb::Admitted, pb::Forgotten>;

  static void On(const Recorded<pb::Admitted>& admitted, subscriptions::Commands& out) {
    pb::Admit admit;
    admit.set_name(admitted.event.name());
    out.Send<Patient>("twin", admit);
  }
  static void On(const Recorded<pb::Forgotten>& /*forgotten*/, subscriptions::Commands& /*out*/) {}
};

TEST_F(OutboxSweepTest, AnErasureAtTheSourceDropsAListenersDeadLetter) {
  settings().edges.grpc_address = testing::ReserveAddress();
  App app = PatientApp();
  app.With(subscriptions::Serve()).With(subscriptions::Listen<Twins>({{settings().edges.grpc_address}}));
  Start(std::move(app));
  const auto lists = [this](const std::string& text) {
    return testing::Eventually([&] { return Admin("GET", "/dead-letters").body.find(text) != std::string::npos; });
  };
  EXPECT_TRUE(Admit("7", kName));
  EXPECT_TRUE(Admit("8", "another"));
  ASSERT_TRUE(lists(R"("listener/twins":2)"));
  Forget("7");
  EXPECT_TRUE(lists(R"("listener/twins":1)"));
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  Stop();
  EXPECT_THAT(Traces(), ::testing::IsEmpty());
}

TEST_F(OutboxSweepTest, AHeldAggregateDelaysOnlyItsOwnErasure) {
  Letters::is_broken = true;
  App app = PatientApp();
  Start(std::move(app.Outbox<Letters, Patient>()));
  std::atomic<bool> has_leaked = false;
  engine().processes().AnswerCalls<pb::Letter, pb::Letter>(
      "post", {}, [&](const auto& /*call*/, const pb::Letter& letter, auto done) {
        if (letter.name() == kName) has_leaked = true;
        done(pb::Letter());
      });
  constexpr const char* kOtherName = "Hw3tRb8NcY5d";
  EXPECT_TRUE(Admit("bad", kName));
  EXPECT_TRUE(Admit("good", kOtherName));
  Forget("bad");
  Forget("good");
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 1; }));
  EXPECT_THAT(Report().DebugString(), ::testing::HasSubstr("the outbox letters has not finished"));
  EXPECT_THAT(Admin("GET", "/readyz?verbose").body, ::testing::HasSubstr("cannot handle (1)"));
  Letters::is_broken = false;
  EXPECT_TRUE(testing::Eventually([&] { return SweepNow().pending() == 0; }));
  Stop();
  EXPECT_FALSE(has_leaked);
  EXPECT_THAT(Traces(), ::testing::IsEmpty());
  EXPECT_THAT(Traces(kOtherName), ::testing::IsEmpty());
}

struct Curious : Patient {
  using Patient::Decide;
  static Decision<Event> Decide(const State& /*state*/, const pb::Discharge& /*command*/, const Context& context) {
    const TaggedEvent last = context.LastTagged(std::string("name:") + kName).value_or(TaggedEvent());
    const pb::Admitted admitted = last.As<pb::Admitted>().value_or(pb::Admitted());
    return Reject{Code::kAlreadyExists, "FOUND", admitted.ward() + ":" + admitted.name() + "."};
  }
};

TEST_F(OutboxSweepTest, ATaggedEventHasNoErasedValuesBeforeTheSweep) {
  Start(PatientApp<Curious>());
  ASSERT_TRUE(Admit("7", kName));
  EXPECT_THAT(Api("DELETE", "/patients/8/stay").body, ::testing::HasSubstr(kName));
  Forget("7");
  EXPECT_THAT(Api("DELETE", "/patients/8/stay").body, ::testing::HasSubstr("east:."));
}

}  // namespace
}  // namespace daybook::erasure
