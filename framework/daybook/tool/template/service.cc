#include "service.h"

#include "daybook/auth/oidc.h"
#include "daybook/erasure/sweep.h"
#include "daybook/subscriptions/serve.h"
#include "item.h"
#include "items.h"

namespace my_service {

daybook::App MakeService() {
  using daybook::http::Method;
  daybook::AppInfo info = {.name = "my-service", .about = "Items that are created and closed.", .version = "0.1.0"};
  info.default_settings["http_threads"] = "0";  // half of the cores
  daybook::App app(info);
  app.Add<Item>({.snapshots = daybook::runtime::SnapshotPolicy::Recommended()});
  app.Project<Items, Item>();
  app.Command<Item, v1::CreateItem>(Method::kPut, "/items/{id}");
  app.Command<Item, v1::CloseItem>(Method::kPost, "/items/{id}:close");
  app.View<Items, v1::ItemView>("/items/{id}");
  app.List<Items, v1::ItemView>("/items");
  app.With(daybook::subscriptions::Serve());  // other programs can follow the events
  app.With(daybook::erasure::Sweep());        // erases personal fields, once an event has some
  app.Authenticate(daybook::auth::Oidc());    // with --oidc_issuer, callers need a bearer token
  return app;
}

}  // namespace my_service
