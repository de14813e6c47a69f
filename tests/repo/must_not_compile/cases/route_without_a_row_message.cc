// expect: Declare their type in the projection
#include "daybook/app/internal/declaration_checks.h"
#include "door.h"

struct Doors {
#ifdef FIXED
  using RowMessage = Opened;
#endif
};

void Declare() { daybook::app::internal::CheckRowMessage<Doors, Opened>(); }
