#ifndef DAYBOOK_STORE_INTERNAL_MODEL_MARK_H_
#define DAYBOOK_STORE_INTERNAL_MODEL_MARK_H_

#include <cstddef>
#include <string>

#include "daybook/store/internal/history.h"

namespace daybook::store::internal {

// The last event that a read model has applied from the log of one partition. Thread safety: a value type.
struct ModelMark {
  std::string model;
  std::size_t partition = 0;
  LogMark mark;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_MODEL_MARK_H_
