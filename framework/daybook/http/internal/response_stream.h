#ifndef DAYBOOK_HTTP_INTERNAL_RESPONSE_STREAM_H_
#define DAYBOOK_HTTP_INTERNAL_RESPONSE_STREAM_H_

#include <functional>
#include <memory>
#include <string>

#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/http/response.h"

namespace daybook::http {

// A response whose body is sent in parts, for as long as this object lives.
//
//   ResponseStream stream(request, std::move(responder), Response(StatusCode::kOk, kPlainText, ""), wake_producer);
//   if (stream.state() == ResponseStream::State::kReady) stream.Write(NextPart());
//
// Thread safety: any thread, one at a time. It may outlive the Server.
// Invariants:
//  1. No method waits for the network. A producer that writes only in kReady has at most one part in memory.
//  2. The server closes the stream if the client leaves, if it drains, or if a part exceeds `write_timeout` or
//     `answer_bytes_total_max`. The connection is not reused.
//  3. `on_answered` reports the response when its head has been sent.
class ResponseStream {
 public:
  enum class State { kReady, kWriting, kClosed };

  // Returns false for HEAD, and for a request inside another one.
  static bool IsPossible(const Request& request);

  // Sends `head`, whose body is the first part. `on_change` is called on the I/O thread when the state becomes kReady
  // or kClosed, and never after the destructor has returned. It must not block, throw or use the stream.
  // Preconditions: IsPossible(request), the responder is the request's, and the status allows a body.
  ResponseStream(const Request& request, Responder responder, Response head, std::function<void()> on_change);
  // Ends the body. The client has one second to take the unsent parts.
  ~ResponseStream();
  ResponseStream(const ResponseStream&) = delete;
  ResponseStream& operator=(const ResponseStream&) = delete;

  // Check it after the constructor too, because the client may have left earlier.
  State state() const;
  // Queues a part. Does nothing if the part is empty or the stream is closed.
  void Write(std::string part);

 private:
  const std::shared_ptr<internal::Exchange> exchange_;
};

}  // namespace daybook::http

#endif  // DAYBOOK_HTTP_INTERNAL_RESPONSE_STREAM_H_
