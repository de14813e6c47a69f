#include "daybook/capture/internal/topic_publisher.h"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/size_limit.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/internal/topic_setup.h"
#include "daybook/capture/internal/database.h"
#include "daybook/capture/internal/output_records.h"
#include "daybook/capture/internal/transaction_traces.h"

namespace daybook::capture {

using bus::TransactionFailure;

namespace {

constexpr absl::Duration kEndTimeout = absl::Seconds(10);  // of a flush or a commit, with what it takes to try again
constexpr absl::Duration kAdminTimeout = absl::Seconds(5);
constexpr absl::Duration kRememberRefusal = absl::Seconds(30);  // of the creation of a dead-letter topic
constexpr int kLetterAbortsMax = 3;                             // a change of the active gateway can cause one

// Calls again as long as the answer says so.
template <class Call>
absl::Status Persistently(const Clock& clock, Call call) {
  const absl::Duration give_up = clock.Monotonic() + kEndTimeout;
  while (true) {
    const absl::Status status = call();
    if (bus::FailureOf(status) != TransactionFailure::kRetry || clock.Monotonic() > give_up) return status;
  }
}

// A record that the brokers refuse would abort the transaction, and so delay the commands.
absl::Status CheckTakesAnyRecord(bus::Admin& admin, const std::string& topic) {
  constexpr std::size_t kNeeded = daybook::internal::kRecordBytesMax;
  const absl::StatusOr<bus::TopicSpec> spec = admin.DescribeTopic(topic, kAdminTimeout);
  if (!spec.ok() || bus::internal::RecordLimitOf(*spec).value_or(kNeeded) >= kNeeded) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("raise the max.message.bytes of ", topic, " to ", bus::internal::kDefaultTopicLimitBytes));
}

}  // namespace

struct TopicPublisher::Impl {
  class InstanceSink final : public Sink {
   public:
    InstanceSink(Impl* impl, std::string instance)
        : impl_(impl),
          by_{impl->options.database, std::move(instance), ""},
          owner_of_(by_.database->owners ? by_.database->owners() : nullptr),
          traces_(by_.database->Called(by_.instance)) {}
    void set_writer(std::string writer) override { by_.writer = std::move(writer); }
    Recall recall() const override { return Recall::kReadBack; }

    absl::Status Publish(const cdc::Command& command, Done done) override {
      const std::map<std::string, std::string, std::less<>>& topics = impl_->options.database->command_topics;
      const auto found = topics.find(command.stream.category());
      const std::string_view topic = found != topics.end() ? std::string_view(found->second) : std::string_view();
      bus::BusCommand out = ToBusCommand(command, by_);
      AddOwner(owner_of_, command, out);
      if (IsTracing()) done = Trace(command, topic, std::move(done), out);
      bus::HeaderList headers;
      const absl::StatusOr<bus::OutgoingRecord> record = bus::EncodeCommand(topic, out, headers);
      if (!record.ok()) {
        done(record.status());  // for good
        return absl::OkStatus();
      }
      return impl_->Send(*record, std::move(done), command.source_time);
    }

    absl::Status PublishDeadLetter(const cdc::DeadLetter& letter, Done done) override {
      std::string topic;
      bus::HeaderList headers;
      const bus::OutgoingRecord record = ToDeadLetterRecord(letter, by_, topic, headers);
      absl::Status there = impl_->EnsureDeadLetterTopic(topic);
      if (const auto aborts = impl_->aborts.find(letter.id);
          aborts != impl_->aborts.end() && aborts->second >= kLetterAbortsMax) {
        impl_->aborts.erase(aborts);
        there = absl::InvalidArgumentError(absl::StrCat("the brokers refuse this dead letter on ", topic));
      }
      if (absl::IsUnavailable(there)) return there;
      if (!there.ok()) {
        done(there);  // it goes to the data directory
        return absl::OkStatus();
      }
      DAYBOOK_RETURN_IF_ERROR(impl_->Send(record, std::move(done), Timestamp()));
      impl_->unflushed_letters.insert(letter.id);
      return absl::OkStatus();
    }

