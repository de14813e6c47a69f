#include "payee/expiry.h"

#include <chrono>

namespace payee {

using daybook::Reaction;
using daybook::Recorded;
using daybook::Route;

Route Expiry::RouteOf(const Recorded<v1::Registered>& recorded) { return Route::Start(recorded.stream.key()); }
Route Expiry::RouteOf(const Recorded<v1::Suspended>& recorded) { return Route::Stop(recorded.stream.key()); }

void Expiry::React(State&, const Recorded<v1::Registered>&, Reaction& out) {
  out.SetDeadline("expired", std::chrono::days(365));
}

void Expiry::React(State&, const daybook::DeadlineReached&, Reaction& out) {
  v1::Suspend suspend;
  suspend.set_reason("expired");
  out.Send(daybook::StreamId("payee", out.process_key()), suspend);
}

void Expiry::React(State&, const Recorded<v1::Suspended>&, Reaction&) {}                  // Stop ends the instance
void Expiry::React(State&, const daybook::CommandRefused&, Reaction& out) { out.End(); }  // there is no such payee

}  // namespace payee
