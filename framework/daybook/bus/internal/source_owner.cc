#include "daybook/bus/internal/source_owner.h"

#include <algorithm>
#include <utility>

namespace daybook::bus {

namespace {

constexpr char kExtension[] = "sourceowner";

}  // namespace

void SetSourceOwner(std::string owner, BusCommand& command) {
  std::erase_if(command.extensions, [](const auto& extension) { return extension.first == kExtension; });
  if (!owner.empty()) command.extensions.emplace_back(kExtension, std::move(owner));
}

std::string_view SourceOwnerOf(const BusCommand& command) {
  const auto found = std::find_if(command.extensions.begin(), command.extensions.end(),
                                  [](const auto& extension) { return extension.first == kExtension; });
  return found == command.extensions.end() ? std::string_view() : found->second;
}

}  // namespace daybook::bus
