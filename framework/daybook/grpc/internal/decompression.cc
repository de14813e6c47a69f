#include "daybook/grpc/internal/decompression.h"

#include <grpc/slice.h>
#include <grpc/slice_buffer.h>
#include <zlib.h>

#include <array>
#include <memory>
#include <span>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::rpc::internal {
namespace {

constexpr int kGzipOrZlibWindow = 32 + MAX_WBITS;
constexpr std::size_t kInflatedPieceBytes = std::size_t{32} << 10U;

absl::Status DamagedMessage() {
  return WithReason(absl::InvalidArgumentError("The request cannot be decompressed. Check its grpc-encoding."),
                    "MALFORMED_BODY");
}

}  // namespace

absl::Status Decompress(grpc_byte_buffer& message, std::size_t bytes_max,
                        absl::FunctionRef<absl::Status(std::size_t)> may_grow) {
  grpc_slice_buffer& slices = message.data.raw.slice_buffer;
  if (message.data.raw.compression == GRPC_COMPRESS_NONE || slices.length == 0) return absl::OkStatus();
  z_stream stream = {};
  if (inflateInit2(&stream, kGzipOrZlibWindow) != Z_OK) return absl::InternalError("zlib cannot be initialized");
  const std::unique_ptr<z_stream, int (*)(z_stream*)> end(&stream, inflateEnd);
  std::string expanded;
  std::array<char, kInflatedPieceBytes> piece = {};
  int result = Z_OK;
  for (grpc_slice& slice : std::span(slices.slices, slices.count)) {
    stream.next_in = GRPC_SLICE_START_PTR(slice);
    stream.avail_in = static_cast<uInt>(GRPC_SLICE_LENGTH(slice));
    while (result != Z_STREAM_END && (stream.avail_in > 0 || stream.avail_out == 0)) {
      stream.next_out = reinterpret_cast<Bytef*>(piece.data());
      stream.avail_out = piece.size();
      result = inflate(&stream, Z_NO_FLUSH);
      if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) return DamagedMessage();
      const std::size_t grown = piece.size() - stream.avail_out;
      if (grown > bytes_max - expanded.size()) {
        return absl::ResourceExhaustedError(
            absl::StrCat("The request has more than ", bytes_max, " bytes when decompressed. Send a smaller one."));
      }
      DAYBOOK_RETURN_IF_ERROR(may_grow(grown));
      expanded.append(piece.data(), grown);
    }
    if (stream.avail_in > 0) return DamagedMessage();
  }
  if (result != Z_STREAM_END) return DamagedMessage();
  grpc_slice_buffer_reset_and_unref(&slices);
  grpc_slice_buffer_add(&slices, grpc_slice_from_copied_buffer(expanded.data(), expanded.size()));
  message.data.raw.compression = GRPC_COMPRESS_NONE;
  return absl::OkStatus();
}

}  // namespace daybook::rpc::internal
