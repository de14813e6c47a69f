#ifndef DAYBOOK_BASE_INTERNAL_SIZE_LIMIT_H_
#define DAYBOOK_BASE_INTERNAL_SIZE_LIMIT_H_

#include <cstddef>

// The limit on size that holds from a command to the topics and the dead letters. It fits Kafka's default settings.
namespace daybook::internal {

// Of a serialized event, and of a state that goes to a topic.
inline constexpr std::size_t kMessageBytesMax = 900'000;

// Of a record: such a message with its key and headers. Every producer and topic takes this much, and no batch of
// several records is larger.
inline constexpr std::size_t kRecordBytesMax = 1'000'000;

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_SIZE_LIMIT_H_
