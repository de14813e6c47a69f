#include "daybook/base/internal/inflater.h"

#define ZLIB_CONST
#include <zlib.h>

#include <array>

#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"

namespace daybook::internal {

Inflater::Inflater(Format format) : stream_(std::make_unique<z_stream>()) {
  const int window_bits = MAX_WBITS + (format == Format::kGzip ? 16 : 32);
  DAYBOOK_CHECK(inflateInit2(stream_.get(), window_bits) == Z_OK, "zlib has memory for a stream");
}

Inflater::~Inflater() { inflateEnd(stream_.get()); }

absl::Status Inflater::Read(std::string_view& in, std::span<char>& out) {
  stream_->next_in = reinterpret_cast<const Bytef*>(in.data());
  stream_->avail_in = static_cast<uInt>(in.size());
  stream_->next_out = reinterpret_cast<Bytef*>(out.data());
  stream_->avail_out = static_cast<uInt>(out.size());
  const int code = inflate(stream_.get(), Z_NO_FLUSH);
  in.remove_prefix(in.size() - stream_->avail_in);
  out = out.last(stream_->avail_out);
  has_ended_ = code == Z_STREAM_END;
  if (has_ended_ || code == Z_OK || code == Z_BUF_ERROR) return absl::OkStatus();
  return absl::DataLossError(stream_->msg != nullptr ? stream_->msg : zError(code));
}

absl::Status Inflater::Append(std::string_view& in, std::string& out, std::size_t bytes_max,
                              absl::FunctionRef<absl::Status(std::size_t)> may_grow) {
  std::array<char, std::size_t{32} << 10U> piece;
  for (std::span<char> unused; unused.empty() && !has_ended_;) {
    unused = piece;
    DAYBOOK_RETURN_IF_ERROR(Read(in, unused));
    const std::size_t grown = piece.size() - unused.size();
    if (grown > bytes_max - out.size()) return absl::OutOfRangeError("it is larger than the limit when decompressed");
    if (grown > 0) DAYBOOK_RETURN_IF_ERROR(may_grow(grown));
    out.append(piece.data(), grown);
  }
  return absl::OkStatus();
}

void Inflater::Reset() {
  inflateReset(stream_.get());
  has_ended_ = false;
}

}  // namespace daybook::internal
