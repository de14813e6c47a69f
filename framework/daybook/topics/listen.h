#ifndef DAYBOOK_TOPICS_LISTEN_H_
#define DAYBOOK_TOPICS_LISTEN_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/app/extension.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/subscriptions/listen.h"

namespace daybook::topics {

namespace internal {
std::unique_ptr<app::Extension> ListenBySettings(subscriptions::internal::ListenerPart listener);
std::unique_ptr<app::Extension> ListenTo(subscriptions::internal::ListenerPart listener, bus::Bus& bus,
                                         std::vector<std::string> topics);
}  // namespace internal

// Like subscriptions::Listen, but the source can also be the event topics of another Daybook service, or topics
// with any producer's CloudEvents, in binary or structured mode.
//
//   app.With(topics::Listen<OnPayees>());   // --listen_topics=payees=demo.payee.events.v1 --kafka_brokers=…
//
// If the setting `listen_topics` does not name the listener, the setting `listen` applies.
// Thread safety: see app::Extension.
template <class L>
std::unique_ptr<app::Extension> Listen() {
  return internal::ListenBySettings(subscriptions::internal::ListenerPartOf<L>());
}

// Like Listen(), but with the given topics instead of settings. The bus outlives the service.
template <class L>
std::unique_ptr<app::Extension> Listen(bus::Bus& bus, std::vector<std::string> topics) {
  return internal::ListenTo(subscriptions::internal::ListenerPartOf<L>(), bus, std::move(topics));
}

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_LISTEN_H_
