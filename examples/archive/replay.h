#ifndef DAYBOOK_ARCHIVE_REPLAY_H_
#define DAYBOOK_ARCHIVE_REPLAY_H_

#include <string_view>
#include <variant>

#include "archive/v1/replay.pb.h"
#include "daybook/core/aggregate.h"

namespace archive {

bool IsTopicName(std::string_view name);

// A request to send archived events to a topic, and its progress. The replayer (replayer.h) sends them.
struct Replay {
  static constexpr std::string_view kCategory = "replay";
  using State = v1::ReplayState;
  using Command = std::variant<v1::StartReplay, v1::CancelReplay, v1::ResumeReplay, v1::ReportProgress>;
  using Event = std::variant<v1::ReplayRequested, v1::ReplayProgressed, v1::ReplayFinished, v1::ReplayFailed,
                             v1::ReplayResumed, v1::ReplayCancelled>;
  using Decision = daybook::Decision<Event>;

  static bool IsActive(const State& state) {
    return state.status() == State::STATUS_QUEUED || state.status() == State::STATUS_RUNNING;
  }

  static void Evolve(State& state, const v1::ReplayRequested& event);
  static void Evolve(State& state, const v1::ReplayProgressed& event);
  static void Evolve(State& state, const v1::ReplayFinished& /*event*/) { state.set_status(State::STATUS_FINISHED); }
  static void Evolve(State& state, const v1::ReplayFailed& /*event*/) { state.set_status(State::STATUS_FAILED); }
  static void Evolve(State& state, const v1::ReplayResumed& event);
  static void Evolve(State& state, const v1::ReplayCancelled& event);

  static Decision Decide(const State& state, const v1::StartReplay& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::CancelReplay& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::ResumeReplay& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::ReportProgress& command, const daybook::Context& context);
};

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_REPLAY_H_
