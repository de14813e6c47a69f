#ifndef PAYEE_EXPIRY_H_
#define PAYEE_EXPIRY_H_

#include <google/protobuf/empty.pb.h>

#include <string_view>
#include <variant>

#include "daybook/core/reaction.h"
#include "payee/v1/payee.pb.h"

namespace payee {

// A registration lasts a year. Then the payee is suspended, unless it is already suspended.
struct Expiry {
  static constexpr std::string_view kCategory = "expiry";     // the prefix of its streams; cannot change
  using State = google::protobuf::Empty;                      // it needs no state
  using Input = std::variant<v1::Registered, v1::Suspended>;  // the events that it listens to

  // Routes an event to a process instance. Each payee has one.
  static daybook::Route RouteOf(const daybook::Recorded<v1::Registered>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<v1::Suspended>& recorded);

  // What the process does then. Like Decide, it reads nothing but its arguments.
  static void React(State& state, const daybook::Recorded<v1::Registered>& recorded, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<v1::Suspended>& recorded, daybook::Reaction& out);
  static void React(State& state, const daybook::DeadlineReached& deadline, daybook::Reaction& out);
  static void React(State& state, const daybook::CommandRefused& refused, daybook::Reaction& out);
};
static_assert(daybook::RunnableProcess<Expiry>);

}  // namespace payee

#endif  // PAYEE_EXPIRY_H_
