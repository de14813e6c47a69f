#include "transfers/kafka_banks.h"

#include <algorithm>
#include <optional>
#include <stop_token>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/blocking_counter.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/cloudevents/internal/headers.h"
#include "daybook/core/uuid.h"
#include "daybook/http/client.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "transfers/v1/topics.pb.h"

namespace daybook::bench {
namespace {

namespace contract = transfers::topics::v1;
using transfers::tests::BankName;
using transfers::tests::BankOptions;
using transfers::tests::Party;
using transfers::tests::Plan;
using transfers::tests::Seen;

constexpr char kCommandsTopic[] = "transfers.transfer.commands.v1";
constexpr char kResultsTopic[] = "transfers.transfer.events.v1";
// Each direction waits this long for a batch to fill. The wait counts towards the latency.
constexpr absl::Duration kBatchWait = absl::Milliseconds(10);
constexpr std::size_t kFetchBytesMin = 256 << 10;
constexpr std::size_t kFaultsMax = 20;                     // that are reported
constexpr absl::Duration kSilence = absl::Seconds(2);      // until a transfer expires whose payee is silent
constexpr absl::Duration kExpiration = absl::Minutes(30);  // of the others

template <class T>
T Checked(absl::StatusOr<T> result) {
  DAYBOOK_CHECK(result.ok(), result.status().ToString());
  return *std::move(result);
}

std::string TimestampIn(absl::Duration later) {
  return FormatTimestamp(FromAbslTime(ToAbslTime(Clock::System().Now()) + later));
}

void OpenAccounts(const BankOptions& options) {
  absl::BlockingCounter open(static_cast<int>(options.mix.banks));
  const auto service = Checked(http::Client::Start({.address = options.services.at(0)}));
  for (std::size_t bank = 0; bank < options.mix.banks; ++bank) {
    service->Send({.method = http::Method::kPut,
                   .target = absl::StrCat("/accounts/", BankName(bank), ".USD"),
                   .headers = {{"Content-Type", "application/json"}},
                   .body = absl::StrCat(R"({"endpoint":"kafka","net_debit_cap":")", LimitOf(options.mix, bank), "\"}"),
                   .timeout = std::nullopt},
                  [&open](absl::StatusOr<http::ClientResponse> result) {
                    const http::ClientResponse response = Checked(std::move(result));
                    DAYBOOK_CHECK(http::ToInt(response.status) / 100 == 2, response.body);
                    open.DecrementCount();
                  });
  }
  open.Wait();
}

}  // namespace

KafkaBanks::KafkaBanks(BankOptions options, const std::string& brokers)
    : options_(std::move(options)),
      seen_(options_.transfers),
      bus_(Checked(bus::OpenKafkaBus({.brokers = brokers}))),
      producer_(Checked(bus_->NewProducer({.name = "banks", .topics = {kCommandsTopic}, .linger = kBatchWait}))),
      consumer_(Checked(
          bus_->NewConsumer({.name = "banks", .fetch_wait_max = kBatchWait, .fetch_bytes_min = kFetchBytesMin}))) {
  OpenAccounts(options_);
  const absl::Status assigned = consumer_->AssignTopics({kResultsTopic}, {});
  DAYBOOK_CHECK(assigned.ok(), assigned.ToString());
  reader_ = std::jthread([this](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const bus::RecordBatch batch = Checked(consumer_->Poll({}));
      for (const bus::Record& record : batch.records()) Read(record);
    }
  });
}

void KafkaBanks::Send(std::size_t number, absl::Duration due) {
  {
    const absl::MutexLock lock(&mu_);
    seen_[number].due = due;
    seen_[number].is_accepted = true;
    ++open_;
  }
  const Plan plan = PlanOf(options_.mix, number);
  const std::string expiration = TimestampIn(plan.answer == Plan::Payee::kIsSilent ? kSilence : kExpiration);
  Produce<contract::Prepare>(IdOf(options_.mix, number), plan, Party::kPayer,
                             RequestBody(options_.mix, number, plan, expiration));
}

