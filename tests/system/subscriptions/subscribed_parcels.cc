// The parcel service with subscriptions and clustering.
#include <algorithm>
#include <cstddef>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/app/tests/parcel.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/cluster.h"

namespace {

namespace pb = daybook_test::v1;

// Commands with many or large events. Each stores itself `i32` times, with `u32` more bytes in `some_text`.
struct Bulk {
  static constexpr std::string_view kCategory = "bulk";
  using State = pb::ParcelState;
  using Command = std::variant<pb::Kinds>;
  using Event = std::variant<pb::Kinds>;

  static daybook::Decision<Event> Decide(const State&, const pb::Kinds& command, const daybook::Context&) {
    pb::Kinds event = command;
    event.mutable_some_text()->append(command.u32(), 'x');
    return daybook::Decision<Event>(std::vector<Event>(static_cast<std::size_t>(std::max(command.i32(), 1)), event));
  }
  static void Evolve(State&, const pb::Kinds&) {}
};

}  // namespace

int main(int argc, char** argv) {
  daybook::App app = daybook::app::MakeParcelApp();
  app.Add<Bulk>();
  app.Command<Bulk, daybook_test::v1::Kinds>(daybook::http::Method::kPut, "/bulk/{id}");
  app.With(daybook::subscriptions::Serve());
  app.With(daybook::topics::Cluster());
  return app.Main(argc, argv);
}
