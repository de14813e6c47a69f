#include "beneficiary/migration/write_back/write_back.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/write_back/bos_desk.h"
#include "daybook/testing/process_spec.h"

namespace beneficiary {
namespace {

using events::v1::AliasAdded;
using events::v1::BeneficiaryPurged;
using events::v1::ConflictResolved;
using events::v1::DetailsAmended;
using std::chrono::milliseconds;
using std::chrono::seconds;
using write_back::v1::Answer;
using write_back::v1::Decision;
using write_back::v1::Question;
using write_back::v1::Refusal;

constexpr std::string_view kOne = "beneficiary/1";
constexpr std::string_view kBos = WriteBack::kBos;
constexpr std::string_view kPerson = WriteBack::kPerson;

Question Asks(const std::string& more = "") { return Make<Question>("since_us: 1 " + more); }

using Spec = daybook::testing::ProcessSpec<WriteBack>;

// Changed here, and BOS was asked to take it.
Spec Asked(const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
  Spec spec(file, line);
  spec.When(kOne, DetailsAmended()).ThenCalls(kBos, Asks());
  return spec;
}

TEST(WriteBackSpec, AChangeGoesToBosAtOnce) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7 legacy_id: '12'")).ThenNothing();
  EXPECT_FALSE(spec.state().writing());
  EXPECT_EQ(spec.state().last().result(), Answer::RESULT_APPLIED);
  spec.When(kOne, AliasAdded()).ThenCalls(kBos, Asks("written_revision: 7 legacy_id: '12'"));
}

TEST(WriteBackSpec, ThePendingThatAChangeFromBosCausesGoesThere) {
  const daybook::StreamId stream("beneficiary", "1");
  daybook::EventMetadata metadata;
  metadata.actor = WriteBack::kBosGateway;
  const auto verb_of = [&](const std::string& text) {
    const auto event = Make<events::v1::ScreeningResultRecorded>(text);
    return WriteBack::RouteOf(daybook::Recorded<events::v1::ScreeningResultRecorded>{
                                  event, stream, daybook::Revision(3), daybook::Position(3), {}, metadata})
        .verb();
  };
  EXPECT_EQ(verb_of("here { at_us: 1 }"), daybook::Route::Verb::kStartOrContinue);
  EXPECT_EQ(verb_of(""), daybook::Route::Verb::kIgnore);
}

TEST(WriteBackSpec, ChangesMadeMeanwhileGoTogetherAfterTheFirstOne) {
  Asked()
      .When(kOne, AliasAdded())
      .ThenNothing()
      .When(kOne, AliasAdded())
      .ThenNothing()
      .WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7"))
      .ThenCalls(kBos, Asks("written_revision: 7"))
      .WhenAnswered(kBos, Make<Answer>("result: RESULT_NOTHING"))
      .ThenNothing();
}

TEST(WriteBackSpec, ItTriesAgainForEverWithLongerPauses) {
  const daybook::Reject failure{daybook::Code::kFailedPrecondition, "NO_ANSWER_IN_TIME", "", {}};
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("reason: 'NO_ANSWER'")).ThenWaits("ask", milliseconds(100));
  spec.WhenDeadline("ask").ThenCalls(kBos, Asks("tries: 1 follows_unanswered: true"));
  spec.WhenAnswered(kBos, Make<Answer>("reason: 'NO_ANSWER'")).ThenWaits("ask", milliseconds(200));
  for (int i = 0; i < 20; ++i) spec.WhenDeadline("ask").WhenCallFails(kBos, failure);
  spec.ThenWaits("ask", seconds(30));
  EXPECT_EQ(spec.state().last().reason(), "NO_ANSWER_IN_TIME");
  spec.When(kOne, AliasAdded()).ThenNothing();  // what is sent next has this change, too
  spec.WhenDeadline("ask").WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 9")).ThenNothing();
}

// A slow BOS may still apply it, although it has been taken back here since.
TEST(WriteBackSpec, BosIsToldOfAChangeWithoutAnswerUntilItHasStoredALaterOne) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("reason: 'NO_ANSWER'")).WhenDeadline("ask");
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_CONFLICT"));
  spec.WhenDeadline("ask").ThenCalls(kBos, Asks("tries: 1 follows_unanswered: true"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7"));
  spec.When(kOne, AliasAdded()).ThenCalls(kBos, Asks("written_revision: 7"));
}

// BOS was down for long. Once it answers, the change must not wait as long again.
TEST(WriteBackSpec, ThePausesBeginAnewWhenBosAnswersAgain) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("reason: 'NO_ANSWER'"));
  for (int i = 0; i < 20; ++i) spec.WhenDeadline("ask").WhenAnswered(kBos, Make<Answer>("reason: 'NO_ANSWER'"));
  spec.ThenWaits("ask", seconds(30));
  spec.WhenDeadline("ask").WhenAnswered(kBos, Make<Answer>("reason: 'WRONG_STATUS'")).ThenWaits("ask", seconds(30));
  spec.WhenDeadline("ask").WhenAnswered(kBos, Make<Answer>("result: RESULT_CONFLICT"));
  spec.ThenWaits("ask", milliseconds(100));
}

