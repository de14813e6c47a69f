#include "daybook/forwarding/internal/command_server.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/folder_service.h"
#include "daybook/forwarding/internal/log_name.h"
#include "daybook/forwarding/internal/protocol.h"
#include "daybook/forwarding/internal/replica_reads.h"
#include "daybook/forwarding/internal/secret_check.h"
#include "daybook/forwarding/internal/wire.h"
#include "daybook/grpc/internal/guarded_service.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/store/internal/history.h"
#include "daybook/v1/forwarding.grpc.pb.h"

namespace daybook::forwarding {
namespace {

constexpr std::size_t kRequestBytesMax = 256 << 20;  // the commands that wait at the sender are sent together
constexpr absl::Duration kDrain = absl::Seconds(1);

// What all calls of a server share.
struct Served {
  absl::Status CheckSession(std::uint64_t expected) const {
    if (expected == 0 || expected == session) return absl::OkStatus();
    return WithReason(absl::UnavailableError("the command service has restarted"), "COMMAND_SERVICE_AWAY");
  }

  CommandServerOptions options;
  const bus::CommandRouter& router;
  runtime::Partition& partition;
  std::uint64_t session = store::internal::NewLogId();
};

// Turns a forwarded command into one of this instance, which its partition sends to the leader. Returns its handler.
runtime::OutcomeHandler Relay(runtime::CommandMessage& command, runtime::OutcomeHandler done) {
  std::shared_ptr<runtime::CommandOutcome> looked_up;
  if (std::exchange(command.options.passed_on, runtime::PassedOn::kNot) == runtime::PassedOn::kToLookUp) {
    // A precondition that never holds yields the stored outcome, or else a revision that the leader has confirmed.
    looked_up = std::make_shared<runtime::CommandOutcome>();
    looked_up->stream = command.stream;
    command.options.expected = store::ExpectedRevision::Any();
    command.options.admits = [looked_up](Revision revision) {
      looked_up->revision = revision;
      return false;
    };
  }
  return [looked_up, done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
    const std::string reason = ReasonOf(outcome.status());
    if (looked_up != nullptr && reason == "REVISION_MISMATCH") outcome = *looked_up;
    // The caller can still retry at another instance.
    if (reason == "OUTCOME_UNKNOWN")
      outcome = WithReason(absl::UnavailableError(outcome.status().message()), "FATE_UNKNOWN");
    done(std::move(outcome));
  };
}

// One call of another instance. It ends once nothing more can be read, and all that was has been answered.
class Call final : public ::grpc::ServerBidiReactor<v1::ForwardedCommands, v1::ForwardedAnswers>,
                   public std::enable_shared_from_this<Call> {
 public:
  static Call* Start(const Served& served, const ::grpc::CallbackServerContext& context) {
    const std::shared_ptr<Call> call(new Call(served));
    call->self_ = call;
    if (const ::grpc::Status same = CheckLog(served.options.check_log, context); same.ok()) {
      call->StartRead(&call->commands_);
    } else {
      call->Finish(same);
    }
    return call.get();
  }

 private:
  explicit Call(const Served& served) : served_(served), clock_(served.options.clock) {}

  void OnReadDone(bool ok) override ABSL_LOCKS_EXCLUDED(mu_) {
    if (!ok) {
      absl::MutexLock lock(&mu_);
      is_read_ = true;
      return FinishIfDone();
    }
    if (clock_ != nullptr) clock_->SetForward(Timestamp::FromMicros(commands_.now_us()));
    {
      absl::MutexLock lock(&mu_);
      open_ += static_cast<std::size_t>(commands_.commands_size());
    }
    {
      const runtime::CommandBatch together(served_.partition);
      for (const v1::ForwardedCommand& command : commands_.commands()) Execute(command);
    }
    StartRead(&commands_);
  }

  void Execute(const v1::ForwardedCommand& wire) {
    const std::uint64_t number = wire.number();
    if (const absl::Status known = CheckProtocol(ProtocolOf(commands_, wire)); !known.ok())
      return Answer(number, known);
    absl::StatusOr<runtime::CommandMessage> read = FromWire(wire, ToAbslTime(Clock::System().Now()));
    if (!read.ok()) return Answer(number, std::move(read).status());
    if (const absl::Status same = served_.CheckSession(commands_.session()); !same.ok()) return Answer(number, same);
    runtime::OutcomeHandler done = [call = shared_from_this(),
                                    number](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
      call->Answer(number, outcome);
    };
    if (served_.options.relays) done = Relay(*read, std::move(done));
    bus::BusCommand command;
    command.id = read->options.id;
    command.stream = std::move(read->stream);
    command.type = std::move(read->type);
    command.payload = std::move(read->payload);
    const absl::Status taken = served_.router.Execute(command, std::move(read->options), std::move(done));
    if (!taken.ok()) Answer(number, taken);
  }

  void Answer(std::uint64_t number, const absl::StatusOr<runtime::CommandOutcome>& outcome) ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    v1::ForwardedAnswer& answer = *next_.add_answers();
    ToWire(outcome, answer);
    answer.set_number(number);
    --open_;
    if (is_writing_) return;
    if (!is_cut_) return WriteNext();
    FinishIfDone();
  }

