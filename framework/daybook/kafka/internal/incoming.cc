#include "daybook/kafka/internal/incoming.h"

#include <cstddef>
#include <optional>
#include <string_view>

#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {
namespace {

std::optional<std::string_view> BytesOf(const void* data, std::size_t size) {
  if (data == nullptr) return std::nullopt;
  return std::string_view(static_cast<const char*>(data), size);
}

}  // namespace

void AppendHeaders(const rd_kafka_message_t& message, std::vector<Header>& out) {
  rd_kafka_headers_t* headers = nullptr;  // the message owns them
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  for (std::size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
       ++i) {
    out.push_back({.name = name, .value = BytesOf(value, size)});
  }
}

Record RecordOf(const rd_kafka_message_t& message, std::span<const Header> headers) {
  return {.topic = rd_kafka_topic_name(message.rkt),
          .partition = BusPartition(message.partition),
          .offset = Offset(message.offset),
          .timestamp = TimestampOf(message),
          .key = BytesOf(message.key, message.key_len),
          .value = BytesOf(message.payload, message.len),
          .headers = headers};
}

}  // namespace daybook::bus::internal
