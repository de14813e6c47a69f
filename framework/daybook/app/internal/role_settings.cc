// A separate object, so that only programs with settings link Abseil's flags.
#include "daybook/app/internal/roles.h"
#include "daybook/base/config.h"

namespace daybook::app::internal {

void ProcessRoles::DeclareIfSet(ProcessRole role, std::string_view setting) {
  const std::string name = SettingName(setting);
  const std::string value = SettingText(name).value_or("");
  if (!value.empty() && value != "false") Declare(role, name, value);
}

}  // namespace daybook::app::internal
