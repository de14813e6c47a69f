#ifndef DAYBOOK_HTTP_INTERNAL_CONNECTION_H_
#define DAYBOOK_HTTP_INTERNAL_CONNECTION_H_

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "daybook/http/internal/arrivals.h"
#include "daybook/http/internal/channel.h"
#include "daybook/http/internal/exchange.h"
#include "daybook/http/internal/repeated_token.h"
#include "daybook/http/internal/shard.h"
#include "daybook/http/problem.h"
#include "daybook/http/response.h"

namespace daybook::http::internal {

// One client's connection: reads a request, has it answered, writes, and reads the next. Lives on its shard's thread;
// only the Post methods and OnOwnThread are for others.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Shard& shard, Socket socket);
  ~Connection();

  void Start();
  // Answers 503 and closes, without reading.
  void StartRefusing();
  // Closes at once; an answer under way is lost.
  void Close();
  // Closes for the sake of others, with a word if that can be said at once.
  void GiveWay();
  // Acts on a time-out that has passed.
  void CheckDeadline(absl::Duration now);
  // Whether the client has read nothing of its response for some seconds. It then gives way under pressure.
  bool HasStalled(absl::Duration now) const;
  // The server is draining: true if there is nothing to wait for.
  bool IsQuiet() const { return state_ == State::kHandshake || (state_ == State::kIdle && buffer_.size() == 0); }

  bool OnOwnThread() const { return shard_.OnOwnThread(); }
  // The answer to the request being handled; dropped if `exchange` is no longer that.
  void OnAnswer(const Exchange* exchange, Response response);
  // The same from another thread.
  void PostAnswer(Exchange* exchange, Response response);
  void PostAnswer(Exchange* exchange, DeferredResponse response);
  // Queues a part of a streamed body, from any thread. An empty part ends the body.
  void PostPart(std::string part);
  // Reads while a request is being handled, so that the connection closes if the client leaves. From any thread.
  void PostWatch();

  // The shard's bookkeeping.
  ConnectionList::iterator place;
  ConnectionList* list = nullptr;

 private:
  enum class State { kHandshake, kIdle, kHead, kBody, kHandling, kWriting, kStreaming, kGoodbye, kLingering, kClosed };
  enum class Next { kContinue, kWait };
  // A streamed body. Between its parts, the state is kStreaming.
  struct Stream {
    bool is_ending() const { return cut_off_at != absl::InfiniteDuration(); }

    std::deque<std::string> parts;  // not yet being written
    bool is_chunked = true;         // in HTTP/1.0, the end of the connection ends the body
    bool is_reported = false;
    absl::Duration cut_off_at = absl::InfiniteDuration();
  };

  void Handshake(void (Connection::*then)());
  void BeginServing();
  void Refuse();
  void Read();
  void OnRead(const boost::system::error_code& error, std::size_t size);
  void Process();
  Next ParseHead();
  Next OnHead();
  void TellToGoOn();
  // Takes off the empty lines before a request. False: half of one is here.
  bool SkipEmptyLines();
  // A route takes the body that is on its way, unless its size, coding or expectation is refused.
  Next ExpectBody();
  std::size_t BodyLimit() const;
  Next ParseBody();
  Next Dispatch();
  void ResolveTarget();

  // Answers in place of a handler and closes when that is written.
  Next Reject(Problem problem, std::string_view header = {}, std::string_view value = {});
  Next RejectParse(const boost::system::error_code& error);
  void WriteResponse(Response response);
  // Whether an answer of this size may wait here for its client. If so, it counts until it is written.
  bool TakeRoom(std::size_t bytes);
  void GiveRoomBack();
  // Every response gets its head here, including streams and the server's own errors.
  void BuildHead(const Response& response);
  std::array<boost::asio::const_buffer, 2> Unwritten() const;
  void Write();
  void WriteLater();
  void OnWritten(const boost::system::error_code& error, std::size_t size);
  void Finish();
  void Report();
  void FinishExchange();
  void Linger();
  void SayGoodbye();
  void Enter(State state, absl::Duration limit);
  // Tells the shard which requests are still arriving.
  void NoteArrival(State state);
  void DropExchange();

  void BeginStream();
  void QueuePart(std::string part);
  void WriteNextPart();
  void FinishPart();

  Shard& shard_;
  Channel channel_;
  std::string peer_;
  std::shared_ptr<const std::string> client_certificate_;
  boost::asio::ip::address address_;
  State state_ = State::kIdle;
  absl::Duration deadline_ = absl::InfiniteDuration();
  bool reading_ = false;     // a read is under way
  bool telling_ = false;     // "100 Continue" is on its way
  bool processing_ = false;  // Process is on the stack
  bool keep_alive_ = true;
  bool input_left_ = false;                 // the client may still be sending what nobody will read
  int empty_lines_ = 0;                     // before the request that is expected
  std::optional<Arrivals::Place> arrival_;  // while a part of a request is here

  boost::beast::flat_buffer buffer_;
  RepeatedToken repeated_token_;
  std::shared_ptr<Exchange> exchange_;

  std::string head_;  // of the answer; its memory is used again
  Response response_{StatusCode::kOk};
  bool send_body_ = true;
  std::size_t written_ = 0;         // of head_ and body together
  std::size_t taken_bytes_ = 0;     // of the budget for answers
  std::unique_ptr<Stream> stream_;  // null unless the response is streamed
};

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_CONNECTION_H_
