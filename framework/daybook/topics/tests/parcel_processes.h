#ifndef DAYBOOK_TOPICS_TESTS_PARCEL_PROCESSES_H_
#define DAYBOOK_TOPICS_TESTS_PARCEL_PROCESSES_H_

#include <chrono>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/process/saga.h"
#include "daybook/topics/tests/parcel_caller.h"

// Process managers and a saga for the tests of query services.
namespace daybook::topics {

// Weighs each parcel that is sent.
struct Scales {
  static constexpr std::string_view kCategory = "scales";
  using State = pb::ParcelState;
  using Input = std::variant<pb::Sent>;

  static Route RouteOf(const Recorded<pb::Sent>& sent) { return Route::Start(sent.stream.key()); }
  static void React(State& /*state*/, const Recorded<pb::Sent>& sent, Reaction& out) {
    pb::Weigh weigh;
    weigh.set_grams(777);
    out.Send(sent.stream, weigh);
  }
  static void React(State& /*state*/, const DeadlineReached& /*deadline*/, Reaction& /*out*/) {}
  static void React(State& /*state*/, const CommandRefused& /*refusal*/, Reaction& /*out*/) {}
};

// Its events are not followed by a command.
struct Ledger : Scales {
  using Scales::React;
  static void React(State& /*state*/, const Recorded<pb::Sent>& /*sent*/, Reaction& out) {
    out.SetDeadline("lost", std::chrono::days(365));
  }
};

// Weighs the parcel whose key is a new parcel's address.
struct Reweighing {
  static constexpr std::string_view kCategory = "reweighing";
  using Data = pb::Send;
  using StartsOn = std::variant<pb::Sent>;
  using CancelsOn = void;

  static Data Start(const Recorded<pb::Sent>& sent) { return sent.event.parcel(); }
  static std::vector<process::SagaStep> Steps(const Data& parcel) {
    return {{"weigh", process::SagaStep::Send<app::ParcelAggregate>(parcel.to(), pb::Weigh())}};
  }
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_TESTS_PARCEL_PROCESSES_H_
