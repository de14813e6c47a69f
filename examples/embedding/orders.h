#ifndef DAYBOOK_EMBEDDING_ORDERS_H_
#define DAYBOOK_EMBEDDING_ORDERS_H_

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/core/aggregate.h"
#include "daybook/process/saga.h"
#include "daybook/projection/states.h"
#include "shop/v1/orders.pb.h"

namespace shop {

struct Order {
  static constexpr std::string_view kCategory = "order";
  using State = v1::OrderState;
  using Command = std::variant<v1::Place, v1::MarkPaid>;
  using Event = std::variant<v1::Placed, v1::Paid>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& state, const v1::Place& command, const daybook::Context&) {
    if (!state.status().empty()) return daybook::Reject{daybook::Code::kAlreadyExists, "PLACED", "The order exists."};
    if (command.item().empty()) {
      return daybook::Reject{daybook::Code::kInvalidArgument, "NO_ITEM", "", {{"/item", "REQUIRED", "is empty"}}};
    }
    v1::Placed placed;
    placed.set_item(command.item());
    return daybook::Emit(placed);
  }
  static Decision Decide(const State&, const v1::MarkPaid&, const daybook::Context&) {
    return daybook::Emit(v1::Paid());
  }

  static void Evolve(State& state, const v1::Placed& event) {
    state.set_item(event.item());
    state.set_status("placed");
  }
  static void Evolve(State& state, const v1::Paid&) { state.set_status("paid"); }
};

struct OrderBook : daybook::projection::States<Order> {
  static constexpr std::string_view kName = "orders.v1";
};

// Has the bank charge each order, and records the payment.
struct Payment {
  static constexpr std::string_view kCategory = "payment";
  using Data = v1::OrderId;
  using StartsOn = std::variant<v1::Placed>;
  using CancelsOn = void;
  using Step = daybook::process::SagaStep;

  static Data Start(const daybook::Recorded<v1::Placed>& placed) {
    Data order;
    order.set_id(std::string(placed.stream.key()));
    return order;
  }
  static std::vector<Step> Steps(const Data& order) {
    return {{"charge", Step::Call("charge", order)}, {"record", Step::Send<Order>(order.id(), v1::MarkPaid())}};
  }
};

}  // namespace shop

#endif  // DAYBOOK_EMBEDDING_ORDERS_H_
