#include "daybook/bus/internal/decided_commands.h"

#include "daybook/base/status.h"
#include "daybook/bus/internal/answered_offsets.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/cloudevents/internal/headers.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::bus::internal {
namespace {

std::string IdHeaderOf(const Record& record) {
  return std::string(cloudevents::FindHeader(record.headers, "ce_id").value_or(""));
}

}  // namespace

absl::StatusOr<Start> DecidedCommands::FindStart(Bus& bus) {
  const Start first = {.partition = partition_, .next = Offset(), .last = std::nullopt};
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text,
                           writer_.log.FindInputPosition(InputSourceOf(partition_)));
  if (!text) return first;
  DAYBOOK_ASSIGN_OR_RETURN(ReadMark mark, DecodeMark(*text));
  if (mark.offset < Offset(0)) return first;
  DAYBOOK_RETURN_IF_ERROR(LoadDigest(writer_.log, partition_, mark));
  const Start stored = {.partition = partition_, .next = mark.offset.Next(), .last = mark};
  const absl::Status usable = PartitionReader::Open(bus, stored, options_.command_isolation).status();
  if (usable.ok()) return stored;
  if (!absl::IsFailedPrecondition(usable)) return usable;
  // The topic has expired or was recreated since. Only a command with events shows that the lost run had got further.
  follows_position_ = false;
  return first;
}

absl::Status DecidedCommands::ReadLetters(Bus& bus) {
  const absl::Status read =
      ForEachRecord(bus, DeadLetterTopic(partition_.topic), 10 * kReaderTimeout, [this](const Record& letter) {
        const std::optional<RecordPlace> place = PlaceOfLetter(letter);
        if (place && place->partition == partition_) letters_.emplace(place->offset, IdHeaderOf(letter));
        return absl::OkStatus();
      });
  return absl::IsNotFound(read) ? absl::OkStatus() : read;
}

absl::Status DecidedCommands::Open(Bus& bus) {
  DAYBOOK_RETURN_IF_ERROR(ReadLetters(bus));
  DAYBOOK_ASSIGN_OR_RETURN(const Start start, FindStart(bus));
  DAYBOOK_ASSIGN_OR_RETURN(PartitionReader scan, PartitionReader::Open(bus, start, options_.command_isolation));
  for (;; scan.Pop()) {
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, scan.Peek());
    if (record == nullptr) break;
    const absl::StatusOr<BusCommand> command = DecodeCommand(*record);
    if (!command.ok() || !with_events_.contains(command->id)) continue;
    if (letters_.contains({record->offset, IdHeaderOf(*record)})) continue;  // it was executed when it was sent back
    if (offsets_.try_emplace(command->id, record->offset).second) decided_to_ = record->offset;
  }
  DAYBOOK_ASSIGN_OR_RETURN(reader_, PartitionReader::Open(bus, start, options_.command_isolation));
  return absl::OkStatus();
}

std::optional<BusCommand> DecidedCommands::WithoutOutcome(const Record& record) const {
  if (letters_.contains({record.offset, IdHeaderOf(record)})) return std::nullopt;
  absl::StatusOr<BusCommand> command = DecodeCommand(record);
  if (!command.ok() || with_events_.contains(command->id)) return std::nullopt;
  return *std::move(command);
}

void DecidedCommands::Pass(const Record& record) {
  writer_.batch.inputs.push_back({InputSourceOf(partition_), EncodeMark({record.offset, record.timestamp})});
  follows_position_ = true;
  reader_->Pop();
}

// Whether these commands were unchanged or rejected is not known. Neither has an effect.
absl::Status DecidedCommands::PassUpTo(Offset end, const EventRecord& next) {
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader_->Peek());
    if (record == nullptr || record->offset >= end) return absl::OkStatus();
    if (const std::optional<BusCommand> command = WithoutOutcome(*record)) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto stored, writer_.log.FindOutcome(command->id, Timestamp()));
      DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, writer_.log.Head(command->stream));
      runtime::CommandOutcome outcome;
      outcome.id = command->id;
      outcome.stream = command->stream;
      outcome.sender = command->actor;
      outcome.revision = head.revision;
      outcome.position = Position(next.position.value() - 1);
      if (!stored) {
        writer_.batch.outcomes.push_back(runtime::internal::RebuiltOutcomeRow(outcome, next.metadata.recorded_at));
      }
    }
    Pass(*record);
    DAYBOOK_RETURN_IF_ERROR(writer_.FlushIfFull());
  }
}

absl::StatusOr<bool> DecidedCommands::Try(const BusCommand& command, Timestamp now) {
  if (!writer_.batch.appends.empty()) DAYBOOK_RETURN_IF_ERROR(writer_.Flush());
  runtime::CommandOptions options;
  options.id = command.id;
  options.actor = command.actor;
  options.source_time = command.source_time;
  options_.trial->SetTime(now);
  absl::StatusOr<runtime::CommandOutcome> outcome;
  const absl::Status taken =
      options_.trial_router->Execute(command, std::move(options), [&](auto result) { outcome = std::move(result); });
  if (!taken.ok() || !outcome.ok()) return false;
  if (outcome->duplicate) return true;
  if (outcome->result == runtime::CommandOutcome::Result::kCommitted) return false;
  outcome->sender = command.actor;
  writer_.batch.outcomes.push_back(runtime::internal::RebuiltOutcomeRow(*outcome, now));
  return true;
}

// The log is as it was until `now`.
absl::Status DecidedCommands::TryLater(Timestamp now) {
  while (follows_position_ && !is_waiting_) {
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader_->Peek());
    if (record == nullptr || record->offset <= decided_to_ || record->timestamp > now) break;
    const bool is_letter = letters_.contains({record->offset, IdHeaderOf(*record)});
    if (!is_letter && !DecodeCommand(*record).ok()) break;  // the lost run had not read it
    if (const std::optional<BusCommand> command = WithoutOutcome(*record)) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool changes_nothing, Try(*command, now));
      if (!changes_nothing) {
        is_waiting_ = true;
        break;
      }
    }
    Pass(*record);
    DAYBOOK_RETURN_IF_ERROR(writer_.FlushIfFull());
  }
  return absl::OkStatus();
}

absl::Status DecidedCommands::Before(const EventRecord& first) {
  const auto own = offsets_.find(codec::LeadCommandOf(first.metadata).value_or(first.metadata.command_id));
  if (own != offsets_.end()) DAYBOOK_RETURN_IF_ERROR(PassUpTo(own->second, first));
  return TryLater(first.metadata.recorded_at);
}

absl::Status DecidedCommands::After(const EventRecord& last) {
  is_waiting_ = false;  // a decision may read any aggregate
  const auto own = offsets_.find(last.metadata.command_id);
  if (own == offsets_.end()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader_->Peek());
  if (record != nullptr && record->offset == own->second) Pass(*record);
  return absl::OkStatus();
}

}  // namespace daybook::bus::internal