   private:
    // Makes the way through the gateway a step of the transaction's trace: it ends with `done`.
    Done Trace(const cdc::Command& command, std::string_view topic, Done done, bus::BusCommand& out) {
      std::optional<Span> span = NextSpan(traces_.ContextOf(command), SpanKind::kProducer,
                                          absl::StrCat("send ", ToAbsl(topic)), command.transaction.read_at);
      if (!span) return done;
      out.traceparent = span->context;
      return [span = *std::move(span), done = std::move(done)](const absl::Status& status) {
        Span ended = span;
        ended.error = ErrorOf(status);
        EndSpan(std::move(ended));
        done(status);
      };
    }

    Impl* const impl_;
    OutputWriter by_;
    const Database::OwnerOf owner_of_;  // may be empty
    TransactionTraces traces_;
  };

  struct Pending {
    cdc::CommandSink::Done done;
    Timestamp source_time;
  };

  struct Refusal {
    absl::Status why;
    absl::Duration retry_at;
  };

  Impl(bus::Bus& b, TopicPublisherOptions o) : topics(b), options(std::move(o)) {}

  absl::Status EnsureDeadLetterTopic(const std::string& topic);
  absl::Status Send(const bus::OutgoingRecord& record, cdc::CommandSink::Done done, Timestamp source_time);
  absl::Status Flush();
  absl::Status Commit();
  absl::Status Fail(const absl::Status& why);
  void Answer(const absl::Status& status);

  bus::Bus& topics;
  const TopicPublisherOptions options;
  std::unique_ptr<bus::TransactionalProducer> producer;
  std::map<std::string, std::unique_ptr<InstanceSink>> sinks;
  std::set<std::string> dead_letter_topics;  // known to be there
  std::map<std::string, Refusal> refusals;   // by dead-letter topic
  bool ready = false;                        // initialised and not fenced since
  bool open = false;                         // a transaction
  absl::Duration opened_at;
  absl::Status broken;  // why the open transaction takes no more
  std::vector<Pending> pending;
  // The brokers refuse a record by aborting its transaction, and do not say which one it was.
  std::set<Uuid> unflushed_letters;
  std::map<Uuid, int> aborts;  // by letter
  std::uint64_t transactions = 0;
};

absl::Status TopicPublisher::Impl::EnsureDeadLetterTopic(const std::string& topic) {
  if (dead_letter_topics.contains(topic)) return absl::OkStatus();
  const auto refusal = refusals.find(topic);
  if (refusal != refusals.end() && options.clock->Monotonic() < refusal->second.retry_at) return refusal->second.why;
  absl::Status ensured = bus::EnsureKeptTopic(topics.admin(), topic, kAdminTimeout);
  if (ensured.ok()) ensured = CheckTakesAnyRecord(topics.admin(), topic);
  if (ensured.ok()) dead_letter_topics.insert(topic);
  if (ensured.ok() || absl::IsUnavailable(ensured)) return ensured;
  if (refusal == refusals.end()) {
    Log(LogLevel::kWarning, "dead letters go to the data directory, because their topic cannot be used",
        {{"error", ensured.ToString()}});
  }
  refusals[topic] = {ensured, options.clock->Monotonic() + kRememberRefusal};
  return ensured;
}

absl::Status TopicPublisher::Impl::Send(const bus::OutgoingRecord& record, cdc::CommandSink::Done done,
                                        Timestamp source_time) {
  if (!ready) return absl::UnavailableError("this gateway is not active");
  if (!broken.ok()) return absl::UnavailableError(broken.message());
  if (!open) {
    open = true;
    opened_at = options.clock->Monotonic();
    broken = producer->Begin();
    if (!broken.ok()) return absl::UnavailableError(broken.message());  // Deliver says so too
  }
  const absl::Status sent = producer->Send(record);
  if (sent.ok()) {
    pending.push_back({std::move(done), source_time});
    return absl::OkStatus();
  }
  if (absl::IsResourceExhausted(sent)) return sent;
  if (bus::FailureOf(sent) == TransactionFailure::kOther && !absl::IsPermissionDenied(sent)) {
    done(sent);  // for good, such as a record that is too large
    return absl::OkStatus();
  }
  broken = sent;
  return absl::UnavailableError(sent.message());
}

