#include "daybook/cluster/internal/journal_import.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/answered_offsets.h"
#include "daybook/cluster/internal/branch_choice.h"
#include "daybook/cluster/internal/import_history.h"
#include "daybook/cluster/internal/import_target.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/cluster/internal/merged_logs.h"
#include "daybook/cluster/internal/relocation.h"
#include "daybook/cluster/internal/split_plan.h"
#include "daybook/codec/message_codec.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/v1/outcome.pb.h"
#include "daybook/v1/process.pb.h"

namespace daybook::cluster {
namespace {

using internal::ImportTarget;
using internal::MergedLogs;
using runtime::internal::OutboxCursors;
using Pass = ImportTarget::Pass;

constexpr absl::Duration kTellEvery = absl::Seconds(5);
// For a rough estimate of the downtime. The two costs add up.
constexpr std::uint64_t kEventsPerSecond = 40'000;
constexpr std::uint64_t kBytesPerSecond = 20'000'000;
constexpr std::string_view kTagNotes = "daybook.tags/";  // stored_tags.h: about positions of the old log

// Returns the position in a command topic, or nullopt if the input is of another kind.
std::optional<bus::Offset> CommandOffsetOf(const store::InputPosition& input) {
  const std::vector<std::string> name = absl::StrSplit(input.source, '/');
  std::uint32_t number = 0;
  if (name.size() != 2 || !absl::SimpleAtoi(name[1], &number)) return std::nullopt;
  const absl::StatusOr<bus::ReadMark> mark = bus::internal::DecodeMark(input.value);
  return mark.ok() ? std::optional(mark->offset) : std::nullopt;
}

class Import {
 public:
  Import(const ImportOptions& options, const std::vector<const store::RocksEventReader*>& logs, std::size_t partitions)
      : options_(options), logs_(logs), partitions_(partitions), history_(partitions) {
    if (!logs.empty() && partitions >= logs.size() && partitions % logs.size() == 0)
      split_.emplace(logs.size(), partitions, options_.is_pinned);
  }

  // Reads everything before anything is written.
  absl::Status CheckLogs();
  // Without a bus, it writes only to the replicas.
  absl::Status Open(bus::Bus* bus, const std::vector<store::EventStore*>& copies);
  absl::Status Write();
  // Compares, and lets the instances begin.
  absl::StatusOr<ImportReport> Finish();

 private:
  absl::StatusOr<bool> AreAllInPlace() const;
  absl::Status CheckLog(std::size_t number);
  absl::Status PlanMerge();
  absl::Status CheckProcesses() const;
  absl::StatusOr<bool> IsOutdated(const v1::Outcome& outcome, std::size_t log) const;
  absl::Status CheckOutboxes(const store::RocksEventReader& log) const;
  absl::Status CheckPlacement() const;
  absl::Status CheckTags(const store::RocksEventReader& log, const std::vector<store::InputPosition>& inputs) const;
  absl::Status Run(Pass pass);
  absl::Status AddEvents(std::string_view what);
  absl::Status AddRows(std::size_t log);
  absl::Status AddInput(std::size_t log, const store::InputPosition& input);
  absl::Status AddCommandPositions();
  std::vector<std::size_t> TargetsOf(const store::EventView& event, std::size_t home) const {
    return split_ ? split_->TargetsOf(event, home) : std::vector{home};
  }
  absl::StatusOr<std::size_t> PartitionOf(const store::EventView& event, std::size_t log) const;
  absl::StatusOr<std::size_t> PartitionOf(std::string_view stream) const;
  ImportTarget& TargetOf(std::size_t log) const { return *targets_[log % partitions_]; }
  void Tell(std::string_view what);

