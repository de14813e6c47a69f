#ifndef DAYBOOK_MONGO_OUTBOX_JSON_H_
#define DAYBOOK_MONGO_OUTBOX_JSON_H_

#include <optional>
#include <span>
#include <string>

#include "mongo_outbox/document.h"

namespace mongo_outbox {

enum class JsonMode { kRelaxed, kCanonical };

// Returns Extended JSON, or nullopt if a name or a string is not UTF-8. It leaves out the fields in `omit` and, unless
// `only` is empty, all that are not in `only`. These dotted paths apply to every element of an array, and * matches any
// one name or index.
std::optional<std::string> ToJson(Value value, JsonMode mode, std::span<const std::string> omit = {},
                                  std::span<const std::string> only = {});

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_JSON_H_
