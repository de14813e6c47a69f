#include "daybook/runtime/internal/decider.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/prefetch.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/violations.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/runtime/internal/leader_input.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/runtime/internal/nul_check.h"
#include "daybook/runtime/internal/outcome_codec.h"

namespace daybook::runtime::internal {
namespace {

using daybook::internal::Access;
using daybook::internal::Prefetch;
using daybook::internal::SeededBug;

absl::Status IdReused(CommandId id) {
  return WithReason(absl::AlreadyExistsError(absl::StrCat(
                        "command id ", id.ToString(), " was already used for another stream, or with other content")),
                    "COMMAND_ID_REUSED");
}

// A guard sees only the state, so it cannot tell an emptied aggregate from a new one.
absl::Status CheckRightsToLead(const PartitionOptions& options, const Request& request, const CachedState& cached) {
  if (request.options.rights == nullptr || cached.revision == Revision() || !options.checks.rights)
    return absl::OkStatus();
  AggregateUse use = request.ops->UseOf(*cached.state, nullptr);
  use.command = request.message();
  use.key = request.stream.key();
  use.has_events = true;
  use.is_lead = true;
  return options.checks.rights(*request.options.rights, use);
}

bool SameContent(const Fingerprint& a, const Fingerprint& b) { return a == b || SeededBug("fingerprint_unchecked"); }

store::ExpectedRevision Exactly(Revision revision) {
  return revision == Revision() ? store::ExpectedRevision::NoStream() : store::ExpectedRevision::Exactly(revision);
}

}  // namespace

Decider::Decider(const PartitionOptions& options, store::EventStore& store, Position log_end)
    : options_(options),
      store_(store),
      cache_(options),
      log_end_(log_end),
      tags_(options, store),
      parts_(options, std::bind_front(&Decider::FindUnbroken, this)) {}

void Decider::BeginChunk(std::uint64_t chunk, std::uint64_t durable_chunk) {
  DAYBOOK_CHECK(durable_chunk_ <= durable_chunk && durable_chunk < chunk,
                "the durable chunk never moves back, and precedes the one that is being decided");
  chunk_ = chunk;
  durable_chunk_ = durable_chunk;
  const Timestamp now = options_.clock->Now();
  now_ = options_.event_clock == nullptr ? now : options_.event_clock->Now();
  deadlines_until_ = ToAbslTime(now);
  monotonic_now_ = options_.clock->Monotonic();
  ForgetStaged(durable_chunk);
  tags_.Forget(durable_chunk);
  if (registry_ != nullptr && registry_->corrections != corrections_) {
    corrections_ = registry_->corrections;
    any_broken_ = cache_.BreakOutdated() || any_broken_;
  }
  cache_.Shrink(durable_chunk, [this](CachedState& state) { quiet_.BeforeEviction(state, monotonic_now_); });
  spare_.Refill();
}

void Decider::ForgetStaged(std::uint64_t durable_chunk) {
  while (!staged_.empty() && staged_.front().chunk <= durable_chunk) {
    const auto it = staged_at_.find(staged_.front().id);
    if (it != staged_at_.end() && it->second == forgotten_) staged_at_.erase(it);
    staged_.pop_front();
    ++forgotten_;
  }
}

const Decider::StagedOutcome* Decider::FindStaged(CommandId id) const {
  const auto it = staged_at_.find(id);
  return it == staged_at_.end() ? nullptr : &staged_[it->second - forgotten_];
}

// One step at a time for all requests, so that the processor fetches what the next step needs for many at once.
void Decider::LookUpStates(absl::Span<const std::unique_ptr<Request>> requests) {
  for (const std::unique_ptr<Request>& request : requests) PrefetchRequest(request.get());
  for (const std::unique_ptr<Request>& request : requests) Prefetch(request->stream.text());
  for (const std::unique_ptr<Request>& request : requests) cache_.ExpectPlace(request->stream);
  for (const std::unique_ptr<Request>& request : requests) request->cached_state = cache_.Find(request->stream);
  for (const std::unique_ptr<Request>& request : requests) {
    if (request->cached_state == nullptr) continue;
    Prefetch<Access::kWrite>(request->cached_state, sizeof(CachedState));
    Prefetch<Access::kWrite>(request->cached_state->state.get(), daybook::internal::kCacheLineBytes);
  }
}

void Decider::LookUp(absl::Span<const std::unique_ptr<Request>> requests) {
  LookUpStates(requests);
  looked_up_.clear();
  for (const std::unique_ptr<Request>& request : requests) {
    request->stored_outcome = nullptr;
    if (request->options.id != CommandId()) looked_up_.push_back(request->options.id);
  }
  if (looked_up_.empty()) return;
  absl::StatusOr<std::vector<std::optional<store::OutcomeRow>>> found = store_.FindOutcomes(looked_up_, Timestamp());
  if (!found.ok()) return;  // Decide asks again, and learns which one cannot be read
  stored_outcomes_ = *std::move(found);
  auto next = stored_outcomes_.cbegin();
  for (const std::unique_ptr<Request>& request : requests) {
    if (request->options.id != CommandId()) request->stored_outcome = &*next++;
  }
}

std::uint64_t Decider::MustWaitFor(const Request& request) {
  if (!any_broken_) return 0;
  const CachedState* state = cache_.Find(request.stream);
  if (state == nullptr || !state->broken || state->staged_in <= durable_chunk_) return 0;
  return state->staged_in;
}

void Decider::Decide(std::unique_ptr<Request> request, Work& work) {
  if (request->IsInputOnly()) {
    request->result = CommandOutcome();
    if (auto listener = ListenerOf(*request)) listeners_.emplace_back(std::move(listener))->Begin(log_end_);
  } else {
    request->result = DecideOne(*request, work);
  }
  if (request->options.input.has_value() && request->result.ok()) NoteInput(*request);
  work.answers.push_back(std::move(request));
}

absl::StatusOr<CommandOutcome> Decider::DecideOne(Request& request, Work& work) {
  CommandOptions& options = request.options;
  if (options.deadline != absl::InfiniteFuture() && options.deadline <= deadlines_until_) {
    return absl::DeadlineExceededError("the deadline passed before the command was decided. Nothing was written");
  }
  if (request.IsGuarded()) {  // before the id: an earlier outcome is not for everybody's eyes
    DAYBOOK_ASSIGN_OR_RETURN(const CachedState* const guarded, FindState(request));
    if (absl::Status refusal = request.AskGuard(*guarded->state); !refusal.ok()) {
      if (options.private_id != options.id) return refusal;
      DAYBOOK_ASSIGN_OR_RETURN(std::optional<CommandOutcome> own, FindEarlier(request));
      if (!own.has_value()) return refusal;
      return *std::move(own);
    }
  }
  bool needs_outcome = true;
  if (options.id == CommandId()) {
    // Each batch keeps one outcome, from which replicas learn the leader's time.
    needs_outcome = work.batch.outcomes.empty() || std::ranges::none_of(listeners_, [&](const auto& listener) {
                      return listener->IgnoresStoredOutcome(request);
                    });
    options.id = NewId();  // new: nothing to look up
  } else {
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<CommandOutcome> earlier, FindEarlier(request));
    if (earlier.has_value()) return *std::move(earlier);
  }
  DAYBOOK_ASSIGN_OR_RETURN(CachedState* const state, FindState(request));
  if (options.passed_on == PassedOn::kToLookUp) return LookedUp(request, *state);
  DAYBOOK_RETURN_IF_ERROR(CheckRightsToLead(options_, request, *state));
  if (!options.expected.Admits(state->revision)) {
    return WithReason(
        absl::AbortedError(absl::StrCat("stream ", request.stream.text(), " is at revision ", state->revision.value(),
                                        "; expected ", options.expected.ToString())),
        "REVISION_MISMATCH");
  }
  if (options.admits && !options.admits(state->revision)) {
    return WithReason(
        absl::AbortedError(absl::StrCat("stream ", request.stream.text(), " is at revision ", state->revision.value(),
                                        ", which does not meet the command's precondition")),
        "REVISION_MISMATCH");
  }
  if (options.expected.kind() == store::ExpectedRevision::Kind::kNoStream && options_.checks.create) {
    DAYBOOK_RETURN_IF_ERROR(options_.checks.create(request.stream));
  }
  absl::StatusOr<CommandOutcome> outcome = DecideOn(request, *state, work);
  if (outcome.ok() && needs_outcome) StageOutcome(request, *outcome, work);
  return outcome;
}

