#ifndef DAYBOOK_PROCESS_INTERNAL_SAGA_DERIVED_DATA_H_
#define DAYBOOK_PROCESS_INTERNAL_SAGA_DERIVED_DATA_H_

#include <google/protobuf/message.h>

#include <set>
#include <string>

#include "absl/functional/function_ref.h"

// Finds and erases the copies of personal values in a saga's data, even in fields that are not marked as personal. A
// field is named by the numbers on its path, such as "2.1". Pure functions.
namespace daybook::process::internal {

using EventReader = absl::FunctionRef<void(const google::protobuf::Message& event, google::protobuf::Message& data)>;

// Calls `read(event, data)`, and returns the unmarked fields of `data` that depend on the event's personal fields. To
// find them, it first lets `read` work on a copy of the event in which those fields have other, similar values.
std::set<std::string> ReadAndFindDerivedFields(const google::protobuf::Message& event, google::protobuf::Message& data,
                                               EventReader read);

// Clears the personal fields and the derived ones. Returns whether anything has changed.
bool EraseData(google::protobuf::Message& data, const std::set<std::string>& derived_fields);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_SAGA_DERIVED_DATA_H_
