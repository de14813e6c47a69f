#include "daybook/app/ticks.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace daybook {

Decision<Ticks::Event> Ticks::Decide(const State& state, const v1::Tick& command, const Context& context) {
  const std::string name(context.stream.key());
  std::vector<Event> events;
  std::int64_t last_us = state.last_us();
  if (context.revision == Revision()) {
    last_us = command.started_us();
    v1::ScheduleStarted started;
    started.set_name(name);
    started.set_started_us(last_us);
    events.emplace_back(std::move(started));
  }
  for (int i = 0; i < command.due_us_size(); ++i) {
    const std::int64_t due_us = command.due_us(i);
    if (due_us <= last_us) continue;
    v1::TimePassed passed;
    passed.set_name(name);
    passed.set_due_us(due_us);
    if (i < command.dates_size()) passed.set_date(command.dates(i));
    passed.set_previous_us(std::exchange(last_us, due_us));
    events.emplace_back(std::move(passed));
  }
  if (events.empty()) return Unchanged{};
  return Decision<Event>(std::move(events));
}

}  // namespace daybook
