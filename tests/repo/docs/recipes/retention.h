// Clients whose personal data is erased some years after they depart. docs/guides/retention.md explains it.
#ifndef DAYBOOK_TESTS_REPO_DOCS_RECIPES_RETENTION_H_
#define DAYBOOK_TESTS_REPO_DOCS_RECIPES_RETENTION_H_

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "daybook/app/app.h"
#include "daybook/core/outbox.h"
#include "daybook/erasure/sweep.h"
#include "daybook/projection/states.h"
#include "recipes/v1/retention.pb.h"

namespace recipes::retention {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Outgoing;
using daybook::Recorded;
using daybook::Reject;
using daybook::Timestamp;
using daybook::Unchanged;
using daybook::http::Method;

// Its key is the client's id.
struct Client {
  static constexpr std::string_view kCategory = "client";
  using State = v1::ClientState;
  using Command = std::variant<v1::RegisterClient, v1::AttachContact, v1::Depart, v1::Rejoin, v1::ForgetClient>;
  using Event = std::variant<v1::ClientRegistered, v1::ContactAttached, v1::ClientDeparted, v1::ClientRejoined,
                             v1::ClientForgotten>;
  using Decision = daybook::Decision<Event>;

  static constexpr int kContactsMax = 1000;

  static Decision Decide(const State& client, const v1::RegisterClient& command, const Context& context) {
    if (command.client_id() != context.stream.key()) return Reject{Code::kInvalidArgument, "WRONG_KEY"};
    if (client.status() != State::STATUS_UNSPECIFIED) return Reject{Code::kAlreadyExists, "CLIENT_EXISTS"};
    v1::ClientRegistered registered;
    registered.set_client_id(command.client_id());
    registered.set_name(command.name());
    return Emit(registered);
  }

  static Decision Decide(const State& client, const v1::AttachContact& command, const Context&) {
    if (client.status() != State::STATUS_ACTIVE) return Reject{Code::kFailedPrecondition, "CLIENT_NOT_ACTIVE"};
    if (client.contact_ids_size() >= kContactsMax) return Reject{Code::kFailedPrecondition, "TOO_MANY_CONTACTS"};
    v1::ContactAttached attached;
    attached.set_contact_id(command.contact_id());
    return Emit(attached);
  }

  // [depart]
  static constexpr std::chrono::microseconds kRetention = std::chrono::days(5 * 366);

  static Decision Decide(const State& client, const v1::Depart&, const Context& context) {
    if (client.status() == State::STATUS_UNSPECIFIED) return Reject{Code::kNotFound, "NO_SUCH_CLIENT"};
    if (client.status() != State::STATUS_ACTIVE) return Unchanged{};
    v1::ClientDeparted departed;
    departed.set_erase_at_us(context.now.micros() + kRetention.count());
    return Emit(departed);
  }
  // [depart]

  static Decision Decide(const State& client, const v1::Rejoin&, const Context&) {
    if (client.status() == State::STATUS_ACTIVE) return Unchanged{};
    if (client.status() != State::STATUS_DEPARTED) return Reject{Code::kNotFound, "NO_SUCH_CLIENT"};
    return Emit(v1::ClientRejoined());
  }

  // [forget]
  static Decision Decide(const State& client, const v1::ForgetClient& command, const Context&) {
    const bool is_due = client.status() == State::STATUS_DEPARTED && client.erase_at_us() == command.erase_at_us();
    if (!is_due) return Unchanged{};
    return Emit(v1::ClientForgotten());
  }
  static void Evolve(State& client, const v1::ClientForgotten&) {
    client.clear_name();
    client.set_status(State::STATUS_FORGOTTEN);
  }
  // [forget]

  static void Evolve(State& client, const v1::ClientRegistered& event) {
    client.set_client_id(event.client_id());
    client.set_name(event.name());
    client.set_status(State::STATUS_ACTIVE);
  }
  static void Evolve(State& client, const v1::ContactAttached& event) { client.add_contact_ids(event.contact_id()); }
  static void Evolve(State& client, const v1::ClientDeparted& event) {
    client.set_status(State::STATUS_DEPARTED);
    client.set_erase_at_us(event.erase_at_us());
  }
  static void Evolve(State& client, const v1::ClientRejoined&) {
    client.set_status(State::STATUS_ACTIVE);
    client.clear_erase_at_us();
  }
};

struct Contact {
  static constexpr std::string_view kCategory = "contact";
  using State = v1::ContactState;
  using Command = std::variant<v1::AddContact, v1::ForgetContact>;
  using Event = std::variant<v1::ContactAdded, v1::ContactForgotten>;
  using Decision = daybook::Decision<Event>;

