// expect: the process manager would never receive this Input
#include "daybook/app/internal/declaration_checks.h"
#include "door.h"

struct Rung {};
struct Bell {
  using Event = std::variant<Rung>;
};

void Declare(const std::variant<Opened, Rung>* inputs) {
#ifdef FIXED
  daybook::app::internal::CheckProcessInputs<DoorTypes, Bell>(inputs);
#else
  daybook::app::internal::CheckProcessInputs<DoorTypes>(inputs);
#endif
}
