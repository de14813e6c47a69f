#ifndef MY_SERVICE_ITEMS_H_
#define MY_SERVICE_ITEMS_H_

#include <string_view>

#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"
#include "item.h"

namespace my_service {

// The read model: every item by its id, as the API shows it.
struct Items {
  static constexpr std::string_view kName = "items.v1";  // change it to build the read model again from all events
  using RowMessage = v1::ItemView;

  // Called after every change of an item.
  static void On(const daybook::projection::Folded<v1::ItemState>& item, daybook::ViewWriter& out);
};
static_assert(daybook::projection::FoldingProjectionOf<Items, Item>);

}  // namespace my_service

#endif  // MY_SERVICE_ITEMS_H_