  void WriteNext() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    is_writing_ = true;
    written_.Swap(&next_);
    next_.Clear();
    if (clock_ != nullptr) written_.set_now_us(clock_->Now().micros());
    StartWrite(&written_);
  }

  void OnWriteDone(bool ok) override ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    is_writing_ = false;
    is_cut_ = is_cut_ || !ok;
    if (!is_cut_ && next_.answers_size() > 0) return WriteNext();
    FinishIfDone();
  }

  void FinishIfDone() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (!is_read_ || is_writing_ || open_ > 0 || is_finished_) return;
    is_finished_ = true;
    Finish(::grpc::Status::OK);
  }

  void OnDone() override { const std::shared_ptr<Call> last = std::move(self_); }

  const Served& served_;
  RisingClock* const clock_;
  std::shared_ptr<Call> self_;      // until gRPC is done with it
  v1::ForwardedCommands commands_;  // being read

  absl::Mutex mu_;
  bool is_read_ ABSL_GUARDED_BY(mu_) = false;  // to the end
  bool is_cut_ ABSL_GUARDED_BY(mu_) = false;   // nobody reads the answers
  bool is_writing_ ABSL_GUARDED_BY(mu_) = false;
  bool is_finished_ ABSL_GUARDED_BY(mu_) = false;
  std::size_t open_ ABSL_GUARDED_BY(mu_) = 0;  // commands without an answer
  v1::ForwardedAnswers written_;               // by gRPC, while is_writing_
  v1::ForwardedAnswers next_ ABSL_GUARDED_BY(mu_);
};

