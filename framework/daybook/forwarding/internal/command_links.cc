#include "daybook/forwarding/internal/command_links.h"

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/channel.h"
#include "daybook/forwarding/internal/log_name.h"
#include "daybook/forwarding/internal/protocol.h"
#include "daybook/forwarding/internal/secret_check.h"
#include "daybook/forwarding/internal/wire.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/v1/forwarding.grpc.pb.h"

namespace daybook::forwarding {
namespace {

using Stub = v1::Forwarding::Stub;

// The receiver takes or refuses a message as a whole, so it must be much less than a queue or a message may hold.
constexpr int kCommandsTogether = 1024;
constexpr std::size_t kBytesTogether = 4 << 20;
constexpr absl::Duration kBetweenReconnects = absl::Seconds(1);

absl::Status Broken(const std::string& address, const std::string& why) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("the connection to the instance at ", address, " failed: ", why)),
      "LINK_BROKEN");
}

void SetTimeout(absl::Duration timeout, ::grpc::ClientContext& context) {
  context.set_deadline(absl::ToChronoTime(ToAbslTime(Clock::System().Now()) + timeout));
}

void Introduce(const CommandLinksOptions& options, ::grpc::ClientContext& context) {
  SendSecret(options.secret, context);
  if (!options.name_log) return;
  v1::LogName name;
  options.name_log(name);
  NameLog(name, context);
}

// Returns the error for the commands of a call that has ended.
absl::Status ErrorOfEnded(const std::string& address, const ::grpc::Status& ended) {
  absl::Status status = rpc::FromGrpc(ended);
  if (ReasonOf(status) == "PEER_REFUSED") return status;
  if (ReasonOf(status) != "WRONG_CLUSTER") return Broken(address, ended.error_message());
  // The server has read no command, so they can wait for the real leader.
  return WithReason(absl::UnavailableError(absl::StrCat(address, ": ", status.message())), "NOT_OWNER");
}

// One call to a leader, which lasts until it breaks. Commands that come while others are being written leave together.
class Stream final : public ::grpc::ClientBidiReactor<v1::ForwardedCommands, v1::ForwardedAnswers> {
 public:
  Stream(Stub& stub, std::string address, const CommandLinksOptions& options)
      : address_(std::move(address)), options_(options) {
    Introduce(options, context_);
    stub.async()->Execute(&context_, this);
    AddHold();  // for writes that begin outside a reaction
    StartRead(&answers_);
    StartCall();
  }

