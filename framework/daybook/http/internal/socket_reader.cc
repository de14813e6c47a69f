#include "daybook/http/internal/socket_reader.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/error.hpp>
#include <boost/asio/version.hpp>
#include <cerrno>
#include <cstring>
#include <utility>

namespace daybook::http::internal {
namespace {

void AwaitWithAsio(Socket& socket, SocketReader::Done done) {
  socket.async_wait(Socket::wait_read,
                    [done = std::move(done)](const boost::system::error_code& error) mutable { done(error, 0); });
}

}  // namespace

// Only an operation of Asio's reactor can mark a socket as empty, and that interface is not public. So it is used only
// up to Boost 1.83. Read epoll_reactor::start_op and run http_test before you raise the limit.
#if defined(BOOST_ASIO_HAS_EPOLL) && defined(TCP_INQ) && BOOST_ASIO_VERSION < 102900

namespace {

using Reactor = boost::asio::detail::epoll_reactor;

// Exposes a protected member.
struct SocketAccess : Socket {
  static Reactor::per_descriptor_data& ReactorDataOf(Socket& socket) {
    return (socket.*&SocketAccess::impl_).get_implementation().reactor_data_;
  }
};

// The kernel counts the end of the stream as one more byte.
bool ReportsNothingLeft(const msghdr& message) {
  const cmsghdr* const report = CMSG_FIRSTHDR(&message);
  if (report == nullptr || report->cmsg_level != IPPROTO_TCP || report->cmsg_type != TCP_INQ) return false;
  int left = 0;
  std::memcpy(&left, CMSG_DATA(report), sizeof left);
  return left == 0;
}

// A read, or with an empty buffer a wait.
struct ReceiveOperation : boost::asio::detail::reactor_op {
  explicit ReceiveOperation(int socket) : reactor_op({}, &Perform, &Complete), descriptor(socket) {}

  static status Perform(reactor_op* base) {
    auto& self = *static_cast<ReceiveOperation*>(base);
    return self.buffer.iov_len == 0 ? done : self.Receive();
  }

  // A null owner means that the io_context is being destroyed.
  static void Complete(void* owner, boost::asio::detail::operation* base, const boost::system::error_code& /*unused*/,
                       std::size_t /*unused*/) {
    auto& self = *static_cast<ReceiveOperation*>(base);
    SocketReader::Done handler = std::exchange(self.on_done, nullptr);
    if (owner != nullptr) handler(std::exchange(self.ec_, {}), std::exchange(self.bytes_transferred_, 0));
  }

  status Receive() {
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control = {};
    msghdr message = {};
    message.msg_iov = &buffer;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    ssize_t size = 0;
    do {
      size = recvmsg(descriptor, &message, MSG_DONTWAIT);
    } while (size < 0 && errno == EINTR);
    if (size < 0 && errno == EAGAIN) return not_done;
    if (size < 0) ec_.assign(errno, boost::system::system_category());
    if (size == 0) ec_ = boost::asio::error::eof;
    if (size > 0) bytes_transferred_ = static_cast<std::size_t>(size);
    has_drained = size > 0 && ReportsNothingLeft(message);
    return has_drained ? done_and_exhausted : done;
  }

  const int descriptor;
  iovec buffer = {};
  SocketReader::Done on_done;
  bool has_drained = false;  // the reactor attempts no read until epoll reports the socket again
};

}  // namespace

struct SocketReader::Impl {
  explicit Impl(Socket& socket)
      : reactor(boost::asio::use_service<Reactor>(
            static_cast<boost::asio::execution_context&>(socket.get_executor().context()))),
        read(socket.native_handle()),
        wait(socket.native_handle()) {
    const int on = 1;  // if the kernel refuses, no read drains the socket
    setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INQ, &on, sizeof on);
  }

  Reactor& reactor;
  ReceiveOperation read;
  ReceiveOperation wait;
};

void SocketReader::Read(boost::asio::mutable_buffer buffer, ReadFor part, Done done) {
  if (impl_ == nullptr) impl_ = std::make_unique<Impl>(socket_);
  ReceiveOperation& read = impl_->read;
  read.buffer = {buffer.data(), buffer.size()};
  read.on_done = std::move(done);
  // Without speculation, the reactor has epoll check the socket again, which reveals a reset.
  const bool speculates = part == ReadFor::kNewMessage || !read.has_drained;
  impl_->reactor.start_op(Reactor::read_op, read.descriptor, SocketAccess::ReactorDataOf(socket_), &read,
                          /*is_continuation=*/false, speculates);
}

void SocketReader::AwaitReadable(Done done) {
  if (impl_ == nullptr || !std::exchange(impl_->read.has_drained, false))
    return AwaitWithAsio(socket_, std::move(done));
  ReceiveOperation& wait = impl_->wait;
  wait.on_done = std::move(done);
  impl_->reactor.start_op(Reactor::read_op, wait.descriptor, SocketAccess::ReactorDataOf(socket_), &wait,
                          /*is_continuation=*/false, /*allow_speculative=*/true);
}

#else

struct SocketReader::Impl {};

void SocketReader::Read(boost::asio::mutable_buffer buffer, ReadFor /*part*/, Done done) {
  socket_.async_read_some(buffer, std::move(done));
}

void SocketReader::AwaitReadable(Done done) { AwaitWithAsio(socket_, std::move(done)); }

#endif

SocketReader::SocketReader(Socket& socket) : socket_(socket) {}
SocketReader::~SocketReader() = default;

}  // namespace daybook::http::internal
