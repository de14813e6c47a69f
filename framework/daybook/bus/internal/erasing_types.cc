#include "daybook/bus/internal/erasing_types.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <string>
#include <vector>

#include "daybook/codec/internal/personal_data.h"

namespace daybook::bus::internal {

bool ErasingTypes::Has(std::string_view type, const codec::Upcasters& upcasters) {
  if (const auto found = known_.find(type); found != known_.end()) return found->second;
  const std::vector<std::string> current = upcasters.CurrentTypes(type);
  const bool erases = std::any_of(current.begin(), current.end(), [](const std::string& name) {
    const auto* const message = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(name);
    return message != nullptr && codec::internal::IsErasing(*message);
  });
  known_.emplace(std::string(type), erases);
  return erases;
}

}  // namespace daybook::bus::internal
