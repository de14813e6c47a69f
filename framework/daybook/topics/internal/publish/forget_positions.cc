#include "daybook/topics/internal/publish/forget_positions.h"

#include "daybook/base/config.h"

DAYBOOK_FLAG(std::vector<std::string>, forget_positions, "Kafka", {},
             "topics to read from their first record again: they were recreated, or records were deleted unread");

namespace daybook::topics::internal {

std::vector<std::string> ReadForgetPositions() { return FlagValue(FLAGS_forget_positions); }

}  // namespace daybook::topics::internal
