#ifndef DAYBOOK_BUS_INTERNAL_SOURCE_OWNER_H_
#define DAYBOOK_BUS_INTERNAL_SOURCE_OWNER_H_

#include <string>
#include <string_view>

#include "daybook/bus/internal/command_record.h"

namespace daybook::bus {

// Lets the sender of a command say which system owns its data, where several write it. CommandRouter tells the command,
// if it has a field for its source (proto/daybook/v1/command_source.proto).
//
//   SetSourceOwner("legacy", command);
//
// Thread safety: free functions.
void SetSourceOwner(std::string owner, BusCommand& command);

// "" = the sender does not say. The view lives as long as the command, unchanged.
std::string_view SourceOwnerOf(const BusCommand& command);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_SOURCE_OWNER_H_
