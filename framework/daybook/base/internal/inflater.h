#ifndef DAYBOOK_BASE_INTERNAL_INFLATER_H_
#define DAYBOOK_BASE_INTERNAL_INFLATER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

struct z_stream_s;

namespace daybook::internal {

// Decompresses one stream, such as a member of a gzip file, and verifies its checksum. The input may arrive in pieces.
//
// Thread safety: one thread.
class Inflater {
 public:
  enum class Format : std::uint8_t { kGzip, kGzipOrZlib };

  explicit Inflater(Format format);
  ~Inflater();

  // Fills `out` until it is full, `in` is empty or the stream ends, and removes the used bytes from both.
  // kDataLoss: the stream is damaged.
  absl::Status Read(std::string_view& in, std::span<char>& out);

  // Like Read, but appends to `out`. It asks `may_grow` before it keeps each piece, and returns that function's error.
  // kOutOfRange: `out` would have more than `bytes_max`.
  absl::Status Append(std::string_view& in, std::string& out, std::size_t bytes_max,
                      absl::FunctionRef<absl::Status(std::size_t)> may_grow);

  bool has_ended() const { return has_ended_; }

  // Starts the next stream.
  void Reset();

 private:
  const std::unique_ptr<z_stream_s> stream_;
  bool has_ended_ = false;
};

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_INFLATER_H_
