#ifndef DAYBOOK_SUBSCRIPTIONS_LISTEN_H_
#define DAYBOOK_SUBSCRIPTIONS_LISTEN_H_

#include <google/protobuf/message.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/extension.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/outbox.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"

namespace daybook::subscriptions {

// Collects the commands with which a listener responds to one event. Thread safety: a value type.
class Commands {
 public:
  struct Command {
    StreamId stream;
    std::string type;
    std::string payload;

    // Parses the command. Returns nullopt if it is not a Message.
    template <class Message>
    std::optional<Message> As() const {
      Message message;
      if (type != codec::TypeName<Message>() || !message.ParseFromString(payload)) return std::nullopt;
      return message;
    }
  };

  // Sends a command to the aggregate A with this key. Commands for one aggregate are executed in order.
  template <Aggregate A, class C>
  void Send(std::string_view key, const C& command) {
    static_assert(std::is_constructible_v<typename A::Command, const C&>, "the aggregate has no such command");
    all_.push_back({StreamId(A::kCategory, key), codec::TypeName<C>(), codec::SerializeDeterministically(command)});
  }

  const std::vector<Command>& all() const { return all_; }

 private:
  std::vector<Command> all_;
};

// Where a listener subscribes. Thread safety: a value type.
struct Source {
  // The gRPC addresses of the other service's instances, which are tried in turn: HOST:PORT or tls://HOST:PORT.
  std::vector<std::string> addresses;
  // PEM files for TLS. Without `ca_file`, the system's CAs apply. The certificate and its key are optional.
  std::string ca_file = {};
  std::string certificate_file = {};
  std::string key_file = {};
  std::vector<std::pair<std::string, std::string>> metadata = {};  // for a source that restricts its callers
  std::string token_file = {};  // a bearer token, which is read again for each connection
};

// The attributes of another producer's CloudEvent. Thread safety: a value type.
struct CloudEventContext {
  // Returns "" if the event lacks the attribute.
  std::string_view Attribute(std::string_view name) const;

  std::map<std::string, std::string, std::less<>> attributes = {};  // id, source, type, subject, extensions and so on
  Timestamp time = {};  // the attribute `time`, or else the timestamp of the Kafka record
};

namespace internal {

// A string literal as a template argument.
template <std::size_t kSize>
struct TypePattern {
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr TypePattern(const char (&literal)[kSize]) { std::copy_n(literal, kSize, text); }
  char text[kSize] = {};
};

}  // namespace internal

// An input of a listener to other producers' CloudEvents, on a topic or in an archive.
//
//   using Accepted = CloudEvent<"quote.accepted", v1::Quote>;
//   using Input = std::variant<Accepted>;
//   static void On(const Accepted& event, Commands& out);
//
// A trailing * in the type matches any suffix, and the most specific input gets the event. Data is a protobuf message,
// which is filled from the JSON members that it declares, or std::string for the unparsed data.
// On may return an absl::Status. An error makes the event a dead letter, and none of its commands are executed.
// Thread safety: a value type.
template <internal::TypePattern kPattern, class Data = std::string>
struct CloudEvent : CloudEventContext {
  static constexpr std::string_view kType = kPattern.text;
  static_assert(!kType.empty() && kType.find('*') >= kType.size() - 1, "name a type, with * only at its end");

  Data data = {};
};

namespace internal {

// A listener without its C++ types. It has one kind of handlers.
struct ListenerPart {
  struct Handler {
    const google::protobuf::Message* type;
    void (*call)(const Recorded<google::protobuf::Message>&, Commands&);
  };
  struct ForeignHandler {
    std::string_view pattern;
    absl::Status (*call)(const CloudEventContext&, const std::string& data, Commands&);
  };
  bool is_foreign() const { return !foreign_handlers.empty(); }