absl::StatusOr<CommandOutcome> Decider::DecideOn(Request& request, CachedState& state, Work& work) {
  DAYBOOK_RETURN_IF_ERROR(CheckNoNul(request));
  const CommandOptions& options = request.options;
  Context context;
  context.now = now_;
  context.command_id = options.id;
  context.actor = options.actor;
  context.stream = std::move(request.stream);  // lent for the call
  context.revision = state.revision;
  context.ids = &SystemNameBasedIds();
  context.tagged = &tags_;
  context.processes = &options_.processes;
  context.partition = options_.partition;
  context.partitions = request.ops->registry->partitions;
  tags_.BeginCommand(*request.ops->registry);
  parts_.BeginCommand(request, context);
  Decided decided;
  decided.events.swap(spare_.NextAppend().events);
  absl::Status status = request.Decide(*state.state, context, decided);
  if (decided.kind != Decided::Kind::kEvents) decided.events.swap(spare_.NextAppend().events);
  request.stream = std::move(context.stream);
  if (parts_.failure()) return parts_.error();  // no state has changed
  if (status.ok()) status = CheckTags(decided.events);
  if (status.ok() && !parts_.accepted().empty()) status = ApplyParts();
  if (!status.ok()) {
    state.broken = true;
    any_broken_ = true;
    return Annotate(status, absl::StrCat("command ", options.id.ToString(), " on stream ", request.stream.text()));
  }
  return Stage(request, state, std::move(decided), work);
}