  // [attach]
  // "c7~1" is a contact of the client "c7", and shares its partition.
  static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, key.find('~'))); }

  static Decision Decide(const State&, const v1::AddContact& command, const Context& context) {
    if (PlacementOf(context.stream.key()) != command.client_id()) return Reject{Code::kInvalidArgument, "WRONG_KEY"};
    if (context.revision != daybook::Revision()) return Reject{Code::kAlreadyExists, "CONTACT_EXISTS"};
    v1::AttachContact attach;
    attach.set_contact_id(std::string(context.stream.key()));
    if (const std::optional<Reject> refusal = context.Try<Client>(command.client_id(), attach)) return *refusal;
    v1::ContactAdded added;
    added.set_client_id(command.client_id());
    added.set_email(command.email());
    return Emit(added);
  }
  // [attach]

  static Decision Decide(const State& contact, const v1::ForgetContact&, const Context& context) {
    if (context.revision == daybook::Revision()) return Reject{Code::kNotFound, "NO_SUCH_CONTACT"};
    if (contact.is_forgotten()) return Unchanged{};
    return Emit(v1::ContactForgotten());
  }

  static void Evolve(State& contact, const v1::ContactAdded& event) {
    contact.set_client_id(event.client_id());
    contact.set_email(event.email());
  }
  static void Evolve(State& contact, const v1::ContactForgotten&) {
    contact.clear_email();
    contact.set_is_forgotten(true);
  }
};

// [timers]
struct Retention {
  static constexpr std::string_view kCategory = "retention";
  using Input = std::variant<v1::ClientDeparted, v1::ClientRejoined, v1::ClientForgotten>;

  static void On(const v1::ClientState&, const Recorded<v1::ClientDeparted>& departed, Outgoing& out) {
    v1::ForgetClient forget;
    forget.set_erase_at_us(departed.event.erase_at_us());
    out.Schedule("forget", Timestamp::FromMicros(forget.erase_at_us()), departed.stream, forget);
  }
  static void On(const v1::ClientState&, const Recorded<v1::ClientRejoined>&, Outgoing& out) { out.Cancel("forget"); }
  static void On(const v1::ClientState& client, const Recorded<v1::ClientForgotten>& forgotten, Outgoing& out) {
    for (const std::string& id : client.contact_ids()) {
      out.Schedule("contact " + id, forgotten.metadata.recorded_at, {Contact::kCategory, id}, v1::ForgetContact());
    }
  }
};
// [timers]

struct Clients : daybook::projection::States<Client> {
  static constexpr std::string_view kName = "clients.v1";
};

struct Contacts : daybook::projection::States<Contact> {
  static constexpr std::string_view kName = "contacts.v1";
};

inline daybook::App MakeService(std::unique_ptr<daybook::app::Extension> sweep = daybook::erasure::Sweep()) {
  daybook::App app({.name = "clients", .about = "Clients and their contacts.", .version = "1"});
  app.OwnedBy("client_id");
  app.Add<Client>().Add<Contact>();
  // [outbox]
  app.Outbox<Retention, Client>();
  // [outbox]
  app.With(std::move(sweep));
  app.Project<Clients, Client>().View<Clients, v1::ClientState>("/clients/{id}");
  app.Project<Contacts, Contact>().View<Contacts, v1::ContactState>("/contacts/{id}");
  app.Command<Client, v1::RegisterClient>(Method::kPut, "/clients/{id}");
  app.Command<Client, v1::Depart>(Method::kPost, "/clients/{id}:depart");
  app.Command<Client, v1::Rejoin>(Method::kPost, "/clients/{id}:rejoin");
  app.Command<Contact, v1::AddContact>(Method::kPut, "/contacts/{id}");
  app.History<Client>("/clients/{id}/history");
  return app;
}

}  // namespace recipes::retention

#endif  // DAYBOOK_TESTS_REPO_DOCS_RECIPES_RETENTION_H_
