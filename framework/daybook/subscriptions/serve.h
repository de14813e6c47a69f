#ifndef DAYBOOK_SUBSCRIPTIONS_SERVE_H_
#define DAYBOOK_SUBSCRIPTIONS_SERVE_H_

#include <functional>
#include <memory>

#include "daybook/app/extension.h"

namespace daybook::subscriptions {

// Serves catch-up subscriptions to the service's events: daybook.v1.Events/Follow over gRPC, and GET /events with long
// polling or server-sent events.
//
//   app.With(daybook::subscriptions::Serve());
//
// Subscribers get the events of all aggregates, upcast to today's types, but not those of process managers. An
// aggregate that declares PublicEvent and PublicEventOf exposes only its public events. The caller must be allowed to
// read all clients. docs/guides/subscriptions.md describes the protocol.
//
// The service stores nothing for a subscriber, and a slow one holds no thread and at most one page.
// Thread safety: see app::Extension.
std::unique_ptr<app::Extension> Serve();

// Like Serve, but only if `is_enabled` returns true. It is called at startup, after the settings have been read.
std::unique_ptr<app::Extension> ServeIf(std::function<bool()> is_enabled);

}  // namespace daybook::subscriptions

#endif  // DAYBOOK_SUBSCRIPTIONS_SERVE_H_
