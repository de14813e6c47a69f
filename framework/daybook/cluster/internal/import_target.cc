#include "daybook/cluster/internal/import_target.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/stream_id.h"
#include "daybook/store/internal/outcome_marker.h"

namespace daybook::cluster::internal {
namespace {

constexpr std::size_t kBatchBytes = 600'000;              // a batch is one record then
constexpr std::size_t kRowBytes = 64;                     // about what a row takes besides its texts
constexpr std::size_t kReadAheadBytes = 4 * 1024 * 1024;  // there is one such queue for each partition

bool IsFinished(const Term& term) {
  return term.epoch != WriterEpoch() && term.generation == bus::Generation(-1) && term.address.empty();
}

auto PlaceOf(const store::DeadlineRow& row) { return std::tie(row.due, row.owner, row.key); }

}  // namespace

absl::StatusOr<std::unique_ptr<ImportTarget>> ImportTarget::Open(const Options& options, bus::Bus& bus,
                                                                 bus::Producer& producer, store::EventStore& copy) {
  const FollowerOptions following = {.journal = options.journal, .queue_bytes_max = kReadAheadBytes};
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Follower> follower, Follower::Open(following, bus, copy));
  DAYBOOK_RETURN_IF_ERROR(follower->ReadToEnd(options.catch_up_timeout));
  const Term term = follower->term();
  const bool is_empty = follower->stats().next == bus::Offset();
  if (!is_empty && term.generation != kImportGeneration && !IsFinished(term)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the journal ", options.journal.ToString(),
                     " has records of a service: name a topic that is empty or does not exist"));
  }
  return std::unique_ptr<ImportTarget>(new ImportTarget(options, &producer, copy, std::move(follower)));
}

std::unique_ptr<ImportTarget> ImportTarget::OpenDirect(const Options& options, store::EventStore& copy) {
  return std::unique_ptr<ImportTarget>(new ImportTarget(options, nullptr, copy, nullptr));
}

ImportTarget::ImportTarget(const Options& options, bus::Producer* producer, store::EventStore& copy,
                           std::unique_ptr<Follower> follower)
    : options_(options), producer_(producer), copy_(copy), follower_(std::move(follower)) {}

bool ImportTarget::is_finished() const { return follower_ != nullptr && IsFinished(follower_->term()); }

absl::Status ImportTarget::BeginTerm(bus::Generation generation) {
  JournalCommitPointOptions options;
  options.generation = generation;
  options.clock = options_.clock;
  options.partitions = options_.partitions;
  commit_point_ = std::make_unique<JournalCommitPoint>(options, *follower_, *producer_);
  return Explain(commit_point_->Begin().status());
}

absl::Status ImportTarget::Explain(const absl::Status& written) const {
  if (ReasonOf(written) != "TERM_OVER") return written;
  return absl::FailedPreconditionError(absl::StrCat("another process has begun to write to the journal ",
                                                    options_.journal.ToString(),
                                                    ": begin again with a new topic and a new data directory"));
}

absl::Status ImportTarget::Begin() { return follower_ == nullptr ? absl::OkStatus() : BeginTerm(kImportGeneration); }

absl::Status ImportTarget::Finish() {
  if (follower_ == nullptr) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(BeginTerm(bus::Generation(-1)));
  return follower_->ReadToEnd(options_.catch_up_timeout);
}

absl::Status ImportTarget::BeginEmpty() {
  if (follower_->stats().next == bus::Offset()) return Finish();
  return absl::FailedPreconditionError(
      absl::StrCat("another process has begun to write to the journal ", options_.journal.ToString()));
}

void ImportTarget::Restart(Pass pass) {
  pass_ = pass;
  had_ = copy_.DurableWatermark();
  passed_ = Position();
  cursor_ = copy_.ReadAll(Position(1));
  deadlines_.reset();
}

absl::Status ImportTarget::Differs(std::string_view what) const {
  if (follower_ == nullptr)
    return absl::DataLossError(
        absl::StrCat("the copy differs from its source: ", ToAbsl(what), ". Check the disk, and begin again"));
  return absl::FailedPreconditionError(
      absl::StrCat("the journal ", options_.journal.ToString(), " differs from the data directory: ", ToAbsl(what),
                   ". It was filled from another directory, or the service has run since. Begin again with a new topic "
                   "and a new data directory"));
}

absl::Status ImportTarget::Need(std::size_t bytes, std::string_view what) {
  if (pass_ == Pass::kCheck) return Differs(absl::StrCat(ToAbsl(what), " is missing"));
  if (bytes_ >= kBatchBytes) DAYBOOK_RETURN_IF_ERROR(Write());
  bytes_ += bytes + kRowBytes;
  return absl::OkStatus();
}

absl::Status ImportTarget::Write() {
  if (bytes_ == 0) return absl::OkStatus();
  if (follower_ == nullptr) {
    bytes_ = 0;
    return copy_.Append(std::exchange(batch_, {})).status();
  }
  batch_.epoch = commit_point_->epoch();
  DAYBOOK_RETURN_IF_ERROR(Explain(commit_point_->Commit(batch_).status()));
  batch_ = store::Batch();
  bytes_ = 0;
  return follower_->ReadOn(absl::ZeroDuration());  // compares what came back, so that it does not pile up
}

