#include "daybook/cluster/internal/journal_survey.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <variant>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/cluster/internal/journal_writer.h"
#include "daybook/store/internal/history.h"

namespace daybook::cluster::internal {
namespace {

// Reads a few records at either end of every partition.
class JournalEnds {
 public:
  enum class From : std::uint8_t { kFirst, kLast };
  // Returns whether it needs the partition's next record, too.
  using Take = absl::FunctionRef<absl::StatusOr<bool>(const bus::Record& raw, const JournalRecord& record)>;

  JournalEnds(std::string topic, absl::Duration timeout) : topic_(std::move(topic)), until_(MonotonicNow() + timeout) {}

  absl::Status Open(bus::Bus& bus, std::size_t partitions) {
    DAYBOOK_ASSIGN_OR_RETURN(consumer_,
                             bus.NewConsumer({.name = "survey", .isolation = bus::Isolation::kReadUncommitted}));
    while (ranges_.size() < partitions) {
      const absl::StatusOr<bus::OffsetRange> range = consumer_->Offsets(partition(ranges_.size()), left());
      if (range.ok()) {
        ranges_.push_back(*range);
        continue;
      }
      // Brokers learn of a new topic one by one.
      const bool may_pass = absl::IsNotFound(range.status()) || absl::IsUnavailable(range.status());
      if (!may_pass || left() == absl::ZeroDuration()) return range.status();
      daybook::internal::Sleep(absl::Milliseconds(100));
    }
    return absl::OkStatus();
  }

  absl::Status Read(From from, Take take) {
    std::vector<bus::Start> starts;
    std::set<bus::BusPartition> open;
    for (std::size_t i = 0; i < ranges_.size(); ++i) {
      if (ranges_[i].begin >= ranges_[i].end) continue;
      const bus::Offset next = from == From::kFirst ? ranges_[i].begin : bus::Offset(ranges_[i].end.value() - 1);
      starts.push_back({.partition = partition(i), .next = next, .last = {}});
      open.insert(partition(i).partition);
    }
    if (!open.empty()) DAYBOOK_RETURN_IF_ERROR(consumer_->Assign(starts, left()));
    while (!open.empty()) {
      if (left() == absl::ZeroDuration()) return absl::UnavailableError("the brokers did not send its records in time");
      DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch batch, consumer_->Poll({}));
      for (const bus::Record& raw : batch.records()) {
        if (!open.contains(raw.partition)) continue;
        DAYBOOK_ASSIGN_OR_RETURN(const JournalRecord record, DecodeRecord(raw.value.value_or("")));
        DAYBOOK_ASSIGN_OR_RETURN(const bool needs_more, take(raw, record));
        const bus::Offset end = ranges_[static_cast<std::size_t>(raw.partition.value())].end;
        if (!needs_more || raw.offset.Next() >= end) open.erase(raw.partition);
      }
    }
    return absl::OkStatus();
  }

  bus::TopicPartition partition(std::size_t number) const {
    return {topic_, bus::BusPartition(static_cast<std::int32_t>(number))};
  }
  const std::vector<bus::OffsetRange>& ranges() const { return ranges_; }

 private:
  absl::Duration left() const { return std::max(until_ - MonotonicNow(), absl::ZeroDuration()); }

  const std::string topic_;
  const absl::Duration until_;
  std::unique_ptr<bus::Consumer> consumer_;
  std::vector<bus::OffsetRange> ranges_;
};

void NoteRecordedPartitions(const bus::Record& raw, JournalSurvey& survey) {
  std::size_t number = 0;
  const std::string_view text = cloudevents::FindHeader(raw.headers, kPartitionsHeader).value_or("");
  if (!absl::SimpleAtoi(ToAbsl(text), &number) || number == 0) return;
  if (survey.recorded_partitions == 0 || number < survey.recorded_partitions) survey.recorded_partitions = number;
}

// A running instance may write to a recreated topic before it notices. It does so with a later epoch.
bool BeginsJournal(const bus::Record& raw, const JournalRecord& record) {
  const auto* const open = std::get_if<OpenRecord>(&record);
  return raw.offset == bus::Offset() && open != nullptr && open->epoch == WriterEpoch(1);
}

absl::StatusOr<std::vector<std::vector<store::InputPosition>>> ReadAnnouncedHistory(bus::Bus& bus,
                                                                                    const std::string& topic,
                                                                                    std::size_t partitions,
                                                                                    absl::Duration timeout) {
  const absl::StatusOr<bus::RecordBatch> tail =
      bus::ReadTail(bus, {MarkerTopicOf(topic), bus::BusPartition(0)}, 1, timeout);
  if (!tail.ok() && !absl::IsNotFound(tail.status())) return Annotate(tail.status(), MarkerTopicOf(topic));
  std::vector<std::vector<store::InputPosition>> history;
  if (tail.ok() && !tail->empty()) {
    for (const bus::Header& header : tail->records().back().headers) {
      if (header.name != kHistoryHeader) continue;
      DAYBOOK_ASSIGN_OR_RETURN(store::Batch batch, DecodeBatch(header.value.value_or("")));
      history.push_back(std::move(batch.inputs));
    }
  }
  if (history.size() == partitions) return history;
  return absl::FailedPreconditionError(
      absl::StrCat("the first records of the journal ", topic, " have expired, and ", MarkerTopicOf(topic),
                   " does not describe them. Start an instance without --copies on a directory with all partitions, "
                   "such as a restored backup, and let it write to that topic"));
}

}  // namespace