  // False if it is broken: then `done` is not called.
  bool Execute(const runtime::CommandMessage& command, runtime::OutcomeHandler& done) ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    if (is_broken_) return false;
    if (next_.empty() || next_.back().commands_size() >= kCommandsTogether || next_bytes_ >= kBytesTogether) {
      next_.emplace_back();
      next_bytes_ = 0;
    }
    next_bytes_ += command.payload.size();
    v1::ForwardedCommand& wire = *next_.back().add_commands();
    ToWire(command, ToAbslTime(Clock::System().Now()), wire);
    wire.set_number(++last_number_);
    open_.emplace(last_number_, Open{command.options.id, std::move(done)});
    if (!is_writing_) WriteNext();
    return true;
  }

  void Cancel() { context_.TryCancel(); }
  void AwaitEnd() { has_ended_.WaitForNotification(); }
  bool has_ended() const { return has_ended_.HasBeenNotified(); }

 private:
  struct Open {
    CommandId id;
    runtime::OutcomeHandler done;
  };

  void WriteNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    is_writing_ = true;
    written_.Swap(&next_.front());
    next_.pop_front();
    written_.set_protocol(kProtocol);
    if (options_.clock != nullptr) written_.set_now_us(options_.clock->Now().micros());
    if (options_.session_of) written_.set_session(options_.session_of(address_));
    StartWrite(&written_);
  }

  void OnWriteDone(bool ok) override ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    is_writing_ = false;
    if (ok && !is_broken_ && !next_.empty()) WriteNext();
  }

  void OnReadDone(bool ok) override ABSL_LOCKS_EXCLUDED(mu_) {
    if (!ok) {
      absl::MutexLock lock(&mu_);
      is_broken_ = true;
      RemoveHold();
      return;
    }
    if (options_.clock != nullptr) options_.clock->SetForward(Timestamp::FromMicros(answers_.now_us()));
    for (const v1::ForwardedAnswer& answer : answers_.answers()) {
      std::optional<Open> open = Take(answer.number());
      if (open) open->done(FromWire(answer, open->id));
    }
    StartRead(&answers_);
  }

  void OnDone(const ::grpc::Status& status) override ABSL_LOCKS_EXCLUDED(mu_) {
    std::map<std::uint64_t, Open> open;
    {
      absl::MutexLock lock(&mu_);
      open.swap(open_);
    }
    const absl::Status broken = ErrorOfEnded(address_, status);
    for (auto& [number, one] : open) one.done(broken);
    has_ended_.Notify();
  }

  std::optional<Open> Take(std::uint64_t number) ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    const auto found = open_.find(number);
    if (found == open_.end()) return std::nullopt;
    std::optional<Open> open = std::move(found->second);
    open_.erase(found);
    return open;
  }

  const std::string address_;
  const CommandLinksOptions& options_;
  ::grpc::ClientContext context_;
  v1::ForwardedAnswers answers_;  // being read
  absl::Notification has_ended_;

  absl::Mutex mu_;
  bool is_broken_ ABSL_GUARDED_BY(mu_) = false;
  bool is_writing_ ABSL_GUARDED_BY(mu_) = false;
  v1::ForwardedCommands written_;  // by gRPC, while is_writing_
  std::deque<v1::ForwardedCommands> next_ ABSL_GUARDED_BY(mu_);
  std::size_t next_bytes_ ABSL_GUARDED_BY(mu_) = 0;  // of the last one's payloads
  std::uint64_t last_number_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::uint64_t, Open> open_ ABSL_GUARDED_BY(mu_);
};

class FetchCall final : public PendingFetch, private ::grpc::ClientUnaryReactor {
 public:
  FetchCall(Stub& stub, v1::FetchRequest request, absl::Duration timeout, const CommandLinksOptions& options)
      : request_(std::move(request)) {
    Introduce(options, context_);
    SetTimeout(timeout, context_);
    stub.async()->Fetch(&context_, &request_, &response_, static_cast<::grpc::ClientUnaryReactor*>(this));
    StartCall();
  }
  ~FetchCall() override {
    if (!has_ended_.HasBeenNotified()) context_.TryCancel();
    has_ended_.WaitForNotification();
  }

  std::optional<absl::Status> Wait(absl::Duration timeout) const override {
    if (!has_ended_.WaitForNotificationWithTimeout(timeout)) return std::nullopt;
    return status_;
  }
  const v1::FetchResponse& response() const override { return response_; }

 private:
  void OnDone(const ::grpc::Status& status) override {
    status_ = rpc::FromGrpc(status);
    has_ended_.Notify();
  }

  const v1::FetchRequest request_;
  ::grpc::ClientContext context_;
  v1::FetchResponse response_;
  absl::Status status_;
  absl::Notification has_ended_;
};

}  // namespace

struct CommandLinks::Credentials {
  std::shared_ptr<::grpc::ChannelCredentials> channel;
};

// The connection to one address. Thread safety: every method from any thread.
class CommandLinks::Link {
 public:
  Link(std::string address, const Credentials& credentials, const CommandLinksOptions& options)
      : address_(std::move(address)), options_(options), credentials_(credentials), stub_(NewStub()) {}
  ~Link() {
    for (const std::shared_ptr<Stream>& stream : streams_) stream->Cancel();
    for (const std::shared_ptr<Stream>& stream : streams_) stream->AwaitEnd();
  }

  void Execute(const runtime::CommandMessage& command, runtime::OutcomeHandler done) ABSL_LOCKS_EXCLUDED(mu_) {
    if (absl::Status known = CheckPeer(); !known.ok()) return done(std::move(known));
    FollowSession();
    {
      absl::MutexLock lock(&mu_);
      if (current_ != nullptr && current_->Execute(command, done)) return;
      std::erase_if(streams_, [](const std::shared_ptr<Stream>& stream) { return stream->has_ended(); });
      current_ = streams_.emplace_back(std::make_shared<Stream>(*stub_, address_, options_));
      if (current_->Execute(command, done)) return;
    }
    done(Broken(address_, "it closed immediately"));
  }

