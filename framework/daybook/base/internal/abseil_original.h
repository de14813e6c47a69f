#ifndef DAYBOOK_BASE_INTERNAL_ABSEIL_ORIGINAL_H_
#define DAYBOOK_BASE_INTERNAL_ABSEIL_ORIGINAL_H_

#include <dlfcn.h>

#include <string>
#include <string_view>

#include "absl/base/options.h"

#define DAYBOOK_TEXT_OF(x) #x
#define DAYBOOK_TEXT(x) DAYBOOK_TEXT_OF(x)

namespace daybook::internal {

// The function in Abseil's library that a definition of ours replaces. Its mangled name consists of `begin` (_ZN, or
// _ZNK for a const method), Abseil's namespaces and `what`.
template <class Function>
Function* AbseilOriginal(std::string_view begin, std::string_view what) {
  const std::string name_space = DAYBOOK_TEXT(ABSL_OPTION_INLINE_NAMESPACE_NAME);
  const std::string symbol =
      std::string(begin) + "4absl" + std::to_string(name_space.size()) + name_space + std::string(what);
  void* found = dlsym(RTLD_NEXT, symbol.c_str());
  if (found == nullptr) __builtin_trap();
  return reinterpret_cast<Function*>(found);
}

}  // namespace daybook::internal

#undef DAYBOOK_TEXT
#undef DAYBOOK_TEXT_OF

#endif  // DAYBOOK_BASE_INTERNAL_ABSEIL_ORIGINAL_H_
