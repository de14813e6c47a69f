#ifndef DAYBOOK_TOOL_CURRENT_EVENTS_H_
#define DAYBOOK_TOOL_CURRENT_EVENTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/tool/event_selection.h"
#include "daybook/v1/stored_schemas.pb.h"

namespace daybook::tool {

struct ShownEvent {
  std::string type;
  std::string data;
  std::uint32_t part = 0;  // within a split event
  std::string note = {};   // why it is shown as stored, although it has an upcaster
  // If it is shown as stored, the types that its upcaster can give.
  std::vector<std::string> candidates = {};
};

// Gives stored events as today's types. It applies renames itself, and asks the running service for other upcasters.
//
// Thread safety: one thread at a time.
class CurrentEvents {
 public:
  // `program` is the last version in the schemas file. `address` is "" if the service is not running.
  CurrentEvents(const v1::SchemaVersion& program, std::string address);

  // Returns the other stored types whose events can become a type of this name.
  std::vector<std::string> OldTypesOf(const std::string& name) const;
  // Returns at least one event. Errors as AskAdmin.
  absl::StatusOr<std::vector<ShownEvent>> Of(const SelectedEvent& selected);

 private:
  // The last response of the service for one partition.
  struct Page {
    Position from;
    Position next;
    std::map<Position, absl::StatusOr<std::vector<ShownEvent>>> events;
  };

  absl::StatusOr<Page> Ask(PartitionId partition, Position from) const;

  std::vector<v1::StoredType> upcast_;  // the types that have an upcaster
  std::string address_;
  std::map<PartitionId, Page> pages_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_CURRENT_EVENTS_H_