  const ImportOptions& options_;
  const std::vector<const store::RocksEventReader*>& logs_;
  const std::size_t partitions_;
  internal::ImportHistory history_;
  std::optional<internal::SplitPlan> split_;
  internal::BranchChoice branches_;
  std::unique_ptr<bus::Producer> producer_;
  std::vector<std::unique_ptr<ImportTarget>> targets_;  // by partition
  std::uint64_t events_ = 0;                            // of all logs
  std::uint64_t bytes_ = 0;                             // of their events
  bool keeps_positions_ = false;                        // each log becomes one partition, event by event
  std::string process_;                                 // a process manager that has events; "" = none has
  ImportReport report_;                                 // of the present pass
  absl::Duration told_at_;
  std::map<std::string, std::vector<store::InputPosition>> command_positions_;  // of all logs, by source
};

absl::Status Import::Open(bus::Bus* bus, const std::vector<store::EventStore*>& copies) {
  if (bus != nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(producer_, bus->NewProducer({.name = "journal", .topics = {options_.journal}}));
  }
  for (store::EventStore* const copy : copies) {
    const bus::BusPartition partition(static_cast<std::int32_t>(targets_.size()));
    const ImportTarget::Options target = {{options_.journal, partition},
                                          options_.outcome_retention,
                                          options_.catch_up_timeout,
                                          options_.clock,
                                          partitions_};
    DAYBOOK_ASSIGN_OR_RETURN(
        std::unique_ptr<ImportTarget> opened,
        bus == nullptr ? ImportTarget::OpenDirect(target, *copy) : ImportTarget::Open(target, *bus, *producer_, *copy));
    if (!keeps_positions_) DAYBOOK_RETURN_IF_ERROR(history_.CheckIdentity(*copy));
    targets_.push_back(std::move(opened));
  }
  return options_.fork_after ? history_.Fork(*options_.fork_after, copies) : absl::OkStatus();
}

absl::Status Import::CheckLogs() {
  for (const store::RocksEventReader* const log : logs_) events_ += log->end().value();
  told_at_ = options_.clock->Monotonic();
  DAYBOOK_RETURN_IF_ERROR(CheckPlacement());
  DAYBOOK_ASSIGN_OR_RETURN(branches_, internal::BranchChoice::Make(logs_, options_.kept_branches));
  if (logs_.size() == partitions_ && branches_.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(keeps_positions_, AreAllInPlace());
  }
  if (keeps_positions_) split_.reset();
  for (std::size_t i = 0; i < logs_.size(); ++i) DAYBOOK_RETURN_IF_ERROR(CheckLog(i));
  if (keeps_positions_) return absl::OkStatus();
  if (split_) {
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> idle,
                             options_.idle_processes ? options_.idle_processes() : std::vector<std::string>());
    DAYBOOK_RETURN_IF_ERROR(split_->Finish(std::move(idle)));
    if (split_->mixes_logs()) DAYBOOK_RETURN_IF_ERROR(PlanMerge());
  } else {
    for (const store::RocksEventReader* const log : logs_) DAYBOOK_RETURN_IF_ERROR(CheckOutboxes(*log));
  }
  history_.Repartition(split_ ? split_->markers() : 0);
  return absl::OkStatus();
}

absl::StatusOr<bool> Import::AreAllInPlace() const {
  bool are_in_place = true;
  for (std::size_t i = 0; i < logs_.size() && are_in_place && partitions_ > 1; ++i) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::ForEachEvent(*logs_[i]->ReadAll(Position(1)), [&](const auto& event) {
      are_in_place = event.revision != Revision(1) || PartitionOf(event, i).value_or(partitions_) == i;
      return are_in_place;
    }));
  }
  return are_in_place;
}

absl::Status Import::PlanMerge() {
  MergedLogs events(logs_);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events.Next());
    if (!more) return absl::OkStatus();
    if (branches_.LeavesOut(events.event().stream, events.log())) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::size_t partition, PartitionOf(events.event(), events.log()));
    split_->Merge(events.event(), events.log(), partition);
  }
}

// Without a split, the cursors are not imported, so each outbox starts again at the end of the new partitions.
absl::Status Import::CheckOutboxes(const store::RocksEventReader& log) const {
  DAYBOOK_ASSIGN_OR_RETURN(const store::StoredRows rows, log.CountRows());
  for (const store::InputPosition& input : rows.inputs) {
    if (!input.source.starts_with(OutboxCursors::kSourcePrefix)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const OutboxCursors cursors, OutboxCursors::Parse(input.value));
    if (cursors.oldest() >= log.end()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the outbox ", input.source.substr(OutboxCursors::kSourcePrefix.size()),
                     " has unfinished calls or timers, which the import would lose. Run the service until they have "
                     "finished, stop it, and begin again; or use a multiple of the old number of partitions"));
  }
  return absl::OkStatus();
}

