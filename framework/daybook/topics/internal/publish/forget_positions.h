#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_FORGET_POSITIONS_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_FORGET_POSITIONS_H_

#include <string>
#include <vector>

namespace daybook::topics::internal {

// Reads --forget_positions, which capture and the command consumer share.
std::vector<std::string> ReadForgetPositions();

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_FORGET_POSITIONS_H_
