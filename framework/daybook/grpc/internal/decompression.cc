#include "daybook/grpc/internal/decompression.h"

#include <grpc/slice.h>
#include <grpc/slice_buffer.h>

#include <span>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/inflater.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::rpc::internal {
namespace {

using daybook::internal::Inflater;

absl::Status DamagedMessage() {
  return WithReason(absl::InvalidArgumentError("The request cannot be decompressed. Check its grpc-encoding."),
                    "MALFORMED_BODY");
}

}  // namespace

absl::Status Decompress(grpc_byte_buffer& message, std::size_t bytes_max,
                        absl::FunctionRef<absl::Status(std::size_t)> may_grow) {
  grpc_slice_buffer& slices = message.data.raw.slice_buffer;
  if (message.data.raw.compression == GRPC_COMPRESS_NONE || slices.length == 0) return absl::OkStatus();
  Inflater inflater(Inflater::Format::kGzipOrZlib);
  std::string expanded;
  for (const grpc_slice& slice : std::span(slices.slices, slices.count)) {
    std::string_view packed(reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice));
    const absl::Status read = inflater.Append(packed, expanded, bytes_max, may_grow);
    if (absl::IsOutOfRange(read)) {
      return absl::ResourceExhaustedError(
          absl::StrCat("The request has more than ", bytes_max, " bytes when decompressed. Send a smaller one."));
    }
    if (absl::IsDataLoss(read)) return DamagedMessage();
    DAYBOOK_RETURN_IF_ERROR(read);
    if (!packed.empty()) return DamagedMessage();
  }
  if (!inflater.has_ended()) return DamagedMessage();
  grpc_slice_buffer_reset_and_unref(&slices);
  grpc_slice_buffer_add(&slices, grpc_slice_from_copied_buffer(expanded.data(), expanded.size()));
  message.data.raw.compression = GRPC_COMPRESS_NONE;
  return absl::OkStatus();
}

}  // namespace daybook::rpc::internal
