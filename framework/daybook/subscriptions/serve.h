#ifndef DAYBOOK_SUBSCRIPTIONS_SERVE_H_
#define DAYBOOK_SUBSCRIPTIONS_SERVE_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/extension.h"
#include "daybook/cloudevents/internal/headers.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/event_store.h"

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

// A CloudEvent whose type and data the service has no schema for. Thread safety: a value type.
struct PresentedEvent {
  // Returns "" if the event lacks the attribute.
  std::string_view Attribute(std::string_view name) const;
  // Appends the event in the CloudEvents JSON format, on one line.
  void AppendJson(std::string& out) const;

  // All attributes, in UTF-8. They must include specversion, id, source and type.
  std::map<std::string, std::string, std::less<>> attributes = {};
  Timestamp time = {};  // for gRPC, where every event has one
  std::string data = {};
  bool is_json = false;  // `data` is valid JSON, so the JSON format embeds it
  // The members of a structured event as they were sent, such as "priority":5, by attribute name or under "data".
  // AppendJson prefers them, so erase the entry of whatever you change.
  std::map<std::string, std::string, std::less<>> json_members = {};
};

// Parses a Kafka record of any producer, in binary or structured mode. Attribute names become lower case, and invalid
// JSON data is kept as bytes. If the time is missing or unreadable, `time` is `record_time`.
// kInvalidArgument (reason NOT_A_CLOUD_EVENT) names the cause, and quotes no value.
absl::StatusOr<PresentedEvent> ParseCloudEvent(std::span<const cloudevents::Header> headers, std::string_view value,
                                               Timestamp record_time);

// Returns whether a record has its attributes in the headers, rather than in a JSON value.
bool HasAttributeHeaders(std::span<const cloudevents::Header> headers);

// Parses RFC 3339 and its common variants: a space instead of T, no seconds, a bare date, GMT, or a zone name in
// brackets. It also takes seconds (10 digits) or milliseconds (13 digits) since 1970. The default zone is UTC.
std::optional<Timestamp> ParseEventTime(std::string_view text);

// Returns what subscribers get for a stored event, which is not upcast, or nullopt to leave it out. An error ends the
// subscription. It is called from several threads, and must not throw.
using Presenter = std::function<absl::StatusOr<std::optional<PresentedEvent>>(const store::EventView&)>;

// Like Serve(), for a service that stores other producers' events. Filters apply to the presented type and subject,
// and slices to the stored stream. An erasing event passes every filter, because it may be unable to name its subject.
std::unique_ptr<app::Extension> Serve(Presenter present);

// Thread safety: a value type.
struct ServeOptions {
  // A subscriber needs all of these roles, over HTTP and gRPC. As with App::Needs, the service then needs
  // --roles_header or --open_access.
  std::vector<std::string> roles = {};
  std::function<bool()> is_enabled = {};  // as for ServeIf; empty = always
  Presenter present = {};                 // may be empty
  bool is_unprotected = false;            // subscribers need no role, although they get protected data
};

// Like Serve(), with options.
//
//   app.With(daybook::subscriptions::ServeWith({.roles = {"support"}}));
std::unique_ptr<app::Extension> ServeWith(ServeOptions options);

}  // namespace daybook::subscriptions

#endif  // DAYBOOK_SUBSCRIPTIONS_SERVE_H_
