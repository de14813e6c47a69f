#include "daybook/admin/internal/outbox_letters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/app/host.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/tests/outbox_fixture.h"
#include "daybook/bus/internal/dead_letter_box.h"

namespace recipes_test {
namespace {

using ::testing::HasSubstr;

class OutboxLettersTest : public OutboxTest {
 protected:
  daybook::bus::DeadLetterBox& Box() {
    daybook::app::internal::AddOutboxLetters(*engine_, host_);
    return *daybook::app::internal::HostAccess(host_).dead_letters().back();
  }
  // Waits until there is one letter, and returns it.
  daybook::bus::DeadLetterEntry Letter(const std::string& but = "") {
    std::vector<daybook::bus::DeadLetterEntry> all;
    EXPECT_TRUE(Eventually([&] { return (all = Box().List().value()).size() == 1 && all[0].id != but; }))
        << daybook::testing::DataFault("refused work was lost");
    return all.at(0);
  }
  absl::Status Resend(const std::string& id) { return Box().Resend({id}, daybook::bus::IfOvertaken::kRefuse).front(); }

 private:
  daybook::app::Host host_{{"test", "", ""}};
};

TEST_F(OutboxLettersTest, ARefusedCallIsKeptUntilItIsResentOrDiscarded) {
  Open();
  HandleMail();
  Issue("a");
  Attempt first = Next();
  first.done(process::CallRefusedError("no such address"));
  ASSERT_TRUE(HasPending(0, 1));
  StopGracefully();
  Open();
  HandleMail();
  const daybook::bus::DeadLetterEntry letter = Letter();
  EXPECT_EQ(letter.record + " " + letter.error, "reminders/a CALL_REFUSED");
  EXPECT_EQ(Box().Read(letter.id)->value, first.mail.SerializeAsString());

  clock_.Advance(absl::Seconds(1));
  ASSERT_EQ(Resend(letter.id), absl::OkStatus());
  EXPECT_TRUE(absl::IsNotFound(Resend(letter.id)));
  Next().done(process::CallRefusedError("still none"));
  ASSERT_EQ(Resend(Letter(letter.id).id), absl::OkStatus());
  Attempt last = Next();
  EXPECT_EQ(last.call.key, first.call.key);
  EXPECT_EQ(last.call.question, first.call.question);
  last.done(v1::MailSent());

  Issue("b");
  Next().done(process::CallRefusedError("no such address"));
  EXPECT_EQ(Box().Discard({Letter().id}).front(), absl::OkStatus());
  EXPECT_THAT(Box().List().value(), ::testing::IsEmpty());
  EXPECT_TRUE(HasPending(0, 2));
}

struct Gate : Series {
  static constexpr std::string_view kCategory = "gate";
  static inline std::atomic<bool> is_closed = true;

  static Decision Decide(const State& series, const v1::TakeNumber& take, const Context& context) {
    if (is_closed) return Reject{Code::kFailedPrecondition, "CLOSED", "", {}};
    return Series::Decide(series, take, context);
  }
};

struct Knocking {
  static constexpr std::string_view kCategory = "reminders";
  using Input = std::variant<v1::Issued>;

  static void On(const v1::InvoiceState& /*invoice*/, const Recorded<v1::Issued>& issued, Outgoing& out) {
    out.Schedule("knock", Timestamp::FromMicros(issued.event.due_us()), {Gate::kCategory, "main"}, v1::TakeNumber());
  }
};

struct KnockingOnce : Knocking {
  static constexpr std::string_view kExpectedRefusals[] = {"CLOSED"};
};

TEST_F(OutboxLettersTest, ARejectedTimerIsKeptWhetherOrNotItWasStored) {
  Open(Billing<Knocking>().Add<Gate>());
  std::uint64_t taken = 0;
  for (const absl::Duration due_in : {absl::ZeroDuration(), absl::Hours(1)}) {
    const std::string key = absl::StrCat(taken);
    Gate::is_closed = true;
    Issue(key, due_in);
    if (due_in > absl::ZeroDuration()) AwaitHandovers(key, 1);
    clock_.Advance(due_in);
    const daybook::bus::DeadLetterEntry letter = Letter();
    EXPECT_EQ(letter.error, "CLOSED");
    Gate::is_closed = false;
    ASSERT_EQ(Resend(letter.id), absl::OkStatus());
    ASSERT_TRUE(HasPending(0, 0));
    EXPECT_EQ(Events("gate", "main"), ++taken);
  }
}

TEST_F(OutboxLettersTest, AnExpectedRejectionIsNoLetterAndALetterKeepsItsCommandInTheProgram) {
  Gate::is_closed = true;
  Open(Billing<KnockingOnce>().Add<Gate>());
  Issue("stored", absl::Hours(1));
  AwaitHandovers("stored", 1);
  clock_.Advance(absl::Hours(1));
  Issue("soon", absl::ZeroDuration());
  ASSERT_TRUE(Eventually([&] { return Events("reminders", "stored") == 3; }));
  ASSERT_TRUE(HasPending(0, 0));
  EXPECT_THAT(Box().List().value(), ::testing::IsEmpty());
  StopGracefully();
  Open(Billing<Knocking>().Add<Gate>());
  Issue("b", absl::ZeroDuration());
  Letter();
  EXPECT_THAT(TryOpen(Billing<Knocking>()).ToString(), HasSubstr("1 waiting, such as in reminders/b"));
}

}  // namespace
}  // namespace recipes_test