TEST(WriteBackSpec, ItWaitsAsLongAsBosAsks) {
  Asked()
      .WhenAnswered(kBos, Make<Answer>("reason: 'WRONG_STATUS' retry_after_us: 90000000"))
      .ThenWaits("ask", seconds(90));
}

TEST(WriteBackSpec, ARejectedChangeIsParkedUntilAnOperatorTheTimeLimitOrANewChangeSendsItAgain) {
  const std::string rejected = "reason: 'WRONG_STATUS' error: '413' rejected: true";
  const auto parked = Make<write_back::v1::Parked>("since_us: 1 last { " + rejected + " }");
  const daybook::Reject late{daybook::Code::kFailedPrecondition, "NO_ANSWER_IN_TIME", "", {}};
  Spec spec = Asked();
  for (int i = 0; i < 7; ++i) spec.WhenAnswered(kBos, Make<Answer>(rejected)).WhenDeadline("ask");
  spec.WhenAnswered(kBos, Make<Answer>(rejected)).ThenCalls(WriteBack::kOperator, parked);
  spec.WhenAnswered(WriteBack::kOperator, Decision()).ThenCalls(kBos, Asks("tries: 8 follows_unanswered: true"));
  spec.WhenAnswered(kBos, Make<Answer>(rejected)).ThenCalls(WriteBack::kOperator, parked);
  spec.WhenCallFails(WriteBack::kOperator, late).ThenCalls(kBos, Asks("tries: 9 follows_unanswered: true"));
  spec.WhenAnswered(kBos, Make<Answer>(rejected)).ThenCalls(WriteBack::kOperator, parked);
  spec.When(kOne, AliasAdded()).ThenCalls(kBos, Asks("tries: 10 follows_unanswered: true"));
  spec.WhenAnswered(kBos, Make<Answer>("reason: 'NO_ANSWER' error: 'down'")).ThenWaits("ask", seconds(30));
}

