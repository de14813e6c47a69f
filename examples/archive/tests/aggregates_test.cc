#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "archive/replay.h"
#include "archive/subject.h"
#include "daybook/testing/spec.h"

namespace archive {
namespace {

using daybook::Code;
using daybook::testing::Spec;

template <class Message>
Message Make(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

v1::ReplayRequested Requested() { return Make<v1::ReplayRequested>("request { topic: 't' per_second: 1 }"); }

TEST(ArchiveSpec, ADuplicateDoesNotRestoreAnErasedEvent) {
  Spec<Subject>()
      .On("1")
      .Given(Make<v1::Kept>("identity: 'a'"), Make<v1::Erased>("time_us: 5"))
      .GivenTagged("a", {daybook::StreamId("subject", "1"), "archive.v1.Kept", daybook::Position(1)})
      .When(Make<v1::Keep>("event { identity: 'a' record_time_us: 6 record: 'x' }"))
      .ThenNothing();
}

TEST(ArchiveSpec, AnErasureCoversEarlierEventsThatArriveAfterIt) {
  for (const std::string times : {"time_us: 6 record_time_us: 5", "time_us: 5 record_time_us: 6"}) {
    Spec<Subject>()
        .Given(Make<v1::Erased>("time_us: 5"))
        .When(Make<v1::Keep>("event { identity: 'a' record: 'x' " + times + " }"))
        .Then(Make<v1::Kept>("identity: 'a' " + times));
  }
  const auto later = Make<v1::Keep>("event { identity: 'a' time_us: 6 record_time_us: 6 record: 'x' }");
  Spec<Subject>().Given(Make<v1::Erased>("time_us: 5")).When(later).Then(later.event());
}

TEST(ArchiveSpec, AProducersErasureSparesTheErasingEventAndItsTime) {
  const auto erasing = Make<v1::Keep>("erases: true event { identity: 'a' time_us: 6 record_time_us: 7 record: 'x' }");
  v1::Kept kept = erasing.event();
  kept.set_erases_until_us(5);
  Spec<Subject>().When(erasing).Then(Make<v1::Erased>("time_us: 5 by_producer: true"), kept);
}

TEST(ArchiveSpec, OnlyARepeatedErasureMayNameAnUnknownSubject) {
  Spec<Subject>().When(v1::Erase()).ThenRejected(Code::kNotFound, "NO_SUCH_SUBJECT");
  Spec<Subject>().When(Make<v1::Erase>("original_time_us: 5")).Then(Make<v1::Erased>("time_us: 5"));
}

TEST(ArchiveSpec, AnInvalidReplayIsRejected) {
  for (const char* const text :
       {"per_second: 1", "topic: 't'", "topic: 't.dlq' per_second: 1", "topic: 't' per_second: 1 types: 'a,b'",
        "topic: 'a b' per_second: 1", "topic: 't' per_second: 1 types: '*.created'",
        "topic: 't' per_second: 1 since: 'x'", "topic: 't' per_second: 1 since: '2026-01-01' until: '2026-01-01'"}) {
    Spec<Replay>().When(Make<v1::StartReplay>(text)).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED");
  }
}

TEST(ArchiveSpec, AReplayIdIsUsedOnce) {
  Spec<Replay>().Given(Requested()).When(Requested().request()).ThenNothing();
  Spec<Replay>()
      .Given(Requested())
      .When(Make<v1::StartReplay>("topic: 'u'"))
      .ThenRejected(Code::kAlreadyExists, "REPLAY_EXISTS");
}

TEST(ArchiveSpec, ACancelledReplayNeverFinishes) {
  const std::string done = "progress { position: 2 end: 2 }";
  Spec<Replay>()
      .Given(Requested())
      .When(Make<v1::ReportProgress>(done))
      .Then(Make<v1::ReplayProgressed>(done), v1::ReplayFinished());
  Spec<Replay>()
      .Given(Requested(), v1::ReplayCancelled())
      .When(Make<v1::ReportProgress>(done))
      .Then(Make<v1::ReplayProgressed>(done));
}

TEST(ArchiveSpec, AnOutageIsRecordedOnce) {
  Spec<Replay>()
      .Given(Requested(), Make<v1::ReplayProgressed>("progress { end: 2 error: 'down for 1 s' }"))
      .When(Make<v1::ReportProgress>("progress { end: 2 error: 'down for 2 s' }"))
      .ThenNothing();
}

}  // namespace
}  // namespace archive