// Read and Fetch can block, so they run on the threads of the synchronous API.
class Service final : public v1::Forwarding::WithCallbackMethod_Execute<
                          v1::Forwarding::WithCallbackMethod_DescribeCopies<v1::Forwarding::Service>> {
 public:
  Service(const CommandServerOptions& options, const bus::CommandRouter& router, runtime::Partition& partition)
      : served_{options, router, partition} {}

  ::grpc::ServerBidiReactor<v1::ForwardedCommands, v1::ForwardedAnswers>* Execute(
      ::grpc::CallbackServerContext* context) override {
    return Call::Start(served_, *context);
  }

  ::grpc::ServerUnaryReactor* DescribeCopies(::grpc::CallbackServerContext* context,
                                             const v1::DescribeCopiesRequest* request, v1::Copies* answer) override {
    ::grpc::Status accepted = CheckLog(served_.options.check_log, *context);
    const absl::Status known = CheckProtocol(ProtocolOf(*request));
    if (accepted.ok() && !known.ok()) accepted = rpc::ToGrpc(known, "daybook");
    if (accepted.ok()) Describe(*request, *answer);
    ::grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    reactor->Finish(accepted);
    return reactor;
  }

  ::grpc::Status Ask(::grpc::ServerContext* context, const v1::PeerRequest* request,
                     v1::PeerResponse* response) override {
    if (!served_.options.respond) return {::grpc::StatusCode::UNIMPLEMENTED, "this is no instance of a cluster"};
    if (::grpc::Status same = CheckLog(served_.options.check_log, *context); !same.ok()) return same;
    absl::StatusOr<std::string> body = served_.options.respond(request->subject(), request->body());
    if (!body.ok()) return rpc::ToGrpc(body.status(), "daybook");
    response->set_body(*std::move(body));
    return ::grpc::Status::OK;
  }

  ::grpc::Status Read(::grpc::ServerContext* context, const v1::ReadRequest* question,
                      v1::ReadAnswer* answer) override {
    if (::grpc::Status same = CheckLog(served_.options.check_log, *context); !same.ok()) return same;
    const absl::Status read = ReadReplica(WithinRetention(*question), *answer);
    return read.ok() ? ::grpc::Status::OK : rpc::ToGrpc(read, "daybook");
  }

  ::grpc::Status Fetch(::grpc::ServerContext* context, const v1::FetchRequest* request,
                       v1::FetchResponse* response) override {
    if (::grpc::Status same = CheckLog(served_.options.check_log, *context); !same.ok()) return same;
    absl::Status fetched = ReplicaFor(*request).status();
    if (fetched.ok()) fetched = CheckReads();
    if (fetched.ok()) fetched = FetchEvents(*served_.partition.parts()[request->partition()], *request, *response);
    // The caller is a query service, whose operator needs the cause of every error.
    return {static_cast<::grpc::StatusCode>(fetched.code()), std::string(fetched.message())};
  }

 private:
  void Describe(const v1::DescribeCopiesRequest& request, v1::Copies& answer) const {
    for (const ReplicaState& copy : served_.options.copies()) {
      v1::Copies::Copy& told = *answer.add_copies();
      told.set_lag(copy.lag);
      told.set_error(daybook::internal::MessageWithoutAdvice(copy.health));
      told.set_kind(static_cast<v1::Copies::Copy::Kind>(copy.kind));
    }
    answer.set_protocol(kProtocol);
    if (served_.options.describe) {
      served_.options.describe(*answer.mutable_command_side());
      answer.mutable_command_side()->set_session(served_.session);
      answer.mutable_command_side()->set_has_schemas(!served_.options.schemas.empty());
    }
    if (served_.options.exchange_reports) served_.options.exchange_reports(request.report(), *answer.mutable_report());
  }

  absl::Status CheckReads() const {
    return served_.options.check_reads ? served_.options.check_reads() : absl::OkStatus();
  }

  template <class Request>
  absl::StatusOr<std::shared_ptr<store::EventStore>> ReplicaFor(const Request& request) const {
    DAYBOOK_RETURN_IF_ERROR(served_.CheckSession(request.session()));
    const auto& copy_of = served_.options.copy_of;
    const bool exists = copy_of && request.partition() < served_.partition.parts().size();
    std::shared_ptr<store::EventStore> copy = exists ? copy_of(PartitionId(request.partition())) : nullptr;
    if (copy == nullptr) return NoReplica(request.partition());
    return copy;
  }

  absl::Status ReadReplica(const v1::ReadRequest& question, v1::ReadAnswer& answer) const {
    if (question.has_logs() && served_.options.read_logs) {
      served_.options.read_logs(question.logs(), answer);
      return absl::OkStatus();
    }
    if (question.schemas()) {
      for (const std::string& version : served_.options.schemas) answer.add_schemas(version);
      return served_.CheckSession(question.session());
    }
    DAYBOOK_ASSIGN_OR_RETURN(const auto copy, ReplicaFor(question));
    if (question.has_events()) DAYBOOK_RETURN_IF_ERROR(CheckReads());
    DAYBOOK_RETURN_IF_ERROR(ReadFromReplica(*copy, question, answer));
    if (question.has_events() && answer.events().empty()) return ConfirmPlacement(question, answer);
    if (!served_.options.relays || !question.has_outcome() || answer.has_outcome()) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(AwaitReplication(*served_.partition.parts()[question.partition()]));
    return ReadFromReplica(*copy, question, answer);
  }

  // A query service with another PlacementOf would take an existing aggregate for a new one. The instances of a cluster
  // compare their placement with the logs themselves, and their consoles look for a stream in every partition.
  absl::Status ConfirmPlacement(const v1::ReadRequest& question, v1::ReadAnswer& answer) const {
    const std::optional<StreamId> stream = StreamId::Parse(question.events().stream());
    if (!served_.options.describe || !stream || !served_.router.HasCategory(stream->category()))
      return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const PartitionId home, served_.partition.PartitionOf(*stream));
    if (home.value() != question.partition()) return PlacementDiffers(stream->category());
    answer.set_is_placed_here(true);
    return absl::OkStatus();
  }

  // The one who asks may not know how long outcomes are kept here.
  v1::ReadRequest WithinRetention(v1::ReadRequest question) const {
    if (!question.has_outcome()) return question;
    const runtime::PartitionOptions& options = served_.partition.options();
    const Timestamp oldest = FromAbslTime(ToAbslTime(options.clock->Now()) - options.outcome_retention);
    question.mutable_outcome()->set_not_before_us(std::max(question.outcome().not_before_us(), oldest.micros()));
    return question;
  }

  const Served served_;
};

}  // namespace

