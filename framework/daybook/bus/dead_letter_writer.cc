#include "daybook/bus/dead_letter_writer.h"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/dead_letter.h"
#include "daybook/bus/internal/dead_letter_sender.h"

namespace daybook::bus {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(5);
constexpr std::size_t kLettersReadBack = 10'000;
constexpr std::size_t kPlacesMax = 10 * kLettersReadBack;  // kept of one topic; then the topic's end is read again

constexpr std::uint64_t kGivenUpPerLine = 1000;  // of the log

std::shared_ptr<const Record> CopyRecord(const Record& record) {
  struct Copy {
    Record record;
    std::string topic;
    std::optional<std::string> key;
    std::optional<std::string> value;
    HeaderList headers;
  };
  const auto copy = std::make_shared<Copy>();
  copy->topic = record.topic;
  copy->key = record.key;
  copy->value = record.value;
  for (const Header& header : record.headers) copy->headers.Add(header);
  copy->record = {copy->topic, record.partition, record.offset,       record.timestamp,
                  copy->key,   copy->value,      copy->headers.view()};
  return {copy, &copy->record};
}

RecordPlace PlaceOfRecord(const Record& record) {
  return {{std::string(record.topic), record.partition}, record.offset};
}

}  // namespace

struct DeadLetterWriter::Impl {
  Impl(DeadLetterWriterOptions given, Bus& bus) : options(std::move(given)), bus(bus) {}

  absl::StatusOr<bool> IsThere(const RecordPlace& place);
  void OnDurable(const RecordPlace& place);

  const DeadLetterWriterOptions options;
  Bus& bus;

  // Used only by the sender's thread.
  std::map<std::string, std::set<RecordPlace>> places;  // of the letters on a topic, by the records' topic

  mutable absl::Mutex mu;
  DeadLetterWriterStats counts ABSL_GUARDED_BY(mu);

  // Declared last, because its thread uses the other members.
  internal::DeadLetterSender sender{
      {.name = options.name,
       .topics = options.topics,
       .backoff = {options.retry_delay_min, options.retry_delay_max},
       .batch_max = 1,  // so that a record that waits twice gets one letter
       .has_letter = [this](const Record& record) { return IsThere(PlaceOfRecord(record)); }},
      bus};
};

absl::StatusOr<bool> DeadLetterWriter::Impl::IsThere(const RecordPlace& place) {
  const std::string& topic = place.partition.topic;
  if (const auto known = places.find(topic); known != places.end()) {
    if (known->second.size() < kPlacesMax) return known->second.contains(place);
    places.erase(known);
  }
  std::set<RecordPlace> found;
  DAYBOOK_ASSIGN_OR_RETURN(const RecordBatch batch,
                           ReadTail(bus, {DeadLetterTopic(topic), BusPartition(0)}, kLettersReadBack, kTimeout));
  for (const Record& record : batch.records()) {
    if (std::optional<RecordPlace> origin = PlaceOfLetter(record)) found.insert(*std::move(origin));
  }
  return places.emplace(topic, std::move(found)).first->second.contains(place);
}

void DeadLetterWriter::Impl::OnDurable(const RecordPlace& place) {
  const bool is_new = places[place.partition.topic].insert(place).second;
  absl::MutexLock lock(&mu);
  ++(is_new ? counts.written : counts.there_before);
  --counts.waiting;
}

DeadLetterWriter::DeadLetterWriter(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

DeadLetterWriter::~DeadLetterWriter() = default;

absl::StatusOr<std::unique_ptr<DeadLetterWriter>> DeadLetterWriter::Start(DeadLetterWriterOptions options, Bus& bus) {
  if (options.name.empty()) return absl::InvalidArgumentError("DeadLetterWriterOptions: no name");
  if (options.topics.empty()) return absl::InvalidArgumentError("DeadLetterWriterOptions: no topics");
  auto impl = std::make_unique<Impl>(std::move(options), bus);
  return std::unique_ptr<DeadLetterWriter>(new DeadLetterWriter(std::move(impl)));
}

void DeadLetterWriter::Write(const Record& record, const absl::Status& why) {
  const RecordPlace place = PlaceOfRecord(record);
  absl::MutexLock lock(&impl_->mu);
  if (impl_->counts.waiting < impl_->options.waiting_max) {
    ++impl_->counts.waiting;
    impl_->sender.Send(CopyRecord(record), "VALUE_CONVERTER", why,
                       [impl = impl_.get(), place] { impl->OnDurable(place); });
  } else if (impl_->counts.given_up++ % kGivenUpPerLine == 0) {
    Log(LogLevel::kError, "a dead letter was dropped, because too many are waiting. Its record stays on its topic",
        {{"record", place.ToString()}, {"given_up", static_cast<std::int64_t>(impl_->counts.given_up)}});
  }
}

DeadLetterWriterStats DeadLetterWriter::stats() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->counts;
}

}  // namespace daybook::bus
