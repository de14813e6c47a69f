#ifndef DAYBOOK_APP_TICKS_H_
#define DAYBOOK_APP_TICKS_H_

#include <string_view>
#include <variant>

#include "daybook/app/internal/service_parts.h"
#include "daybook/core/context.h"
#include "daybook/core/decision.h"
#include "daybook/v1/ticks.pb.h"

namespace daybook {

// The aggregate that App::Every adds. Its keys are the names of the schedules.
//
//   app.Every("end-of-day", daybook::Daily("17:00", "Europe/London"));
//   app.Process<Closing, daybook::process::From::kNow, daybook::Ticks>();
//
// After removing the last schedule, call app.Add<daybook::Ticks>(), so that the stored ticks stay readable.
//
// Thread safety: stateless.
// Invariant: the times in a stream strictly increase, and each event alone determines the state.
struct Ticks {
  static constexpr std::string_view kCategory = "clock";
  using Event = std::variant<v1::ScheduleStarted, v1::TimePassed>;
  using State = v1::ScheduleState;
  using Command = std::variant<v1::Tick>;

  static void Evolve(State& state, const v1::ScheduleStarted& event) { state.set_last_us(event.started_us()); }
  static void Evolve(State& state, const v1::TimePassed& event) { state.set_last_us(event.due_us()); }
  static Decision<Event> Decide(const State& state, const v1::Tick& command, const Context& context);
};

namespace app::internal {

// The router takes commands from topics, listeners and other processes. None of them may forge a tick.
template <>
inline void CommandHandlerOf<Ticks>::AddTo(bus::CommandRouter& /*router*/) {}

// The category does not tell, because a service without schedules may have its own aggregate of that name.
inline bool StoresTicks(const AggregatePart& part) { return part.fold.empty == &Ticks::State::default_instance(); }

}  // namespace app::internal
}  // namespace daybook

#endif  // DAYBOOK_APP_TICKS_H_
