// expect: none of these aggregates emits an event of the process manager's Input
#include "daybook/app/internal/declaration_checks.h"
#include "door.h"

struct Rung {
  static const Rung* descriptor();
  std::string full_name() const;
};
struct Bell {
  using Event = std::variant<Rung>;
};
struct Porter {
  static constexpr std::string_view kCategory = "porter";
};

void Declare(const std::variant<Rung>* inputs, std::vector<std::string>& warnings) {
#ifdef FIXED
  daybook::app::internal::CheckProcessInputs<Porter, DoorTypes, Bell>(inputs, warnings);
#else
  daybook::app::internal::CheckProcessInputs<Porter, DoorTypes>(inputs, warnings);
#endif
}
