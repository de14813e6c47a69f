#include "daybook/testing/projection_spec.h"

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <limits>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/projection/folding.h"
#include "google/protobuf/timestamp.pb.h"
#include "spec_test/v1/guest.pb.h"

namespace daybook::testing::hotel {
namespace {

namespace v1 = ::spec_test::v1;

struct Guest {
  static constexpr std::string_view kCategory = "guest";
  using State = v1::Guest;
  using Event = std::variant<v1::Arrived, v1::Forgotten>;

  static void Evolve(State& state, const v1::Arrived& event) {
    state.set_name(state.name() + event.name());
    state.set_room(event.room());
  }
  static void Evolve(State& state, const v1::Forgotten& /*event*/) { state.clear_name(); }
};

v1::Arrived Arrived(const std::string& name, const std::string& room) {
  v1::Arrived arrived;
  arrived.set_name(name);
  arrived.set_room(room);
  return arrived;
}

// [scan]
struct Stays {
  static constexpr std::string_view kName = "stays.v1";

  static void On(const daybook::Recorded<v1::Arrived>& arrived, daybook::ViewWriter& out) {
    if (arrived.event.room().empty()) return out.Fail("no room");
    out.Put(daybook::Key(arrived.stream.key(), arrived.event.room()), arrived.event);
  }
  static void On(const daybook::Recorded<v1::Forgotten>& forgotten, daybook::ViewWriter& out) {
    for (const auto& [key, value] : out.ScanPrefix(daybook::KeyPrefix(forgotten.stream.key()))) out.Delete(key);
  }
};
// [scan]
static_assert(!Stays::kName.empty());

struct IgnoresAll {
  [[maybe_unused]] static constexpr std::string_view kName = "rooms.v1";
  static void On(const auto& /*other*/, ViewWriter& /*out*/) {}
};
struct OneEvent : IgnoresAll {
  using IgnoresAll::On;
  static void On(const Recorded<v1::Arrived>& arrived, ViewWriter& out) { out.Put(arrived.event.room(), ""); }
};
template <template <class> class Input>
struct AnyInput : IgnoresAll {
  using IgnoresAll::On;
  template <class T>
  static void On(const Input<T>& /*input*/, ViewWriter& /*out*/) {}
};
static_assert(!projection::FoldingProjectionOf<AnyInput<Recorded>, Guest>);
static_assert(projection::FoldingProjectionOf<AnyInput<projection::Folded>, Guest>);

TEST(CatchAllTest, TheOtherOverloadsGetTheirEvents) {
  ProjectionSpec<OneEvent, Guest>().When("7", Arrived("Ann", "101"), v1::Forgotten()).ThenKeys({"101"});
}

// [spec]
using StaysSpec = daybook::testing::ProjectionSpec<Stays, Guest>;

TEST(StaysTest, AForgottenGuestLeavesNoStay) {
  StaysSpec()
      .Given("7", Arrived("Ann", "101"), Arrived("Ann", "102"))
      .Given("70", Arrived("Bob", "101"))
      .When("7", v1::Forgotten())
      .ThenKeys({"70/101"})
      .Then("70/101", Arrived("Bob", "101"));
}
// [spec]

TEST(ProjectionSpecTest, AFailedCommandChangesNoRow) {
  StaysSpec().When("7", Arrived("Ann", "101"), Arrived("Ann", "")).ThenFails("no room").ThenKeys({}).ThenNothing();
}

TEST(ProjectionSpecTest, EachWrongExpectationFails) {
  const v1::Arrived ann = Arrived("Ann", "101");
  EXPECT_NONFATAL_FAILURE(StaysSpec().When("7", ann).Then("7/101", Arrived("Bob", "101")), "name: \"Ann\"");
  EXPECT_NONFATAL_FAILURE(StaysSpec().When("7", ann).Then("8", ann), "no row 8");
  EXPECT_NONFATAL_FAILURE(StaysSpec().When("7", ann).ThenKeys({}), "7/101");
  EXPECT_NONFATAL_FAILURE(StaysSpec().When("7", ann).ThenNothing(), "changed");
  EXPECT_NONFATAL_FAILURE(StaysSpec().When("7", ann).ThenFails("room"), "did not fail");
  EXPECT_NONFATAL_FAILURE(StaysSpec().When("7", Arrived("Ann", "")).ThenNothing(), "no room");
  EXPECT_NONFATAL_FAILURE(StaysSpec().Given("7", Arrived("Ann", "")), "no room");
}

// Joins its keys by hand, from the event's name and room. The rows have neither.
struct JoinedByHand {
  using RowMessage = v1::Forgotten;
  static void On(const Recorded<v1::Arrived>& arrived, ViewWriter& out) {
    const std::string& room = arrived.event.room();
    out.Put(room.empty() ? arrived.event.name() : arrived.event.name() + "/" + room, "");
  }
};

TEST(RowWriterTest, AnAmbiguousKeyThatWasJoinedByHandIsRefused) {
  using Spec = ProjectionSpec<JoinedByHand, Guest>;
  for (const char* const part : {"a/b", "/", "a/", "/b", "a\x{10}2Fb"}) {
    Spec().When("7", Arrived(part, "101")).ThenFails("daybook::Key");
    Spec().When("7", Arrived("Ann", part)).ThenFails("daybook::Key");
  }
  Spec().Given("7/8", Arrived("50%2F", "101"), Arrived("a/b/c", "")).ThenKeys({"50%2F/101", "a/b/c"});
  StaysSpec()
      .Given("7/1", Arrived("Ann", "2"))
      .Given("7", Arrived("Bob", "1/2"))
      .When("7", v1::Forgotten())
      .ThenKeys({Key("7/1", 2)});
}

// The event's name says what it does with the row of its room.
struct TwoTypes {
  using RowMessage = std::variant<v1::Arrived, v1::Guest>;
  static void On(const Recorded<v1::Arrived>& arrived, ViewWriter& out) {
    const Key key(arrived.event.room());
    const std::string& action = arrived.event.name();
    if (action == "event") out.Put(key, arrived.event);
    if (action == "guest") out.Put(key, v1::Guest());
    if (action == "bytes") out.Put(key, arrived.event.SerializeAsString());
    if (action == "foreign") out.Put(key, v1::Forgotten());
    if (action == "unescaped") out.Put(arrived.event.room(), v1::Guest());
    if (action == "update") out.Update<v1::Guest>(key, [](v1::Guest& guest) { guest.set_name(guest.name() + "+"); });
  }
};

TEST(RowWriterTest, EachRowOfAVariantKnowsItsType) {
  using Spec = ProjectionSpec<TwoTypes, Guest>;
  v1::Guest updated;
  updated.set_name("++");
  const v1::Arrived update = Arrived("update", "1/2");
  Spec().Given("7", Arrived("guest", "1/2"), update, update).Then(Key("1/2"), updated);
  Spec().When("7", update).ThenFails("Update found no spec_test.v1.Guest");
  Spec().When("7", Arrived("event", "1/2"), update).ThenFails("Update found no spec_test.v1.Guest");
  Spec().When("7", Arrived("bytes", "1")).ThenFails("Pass the message to Put");
  Spec().When("7", Arrived("foreign", "1")).ThenFails("Forgotten is not the projection's RowMessage");
  Spec().When("7", Arrived("unescaped", "1/2")).ThenFails("daybook::Key");
  EXPECT_NONFATAL_FAILURE(Spec().When("7", Arrived("event", "1")).Then("1", v1::Guest()),
                          "is not a spec_test.v1.Guest");
}

TEST(ProtoTimeTest, ATimestampConvertsInBothDirections) {
  const google::protobuf::Timestamp before_1970 = Timestamp::FromMicros(-1).ToProto();
  EXPECT_EQ(before_1970.seconds(), -1);
  EXPECT_EQ(before_1970.nanos(), 999'999'000);
  for (const std::int64_t micros : {-1'000'000L, -1L, 0L, 1'700'000'000'123'456L}) {
    EXPECT_EQ(Timestamp::FromProto(Timestamp::FromMicros(micros).ToProto()).micros(), micros);
  }
  google::protobuf::Timestamp far;
  far.set_seconds(std::numeric_limits<std::int64_t>::max());
  EXPECT_EQ(Timestamp::FromProto(far).ToProto().seconds(), 253'402'300'799);
}

struct ByRoom {
  static void On(const projection::Folded<v1::Guest>& guest, ViewWriter& out) {
    static int calls = 0;
    if (guest.state.name() == "throw") throw std::runtime_error("thrown");
    if (guest.state.name() == "count") return out.Put("calls", std::to_string(++calls));
    if (!guest.memo.empty()) out.Delete(guest.memo);
    guest.memo = guest.state.room();
    out.Put(guest.memo, guest.state.name() + std::to_string(guest.revision.value()) + guest.metadata.actor);
  }
};
using ByRoomSpec = ProjectionSpec<ByRoom, Guest>;

TEST(ProjectionSpecTest, AFoldingProjectionGetsTheStateAndMemoOncePerCommand) {
  ByRoomSpec()
      .Given("7", Arrived("a", "1"))
      .As("!")
      .When("7", Arrived("b", ""), Arrived("c", "2"))
      .ThenKeys({"2"})
      .Then("2", "abc3!");
  ByRoomSpec().When("7", Arrived("a", "")).ThenFails("keys are 1 to");
  ByRoomSpec().When("7", Arrived("throw", "1")).ThenFails("thrown");
  EXPECT_NONFATAL_FAILURE(ByRoomSpec().When("7", Arrived("count", "1")), "not deterministic");
}

struct Desk {
  static constexpr std::string_view kCategory = "desk";
  using State = v1::Guest;
  using Event = std::variant<v1::Visit>;
};
struct Positions {
  template <class E>
  static void On(const Recorded<E>& recorded, ViewWriter& out) {
    out.Put(recorded.stream.category(),
            std::to_string(recorded.revision.value()) + "@" + std::to_string(recorded.position.value()));
  }
};

TEST(ProjectionSpecTest, AnEventGoesToTheAggregateThatHasIt) {
  ProjectionSpec<Positions, Guest, Desk>()
      .Given("7", v1::Forgotten())
      .When("7", v1::Visit())
      .Then("guest", "1@1")
      .Then("desk", "1@2");
}

}  // namespace
}  // namespace daybook::testing::hotel
