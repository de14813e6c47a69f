#ifndef DAYBOOK_SUBSCRIPTIONS_LISTEN_H_
#define DAYBOOK_SUBSCRIPTIONS_LISTEN_H_

#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/app/extension.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/aggregate.h"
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
};

namespace internal {

// A listener without its C++ types.
struct ListenerPart {
  struct Handler {
    const google::protobuf::Message* type;
    void (*call)(const Recorded<google::protobuf::Message>&, Commands&);
  };
  std::string name;
  std::vector<Handler> handlers;
};

template <class L, class E>
void CallListener(const Recorded<google::protobuf::Message>& r, Commands& out) {
  static_assert(
      requires(const Recorded<E>& event) { L::On(event, out); },
      "listener lacks: static void On(const Recorded<E>&, Commands&)");
  L::On(Recorded<E>{static_cast<const E&>(r.event), r.stream, r.revision, r.position, r.partition, r.metadata}, out);
}

template <class L, class... Es>
ListenerPart ListenerPartOf(const std::variant<Es...>* /*input*/) {
  return {std::string(L::kName), {ListenerPart::Handler{&Es::default_instance(), &CallListener<L, Es>}...}};
}
template <class L>
ListenerPart ListenerPartOf() {
  return ListenerPartOf<L>(static_cast<const typename L::Input*>(nullptr));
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
// The service does not start unless the setting `listen` gives the listener a source, or turns it off.
// docs/guides/listening.md describes the settings and operations.
//
// Thread safety: see app::Extension. Invariants:
//   1. On is pure. It may be called several times for one event, and must return the same commands each time.
//   2. Each command takes effect once. A rejection is an outcome, and is not retried.
//   3. Events of other types are counted and skipped. An event that cannot be handled becomes a dead letter.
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
