#ifndef DAYBOOK_CDC_INTERNAL_PADDED_COPY_H_
#define DAYBOOK_CDC_INTERNAL_PADDED_COPY_H_

#include <simdjson.h>

#include <cstring>
#include <string>
#include <string_view>

namespace daybook::cdc::internal {

// simdjson reads a few bytes past the end, so input is copied to where it may.
class PaddedCopy {
 public:
  simdjson::padded_string_view Of(std::string_view text) {
    if (buffer_.size() < text.size() + simdjson::SIMDJSON_PADDING) {
      buffer_.resize(2 * text.size() + simdjson::SIMDJSON_PADDING);
    }
    text.copy(buffer_.data(), text.size());
    std::memset(buffer_.data() + text.size(), 0, simdjson::SIMDJSON_PADDING);
    return simdjson::padded_string_view(buffer_.data(), text.size(), buffer_.size());
  }

 private:
  std::string buffer_;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_PADDED_COPY_H_
