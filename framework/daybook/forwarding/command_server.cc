#include "daybook/forwarding/command_server.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/copy_reading.h"
#include "daybook/forwarding/internal/folder_service.h"
#include "daybook/forwarding/internal/wire.h"
#include "daybook/grpc/server.h"
#include "daybook/grpc/status.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/v1/forwarding.grpc.pb.h"

namespace daybook::forwarding {
namespace {

constexpr std::size_t kRequestBytesMax = 256 << 20;  // the commands that wait at the sender are sent together
constexpr absl::Duration kDrain = absl::Seconds(1);

using TimelinesSource = std::function<std::optional<std::string>()>;

template <class Response>
void AddTimelines(const TimelinesSource& source, Response& response) {
  if (!source) return;
  if (std::optional<std::string> timelines = source()) response.set_timelines(*std::move(timelines));
}

// One call of another instance. It ends once nothing more can be read, and all that was has been answered.
class Call final : public ::grpc::ServerBidiReactor<v1::ForwardedCommands, v1::ForwardedAnswers>,
                   public std::enable_shared_from_this<Call> {
 public:
  static Call* Start(const bus::CommandRouter& router, runtime::Partition& partition, RisingClock* clock,
                     const TimelinesSource& timelines) {
    const std::shared_ptr<Call> call(new Call(router, partition, clock, timelines));
    call->self_ = call;
    call->StartRead(&call->commands_);
    return call.get();
  }

 private:
  Call(const bus::CommandRouter& router, runtime::Partition& partition, RisingClock* clock, TimelinesSource timelines)
      : router_(router), partition_(partition), clock_(clock), timelines_(std::move(timelines)) {}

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
      const runtime::CommandBatch together(partition_);
      for (const v1::ForwardedCommand& command : commands_.commands()) Execute(command);
    }
    StartRead(&commands_);
  }

  void Execute(const v1::ForwardedCommand& wire) {
    const std::uint64_t number = wire.number();
    absl::StatusOr<runtime::CommandMessage> read = FromWire(wire, ToAbslTime(Clock::System().Now()));
    if (!read.ok()) return Answer(number, std::move(read).status());
    bus::BusCommand command;
    command.id = read->options.id;
    command.stream = std::move(read->stream);
    command.type = std::move(read->type);
    command.payload = std::move(read->payload);
    const absl::Status taken =
        router_.Execute(command, std::move(read->options),
                        [call = shared_from_this(), number](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
                          call->Answer(number, outcome);
                        });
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
    AddTimelines(timelines_, written_);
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

  const bus::CommandRouter& router_;
  runtime::Partition& partition_;
  RisingClock* const clock_;
  const TimelinesSource timelines_;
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

class Service final : public v1::Forwarding::CallbackService {
 public:
  Service(const CommandServerOptions& options, const bus::CommandRouter& router, runtime::Partition& partition)
      : router_(router),
        partition_(partition),
        copies_(options.copies),
        copy_of_(options.copy_of),
        clock_(options.clock),
        timelines_(options.timelines) {}

  ::grpc::ServerBidiReactor<v1::ForwardedCommands, v1::ForwardedAnswers>* Execute(
      ::grpc::CallbackServerContext*) override {
    return Call::Start(router_, partition_, clock_, timelines_);
  }

  ::grpc::ServerUnaryReactor* DescribeCopies(::grpc::CallbackServerContext* context, const v1::DescribeCopiesRequest*,
                                             v1::Copies* answer) override {
    for (const CopyState& copy : copies_()) {
      v1::Copies::Copy& told = *answer->add_copies();
      told.set_lag(copy.lag);
      told.set_error(std::string(copy.health.message()));
      told.set_kind(static_cast<v1::Copies::Copy::Kind>(copy.kind));
    }
    AddTimelines(timelines_, *answer);
    ::grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    reactor->Finish(::grpc::Status::OK);
    return reactor;
  }

  ::grpc::ServerUnaryReactor* Read(::grpc::CallbackServerContext* context, const v1::ReadRequest* question,
                                   v1::ReadAnswer* answer) override {
    const auto copy = copy_of_ ? copy_of_(PartitionId(question->partition())) : nullptr;
    const absl::Status read =
        copy == nullptr ? NoCopy(question->partition()) : ReadCopy(*copy, WithinRetention(*question), *answer);
    AddTimelines(timelines_, *answer);
    ::grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    reactor->Finish(read.ok() ? ::grpc::Status::OK : rpc::ToGrpc(read, "daybook"));
    return reactor;
  }

 private:
  // The one who asks may not know how long outcomes are kept here.
  v1::ReadRequest WithinRetention(v1::ReadRequest question) const {
    if (!question.has_outcome()) return question;
    const runtime::PartitionOptions& options = partition_.options();
    const Timestamp oldest = FromAbslTime(ToAbslTime(options.clock->Now()) - options.outcome_retention);
    question.mutable_outcome()->set_not_before_us(std::max(question.outcome().not_before_us(), oldest.micros()));
    return question;
  }

  const bus::CommandRouter& router_;
  runtime::Partition& partition_;
  const std::function<std::vector<CopyState>()> copies_;
  const std::function<std::shared_ptr<store::EventStore>(PartitionId)> copy_of_;
  RisingClock* const clock_;
  const TimelinesSource timelines_;
};

}  // namespace

struct CommandServer::Impl {
  Impl(const CommandServerOptions& options, const bus::CommandRouter& router, runtime::Partition& partition)
      : commands(options, router, partition), folders(options.journal, options.make_folder) {}
  Service commands;
  FolderService folders;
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
  server.response_bytes_max = kRequestBytesMax;
  server.memory_bytes_max = 2 * kRequestBytesMax;
  server.pings_at_most_every = absl::Seconds(1);
  server.reflection = rpc::Reflection::kOff;
  DAYBOOK_ASSIGN_OR_RETURN(
      impl->server, rpc::Server::Start(std::move(server), {{v1::Forwarding::service_full_name(), &impl->commands},
                                                           {v1::Copying::service_full_name(), &impl->folders}}));
  return std::unique_ptr<CommandServer>(new CommandServer(std::move(impl)));
}

CommandServer::CommandServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

CommandServer::~CommandServer() {
  // The calls never end by themselves.
  [[maybe_unused]] const absl::Status drained = impl_->server->Drain(kDrain);
}

int CommandServer::port() const { return impl_->server->port(); }

}  // namespace daybook::forwarding
