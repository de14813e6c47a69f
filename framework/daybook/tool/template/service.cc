#include "daybook/app/app.h"
#include "daybook/auth/oidc.h"
#include "daybook/erasure/sweep.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/serve.h"
#include "my_service/v1/item.pb.h"

namespace my_service {

// The aggregate. An item has a name, and is open until it is closed.
struct Item {
  static constexpr std::string_view kCategory = "item";  // stored with every event: never change it
  using State = v1::ItemState;
  using Command = std::variant<v1::CreateItem, v1::CloseItem>;
  using Event = std::variant<v1::ItemCreated, v1::ItemClosed>;

  static daybook::Decision<Event> Decide(const State& state, const v1::CreateItem& command, const daybook::Context&) {
    if (state.status() != State::STATUS_UNSPECIFIED) {
      if (state.name() == command.name()) return daybook::Unchanged{};  // a retry is not an error
      return daybook::Reject{daybook::Code::kAlreadyExists, "ITEM_EXISTS", "The item exists under another name.", {}};
    }
    v1::ItemCreated created;
    created.set_name(command.name());
    return daybook::Emit(created);
  }

  static daybook::Decision<Event> Decide(const State& state, const v1::CloseItem& command, const daybook::Context&) {
    if (state.status() == State::STATUS_UNSPECIFIED) {
      return daybook::Reject{daybook::Code::kNotFound, "ITEM_NOT_FOUND", "There is no such item.", {}};
    }
    if (state.status() == State::STATUS_CLOSED) return daybook::Unchanged{};
    v1::ItemClosed closed;
    closed.set_reason(command.reason());
    return daybook::Emit(closed);
  }

  static void Evolve(State& state, const v1::ItemCreated& event) {
    state.set_status(State::STATUS_OPEN);
    state.set_name(event.name());
  }

  static void Evolve(State& state, const v1::ItemClosed&) { state.set_status(State::STATUS_CLOSED); }
};

// The read model. It has each item's current state.
struct Items : daybook::projection::States<Item> {
  static constexpr std::string_view kName = "items.v1";  // a new name builds it again from all events
};

static daybook::App MakeService() {
  daybook::AppInfo info = {.name = "my-service", .about = "Items that are created and closed.", .version = "0.1.0"};
  info.default_settings["http_threads"] = "0";  // half of the cores
  daybook::App app(info);
  app.Add<Item>({.snapshots = daybook::runtime::SnapshotPolicy::Recommended()});
  app.Project<Items, Item>();
  app.Command<Item, v1::CreateItem>(daybook::http::Method::kPut, "/items/{id}");
  app.Command<Item, v1::CloseItem>(daybook::http::Method::kPost, "/items/{id}:close");
  app.View<Items, v1::ItemState>("/items/{id}");
  app.List<Items, v1::ItemState>("/items");
  app.With(daybook::subscriptions::Serve());  // other programs can follow the events
  app.With(daybook::erasure::Sweep());        // erases personal fields, once an event has some
  app.Authenticate(daybook::auth::Oidc());    // with --oidc_issuer, callers need a bearer token
  return app;
}

}  // namespace my_service

#ifndef MY_SERVICE_TEST  // the tests include this file, and have their own main
int main(int argc, char** argv) { return my_service::MakeService().Main(argc, argv); }
#endif