absl::Status Import::CheckLog(std::size_t number) {
  const store::RocksEventReader& log = *logs_[number];
  DAYBOOK_ASSIGN_OR_RETURN(const store::StoredRows rows, log.CountRows());
  DAYBOOK_RETURN_IF_ERROR(CheckTags(log, rows.inputs));
  DAYBOOK_RETURN_IF_ERROR(history_.AddLog(rows.inputs));
  if (split_) DAYBOOK_RETURN_IF_ERROR(split_->AddLog(rows.inputs, log.end()));
  for (const store::InputPosition& input : rows.inputs) {
    if (!CommandOffsetOf(input)) continue;
    std::vector<store::InputPosition>& of_logs = command_positions_[input.source];
    if (of_logs.empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bus::ReadMark start, number == 0 ? bus::internal::DecodeCommonStart(input.value)
                                                                      : bus::internal::kBeforeFirstRecord);
      of_logs.assign(logs_.size(), {input.source, bus::internal::EncodeMark(start)});
    }
    of_logs[number] = input;
  }
  const std::unique_ptr<store::EventCursor> cursor = log.ReadAll(Position(1));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) return absl::OkStatus();
    const store::EventView& event = cursor->event();
    if (branches_.LeavesOut(event.stream, number)) {
      if (split_) split_->LeaveOut(event);
      continue;
    }
    DAYBOOK_ASSIGN_OR_RETURN(const std::size_t partition, PartitionOf(event, number));
    for (const std::size_t target : TargetsOf(event, partition)) history_.AddEvent(event.position, target);
    if (split_) DAYBOOK_RETURN_IF_ERROR(split_->AddEvent(event, partition));
    bytes_ += event.envelope.size() + event.data.size();
    ++report_.events;
    Tell("events checked");
    if (process_.empty() && (event.type == codec::TypeName<v1::ProcessAdvanced>() ||
                             event.type == codec::TypeName<v1::ProcessDeclared>())) {
      process_ = std::string(event.stream.substr(0, event.stream.find('/')));
    }
    DAYBOOK_RETURN_IF_ERROR(CheckProcesses());
  }
}

// Tags that decisions found in a single log would be in several partitions now, for ever.
absl::Status Import::CheckPlacement() const {
  if (logs_.size() > 1 || partitions_ == 1 || options_.spread.empty()) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "decisions find events of ", options_.spread.front(),
                        " by their tags, and the journal has several partitions. Give the aggregate a PlacementOf "
                        "(daybook/core/aggregate.h) and begin again, or use --cluster_partitions=1")),
                    "TAGS_IN_SEVERAL_PARTITIONS");
}

// They remember positions.
absl::Status Import::CheckProcesses() const {
  if (process_.empty() || keeps_positions_ || split_) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the log has events of the process manager ", process_,
      ", which remembers their positions: begin again with a new topic or directory, and --partitions=", logs_.size(),
      " or a multiple of it"));
}

