#ifndef DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMA_CHANGES_H_
#define DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMA_CHANGES_H_

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "google/protobuf/descriptor.h"

// Compares the message that wrote some bytes with the one that reads them. Fields are matched by number, so messages
// and enums may change their names. Thread safety: free functions.
namespace daybook::app::internal {

struct SchemaChange {
  std::string name;        // the full name of the field or enum value, before the change
  std::string text;        // continues the name: "is renumbered from 1 to 2. Give it its number back"
  bool misreads = false;   // otherwise it is a warning
  bool is_rename = false;  // it misreads only if the meaning has changed too

  // The bytes that it concerns: a field of a message of the writer's schema.
  const google::protobuf::Descriptor* message = nullptr;  // null = all bytes
  int number = 0;                                         // 0 = the whole message
  std::uint64_t varint_min = 0;
  std::uint64_t varint_max = std::numeric_limits<std::uint64_t>::max();
  int occurrences_min = 1;
};

// `earlier` has the writer's message, and then its versions in all later releases. Only the step from the last of them
// to `now` is judged, because the other steps were judged when they were made.
std::vector<SchemaChange> FindSchemaChanges(const std::vector<const google::protobuf::Descriptor*>& earlier,
                                            const google::protobuf::Descriptor& now);

// Returns whether a serialized message has bytes that the change concerns. `written` is the first of `earlier`.
bool IsAffected(const SchemaChange& change, const google::protobuf::Descriptor& written, const std::string& data);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMA_CHANGES_H_
