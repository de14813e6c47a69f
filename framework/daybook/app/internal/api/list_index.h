#ifndef DAYBOOK_APP_INTERNAL_API_LIST_INDEX_H_
#define DAYBOOK_APP_INTERNAL_API_LIST_INDEX_H_

#include <google/protobuf/descriptor.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/projection/projector.h"

// Maps the fields of a list's rows to the terms of its read model's index. Thread safety: free functions.
namespace daybook::app::internal {

// The term of a row that is not a protobuf message.
inline constexpr char kUnreadableTerm[] = "";

// Returns the indexed fields of a route: those of IndexedBy, and the owner field where it helps. kInvalidArgument: a
// field cannot be indexed.
absl::StatusOr<std::vector<const google::protobuf::FieldDescriptor*>> IndexedFieldsOf(const ServiceParts& parts,
                                                                                      const ViewPart& view);

// Gives every version of a read model the indexes of all lists of that model. Fails like IndexedFieldsOf.
absl::Status AddIndexes(const ServiceParts& parts, projection::ProjectionRunner& runner);

// Returns the term of the rows whose `field` has the same value as in `example`.
std::string TermOf(const google::protobuf::FieldDescriptor& field, const Message& example);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_API_LIST_INDEX_H_