// Events from before their aggregate had TagsOf get their tags when a single instance starts.
absl::Status Import::CheckTags(const store::RocksEventReader& log,
                               const std::vector<store::InputPosition>& inputs) const {
  const auto is_place = [](const store::InputPosition& input) {
    return input.source == kJournalInput && input.value != store::internal::kLeftCluster;
  };
  if (log.end() == Position() || std::any_of(inputs.begin(), inputs.end(), is_place)) return absl::OkStatus();
  for (const std::string& category : options_.tagged) {
    const std::string source = absl::StrCat(ToAbsl(kTagNotes), category);
    const auto note = std::find_if(inputs.begin(), inputs.end(), [&](const auto& one) { return one.source == source; });
    if (note != inputs.end()) {
      const std::vector<std::string> numbers = absl::StrSplit(note->value, ' ');
      std::uint64_t epoch = 0;
      if (numbers.size() >= 2 && absl::SimpleAtoi(numbers[1], &epoch) && WriterEpoch(epoch) == log.epoch()) continue;
    }
    return absl::FailedPreconditionError(
        absl::StrCat("events of ", category,
                     " were stored without their tags: start this release on the directory as a "
                     "single instance, which adds them, stop it, and begin again"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::size_t> Import::PartitionOf(const store::EventView& event, std::size_t log) const {
  // Each log says on its own where a process manager begins, in a stream of the same name.
  if (event.type == codec::TypeName<v1::ProcessDeclared>()) return log % partitions_;
  return PartitionOf(event.stream);
}

absl::StatusOr<std::size_t> Import::PartitionOf(std::string_view stream) const {
  const std::optional<StreamId> id = StreamId::Parse(stream);
  if (!id) return absl::DataLossError(absl::StrCat("\"", ToAbsl(stream), "\" is not a valid stream"));
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId partition, options_.partition_of(*id));
  return partition.value();
}

absl::Status Import::Write() {
  const auto is_finished = [](const auto& target) { return target->is_finished(); };
  if (std::all_of(targets_.begin(), targets_.end(), is_finished)) return absl::OkStatus();
  for (const auto& target : targets_) DAYBOOK_RETURN_IF_ERROR(target->Begin());
  Log(LogLevel::kInfo,
      producer_ == nullptr ? "copying the log" : "the journal is closed to instances until it holds the whole log",
      {{"journal", options_.journal},
       {"events", static_cast<std::int64_t>(events_)},
       {"estimated_seconds", static_cast<std::int64_t>(1 + events_ / kEventsPerSecond + bytes_ / kBytesPerSecond)}});
  return Run(Pass::kWrite);
}

absl::StatusOr<ImportReport> Import::Finish() {
  DAYBOOK_RETURN_IF_ERROR(Run(Pass::kCheck));
  for (const auto& target : targets_) {
    if (!target->is_finished()) DAYBOOK_RETURN_IF_ERROR(target->Finish());
  }
  return report_;
}

absl::Status Import::Run(Pass pass) {
  report_ = ImportReport();
  told_at_ = options_.clock->Monotonic();
  for (std::size_t i = 0; i < partitions_; ++i) {
    targets_[i]->Restart(pass);
    // The first batch, where instances without a replica find it (internal/journal_survey.h).
    for (const store::InputPosition& input : history_.InputsOf(i)) DAYBOOK_RETURN_IF_ERROR(targets_[i]->Add(input));
    DAYBOOK_RETURN_IF_ERROR(targets_[i]->Write());
    if (split_) DAYBOOK_RETURN_IF_ERROR(split_->WriteMarkers(i, *targets_[i]));
  }
  DAYBOOK_RETURN_IF_ERROR(AddEvents(pass == Pass::kWrite ? "events copied" : "events compared"));
  for (const auto& target : targets_) DAYBOOK_RETURN_IF_ERROR(target->EndEvents());
  for (std::size_t i = 0; i < logs_.size(); ++i) DAYBOOK_RETURN_IF_ERROR(AddRows(i));
  if (!keeps_positions_) DAYBOOK_RETURN_IF_ERROR(AddCommandPositions());
  for (const auto& target : targets_) DAYBOOK_RETURN_IF_ERROR(target->End());
  return absl::OkStatus();
}

absl::Status Import::AddEvents(std::string_view what) {
  MergedLogs events(logs_);
  std::string translated;
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events.Next());
    if (!more) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const std::size_t partition, PartitionOf(events.event(), events.log()));
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> tags, events.Tags());
    store::EventView event = events.event();
    if (branches_.LeavesOut(event.stream, events.log())) continue;
    if (split_) DAYBOOK_RETURN_IF_ERROR(split_->Translate(event, translated));
    for (const std::size_t target : TargetsOf(event, partition))
      DAYBOOK_RETURN_IF_ERROR(targets_[target]->Add(event, tags));
    ++report_.events;
    Tell(what);
  }
}

void Import::Tell(std::string_view what) {
  constexpr std::uint64_t kAskEvery = 1024;  // events
  if (report_.events % kAskEvery != 0) return;
  const absl::Duration now = options_.clock->Monotonic();
  if (now - told_at_ < kTellEvery) return;
  told_at_ = now;
  Log(LogLevel::kInfo, what,
      {{"events", static_cast<std::int64_t>(report_.events)}, {"of", static_cast<std::int64_t>(events_)}});
}

// A partition may have streams of any log, so it resumes at the earliest position. Outcomes deduplicate the overlap.
absl::Status Import::AddCommandPositions() {
  const auto is_earlier = [](const auto& a, const auto& b) { return CommandOffsetOf(a) < CommandOffsetOf(b); };
  for (const auto& [source, inputs] : command_positions_) {
    const store::InputPosition& earliest = *std::min_element(inputs.begin(), inputs.end(), is_earlier);
    if (CommandOffsetOf(earliest) < bus::Offset(0)) continue;  // one log is still at the first record
    for (const auto& target : targets_) DAYBOOK_RETURN_IF_ERROR(target->Add(earliest));
  }
  return absl::OkStatus();
}

// A command that went to another branch, or missed its stream, is decided again if it is retried.
absl::StatusOr<bool> Import::IsOutdated(const v1::Outcome& outcome, std::size_t log) const {
  if (branches_.LeavesOut(outcome.stream(), log)) return true;
  const std::optional<StreamId> stream = StreamId::Parse(outcome.stream());
  for (std::size_t other = 0; other < logs_.size() && stream && outcome.revision() == 0 && !keeps_positions_; ++other) {
    if (other == log || branches_.LeavesOut(outcome.stream(), other)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_there, internal::HasStream(*logs_[other], *stream));
    if (is_there) return true;
  }
  return false;
}

