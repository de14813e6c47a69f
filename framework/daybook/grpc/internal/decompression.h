#ifndef DAYBOOK_GRPC_INTERNAL_DECOMPRESSION_H_
#define DAYBOOK_GRPC_INTERNAL_DECOMPRESSION_H_

#include <grpc/byte_buffer.h>

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace daybook::rpc::internal {

// Expands a message in place if it has gzip or deflate compression. gRPC would expand all of it before checking its
// size. `may_grow` is asked before each further piece is kept. Errors: those of `may_grow`, kResourceExhausted above
// `bytes_max`, and kInvalidArgument if the message is damaged.
absl::Status Decompress(grpc_byte_buffer& message, std::size_t bytes_max,
                        absl::FunctionRef<absl::Status(std::size_t)> may_grow);

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_DECOMPRESSION_H_