  std::string name;
  std::vector<Handler> handlers;
  std::vector<ForeignHandler> foreign_handlers = {};
  std::vector<std::string> expected_refusals = {};
};

// UNREADABLE_EVENT: the data is not JSON, or a declared member has another type.
absl::Status ReadForeignData(std::string_view json, google::protobuf::Message& message);

template <class L, class E>
absl::Status CallForeignListener(const CloudEventContext& context, const std::string& data, Commands& out) {
  static_assert(requires(const E& event) { L::On(event, out); }, "listener lacks: static void On(const E&, Commands&)");
  E event{context};
  if constexpr (std::is_same_v<decltype(event.data), std::string>) {
    event.data = data;
  } else {
    if (absl::Status read = ReadForeignData(data, event.data); !read.ok()) return read;
  }
  if constexpr (std::is_void_v<decltype(L::On(std::as_const(event), out))>) {
    L::On(std::as_const(event), out);
    return absl::OkStatus();
  } else {
    return L::On(std::as_const(event), out);
  }
}

template <class L, class E>
void CallListener(const Recorded<google::protobuf::Message>& r, Commands& out) {
  static_assert(
      requires(const Recorded<E>& event) { L::On(event, out); },
      "listener lacks: static void On(const Recorded<E>&, Commands&)");
  L::On(Recorded<E>{static_cast<const E&>(r.event), r.stream, r.revision, r.position, r.partition, r.metadata}, out);
}

template <class L, class... Es>
ListenerPart ListenerPartOf(const std::variant<Es...>* /*input*/) {
  if constexpr ((std::is_base_of_v<CloudEventContext, Es> || ...)) {
    static_assert((std::is_base_of_v<CloudEventContext, Es> && ...),
                  "CloudEvent inputs and a Daybook service's events need separate listeners");
    constexpr auto kInputsFor = [](std::string_view type) { return ((Es::kType == type ? 1 : 0) + ...); };
    static_assert(((kInputsFor(Es::kType) == 1) && ...), "two inputs have the same CloudEvent type");
    return {std::string(L::kName), {}, {ListenerPart::ForeignHandler{Es::kType, &CallForeignListener<L, Es>}...}};
  } else {
    return {std::string(L::kName), {ListenerPart::Handler{&Es::default_instance(), &CallListener<L, Es>}...}};
  }
}
template <class L>
ListenerPart ListenerPartOf() {
  ListenerPart part = ListenerPartOf<L>(static_cast<const typename L::Input*>(nullptr));
  part.expected_refusals = daybook::internal::ExpectedRefusalsOf<L>();
  return part;
}

std::unique_ptr<app::Extension> ListenBySettings(ListenerPart listener);
std::unique_ptr<app::Extension> ListenTo(ListenerPart listener, Source source);

}  // namespace internal

// Listens to another service's events, from the first one, and executes the commands that L returns for them.
//
//   struct OnPayees {
//     static constexpr std::string_view kName = "payees";   // stored, so never change it
//     using Input = std::variant<payee::v1::Suspended>;
//     static void On(const Recorded<payee::v1::Suspended>& r, Commands& out) {   // one for each input
//       out.Send<Mandate>(r.stream.key(), v1::Pause());
//     }
//   };
//   app.With(subscriptions::Listen<OnPayees>());   // --listen=payees=HOST:PORT
//
// For other producers' events, the inputs are CloudEvent types instead.
// The service does not start unless the setting `listen` gives the listener a source, or turns it off.
// docs/guides/listening.md describes the settings and operations.
//
// Thread safety: see app::Extension. Invariants:
//   1. On is pure. It may be called several times for one event, and must return the same commands each time.
//   2. Each command takes effect once. A rejection makes its event a dead letter, unless L lists the reason:
//        static constexpr std::string_view kExpectedRefusals[] = {"NO_MANDATE"};
//   3. Events of other types are counted and skipped. An event that cannot be handled becomes a dead letter.
//   4. The listener stops if events are missing, or if one of its inputs may have been renamed.
template <class L>
std::unique_ptr<app::Extension> Listen() {
  return internal::ListenBySettings(internal::ListenerPartOf<L>());
}

// Like Listen(), but with the given source instead of settings.
template <class L>
std::unique_ptr<app::Extension> Listen(Source source) {
  return internal::ListenTo(internal::ListenerPartOf<L>(), std::move(source));
}

// For tests: returns the commands with which L responds to the first event of a stream, without a service.
template <class L, class E>
std::vector<Commands::Command> CommandsOf(const StreamId& stream, const E& event, const EventMetadata& metadata = {}) {
  static_assert(std::is_constructible_v<typename L::Input, const E&>, "the listener's Input lacks this event");
  Commands out;
  L::On(Recorded<E>{event, stream, Revision(1), Position(1), PartitionId(), metadata}, out);
  return out.all();
}

}  // namespace daybook::subscriptions

#endif  // DAYBOOK_SUBSCRIPTIONS_LISTEN_H_