absl::Status ImportTarget::Add(const store::EventView& event, std::vector<std::string> tags) {
  passed_ = passed_.Next();
  if (passed_ <= had_) return Compare(event, tags);
  if (event.index == 0) {
    DAYBOOK_RETURN_IF_ERROR(Need(event.stream.size(), absl::StrCat("the event ", passed_.value())));
    const StreamId stream = StreamId::Parse(event.stream).value_or(StreamId());
    batch_.appends.push_back({stream, store::ExpectedRevision::Exactly(Revision(event.revision.value() - 1)), {}});
  } else if (batch_.appends.empty()) {
    return Differs(absl::StrCat("the event ", passed_.value(), " is missing"));
  }
  bytes_ += event.type.size() + event.envelope.size() + event.data.size() + kRowBytes;
  batch_.appends.back().events.push_back(
      {std::string(event.type), std::string(event.envelope), std::string(event.data), std::move(tags)});
  if (event.index + 1 == event.count) AddMarker(event);
  return absl::OkStatus();
}

// The source's markers name no stream, so they cannot be placed. An outcome that has not expired replaces this one.
void ImportTarget::AddMarker(const store::EventView& last) {
  const absl::StatusOr<EventMetadata> metadata = codec::DecodeEnvelope(last.envelope);
  if (!metadata.ok() || metadata->command_id == CommandId()) return;
  v1::Outcome marker;
  marker.set_result(v1::Outcome::RESULT_COMMITTED);
  marker.set_revision(last.revision.value());
  marker.set_position(passed_.value());
  marker.set_event_count(last.count);
  marker.set_fingerprint(std::string(store::internal::kMarkerFingerprintBytes, '\0'));
  batch_.outcomes.push_back({metadata->command_id, metadata->recorded_at, codec::SerializeDeterministically(marker)});
  bytes_ += kRowBytes;
}

absl::Status ImportTarget::Compare(const store::EventView& event, const std::vector<std::string>& tags) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor_->Next());
  const auto all = [](const store::EventView& one) {
    return std::tie(one.stream, one.revision, one.index, one.count, one.type, one.envelope, one.data);
  };
  if (!more || all(cursor_->event()) != all(event))
    return Differs(absl::StrCat("the event ", passed_.value(), " differs"));
  for (const std::string& tag : tags) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position last, copy_.FindTag(tag));
    if (last < passed_) return Differs(absl::StrCat("the event ", passed_.value(), " has other tags"));
  }
  return absl::OkStatus();
}

absl::Status ImportTarget::EndEvents() {
  if (passed_ < had_) return Differs(absl::StrCat("it has ", had_.value(), " events instead of ", passed_.value()));
  return Write();
}

absl::Status ImportTarget::Add(CommandId id, v1::Outcome outcome) {
  // Whoever gets this answer again may wait for the whole import. Each read model shows that as soon as it is built.
  outcome.set_position(copy_.DurableWatermark().value());
  const Timestamp decided_at = Timestamp::FromMicros(outcome.decided_at_us());
  store::OutcomeRow row = {id, decided_at, codec::SerializeDeterministically(outcome)};
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<store::OutcomeRow> copied, copy_.FindOutcome(id, Timestamp()));
  if (copied && copied->value == row.value) return absl::OkStatus();
  // Different partitions may have used one id for different streams. There can be one now.
  if (v1::Outcome other;
      copied && other.ParseFromString(copied->value) && !other.stream().empty() && other.stream() != outcome.stream()) {
    return absl::OkStatus();
  }
  if (options_.clock->Now().micros() - decided_at.micros() > absl::ToInt64Microseconds(options_.outcome_retention)) {
    return absl::OkStatus();
  }
  DAYBOOK_RETURN_IF_ERROR(Need(row.value.size(), absl::StrCat("the outcome of the command ", id.ToString())));
  batch_.outcomes.push_back(std::move(row));
  return absl::OkStatus();
}

absl::StatusOr<bool> ImportTarget::Has(const store::DeadlineRow& row) {
  if (!deadlines_) {
    const Timestamp ever = Timestamp::FromMicros(std::numeric_limits<std::int64_t>::max());
    DAYBOOK_ASSIGN_OR_RETURN(deadlines_, copy_.DueDeadlines(ever, std::numeric_limits<std::size_t>::max()));
  }
  const auto found = std::lower_bound(deadlines_->begin(), deadlines_->end(), row,
                                      [](const auto& a, const auto& b) { return PlaceOf(a) < PlaceOf(b); });
  return found != deadlines_->end() && PlaceOf(*found) == PlaceOf(row) && found->payload == row.payload;
}

absl::Status ImportTarget::Add(const store::DeadlineRow& row) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_there, Has(row));
  if (is_there) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(Need(row.owner.size() + row.key.size() + row.payload.size(), "a deadline"));
  batch_.deadlines_set.push_back(row);
  return absl::OkStatus();
}

absl::Status ImportTarget::Add(const store::InputPosition& input) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> copied, copy_.FindInputPosition(input.source));
  if (copied == input.value) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(
      Need(input.source.size() + input.value.size(), absl::StrCat("the position of the input ", input.source)));
  batch_.inputs.push_back(input);
  return absl::OkStatus();
}

absl::Status ImportTarget::End() {
  DAYBOOK_RETURN_IF_ERROR(Write());
  return follower_ == nullptr ? absl::OkStatus() : follower_->ReadToEnd(options_.catch_up_timeout);
}

}  // namespace daybook::cluster::internal