absl::Status Import::AddRows(std::size_t log) {
  DAYBOOK_RETURN_IF_ERROR(logs_[log]->ForEachOutcome([&](const store::OutcomeRow& row) -> absl::Status {
    v1::Outcome outcome;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(row.value, outcome));
    if (outcome.stream().empty()) return absl::OkStatus();  // a marker, which the target derives from the events
    DAYBOOK_ASSIGN_OR_RETURN(const std::size_t partition, PartitionOf(outcome.stream()));
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_outdated, IsOutdated(outcome, log));
    if (is_outdated) return absl::OkStatus();
    ++report_.outcomes;
    return targets_[partition]->Add(row.command_id, std::move(outcome));
  }));
  DAYBOOK_RETURN_IF_ERROR(logs_[log]->ForEachDeadline([&](const store::DeadlineRow& row) -> absl::Status {
    if (branches_.LeavesOut(row.owner, log)) return absl::OkStatus();
    if (!StreamId::Parse(row.owner)) return TargetOf(log).Add(row);
    DAYBOOK_ASSIGN_OR_RETURN(const std::size_t partition, PartitionOf(row.owner));
    return targets_[partition]->Add(row);
  }));
  DAYBOOK_ASSIGN_OR_RETURN(const store::StoredRows rows, logs_[log]->CountRows());
  for (const store::InputPosition& input : rows.inputs) {
    if (input.source == kJournalInput || input.source.starts_with(kTagNotes)) continue;
    if (internal::ImportHistory::Translates(input.source) || input.source == store::internal::kPlacementSource)
      continue;
    if (!keeps_positions_ && CommandOffsetOf(input)) continue;
    DAYBOOK_RETURN_IF_ERROR(AddInput(log, input));
  }
  return absl::OkStatus();
}

absl::Status Import::AddInput(std::size_t log, const store::InputPosition& input) {
  if (!split_) {
    const bool is_obsolete = !keeps_positions_ && input.source.starts_with(OutboxCursors::kSourcePrefix);
    return is_obsolete ? absl::OkStatus() : TargetOf(log).Add(input);
  }
  for (const std::size_t child : split_->ChildrenOf(log)) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto inherited, split_->Inherit(input, child));
    if (inherited || child == log) DAYBOOK_RETURN_IF_ERROR(targets_[child]->Add(inherited.value_or(input)));
  }
  return absl::OkStatus();
}

absl::StatusOr<ImportReport> RunImport(
    const ImportOptions& options, bus::Bus* bus, const std::vector<const store::RocksEventReader*>& logs,
    std::size_t partitions, absl::FunctionRef<absl::StatusOr<std::vector<store::EventStore*>>()> open_replicas) {
  Import import(options, logs, partitions);
  DAYBOOK_RETURN_IF_ERROR(import.CheckLogs());
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<store::EventStore*> copies, open_replicas());
  DAYBOOK_RETURN_IF_ERROR(import.Open(bus, copies));
  DAYBOOK_RETURN_IF_ERROR(import.Write());
  return import.Finish();
}

}  // namespace

absl::StatusOr<ImportReport> ImportLogs(
    const ImportOptions& options, bus::Bus& bus, const std::vector<const store::RocksEventReader*>& logs,
    std::size_t partitions, absl::FunctionRef<absl::StatusOr<std::vector<store::EventStore*>>()> open_replicas) {
  return RunImport(options, &bus, logs, partitions, open_replicas);
}

absl::Status BeginEmptyJournal(const std::string& journal, std::size_t partitions, bus::Bus& bus) {
  const ImportOptions defaults;
  DAYBOOK_ASSIGN_OR_RETURN(const auto producer, bus.NewProducer({.name = "journal", .topics = {journal}}));
  for (std::size_t i = 0; i < partitions; ++i) {
    const std::unique_ptr<store::EventStore> copy = store::NewMemoryEventStore();
    const ImportTarget::Options options = {{journal, bus::BusPartition(static_cast<std::int32_t>(i))},
                                           defaults.outcome_retention,
                                           defaults.catch_up_timeout,
                                           defaults.clock,
                                           partitions};
    const absl::StatusOr<std::unique_ptr<ImportTarget>> target = ImportTarget::Open(options, bus, *producer, *copy);
    const absl::Status begun = target.ok() ? (*target)->BeginEmpty() : target.status();
    // The first record admits the instances, so they can be faster in the other partitions.
    if (i == 0 || !absl::IsFailedPrecondition(begun)) DAYBOOK_RETURN_IF_ERROR(begun);
  }
  return absl::OkStatus();
}

absl::StatusOr<ImportReport> internal::RelocateLogs(
    const ImportOptions& options, const std::vector<const store::RocksEventReader*>& logs, std::size_t partitions,
    absl::FunctionRef<absl::StatusOr<std::vector<store::EventStore*>>()> open_stores) {
  return RunImport(options, nullptr, logs, partitions, open_stores);
}

}  // namespace daybook::cluster
