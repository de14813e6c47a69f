// Fills the topic of ./dev bench archive, or drains it as the baseline.
#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <iostream>
#include <random>
#include <string>

#include "absl/flags/flag.h"
#include "absl/flags/parse.h"
#include "absl/flags/usage.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/kafka/internal/kafka_bus.h"

ABSL_FLAG(std::string, brokers, "", "the brokers");
ABSL_FLAG(std::string, topic, "", "the topic");
ABSL_FLAG(std::uint64_t, events, 0, "the number of events");
ABSL_FLAG(std::uint64_t, subjects, 1, "the number of subjects, of which each event gets a random one");
ABSL_FLAG(std::string, drain_to, "", "append the topic's records to this file, instead of filling the topic");

namespace daybook::bench {
namespace {

constexpr std::size_t kUnsyncedMax = 4096;  // the archive's limit of records in flight

std::string QuoteJson(const std::string& subject, std::mt19937_64& random) {
  return absl::StrFormat(
      R"({"id":"%s","customer":{"name":"%x","email":"%x@example.com","phone":"+44%d"},"address":{"street":"%x",)"
      R"("postcode":"%x","country":"GB"},"vehicle":{"registration":"%x","year":%d,"mileage":%d},"cover":)"
      R"("comprehensive","premium":{"amount":"%d.50","currency":"GBP"},"channel":"web"})",
      subject, random(), random(), random() % 10'000'000'000, random(), random() % 0xffffff, random() % 0xfffffff,
      2000 + random() % 26, random() % 200'000, random() % 2000);
}

absl::Status Fill(bus::Bus& kafka, const std::string& topic, std::uint64_t events) {
  constexpr const char* kTypes[] = {"quote.created", "quote.updated", "quote.accepted", "quote.expired"};
  std::atomic<std::uint64_t> delivered = 0;
  DAYBOOK_ASSIGN_OR_RETURN(const auto producer,
                           kafka.NewProducer({.name = "fill", .topics = {topic}, .linger = absl::Milliseconds(20)}));
  std::mt19937_64 random(1);
  bus::HeaderList headers;
  for (std::uint64_t i = 1; i <= events; ++i) {
    const std::string subject =
        NameBasedUuid(Uuid(), absl::StrCat(random() % absl::GetFlag(FLAGS_subjects))).ToString();
    headers.Clear();
    headers.Add("ce_specversion", "1.0");
    headers.Add("ce_id", NameBasedUuid(Uuid(), absl::StrCat("event ", i)).ToString());
    headers.Add("ce_source", "/insurance/quotes");
    headers.Add("ce_type", kTypes[random() % 4]);
    headers.Add("ce_subject", subject);
    headers.Add("ce_time", FormatTimestamp(Clock::System().Now()));
    headers.Add("content-type", "application/json");
    const std::string value = QuoteJson(subject, random);
    DAYBOOK_RETURN_IF_ERROR(producer->WaitForRoom(4096, absl::Minutes(1)));
    DAYBOOK_RETURN_IF_ERROR(producer->Send({.topic = topic, .key = subject, .value = value, .headers = headers.view()},
                                           [&delivered](const auto& delivery) { delivered += delivery.ok() ? 1 : 0; }));
    if (i % 1'000'000 == 0) std::cerr << i << " sent\n";
  }
  DAYBOOK_RETURN_IF_ERROR(producer->Flush(absl::Minutes(1)));
  return delivered == events ? absl::OkStatus() : absl::UnavailableError("the broker did not take all records");
}

absl::Status Drain(bus::Bus& kafka, const std::string& topic, std::uint64_t events) {
  const int file = ::creat(absl::GetFlag(FLAGS_drain_to).c_str(), 0600);
  if (file < 0) return absl::ErrnoToStatus(errno, "cannot create the file");
  // With a smaller queue, the client's pauses between fetches would limit the rate.
  DAYBOOK_ASSIGN_OR_RETURN(const auto consumer, kafka.NewConsumer({.name = "drain", .queue_bytes_max = 512 << 20}));
  DAYBOOK_RETURN_IF_ERROR(consumer->AssignTopics({topic}, {}));
  std::string bytes;
  for (std::uint64_t read = 0; read < events; bytes.clear()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch batch, consumer->Poll({.records_max = kUnsyncedMax}));
    for (const bus::Record& record : batch.records()) {
      bytes.append(record.key.value_or("")).append(record.value.value_or(""));
      for (const bus::Header& header : record.headers) bytes.append(header.name).append(header.value.value_or(""));
    }
    if (::write(file, bytes.data(), bytes.size()) != std::ssize(bytes) || ::fdatasync(file) != 0) {
      return absl::UnavailableError("cannot write the file. Is the disk full?");
    }
    read += batch.size();
  }
  return absl::OkStatus();
}

absl::Status Run() {
  DAYBOOK_ASSIGN_OR_RETURN(const auto kafka, bus::OpenKafkaBus({.brokers = absl::GetFlag(FLAGS_brokers)}));
  const auto run = absl::GetFlag(FLAGS_drain_to).empty() ? Fill : Drain;
  return run(*kafka, absl::GetFlag(FLAGS_topic), absl::GetFlag(FLAGS_events));
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  absl::SetProgramUsageMessage("Fills a topic with CloudEvents, or syncs its records to a file.");
  absl::ParseCommandLine(argc, argv);
  const absl::Status status = daybook::bench::Run();
  if (!status.ok()) std::cerr << status << '\n';
  return status.ok() ? 0 : 1;
}