  std::shared_ptr<Stub> stub() ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    return stub_;
  }

  // gRPC resolves a name again only when its connection fails, so it would stay with a server that has inherited the
  // IP address.
  void Reconnect(absl::Duration unless_within = kBetweenReconnects) ABSL_LOCKS_EXCLUDED(mu_) {
    std::shared_ptr<Stream> stream;
    std::shared_ptr<Stub> old;
    {
      absl::MutexLock lock(&mu_);
      if (MonotonicNow() - connected_at_ < unless_within) return;
      connected_at_ = MonotonicNow();
      old = std::exchange(stub_, NewStub());
      stream.swap(current_);
    }
    if (stream != nullptr) stream->Cancel();
  }

  absl::Status Describe(v1::DescribeCopiesRequest request, absl::Duration timeout, v1::Copies& response) {
    request.set_protocol(kProtocol);
    ::grpc::ClientContext context;
    Introduce(options_, context);
    SetTimeout(timeout, context);
    DAYBOOK_RETURN_IF_ERROR(ReconnectIfMisdirected(stub()->DescribeCopies(&context, request, &response)));
    LearnProtocol(response, timeout);
    return CheckPeer();
  }

  absl::StatusOr<std::vector<ReplicaState>> DescribeCopies(const v1::PeerReport& ours, absl::Duration timeout,
                                                           v1::PeerReport& theirs) {
    v1::DescribeCopiesRequest request;
    *request.mutable_report() = ours;
    v1::Copies answer;
    DAYBOOK_RETURN_IF_ERROR(Describe(std::move(request), timeout, answer));
    const std::string& responder = answer.report().address();
    if (!ours.address().empty() && !responder.empty() && responder != address_) {
      Reconnect();
      return absl::UnavailableError(absl::StrCat("the address leads to another instance, which announces ", responder));
    }
    theirs = answer.report();
    std::vector<ReplicaState> copies;
    for (const v1::Copies::Copy& told : answer.copies()) {
      copies.push_back({told.lag(), told.error().empty() ? absl::OkStatus() : absl::InternalError(told.error()),
                        static_cast<ReplicaState::Kind>(told.kind())});
    }
    return copies;
  }

  absl::Status Read(v1::ReadRequest question, absl::Duration timeout, v1::ReadAnswer& answer) {
    DAYBOOK_RETURN_IF_ERROR(CheckPeer());
    FollowSession();
    if (options_.session_of) question.set_session(options_.session_of(address_));
    return ReconnectIfMisdirected(SendRead(question, timeout, answer));
  }

  absl::Status CheckPeer() const { return CheckProtocol(protocol_); }

 private:
  ::grpc::Status SendRead(const v1::ReadRequest& question, absl::Duration timeout, v1::ReadAnswer& answer) {
    ::grpc::ClientContext context;
    SetTimeout(timeout, context);
    Introduce(options_, context);
    return stub()->Read(&context, question, &answer);
  }

  // A command side that cannot tell now is asked again at the next poll.
  void LearnProtocol(const v1::Copies& response, absl::Duration timeout) {
    const std::uint64_t session = response.command_side().session();
    if (session != 0 && session == session_of_protocol_) return;
    const absl::StatusOr<std::uint32_t> protocol =
        ProtocolOf(response, [&](const v1::ReadRequest& question, v1::ReadAnswer& answer) {
          return rpc::FromGrpc(SendRead(question, timeout, answer));
        });
    protocol_ = protocol.value_or(kProtocol);
    if (protocol.ok()) session_of_protocol_ = session;
  }

  std::shared_ptr<Stub> NewStub() const {
    return v1::Forwarding::NewStub(
        ::grpc::CreateCustomChannel(address_, credentials_.channel, ChannelArgumentsOfInstances()));
  }

  absl::Status ReconnectIfMisdirected(const ::grpc::Status& result) {
    absl::Status status = rpc::FromGrpc(result);
    const std::string reason = ReasonOf(status);
    // Another deployment, which has its own secret, may have inherited the IP address.
    const bool is_foreign = reason == "WRONG_CLUSTER" || reason == "PEER_REFUSED";
    if (absl::IsUnimplemented(status) || is_foreign || reason == "NOT_OWNER") Reconnect();
    return status;
  }

  // A new session means a new process, which may have another IP address.
  void FollowSession() {
    if (!options_.session_of) return;
    const std::uint64_t session = options_.session_of(address_);
    const std::uint64_t before = session_.exchange(session);
    if (before != 0 && before != session) Reconnect(absl::ZeroDuration());
  }

  const std::string address_;
  const CommandLinksOptions& options_;
  const Credentials& credentials_;
  std::atomic<std::uint64_t> session_ = 0;
  std::atomic<std::uint32_t> protocol_ = kProtocol;  // the peer's, once it is known
  std::atomic<std::uint64_t> session_of_protocol_ = 0;
  absl::Mutex mu_;
  std::shared_ptr<Stub> stub_ ABSL_GUARDED_BY(mu_);
  absl::Duration connected_at_ ABSL_GUARDED_BY(mu_) = MonotonicNow();
  std::shared_ptr<Stream> current_ ABSL_GUARDED_BY(mu_);
  // All but the current one are broken, and end soon. Nobody else is here when they are destroyed.
  std::vector<std::shared_ptr<Stream>> streams_;
};