std::string EncodeHistory(std::vector<store::InputPosition> history) {
  store::Batch batch;
  batch.inputs = std::move(history);
  return EncodeBatch(batch, Position(1), {});
}

absl::StatusOr<std::vector<store::InputPosition>> HistoryOf(store::EventStore& replica) {
  using store::internal::LogIdentity;
  using store::internal::Timelines;
  DAYBOOK_ASSIGN_OR_RETURN(const auto timelines, replica.FindInputPosition(Timelines::kSource));
  DAYBOOK_ASSIGN_OR_RETURN(const auto identity, replica.FindInputPosition(LogIdentity::kSource));
  std::vector<store::InputPosition> history = {Timelines().ToInput()};
  if (timelines) history.front().value = *timelines;
  if (identity) history.push_back({std::string(LogIdentity::kSource), *identity});
  return history;
}

absl::StatusOr<JournalSurvey> SurveyJournal(bus::Bus& bus, const std::string& topic, std::size_t partitions,
                                            absl::Duration retention, absl::Duration timeout) {
  JournalEnds ends(topic, timeout);
  DAYBOOK_RETURN_IF_ERROR(ends.Open(bus, partitions));
  JournalSurvey survey;
  survey.ranges = ends.ranges();
  for (std::size_t i = 0; i < partitions; ++i) {
    if (ends.ranges()[i].end > bus::Offset()) survey.used_partitions = i + 1;
    if (survey.loss.empty() && retention == absl::InfiniteDuration())
      survey.loss = FindExpiry(ends.partition(i), ends.ranges()[i]);
  }
  if (!survey.loss.empty()) return survey;
  DAYBOOK_RETURN_IF_ERROR(ends.Read(JournalEnds::From::kFirst, [&](const bus::Record& raw, const JournalRecord& first) {
    NoteRecordedPartitions(raw, survey);
    const bool has_expired = survey.ranges[static_cast<std::size_t>(raw.partition.value())].begin > bus::Offset();
    if (!has_expired && !BeginsJournal(raw, first)) {
      survey.loss = absl::StrCat("was recreated or compacted: partition ", raw.partition.value(),
                                 " lacks the record that began it");
    }
    return false;
  }));
  DAYBOOK_RETURN_IF_ERROR(ends.Read(JournalEnds::From::kLast, [&](const bus::Record& raw, const JournalRecord&) {
    NoteRecordedPartitions(raw, survey);
    return false;
  }));
  return survey;
}

absl::StatusOr<std::vector<std::vector<store::InputPosition>>> ReadImportedHistory(bus::Bus& bus,
                                                                                   const std::string& topic,
                                                                                   std::size_t partitions,
                                                                                   absl::Duration timeout) {
  JournalEnds ends(topic, timeout);
  DAYBOOK_RETURN_IF_ERROR(ends.Open(bus, partitions));
  if (std::ranges::any_of(ends.ranges(), [](const auto& range) { return range.begin > bus::Offset(); })) {
    return ReadAnnouncedHistory(bus, topic, partitions, timeout);
  }
  std::vector<JournalRules> rules(partitions);
  std::vector<std::vector<store::InputPosition>> history(partitions);
  const auto take = [&](const bus::Record& raw, const JournalRecord& record) -> absl::StatusOr<bool> {
    const auto partition = static_cast<std::size_t>(raw.partition.value());
    const Judgement judged = rules[partition].Judge(record);
    if (rules[partition].term().generation != kImportGeneration) return false;
    if (judged.kind != Judgement::Kind::kBatch) return true;
    DAYBOOK_ASSIGN_OR_RETURN(const store::Batch batch, DecodeBatch(judged.batch));
    for (const store::InputPosition& input : batch.inputs) {
      if (input.source == store::internal::Timelines::kSource ||
          input.source == store::internal::LogIdentity::kSource) {
        history[partition].push_back(input);
      }
    }
    return false;
  };
  DAYBOOK_RETURN_IF_ERROR(ends.Read(JournalEnds::From::kFirst, take));
  const auto is_timelines = [](const auto& input) { return input.source == store::internal::Timelines::kSource; };
  for (std::vector<store::InputPosition>& inputs : history) {
    if (std::none_of(inputs.begin(), inputs.end(), is_timelines))
      inputs.push_back(store::internal::Timelines().ToInput());
  }
  return history;
}

}  // namespace daybook::cluster::internal
