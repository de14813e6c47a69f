#ifndef DAYBOOK_APP_TESTS_ORDER_SAGA_H_
#define DAYBOOK_APP_TESTS_ORDER_SAGA_H_

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/process/saga.h"
#include "saga_test/v1/orders.pb.h"

namespace saga_test {

// Requests a payment, waits for the provider's webhook, and ships the order.
// [wait]
struct Checkout {
  using Step = daybook::process::SagaStep;
  static constexpr std::string_view kCategory = "checkout";
  using Data = v1::Purchase;
  using StartsOn = std::variant<v1::Placed>;
  using CancelsOn = std::variant<v1::Withdrawn>;
  using WaitsFor = std::variant<v1::Paid, v1::Declined>;

  static std::vector<Step> Steps(const Data& purchase) {
    return {{"request", Step::Call("request payment", purchase), Step::Call("void payment", purchase)},
            {.name = "payment", .action = Step::WaitFor<v1::Paid, v1::Declined>(), .timeout = absl::Hours(24)},
            {"ship", Step::Call("ship", purchase)}};
  }
  // The provider repeats the reference, which is the key of the saga's instance.
  static std::string KeyOf(const daybook::Recorded<v1::Paid>& paid) { return paid.event.reference(); }
  static std::string KeyOf(const daybook::Recorded<v1::Declined>& declined) { return declined.event.reference(); }

  static std::optional<daybook::Reject> OnEvent(Data& purchase, const daybook::Recorded<v1::Paid>& paid) {
    purchase.set_receipt(paid.event.receipt());
    return std::nullopt;
  }
  static std::optional<daybook::Reject> OnEvent(Data& /*purchase*/, const daybook::Recorded<v1::Declined>& /*event*/) {
    return daybook::Reject{daybook::Code::kFailedPrecondition, "DECLINED", "The payment was declined.", {}};
  }
  // [wait]

  static Data Start(const daybook::Recorded<v1::Placed>& placed) {
    Data purchase;
    purchase.set_reference(std::string(placed.stream.key()));
    v1::Parcel& parcel = *purchase.add_parcels();
    if (!placed.event.buyer().empty()) parcel.set_label("To " + placed.event.buyer());
    parcel.set_item(placed.event.item());
    return purchase;
  }
};

}  // namespace saga_test

#endif  // DAYBOOK_APP_TESTS_ORDER_SAGA_H_