absl::StatusOr<std::unique_ptr<CommandLinks>> CommandLinks::Open(const CommandLinksOptions& options) {
  auto credentials = std::make_unique<Credentials>();
  DAYBOOK_ASSIGN_OR_RETURN(credentials->channel, CredentialsOf(options.tls));
  return std::unique_ptr<CommandLinks>(new CommandLinks(std::move(credentials), options));
}

CommandLinks::CommandLinks(std::unique_ptr<Credentials> credentials, CommandLinksOptions options)
    : credentials_(std::move(credentials)), options_(std::move(options)) {}
CommandLinks::~CommandLinks() = default;

CommandLinks::Link& CommandLinks::LinkTo(const std::string& address) {
  absl::MutexLock lock(&mu_);
  std::unique_ptr<Link>& known = links_[address];
  if (known == nullptr) known = std::make_unique<Link>(address, *credentials_, options_);
  return *known;
}

void CommandLinks::Execute(const std::string& address, runtime::CommandMessage command, runtime::OutcomeHandler done) {
  LinkTo(address).Execute(command, std::move(done));
}

absl::StatusOr<std::vector<ReplicaState>> CommandLinks::ExchangeReports(const std::string& address,
                                                                        const v1::PeerReport& ours,
                                                                        absl::Duration timeout,
                                                                        v1::PeerReport& theirs) {
  return LinkTo(address).DescribeCopies(ours, timeout, theirs);
}

absl::Status CommandLinks::Read(const std::string& address, const v1::ReadRequest& question, absl::Duration timeout,
                                v1::ReadAnswer& answer) {
  return LinkTo(address).Read(question, timeout, answer);
}

absl::Status CommandLinks::Describe(const std::string& address, absl::Duration timeout, v1::Copies& response) {
  return LinkTo(address).Describe({}, timeout, response);
}

std::unique_ptr<PendingFetch> CommandLinks::Fetch(const std::string& address, const v1::FetchRequest& request,
                                                  absl::Duration timeout) {
  return std::make_unique<FetchCall>(*LinkTo(address).stub(), request, timeout, options_);
}

absl::StatusOr<std::string> CommandLinks::Ask(const std::string& address, const std::string& subject,
                                              const std::string& body, absl::Duration timeout,
                                              const std::stop_token& stop) {
  DAYBOOK_RETURN_IF_ERROR(LinkTo(address).CheckPeer());
  v1::PeerRequest request;
  request.set_subject(subject);
  request.set_body(body);
  ::grpc::ClientContext context;
  SetTimeout(timeout, context);
  Introduce(options_, context);
  const std::stop_callback cancel(stop, [&context] { context.TryCancel(); });
  v1::PeerResponse response;
  DAYBOOK_RETURN_IF_ERROR(rpc::FromGrpc(LinkTo(address).stub()->Ask(&context, request, &response)));
  return std::move(*response.mutable_body());
}

void CommandLinks::Reconnect(const std::string& address) { LinkTo(address).Reconnect(); }

}  // namespace daybook::forwarding
