// An Abseil that was built with NDEBUG may lack Mutex::Dtor, which its header calls in code that is built without
// NDEBUG. In such a library, the function does nothing. CMake adds this file only if the function is missing.
#undef NDEBUG
#include "absl/synchronization/mutex.h"

__attribute__((weak)) void absl::Mutex::Dtor() {}