// BOS has refused the name, and a person is asked about it. The rest of the change has gone on.
Spec Refused(const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
  Spec spec = Asked(file, line);
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_REFUSED reason: 'BREAKS_A_RULE' set_aside: 'name=1'"));
  spec.ThenCalls(kPerson, Make<Refusal>("reason: 'BREAKS_A_RULE' since_us: 1 parts: 'name'"), kBos,
                 Asks("set_aside: 'name=1'"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_NOTHING set_aside: 'name=1'")).ThenNothing();
  return spec;
}

// As if the whole row was locked.
TEST(WriteBackSpec, BosIsAskedNoMoreIfItRefusesTheRestToo) {
  Spec spec = Asked();
  const auto refused = Make<Answer>("result: RESULT_REFUSED reason: 'BREAKS_A_RULE' set_aside: 'name=1'");
  const auto question = Make<Refusal>("reason: 'BREAKS_A_RULE' since_us: 1 parts: 'name'");
  spec.WhenAnswered(kBos, refused).ThenCalls(kPerson, question, kBos, Asks("set_aside: 'name=1'"));
  spec.WhenAnswered(kBos, refused).ThenCalls(kPerson, question);
  EXPECT_FALSE(spec.state().writing());
}

TEST(WriteBackSpec, LaterChangesGoOnWithoutWhatBosHasRefused) {
  Spec spec = Refused();
  spec.When(kOne, AliasAdded()).ThenCalls(kBos, Asks("set_aside: 'name=1'"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7 set_aside: 'name=1'")).ThenNothing();
  EXPECT_TRUE(spec.state().has_refused());
  // Changed once more, and taken.
  spec.When(kOne, DetailsAmended()).WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 8"));
  EXPECT_FALSE(spec.state().has_refused());
  EXPECT_EQ(spec.reaction().cancelled_calls(), std::vector{std::string(kPerson)});
}

TEST(WriteBackSpec, ARepeatedChangeGoesToBosAsAWhole) {
  Spec spec = Refused();
  spec.WhenAnswered(kPerson, Make<Decision>("what: WHAT_REPEAT")).ThenCalls(kBos, Asks());
}

TEST(WriteBackSpec, OnlyTheRefusedPartsAreUndone) {
  Spec spec = Refused();
  spec.WhenAnswered(kPerson, Make<Decision>("what: WHAT_UNDO"));
  spec.ThenSends(kOne, Make<commands::v1::UndoHere>("parts: 'name'"));
  spec.When(kOne, DetailsAmended()).ThenCalls(kBos, Asks());
}

TEST(WriteBackSpec, WhatHasChangedSinceIsNotUndoneAndGoesToBos) {
  const daybook::Reject changed{daybook::Code::kFailedPrecondition, "CHANGED_SINCE", "", {}};
  Spec spec = Refused();
  spec.WhenAnswered(kPerson, Make<Decision>("what: WHAT_UNDO seen: '1f'"));
  const auto undo = Make<commands::v1::UndoHere>("parts: 'name' seen: '1f'");
  spec.ThenSends(kOne, undo).WhenRefused(kOne, undo, changed).ThenCalls(kBos, Asks());
}

TEST(WriteBackSpec, AnAcceptedDifferenceIsNoQuestionAgain) {
  Spec spec = Refused();
  spec.WhenAnswered(kPerson, Make<Decision>("what: WHAT_ACCEPT")).ThenNothing();
  spec.When(kOne, AliasAdded()).ThenCalls(kBos, Asks("set_aside: 'name=1'"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_REFUSED reason: 'X' set_aside: 'name=1,aliases=2'"));
  spec.ThenCalls(kPerson, Make<Refusal>("reason: 'X' since_us: 1 parts: 'aliases'"), kBos,
                 Asks("set_aside: 'name=1,aliases=2'"));
}

// An undo deletes such a beneficiary, so the person must not believe that it is about one part.
TEST(WriteBackSpec, ABeneficiaryThatBosDoesNotHaveIsRefusedAsAWhole) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_REFUSED reason: 'X' set_aside: 'name=1,client_id=2'"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_NOTHING set_aside: 'name=1,client_id=2'"));
  spec.WhenAnswered(kPerson, Make<Decision>("what: WHAT_ACCEPT")).ThenNothing();
  spec.When(kOne, DetailsAmended());
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_REFUSED reason: 'X' set_aside: 'name=3,client_id=2'"));
  spec.ThenCalls(kPerson, Make<Refusal>("reason: 'X' since_us: 1 parts: 'name' parts: 'client_id'"), kBos,
                 Asks("set_aside: 'name=3,client_id=2'"));
}

TEST(WriteBackSpec, APartThatBosHasTakenSinceIsNoQuestionAgain) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_REFUSED reason: 'X' set_aside: 'name=1,aliases=2'"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_NOTHING set_aside: 'name=1,aliases=2'")).ThenNothing();
  spec.When(kOne, DetailsAmended());
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7 set_aside: 'aliases=2'"));
  spec.ThenCalls(kPerson, Make<Refusal>("reason: 'X' since_us: 1 parts: 'aliases'"));
}

TEST(WriteBackSpec, APersonIsAskedAgainAfterALongTime) {
  const daybook::Reject late{daybook::Code::kFailedPrecondition, "NO_ANSWER_IN_TIME", "", {}};
  Refused()
      .WhenCallFails(kPerson, late)
      .ThenCalls(kPerson, Make<Refusal>("reason: 'BREAKS_A_RULE' since_us: 1 parts: 'name'"));
}

TEST(WriteBackSpec, APersonDecidesAboutARefusalWithoutParts) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_REFUSED reason: 'BOS_IS_AHEAD'"));
  spec.ThenCalls(kPerson, Make<Refusal>("reason: 'BOS_IS_AHEAD' since_us: 1"));
  spec.WhenAnswered(kPerson, Make<Decision>("what: WHAT_UNDO")).ThenSends(kOne, commands::v1::UndoHere());
}

TEST(WriteBackSpec, AChangeWhoseAnswerWasLostComesBackBeforeTheNextOne) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_CONFLICT revision: 7 legacy_id: '12'"));
  spec.WhenDeadline("ask").ThenCalls(kBos, Asks("tries: 1 written_revision: 7 legacy_id: '12'"));
}

// The deletion may have been lost on its way here. Until a person sees to it, the change counts as waiting.
TEST(WriteBackSpec, AChangeOfWhatBosHasDeletedWaitsUntilItIsDeletedHere) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_GONE")).ThenWaits("ask", milliseconds(100));
  spec.WhenDeadline("ask").WhenAnswered(kBos, Make<Answer>("result: RESULT_GONE"));
  spec.ThenWaits("ask", milliseconds(200));
  spec.When(kOne, BeneficiaryPurged()).ThenCalls(kBos, Asks());
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_NOTHING")).ThenNothing();
  EXPECT_FALSE(spec.state().writing());
}

