#ifndef DAYBOOK_BUS_INTERNAL_ERASING_TYPES_H_
#define DAYBOOK_BUS_INTERNAL_ERASING_TYPES_H_

#include <string_view>

#include "daybook/base/strings.h"
#include "daybook/codec/upcasters.h"

namespace daybook::bus::internal {

// Recognises the stored events of one aggregate that erase personal data. Thread safety: one thread at a time.
class ErasingTypes {
 public:
  // Returns whether the type, or a type that it is upcast to, has the option `erases`.
  bool Has(std::string_view type, const codec::Upcasters& upcasters);

 private:
  StringMap<bool> known_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_ERASING_TYPES_H_
