// expect: a call needs a key
#include "daybook/core/reaction.h"

struct Order {
  std::string GetTypeName() const;
  std::string SerializeAsString() const;
};

void Ask(daybook::Reaction& out) {
#ifdef FIXED
  out.Call("cards", Order(), "issue card");
#else
  out.Call("cards", Order());
#endif
}
