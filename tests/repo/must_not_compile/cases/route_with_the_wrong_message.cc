// expect: the route's message is not the projection's RowMessage
#include "daybook/app/internal/declaration_checks.h"
#include "door.h"

struct Doors {
  using RowMessage = std::variant<Opened, Closed>;
};

void Declare() {
#ifdef FIXED
  daybook::app::internal::CheckRowMessage<Doors, Closed>();
#else
  daybook::app::internal::CheckRowMessage<Doors, Painted>();
#endif
}