absl::Status Decider::ApplyParts() {
  DAYBOOK_RETURN_IF_ERROR(parts_.Encode());
  for (const CachedParts::Encoded& part : parts_.encoded()) DAYBOOK_RETURN_IF_ERROR(CheckTags(part.events));
  return parts_.Evolve();
}

absl::StatusOr<CachedState*> Decider::FindUnbroken(const AggregateOps& ops, const StreamId& stream) {
  if (CachedState* const cached = cache_.Find(stream)) {
    if (!cached->broken) return cached;
    if (cached->staged_in > durable_chunk_) {
      return absl::UnavailableError(
          "An aggregate is being reloaded after a failed command. Nothing was written; try again.");
    }
  }
  InputRequest load;
  load.ops = &ops;
  load.stream = stream;
  return FindState(load);
}

CommandOutcome Decider::LookedUp(const Request& request, const CachedState& state) const {
  CommandOutcome outcome;
  outcome.id = request.options.id;
  outcome.stream = request.stream;
  outcome.revision = state.revision;
  outcome.position = log_end_;
  outcome.partition = options_.partition;
  return outcome;
}

absl::Status Decider::CheckTags(const std::vector<store::EventData>& events) const {
  if (!tags_.error().ok()) return tags_.error();
  const auto tagged = [](const store::EventData& event) { return !event.tags.empty(); };
  if (std::none_of(events.begin(), events.end(), tagged)) return absl::OkStatus();
  return store_.CheckTags();
}

absl::StatusOr<std::optional<CommandOutcome>> Decider::FindEarlier(const Request& request) {
  const CommandId id = request.options.id;
  const StagedOutcome* const found = FindStaged(id);
  if (found != nullptr && !SeededBug("dedup_unchecked_in_batch")) {
    const StagedOutcome& staged = *found;
    if (!SameContent(staged.fingerprint, request.fingerprint)) return IdReused(id);
    CommandOutcome outcome;
    outcome.result = staged.result;
    outcome.id = id;
    outcome.stream = request.stream;
    outcome.revision = staged.revision;
    outcome.position = staged.position;
    outcome.partition = options_.partition;
    outcome.event_count = staged.event_count;
    if (staged.rejection != nullptr) outcome.rejection = *staged.rejection;
    outcome.duplicate = true;
    return outcome;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<store::OutcomeRow> row, FindStored(request));
  if (row.has_value() && !SeededBug("dedup_unchecked_in_store")) {
    DAYBOOK_ASSIGN_OR_RETURN(StoredOutcome stored, DecodeOutcome(id, options_.partition, row->value));
    CommandOutcome& outcome = stored.outcome;
    outcome.expired = stored.is_marker || row->decided_at < OutcomesKeptFrom();
    if (!outcome.expired ||
        (outcome.result == CommandOutcome::Result::kCommitted && !SeededBug("expired_outcomes_forgotten"))) {
      if (!stored.Matches(request.stream, request.fingerprint) && !SeededBug("fingerprint_unchecked"))
        return IdReused(id);
      if (stored.is_marker) outcome.stream = request.stream;
      return std::move(outcome);
    }
  }
  const std::optional<Timestamp> made_at = TimeOfUuid(id.uuid());
  if (made_at.has_value() && *made_at < OutcomesKeptFrom() && !SeededBug("expired_ids_accepted")) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat(
                          "command id ", id.ToString(), " was created at ", FormatTimestamp(*made_at),
                          ", which is before the outcome retention period. It is unknown whether it was executed")),
                      "COMMAND_ID_EXPIRED");
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<store::OutcomeRow>> Decider::FindStored(const Request& request) const {
  if (request.stored_outcome != nullptr) return *request.stored_outcome;
  return store_.FindOutcome(request.options.id, Timestamp());
}

