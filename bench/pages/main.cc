// The service of ./dev bench pages: one sorted and searched list.
#include <string_view>
#include <variant>

#include "daybook/app/app.h"
#include "daybook_bench/v1/listed.pb.h"

namespace {

using daybook_bench::v1::Listed;

struct Account {
  static constexpr std::string_view kCategory = "account";
  using State = Listed;
  using Command = std::variant<Listed>;
  using Event = std::variant<Listed>;

  static daybook::Decision<Event> Decide(const State& /*state*/, const Listed& command,
                                         const daybook::Context& /*context*/) {
    return daybook::Emit(command);
  }
  static void Evolve(State& /*state*/, const Listed& /*event*/) {}
};

struct Accounts {
  static constexpr std::string_view kName = "accounts.v1";
  using RowMessage = Listed;

  static void On(const daybook::Recorded<Listed>& recorded, daybook::ViewWriter& out) {
    out.Put(recorded.stream.key(), recorded.event.SerializeAsString());
  }
};

}  // namespace

// A last argument `unindexed` omits the indexes. It cannot be a setting, because those are read after the declarations.
int main(int argc, char** argv) {
  daybook::App app({.name = "pages", .about = "A sorted and searched list.", .version = "1"});
  app.Add<Account>().Project<Accounts, Account>();
  app.Command<Account, Listed>(daybook::http::Method::kPut, "/accounts/{id}");
  app.List<Accounts, Listed>("/accounts");
  if (std::string_view(argv[argc - 1]) == "unindexed") return app.Main(argc - 1, argv);
  return app.SortedBy("holder").SearchedBy("holder").Main(argc, argv);
}
