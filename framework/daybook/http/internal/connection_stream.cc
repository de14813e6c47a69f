// The part of Connection that sends a streamed body.
#include <boost/asio/post.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/http/internal/connection.h"

namespace daybook::http::internal {
namespace {

// A client that does not read must not delay a shutdown.
constexpr absl::Duration kStreamEndLimit = absl::Seconds(1);

}  // namespace

void Connection::BeginStream() {
  stream_ = std::make_unique<Stream>();
  stream_->is_chunked = exchange_->parser.get().version() != 10;
  keep_alive_ = false;
  Read();  // to notice when the client leaves
}

void Connection::PostPart(std::string part) {
  const auto self = weak_from_this().lock();
  if (self == nullptr) return;
  boost::asio::post(shard_.context(), [self, part = std::move(part)]() mutable { self->QueuePart(std::move(part)); });
}

void Connection::QueuePart(std::string part) {
  if (state_ == State::kClosed || stream_->is_ending()) return;
  if (part.empty()) stream_->cut_off_at = shard_.now() + kStreamEndLimit;
  stream_->parts.push_back(std::move(part));
  if (state_ == State::kStreaming) WriteNextPart();
}

void Connection::WriteNextPart() {
  std::string part = std::move(stream_->parts.front());
  stream_->parts.pop_front();
  if (!TakeRoom(part.size())) {
    Log(LogLevel::kWarning, "closing a streamed response, because too many large responses are waiting to be read",
        {{"route", exchange_->match.route->path_template}});
    return Close();
  }
  head_.clear();
  if (stream_->is_chunked) {
    absl::StrAppend(&head_, absl::Hex(part.size()), "\r\n");
    part += "\r\n";
  }
  response_.mutable_body() = std::move(part);
  written_ = 0;
  if (head_.empty() && response_.body().empty()) return FinishPart();
  WriteLater();  // Write would recurse once for each queued part
}

void Connection::FinishPart() {
  if (!std::exchange(stream_->is_reported, true)) Report();
  if (stream_->is_ending() && stream_->parts.empty()) return FinishExchange();
  std::string().swap(response_.mutable_body());
  GiveRoomBack();
  Enter(State::kStreaming, absl::InfiniteDuration());
  exchange_->OnPartWritten();
  if (!stream_->parts.empty()) WriteNextPart();
}

}  // namespace daybook::http::internal