Timestamp Decider::OutcomesKeptFrom() const { return FromAbslTime(ToAbslTime(now_) - options_.outcome_retention); }

CachedState* Decider::FindCached(const Request& request) {
  // Only broken states are erased within a chunk.
  if (request.cached_state != nullptr && !any_broken_) return request.cached_state;
  return cache_.Find(request.stream);
}

absl::StatusOr<CachedState*> Decider::FindState(const Request& request) {
  CachedState* cached = FindCached(request);
  if (cached != nullptr && !cached->broken) return cached;
  if (cached != nullptr) {
    // MustWaitFor and FindUnbroken ensure this.
    DAYBOOK_CHECK(cached->staged_in <= durable_chunk_, "a state is reloaded only when all its events are durable");
    quiet_.Forget(*cached);
    cache_.Erase(*cached);
  }
  registry_ = request.ops->registry;
  if (registry_->check_stream) DAYBOOK_RETURN_IF_ERROR(registry_->check_stream(request.stream));
  const std::uint64_t fingerprint = request.ops->state_fingerprint();
  DAYBOOK_ASSIGN_OR_RETURN(LoadedState loaded, cache_.Load(store_, *request.ops, request.stream));
  states_loaded_.fetch_add(1, std::memory_order_relaxed);
  snapshots_ignored_.fetch_add(loaded.snapshots_ignored, std::memory_order_relaxed);
  CachedState state;
  state.stream = request.stream;
  state.ops = request.ops;
  state.state = std::move(loaded.state);
  state.revision = loaded.revision;
  state.position = loaded.position;
  state.snapshot_revision = loaded.snapshot_revision;
  state.fingerprint = fingerprint;
  state.loaded_at = monotonic_now_;
  CachedState* const inserted = cache_.Insert(std::move(state));
  quiet_.Note(*inserted, monotonic_now_);
  return inserted;
}

CommandOutcome Decider::Stage(Request& request, CachedState& state, Decided decided, Work& work) {
  CommandOutcome outcome;
  outcome.id = request.options.id;
  outcome.partition = options_.partition;
  outcome.event_count = static_cast<std::uint32_t>(decided.events.size());
  switch (decided.kind) {
    case Decided::Kind::kEvents:
      outcome.result = CommandOutcome::Result::kCommitted;
      StageCommand(request, state, std::move(decided.events), work);
      break;
    case Decided::Kind::kUnchanged:
      outcome.result = CommandOutcome::Result::kUnchanged;
      break;
    case Decided::Kind::kRejected:
      outcome.result = CommandOutcome::Result::kRejected;
      outcome.rejection = std::move(decided.rejection);
      outcome.rejection->violations = daybook::internal::LimitViolations(outcome.rejection->violations);
      if (SeededBug("position_taken_before_commit")) log_end_ = log_end_.Next();
      break;
  }
  outcome.revision = state.revision;
  outcome.position = log_end_;
  if (request.returns == nullptr) {
    outcome.stream = std::move(request.stream);  // the request is done with it
  } else {
    outcome.stream = request.stream;
  }
  return outcome;
}

void Decider::StageCommand(const Request& request, CachedState& lead, std::vector<store::EventData> events,
                           Work& work) {
  const CommandOptions& options = request.options;
  codec::EnvelopeFields fields;
  fields.command_id = options.id;
  fields.correlation_id = options.correlation_id;
  fields.causation_id = options.causation_id;
  fields.actor = options.actor;
  fields.traceparent = options.traceparent;
  fields.recorded_at = now_;
  fields.source_time = options.source_time;
  fields.source_change = options.source_change;
  for (CachedParts::Encoded& part : parts_.encoded()) {
    const std::string lead_id = options.id.ToString();
    codec::EnvelopeFields of_part = fields;
    of_part.command_id = part.id;
    of_part.causation_id = lead_id;
    StageEvents(of_part, *part.state, part.events, work);
  }
  StageEvents(fields, lead, events, work);
  // The first part took the spare append whose events the lead had borrowed.
  if (!parts_.encoded().empty()) parts_.encoded().front().events.swap(events);
}

