#ifndef DAYBOOK_APP_INTERNAL_WRITE_HEAD_H_
#define DAYBOOK_APP_INTERNAL_WRITE_HEAD_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/command.h"

namespace daybook::app {

// The metadata of a write, from HTTP headers or from gRPC metadata with the same names.
struct WriteHead {
  std::string caller;
  std::string resource;         // scope of the idempotency key
  std::string idempotency_key;  // "" = none
  std::string condition_text;   // the text of If-Match and If-None-Match; "" = none
  Preconditions conditions;
  Prefer prefer;
  std::string traceparent;  // "" = absent or malformed
};

// The headers that a write requires.
struct WriteRules {
  bool needs_key = false;       // Idempotency-Key: for a POST, which a retry would otherwise execute twice
  bool needs_if_match = false;  // If-Match: for a PATCH, which changes the version that the caller has seen
};

// Parses a write's headers. kInvalidArgument has the reason IDEMPOTENCY_KEY_REQUIRED, IDEMPOTENCY_KEY_MALFORMED,
// PREFER_MALFORMED, IF_MATCH_MALFORMED or IF_NONE_MATCH_MALFORMED. kFailedPrecondition has IF_MATCH_REQUIRED.
absl::StatusOr<WriteHead> ReadWriteHead(Admission::Values values, const WriteRules& rules, std::string caller,
                                        std::string resource);

// Derives a command's id, fingerprint and actor from the headers. `verb` and `path` distinguish requests with the same
// content. `service` is the result of NamespaceOf.
runtime::CommandOptions OptionsOf(const Uuid& service, const WriteHead& head, std::string_view verb,
                                  std::string_view path, std::string_view canonical_content);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_WRITE_HEAD_H_