void KafkaBanks::Read(const bus::Record& record) {
  const std::string_view type = cloudevents::FindHeader(record.headers, "ce_type").value_or("");
  if (type == bus::kOmittedType) return;
  const std::string_view id = record.key.value_or("");
  const std::string_view value = record.value.value_or("");
  const std::optional<std::size_t> number = NumberOf(options_.mix, id);
  if (!number || *number >= options_.transfers) return AddFault(id, "no bank has sent this transfer");
  const Plan plan = PlanOf(options_.mix, *number);
  if (type == contract::Rejected::descriptor()->full_name()) {
    // It may have expired before the service could take it.
    if (plan.answer != Plan::Payee::kIsSilent) AddFault(id, absl::StrCat("a command was rejected: ", ToAbsl(value)));
    return End(*number, &Seen::payer_heard_abort);
  }
  contract::Changed result;
  if (type != contract::Changed::descriptor()->full_name() ||
      !result.ParseFromArray(value.data(), static_cast<int>(value.size())))
    return AddFault(id, absl::StrCat("an unexpected result has the type ", ToAbsl(type)));
  if (result.payer_fsp() != BankName(plan.payer) || result.payee_fsp() != BankName(plan.payee))
    return AddFault(id, "a result names other banks");
  if (result.transfer_state() == "COMMITTED") return End(*number, &Seen::payer_heard_commit);
  if (result.transfer_state() == "ABORTED") {
    if (plan.answer == Plan::Payee::kFulfils && !MayExceedLimit(options_.mix, plan))
      AddFault(id, "it was aborted: " + result.body());
    return End(*number, &Seen::payer_heard_abort);
  }
  if (result.transfer_state() != "RESERVED" || transfers::tests::IdInRequest(result.body()) != id)
    return AddFault(id, "the payee did not get the payer's request");
  AnswerAsPayee(*number, id, plan);
}

void KafkaBanks::AnswerAsPayee(std::size_t number, std::string_view id, const Plan& plan) {
  {
    const absl::MutexLock lock(&mu_);
    seen_[number].payee_was_asked = true;
  }
  if (plan.answer == Plan::Payee::kFulfils) {
    Produce<contract::Fulfil>(id, plan, Party::kPayee,
                              AnswerBody(plan, FulfilmentOf(options_.mix, number), TimestampIn(absl::ZeroDuration())));
  } else if (plan.answer == Plan::Payee::kRejects) {
    Produce<contract::Abort>(
        id, plan, Party::kPayee,
        R"({"errorInformation":{"errorCode":"5104","errorDescription":"The payee does not want it."}})");
  }
}

void KafkaBanks::End(std::size_t number, bool Seen::* heard) {
  absl::ReleasableMutexLock lock(&mu_);
  Seen& seen = seen_[number];
  if (seen.payer_heard_commit || seen.payer_heard_abort) {
    lock.Release();
    return AddFault(IdOf(options_.mix, number), "it ended twice");
  }
  seen.*heard = true;
  seen.ended = MonotonicNow() - seen.due;
  if (seen.payer_heard_commit) seen.committed = seen.ended;
  --open_;
}

template <class Command>
void KafkaBanks::Produce(std::string_view id, const Plan& plan, Party sender, std::string body) {
  Command message;
  for (auto& [name, value] : HeadersOf(plan, sender)) {
    contract::Header& header = *message.add_headers();
    header.set_name(std::move(name));
    header.set_value(std::move(value));
  }
  message.set_body(std::move(body));
  const std::string type(Command::descriptor()->full_name());
  const bus::BusCommand command = {.id = CommandId(Uuid(Hash128(absl::StrCat(type, ToAbsl(id))))),
                                   .stream = StreamId("transfer", id),
                                   .type = type,
                                   .payload = message.SerializeAsString(),
                                   .source = "/bench/banks"};
  thread_local bus::HeaderList headers;
  const bus::OutgoingRecord record = Checked(bus::EncodeCommand(kCommandsTopic, command, headers));
  const auto on_delivery = [this](const absl::StatusOr<bus::Delivery>& delivery) {
    if (!delivery.ok()) AddFault("a command", delivery.status().ToString());
  };
  for (absl::Status status; !(status = producer_->Send(record, on_delivery)).ok();) {
    // Both threads send, so the other one may take the room.
    if (absl::IsResourceExhausted(status)) status = producer_->WaitForRoom(command.payload.size(), absl::Minutes(1));
    DAYBOOK_CHECK(status.ok(), status.ToString());
  }
}

void KafkaBanks::AddFault(std::string_view id, std::string_view what) {
  const absl::MutexLock lock(&mu_);
  if (faults_.size() < kFaultsMax) faults_.push_back(absl::StrCat(ToAbsl(id), ": ", ToAbsl(what)));
}

bool KafkaBanks::AwaitOpen(std::size_t most, absl::Duration limit) const {
  const auto is_reached = [this, most]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return open_ <= most; };
  const absl::MutexLock lock(&mu_);
  return mu_.AwaitWithTimeout(absl::Condition(&is_reached), limit);
}

std::size_t KafkaBanks::open() const {
  const absl::MutexLock lock(&mu_);
  return open_;
}

std::vector<Seen> KafkaBanks::transfers(std::size_t first, std::size_t end) const {
  const absl::MutexLock lock(&mu_);
  return {seen_.data() + first, seen_.data() + std::min(end, seen_.size())};
}

std::vector<std::string> KafkaBanks::faults() const {
  const absl::MutexLock lock(&mu_);
  return faults_;
}

}  // namespace daybook::bench