void Decider::StageEvents(codec::EnvelopeFields fields, CachedState& state, std::vector<store::EventData>& events,
                          Work& work) {
  fields.event_count = static_cast<std::uint32_t>(events.size());
  const std::size_t bytes_before = work.bytes;
  for (store::EventData& event : events) {
    fields.event_id = codec::EventIdOf(fields.command_id, fields.event_index);
    event.envelope.clear();
    codec::EncodeEnvelope(fields, event.envelope);
    tags_.Stage(event, state.stream, log_end_.Plus(fields.event_index + 1), now_, chunk_);
    ++fields.event_index;
    work.bytes += event.type.size() + event.envelope.size() + event.data.size() + 64;
  }
  const std::uint64_t count = events.size();
  if (work.batch.first_position == Position() && !SeededBug("position_taken_before_commit")) {
    work.batch.first_position = log_end_.Next();
  }
  store::StreamAppend& append = work.batch.appends.emplace_back(spare_.TakeAppend());
  append.stream = state.stream;
  append.expected = Exactly(state.revision);
  append.events.swap(events);
  log_end_ = log_end_.Plus(count);
  state.revision = state.revision.Plus(count);
  state.position = log_end_;
  state.staged_in = chunk_;
  cache_.Changed(state, work.bytes - bytes_before);
  NoteSnapshotDue(state);
  quiet_.Note(state, monotonic_now_);
}

void Decider::StageOutcome(const Request& request, const CommandOutcome& outcome, Work& work) {
  store::OutcomeRow& row = work.batch.outcomes.emplace_back(spare_.TakeOutcome());
  row.value.clear();
  row.command_id = outcome.id;
  row.decided_at = now_;
  EncodeOutcome(outcome, request.fingerprint, now_, row.value, request.options.actor);
  work.bytes += row.value.size() + 64;
  staged_at_.insert_or_assign(outcome.id, forgotten_ + staged_.size());
  StagedOutcome& staged = staged_.emplace_back();
  staged.chunk = chunk_;
  staged.id = outcome.id;
  staged.fingerprint = request.fingerprint;
  staged.result = outcome.result;
  staged.revision = outcome.revision;
  staged.position = outcome.position;
  staged.event_count = outcome.event_count;
  if (outcome.rejection.has_value()) staged.rejection = std::make_unique<Reject>(*outcome.rejection);
}

void Decider::NoteSnapshotDue(CachedState& state) {
  if (state.snapshot_due) return;
  SnapshotFacts facts;
  facts.stream = state.stream.text();
  facts.revision = state.revision;
  facts.events_since = state.revision.value() - state.snapshot_revision.value();
  facts.age = monotonic_now_ - state.snapshot_at.value_or(state.loaded_at);
  std::optional<absl::Duration> since_last;
  if (state.snapshot_at.has_value()) since_last = facts.age;
  const absl::Status status =
      GuardUserCode("snapshot policy", [&] { state.snapshot_due = state.ops->snapshots().Due(facts, since_last); });
  if (!status.ok()) {
    Log(LogLevel::kWarning, "no snapshot", {{"stream", state.stream.text()}, {"error", status.ToString()}});
  }
  if (state.snapshot_due) snapshots_due_.push_back(&state);
}

void Decider::NoteInput(const Request& request) {
  const CommandInput& input = *request.options.input;
  if (!request.IsInputOnly()) input.progress->Decided(input.number);
  if (std::find(inputs_.begin(), inputs_.end(), input.progress) == inputs_.end()) inputs_.push_back(input.progress);
}

void Decider::EndChunk(Work& work) {
  if (!listeners_.empty()) OpenChunk(*this, work).Run(listeners_);
  std::vector<store::InputPosition>& rows = work.batch.inputs;
  const std::size_t first_row = rows.size();
  for (const std::shared_ptr<InputProgress>& input : inputs_) {
    if (auto* const of_leader = dynamic_cast<LeaderInput*>(input.get())) {
      of_leader->AppendRows(rows);
    } else {
      rows.push_back(input->position());
    }
  }
  for (std::size_t i = first_row; i < rows.size(); ++i) work.bytes += rows[i].source.size() + rows[i].value.size();
  inputs_.clear();
  for (CachedState* state : snapshots_due_) {
    state->snapshot_due = false;
    if (!state->broken) work.snapshots.push_back(TakeSnapshot(*state, monotonic_now_));
  }
  snapshots_due_.clear();
  work.last_chunk = chunk_;
}

void Decider::DropEverything() {
  quiet_.Clear();
  cache_.Clear();
  any_broken_ = false;
  forgotten_ += staged_.size();
  staged_.clear();
  staged_at_.clear();
  tags_.Clear();
  snapshots_due_.clear();
  inputs_.clear();
}

}  // namespace daybook::runtime::internal