struct CommandServer::Impl {
  Impl(const CommandServerOptions& options, const bus::CommandRouter& router, runtime::Partition& partition)
      : commands(options, router, partition),
        folders(options.journal, options.make_folder, options.make_partition_folder, options.check_log) {}
  Service commands;
  FolderService folders;
  std::vector<std::unique_ptr<rpc::internal::GuardedService>> guarded;
  std::unique_ptr<rpc::Server> server;
};

absl::StatusOr<std::unique_ptr<CommandServer>> CommandServer::Start(const CommandServerOptions& options,
                                                                    const bus::CommandRouter& router,
                                                                    runtime::Partition& partition) {
  if (options.tls && options.tls->client_authority.empty()) {
    return absl::InvalidArgumentError("instances must use mutual TLS: specify the CA file for their certificates");
  }
  auto impl = std::make_unique<Impl>(options, router, partition);
  rpc::ServerOptions server;
  server.address = options.address;
  server.tls = options.tls;
  server.request_bytes_max = kRequestBytesMax;
  server.response_bytes_max = std::numeric_limits<int>::max();  // the events of a command are never split
  server.memory_bytes_max = 2 * kRequestBytesMax;
  server.pings_at_most_every = absl::Seconds(1);
  server.audience = rpc::Audience::kPeers;
  server.reflection = rpc::Reflection::kOff;
  std::vector<rpc::ServiceEntry> services = {{v1::Forwarding::service_full_name(), &impl->commands},
                                             {v1::Copying::service_full_name(), &impl->folders}};
  if (!options.secret.text.empty()) {
    const rpc::internal::CallGuard guard = RequireSecret(options.secret);
    for (rpc::ServiceEntry& entry : services) {
      DAYBOOK_ASSIGN_OR_RETURN(impl->guarded.emplace_back(), rpc::internal::GuardedService::Of(entry, guard));
      entry = impl->guarded.back()->entry();
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(impl->server, rpc::Server::Start(std::move(server), std::move(services)));
  return std::unique_ptr<CommandServer>(new CommandServer(std::move(impl)));
}

CommandServer::CommandServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

CommandServer::~CommandServer() {
  // The calls never end by themselves.
  [[maybe_unused]] const absl::Status drained = impl_->server->Drain(kDrain);
}

int CommandServer::port() const { return impl_->server->port(); }

}  // namespace daybook::forwarding
