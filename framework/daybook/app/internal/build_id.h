#ifndef DAYBOOK_APP_INTERNAL_BUILD_ID_H_
#define DAYBOOK_APP_INTERNAL_BUILD_ID_H_

#include <string>

namespace daybook::app {

// Tells one build of this program from every other one: the build ID that its linker has put in, in hexadecimal digits,
// as `file` and `readelf -n` print it. /version shows it as the revision. "" = there is none. Thread safety: a free
// function.
std::string BuildId();

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_BUILD_ID_H_
