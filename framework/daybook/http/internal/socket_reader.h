#ifndef DAYBOOK_HTTP_INTERNAL_SOCKET_READER_H_
#define DAYBOOK_HTTP_INTERNAL_SOCKET_READER_H_

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <memory>

#include "absl/functional/any_invocable.h"

namespace daybook::http::internal {

// A socket that knows its executor's type: no virtual call, and no allocation for it, on each operation.
using Socket = boost::asio::basic_stream_socket<boost::asio::ip::tcp, boost::asio::io_context::executor_type>;

enum class ReadFor { kNewMessage, kRest };

// Reads a message with one system call. Asio makes a second one only to learn that the socket is empty, whereas this
// class has the kernel report that with the data (TCP_INQ).
//
// Thread safety: the socket's thread only.
// Invariants:
//   1. At most one read and one wait are pending, and their handlers keep this object alive.
//   2. A reset that arrives together with data may be reported only by the next write, or by a read for kRest.
class SocketReader {
 public:
  using Done = absl::AnyInvocable<void(const boost::system::error_code&, std::size_t bytes)>;

  explicit SocketReader(Socket& socket);
  ~SocketReader();

  // Like async_read_some. The buffer must not be empty.
  void Read(boost::asio::mutable_buffer buffer, ReadFor part, Done done);
  // Like async_wait. The socket may turn out to be empty.
  void AwaitReadable(Done done);

 private:
  struct Impl;

  Socket& socket_;
  std::unique_ptr<Impl> impl_;  // from the first read on
};

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_SOCKET_READER_H_
