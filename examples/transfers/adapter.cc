#include "transfers/adapter.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/synchronization/notification.h"
#include "daybook/app/extension.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/http/server.h"
#include "daybook/topics/kafka.h"
#include "transfers/requests.h"
#include "transfers/spellings.h"
#include "transfers/transfer.h"

DAYBOOK_DECLARE_FLAG(bool, atomic_transfers);
DAYBOOK_DECLARE_FLAG(bool, consume_commands);
DAYBOOK_DECLARE_FLAG(bool, publish_events);
DAYBOOK_DECLARE_FLAG(bool, queries_only);

namespace transfers {
namespace {

namespace http = daybook::http;
using daybook::FlagValue;
using daybook::codec::TypeName;

constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
constexpr std::size_t kActorBytesMax = 255;  // a longer sender has no account, and must still get its result
const std::size_t kHeadBytesMax = http::ServerOptions().head_bytes_max;

v1::Fault Malformed(std::string description) {
  v1::Fault fault;
  fault.set_code(v1::Error::MALFORMED);
  fault.set_description(std::move(description));
  return fault;
}

// Applies the rules that the HTTP server enforces before a handler gets a request.
std::optional<v1::Fault> CheckFraming(const RequestView& request) {
  std::size_t header_bytes = 0;
  for (const auto& [name, value] : request.headers) {
    const auto is_control = [](char c) { return c != '\t' && absl::ascii_iscntrl(static_cast<unsigned char>(c)); };
    if (std::ranges::any_of(value, is_control)) return Malformed("A header has a control character.");
    header_bytes += name.size() + value.size();
  }
  if (header_bytes > kHeadBytesMax) return Malformed("The headers are too large.");
  return std::nullopt;
}

// `read` fills in the command for this type of message.
template <class Message, class Read>
absl::Status Translate(const daybook::bus::BusCommand& sent, http::Method method, v1::AdapterCommand& command,
                       Read read) {
  Message message;
  DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(sent.payload, message));
  RequestView request = {method, sent.stream.key(), {}, message.body()};
  if (request.body.starts_with(kByteOrderMark)) request.body.remove_prefix(kByteOrderMark.size());
  for (const topics::v1::Header& header : message.headers()) {
    request.headers.emplace_back(header.name(), daybook::ToStd(absl::StripAsciiWhitespace(header.value())));
  }
  std::optional<v1::Fault> fault = CheckFraming(request);
  RequestReader reader(std::move(request));
  const std::string& sender = reader.sender().name;  // the result repeats it, and must fit into a record
  command.set_sender(sender.size() > kHeadBytesMax ? std::string(ShortDescription(sender)) : sender);
  if (!fault) {
    read(reader);
    fault = reader.Fault();
  }
  if (!fault) return absl::OkStatus();
  command.mutable_fault()->set_code(fault->code());
  command.mutable_fault()->set_description(std::string(ShortDescription(fault->description())));
  return absl::OkStatus();
}

absl::Status Translate(const daybook::bus::BusCommand& sent, v1::AdapterCommand& command) {
  if (sent.stream.category() != Transfer::kCategory)
    return absl::InvalidArgumentError("this topic takes commands only for transfers. Set ce_subject to transfer/ID");
  if (sent.type == TypeName<topics::v1::Prepare>()) {
    return Translate<topics::v1::Prepare>(sent, http::Method::kPost, command, [&](RequestReader& reader) {
      *command.mutable_prepare() = reader.ReadPrepare();
      command.mutable_prepare()->set_is_atomic(FlagValue(FLAGS_atomic_transfers));
    });
  }
  if (sent.type == TypeName<topics::v1::Fulfil>()) {
    return Translate<topics::v1::Fulfil>(sent, http::Method::kPut, command, [&](RequestReader& reader) {
      *command.mutable_callback() = reader.ReadFulfil();
    });
  }
  if (sent.type == TypeName<topics::v1::Abort>()) {
    return Translate<topics::v1::Abort>(sent, http::Method::kPut, command, [&](RequestReader& reader) {
      *command.mutable_callback() = reader.ReadAbort();
    });
  }
  return absl::InvalidArgumentError("ce_type must be transfers.topics.v1.Prepare, .Fulfil or .Abort");
}

class Adapter final : public daybook::app::Extension {
 public:
  absl::Status ReadSettings(const daybook::app::Settings& /*settings*/) override {
    if (FlagValue(FLAGS_queries_only))
      return absl::InvalidArgumentError("this service cannot run with --queries_only, because its API needs the log");
    if (!FlagValue(FLAGS_consume_commands) || FlagValue(FLAGS_publish_events)) return absl::OkStatus();
    return absl::InvalidArgumentError("--consume_commands needs --publish_events, or the adapter would get no results");
  }

  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& host) override {
    spellings_ = &host.Keep(std::make_unique<SpellingCheck>(engine));
    stopping_ = &host.Keep(std::make_unique<absl::Notification>());
    host.BeforeStop([stopping = stopping_] { stopping->Notify(); });
    return absl::OkStatus();
  }

  // Turns a record of the command topic into an AdapterCommand, also if its request is not valid. An error makes it a
  // dead letter.
  absl::StatusOr<daybook::bus::BusCommand> Decode(const daybook::bus::Record& record) const {
    DAYBOOK_ASSIGN_OR_RETURN(daybook::bus::BusCommand sent, daybook::bus::DecodeCommand(record));
    v1::AdapterCommand command;
    DAYBOOK_RETURN_IF_ERROR(Translate(sent, command));
    if (command.has_prepare()) DAYBOOK_RETURN_IF_ERROR(CheckSpelling(sent.stream.key(), *command.mutable_prepare()));
    // Without a command id, no stored outcome hides a duplicate from the transfer, which recognises and reports it.
    command.set_id(std::exchange(sent.id, daybook::CommandId()).ToString());
    sent.causation_id = command.id();
    if (command.sender().size() <= kActorBytesMax) sent.actor = command.sender();
    sent.type = TypeName<v1::AdapterCommand>();
    sent.payload = command.SerializeAsString();
    return sent;
  }

 private:
  // Holds the topic up until the read model has caught up.
  absl::Status CheckSpelling(std::string_view id, v1::Prepare& command) const {
    auto fault = spellings_->FaultIfNew(id);
    while (absl::IsUnavailable(fault.status()) && !stopping_->WaitForNotificationWithTimeout(absl::Milliseconds(20)))
      fault = spellings_->FaultIfNew(id);
    if (fault.ok() && fault->has_value()) *command.mutable_fault_if_new() = **fault;
    return fault.status();
  }

  SpellingCheck* spellings_ = nullptr;
  absl::Notification* stopping_ = nullptr;
};

}  // namespace

void AddAdapterTopics(daybook::App& app) {
  auto adapter = std::make_unique<Adapter>();
  const auto decode = std::bind_front(&Adapter::Decode, adapter.get());
  app.With(std::move(adapter));
  app.With(daybook::topics::Kafka({.command_topics = {kCommandsTopic}, .decode = decode}));
}

absl::Status CheckResultsArePublished() {
  if (FlagValue(FLAGS_publish_events)) return absl::OkStatus();
  return absl::UnavailableError("the account's endpoint is kafka. Start with --publish_events, or change the endpoint");
}

}  // namespace transfers
