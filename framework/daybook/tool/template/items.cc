#include "items.h"

#include <string>

namespace my_service {

void Items::On(const daybook::projection::Folded<v1::ItemState>& item, daybook::ViewWriter& out) {
  v1::ItemView view;
  view.set_id(std::string(item.stream.key()));
  view.set_name(item.state.name());
  view.set_status(item.state.status());
  view.set_version(item.revision.value());
  out.Put(item.stream.key(), view);
}

}  // namespace my_service