void TopicPublisher::Impl::Answer(const absl::Status& status) {
  std::vector<Pending> answered;
  answered.swap(pending);
  const Timestamp now = options.clock->Now();
  for (Pending& one : answered) {
    one.done(status);
    if (!status.ok() || one.source_time == Timestamp() || !options.on_published) continue;
    options.on_published(absl::Microseconds(now.micros() - one.source_time.micros()));
  }
}

absl::Status TopicPublisher::Impl::Flush() {
  DAYBOOK_RETURN_IF_ERROR(broken);
  if (pending.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(Persistently(*options.clock, [this] { return producer->Flush(kEndTimeout); }));
  for (const Uuid& id : std::exchange(unflushed_letters, {})) aborts.erase(id);
  Answer(absl::OkStatus());
  return absl::OkStatus();
}

absl::Status TopicPublisher::Impl::Commit() {
  DAYBOOK_RETURN_IF_ERROR(Persistently(*options.clock, [this] { return producer->Commit(kEndTimeout); }));
  open = false;
  ++transactions;
  return absl::OkStatus();
}

// What of the transaction is in the topics is found out by reading them once the next Init has ended it.
absl::Status TopicPublisher::Impl::Fail(const absl::Status& why) {
  ready = false;
  open = false;
  if (!unflushed_letters.empty()) dead_letter_topics.clear();  // a limit may have been lowered
  const TransactionFailure failure = bus::FailureOf(why);
  for (const Uuid& id : std::exchange(unflushed_letters, {})) {
    if (failure != TransactionFailure::kRetry && failure != TransactionFailure::kFenced) ++aborts[id];
  }
  broken = absl::OkStatus();
  Answer(absl::UnavailableError(why.message()));
  return why;
}

TopicPublisher::TopicPublisher(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

TopicPublisher::~TopicPublisher() { impl_->Answer(absl::CancelledError("the gateway is stopping")); }

absl::StatusOr<std::unique_ptr<TopicPublisher>> TopicPublisher::Make(bus::Bus& bus, TopicPublisherOptions options) {
  auto impl = std::make_unique<Impl>(bus, std::move(options));
  bus::TransactionalProducerOptions producer;
  producer.id = impl->options.transactional_id;
  for (const auto& [category, topic] : impl->options.database->command_topics) producer.topics.push_back(topic);
  producer.transaction_timeout = absl::Seconds(20);
  DAYBOOK_ASSIGN_OR_RETURN(impl->producer, bus.NewTransactionalProducer(producer));
  return std::unique_ptr<TopicPublisher>(new TopicPublisher(std::move(impl)));
}

TopicPublisher::Sink& TopicPublisher::SinkFor(const std::string& instance) {
  std::unique_ptr<Impl::InstanceSink>& sink = impl_->sinks[instance];
  if (sink == nullptr) sink = std::make_unique<Impl::InstanceSink>(impl_.get(), instance);
  return *sink;
}

absl::Status TopicPublisher::Init(absl::Duration timeout) {
  DAYBOOK_RETURN_IF_ERROR(impl_->producer->Init(timeout));
  impl_->ready = true;
  return absl::OkStatus();
}

absl::Status TopicPublisher::Deliver() {
  Impl& impl = *impl_;
  if (!impl.open) return absl::OkStatus();
  if (const absl::Status flushed = impl.Flush(); !flushed.ok()) return impl.Fail(flushed);
  if (impl.options.clock->Monotonic() - impl.opened_at < impl.options.transaction_max) return absl::OkStatus();
  if (const absl::Status committed = impl.Commit(); !committed.ok()) return impl.Fail(committed);
  return absl::OkStatus();
}

void TopicPublisher::Close() {
  Impl& impl = *impl_;
  if (impl.open) {
    absl::Status ended = impl.Flush();
    if (ended.ok()) ended = impl.Commit();
    if (!ended.ok()) {
      Log(LogLevel::kInfo, "an open transaction was left to the next active gateway",
          {{"reason", impl.Fail(ended).ToString()}});
    }
  }
  impl.ready = false;
}

bool TopicPublisher::has_undelivered() const { return !impl_->pending.empty() || !impl_->broken.ok(); }

bool TopicPublisher::is_open() const { return impl_->ready; }

std::uint64_t TopicPublisher::transactions() const { return impl_->transactions; }

}  // namespace daybook::capture
