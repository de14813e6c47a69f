#ifndef DAYBOOK_SUBSCRIPTIONS_TESTS_FORGETFUL_TAB_H_
#define DAYBOOK_SUBSCRIPTIONS_TESTS_FORGETFUL_TAB_H_

#include <optional>
#include <string_view>
#include <variant>

#include "daybook/core/aggregate.h"
#include "daybook_test/v1/tab.pb.h"
#include "daybook_test/v1/tab_forgotten.pb.h"
#include "daybook_test/v1/tab_public.pb.h"

namespace daybook_test::v1 {

// A tab that Settle erases.
struct ForgetfulTab {
  static constexpr std::string_view kCategory = "tab";
  using State = TabState;
  using Command = std::variant<Order, Settle>;
  using Event = std::variant<Ordered, TabForgotten>;

  static daybook::Decision<Event> Decide(const State& /*state*/, const Order& /*order*/,
                                         const daybook::Context& /*context*/) {
    return daybook::Emit(Ordered());
  }
  static daybook::Decision<Event> Decide(const State& /*state*/, const Settle& /*settle*/,
                                         const daybook::Context& /*context*/) {
    return daybook::Emit(TabForgotten());
  }
  static void Evolve(State& /*state*/, const Ordered& /*event*/) {}
  static void Evolve(State& /*state*/, const TabForgotten& /*event*/) {}
};

// Its public events have no option.
struct PublicForgetfulTab : ForgetfulTab {
  using PublicEvent = std::variant<LargeOrder, TabClosed>;

  static std::optional<PublicEvent> PublicEventOf(const Ordered& /*event*/) { return LargeOrder(); }
  static std::optional<PublicEvent> PublicEventOf(const TabForgotten& /*event*/) { return TabClosed(); }
};

}  // namespace daybook_test::v1

#endif  // DAYBOOK_SUBSCRIPTIONS_TESTS_FORGETFUL_TAB_H_
