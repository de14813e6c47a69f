#include "payee/service.h"

#include "payee/directory.h"
#include "payee/expiry.h"
#include "payee/payee.h"

namespace payee {

// [service]
daybook::App MakeService() {
  using daybook::http::Method;
  daybook::App app({.name = "payee", .about = "The tutorial's payees.", .version = "0.1.0"});
  app.Add<Payee>();
  app.Project<Directory, Payee>();
  app.Process<Expiry, daybook::process::From::kNow, Payee>();
  app.Command<Payee, v1::Register>(Method::kPut, "/payees/{id}");
  app.Command<Payee, v1::Suspend>(Method::kPost, "/payees/{id}:suspend");
  app.View<Directory, v1::Entry>("/payees/{id}");
  return app;
}
// [service]

}  // namespace payee
