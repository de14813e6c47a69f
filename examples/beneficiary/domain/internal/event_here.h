#ifndef BENEFICIARY_DOMAIN_INTERNAL_EVENT_HERE_H_
#define BENEFICIARY_DOMAIN_INTERNAL_EVENT_HERE_H_

#include <cstdint>

#include "daybook/core/context.h"

namespace beneficiary::internal {

// An event of a change that is made here, now.
template <class E>
E At(const daybook::Context& context) {
  E e;
  if constexpr (requires { e.set_updated_at_us(0); }) e.set_updated_at_us(context.now.micros());
  if constexpr (requires { e.mutable_here(); }) {
    e.mutable_here()->set_at_us(context.now.micros());
    e.mutable_here()->set_after_revision(static_cast<std::int64_t>(context.revision.value()));
    e.mutable_here()->set_tagged(true);
  }
  return e;
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_EVENT_HERE_H_
