#include "daybook/store/rocks/tests/crash_everywhere.h"

namespace daybook::store {

#ifdef DAYBOOK_EVERY_CRASH
const bool kEveryCrash = true;
#else
const bool kEveryCrash = false;
#endif

}  // namespace daybook::store
