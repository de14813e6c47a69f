#ifndef DAYBOOK_RUNTIME_INTERNAL_REQUEST_WITHOUT_TAGS_H_
#define DAYBOOK_RUNTIME_INTERNAL_REQUEST_WITHOUT_TAGS_H_

#include <memory>
#include <string>

#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::runtime::internal {

// Wraps a request so that it fails with TAGS_IN_SEVERAL_PARTITIONS if its decision queries tags. `spread` is the
// category that needs a placement.
std::unique_ptr<Request> WithoutTags(std::unique_ptr<Request> request, std::string spread);

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_REQUEST_WITHOUT_TAGS_H_