TEST(WriteBackSpec, AfterAHardDeleteItForgetsWhatBosHad) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7 legacy_id: '12'"));
  spec.When(kOne, BeneficiaryPurged()).ThenCalls();
  spec.When(kOne, DetailsAmended()).ThenCalls(kBos, Asks());
}

TEST(WriteBackSpec, MaskingDropsTheMarksOfRefusedValuesAndAsksAgain) {
  Spec spec = Asked();
  const auto refused = Make<Answer>("result: RESULT_REFUSED set_aside: 'name=6f1c'");
  spec.WhenAnswered(kBos, refused).WhenAnswered(kBos, refused);
  ASSERT_TRUE(spec.state().has_refused());
  spec.When(kOne, events::v1::BeneficiaryMasked()).ThenCalls(kBos, Asks());
  write_back::v1::State expected;
  expected.set_writing(true);
  expected.set_since_us(1);
  EXPECT_EQ(spec.state().DebugString(), expected.DebugString());
  spec.When(kOne, events::v1::BeneficiaryMasked()).ThenCalls(kBos, Asks("follows_unanswered: true"));
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_NOTHING"));
  spec.When(kOne, events::v1::BeneficiaryMasked()).ThenCalls();
}

TEST(WriteBackSpec, WhatComesFromBosDoesNotGoBack) {
  const DetailsAmended event;
  const daybook::StreamId stream("beneficiary", "1");
  daybook::EventMetadata metadata;
  const daybook::Recorded<DetailsAmended> recorded{
      event, stream, daybook::Revision(1), daybook::Position(1), daybook::PartitionId(), metadata};
  EXPECT_EQ(WriteBack::RouteOf(recorded).verb(), daybook::Route::Verb::kStartOrContinue);
  metadata.actor = "bos-gateway";
  EXPECT_EQ(WriteBack::RouteOf(recorded).verb(), daybook::Route::Verb::kIgnore);
  metadata.actor = "";
  metadata.event_count = 2;  // the last event of the command stands for all
  EXPECT_EQ(WriteBack::RouteOf(recorded).verb(), daybook::Route::Verb::kIgnore);
}

TEST(WriteBackSpec, AValueThatWinsAgainstBosIsSentAgain) {
  Spec spec = Asked();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7"));
  spec.When(kOne, Make<ConflictResolved>("winner: SIDE_BOS")).ThenNothing();
  spec.When(kOne, Make<ConflictResolved>("winner: SIDE_DAYBOOK")).ThenCalls(kBos, Asks("written_revision: 7"));
}

// A backup has the write of revision 7, and not its echo. BOS has a later write from the lost log.
TEST(WriteBackSpec, WhatALaterWriteHasUndoneIsUndoneHereUnlessChangesWait) {
  const auto later = Make<events::v1::SyncedFromBos>("image { written_revision: 9 } differing_mark: '1f'");
  Spec spec = Asked();
  spec.When(kOne, later).ThenNothing();
  spec.WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 7"));
  spec.When(kOne, later).ThenSends(kOne, Make<commands::v1::UndoHere>("seen: '1f'"));
  spec.When(kOne, AliasAdded()).WhenAnswered(kBos, Make<Answer>("result: RESULT_APPLIED revision: 10"));
  spec.When(kOne, later).ThenNothing();
}

Answer Read(const std::string& body, daybook::http::StatusCode status = daybook::http::StatusCode::kOk) {
  return write_back::ReadAnswer(daybook::http::ClientResponse{status, {}, body}, 7);
}

TEST(WriteBackAnswerTest, AnAnswerHasAResultOrAReason) {
  EXPECT_EQ(Read(R"({"result":"applied","revision":7,"legacy_id":"12"})").legacy_id(), "12");
  EXPECT_EQ(Read(R"({"result":"gone"})").result(), Answer::RESULT_GONE);
  EXPECT_EQ(Read(R"({"result":"refused","reason":"CLIENT_NOT_FOUND"})").reason(), "CLIENT_NOT_FOUND");
  EXPECT_EQ(Read(R"({"result":"repeat","revision":7})").result(), Answer::RESULT_REPEAT);
  EXPECT_EQ(Read(R"({"result":"repeat","revision":8})").result(), Answer::RESULT_CONFLICT);
  for (const char* const body : {"", "{}", "[]", R"({"result":"perhaps"})", R"({"result":7})"}) {
    EXPECT_EQ(Read(body).reason(), "WRONG_ANSWER") << body;
  }
  EXPECT_EQ(Read("", daybook::http::StatusCode::kInternalServerError).reason(), "WRONG_STATUS");
  EXPECT_EQ(write_back::ReadAnswer(absl::UnavailableError("down"), 7).reason(), "NO_ANSWER");
}

}  // namespace
}  // namespace beneficiary
