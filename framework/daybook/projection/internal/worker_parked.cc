// What becomes of the events that a projection has parked.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/projection/internal/packed_position.h"
#include "daybook/projection/internal/parked_erasures.h"
#include "daybook/projection/internal/parking_rule.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/internal/worker.h"

namespace daybook::projection::internal {

namespace {

absl::Status NothingParked(std::string_view name, const std::optional<std::string>& key) {
  return WithReason(absl::NotFoundError(absl::StrCat("no events of ", ToAbsl(name), " are parked",
                                                     key ? absl::StrCat(" under the key ", *key) : "")),
                    "NOTHING_PARKED");
}

// Only an engine declares the old types. One without a descriptor was renamed, perhaps to one that erases.
bool MayErase(std::string_view name, ParkedCommand command) {
  const auto* const type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(std::string(name));
  return type == nullptr ? !command.has_failed : codec::internal::IsErasing(*type);
}

}  // namespace

void DeclareErasingType(ProjectionRunner& runner, const std::string& type) {
  for (const auto& worker : Rebuilds::Of(runner).runner().workers) worker->AddErasingType(type);
}

bool IsParkedInVersion(const ProjectionRunner& runner, std::string_view version, std::string_view stream_key) {
  const ParkedEvents* const parked = Rebuilds::Of(runner).runner().ParkedOf(version);
  return parked != nullptr && parked->HasStreamKey(stream_key);
}

std::optional<std::vector<std::string>> ParkedStreamKeys(const ProjectionRunner& runner, std::string_view model,
                                                         std::size_t limit) {
  const ParkedEvents* const parked = Rebuilds::Of(runner).runner().ParkedOfServed(model);
  return parked == nullptr ? std::vector<std::string>() : parked->StreamKeys(limit);
}

bool Worker::AppliesErasure(std::string_view type) const {
  return body_->Knows(type) && (old_erasing_types_.contains(type) || MayErase(type, {.has_failed = true}));
}

void Worker::Release(Unpark how, std::optional<std::string> key, UnparkedHandler done) {
  absl::Status refusal =
      WithReason(absl::UnavailableError(absl::StrCat("projection ", ToAbsl(name()),
                                                     " is not running; /status says why. Try again when it is")),
                 "PROJECTION_STOPPED");
  {
    absl::MutexLock lock(&mu_);
    if (parked_.empty()) {
      refusal = NothingParked(name(), key);
    } else if (takes_requests_) {
      requests_.push_back({how, std::move(key), std::move(done)});
      return;
    }
  }
  done(refusal);
}

absl::Status Worker::AnswerRequests() {
  while (true) {
    std::vector<Request> requests;
    {
      absl::MutexLock lock(&mu_);
      requests.swap(requests_);
      takes_requests_ = true;  // even if nothing is parked: another log's thread may be about to park an event
      if (requests.empty()) return absl::OkStatus();
    }
    absl::Status failure;
    for (Request& request : requests) {
      absl::StatusOr<Unparked> result;
      if (!failure.ok()) {
        result = failure;
      } else {
        const absl::MutexLock turn(&turn_);
        result = ReleaseAll(request.how, request.key);
        if (!result.ok() && ReasonOf(result.status()) != "NOTHING_PARKED") {
          failure = result.status();
          Discard();
        }
      }
      request.done(result);
    }
    DAYBOOK_RETURN_IF_ERROR(failure);
  }
}

bool Worker::AwaitRoom() {
  while (true) {
    const std::uint64_t before = parked_.events();
    if (!AnswerRequests().ok()) return false;
    if (parked_.events() < before || parked_.empty()) return true;
    absl::MutexLock lock(&mu_);
    const auto has_news = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return cancelled_ || !requests_.empty(); };
    mu_.Await(absl::Condition(&has_news));
    if (cancelled_) return false;
  }
}

void Worker::RefuseRequests(const absl::Status& why) {
  std::vector<Request> requests;
  {
    absl::MutexLock lock(&mu_);
    takes_requests_ = false;
    requests.swap(requests_);
  }
  for (Request& request : requests) {
    request.done(why.ok() ? absl::CancelledError("the projections are stopping") : why);
  }
}

absl::StatusOr<Unparked> Worker::ReleaseAll(Unpark how, const std::optional<std::string>& key) {
  if (key ? parked_.EventsOf(*key) == 0 : parked_.empty()) return NothingParked(name(), key);
  Unparked out;
  for (const std::string& one : key ? std::vector<std::string>{*key} : parked_.Keys()) {
    DAYBOOK_RETURN_IF_ERROR(ReleaseKey(how, one, out));
  }
  return out;
}

absl::Status Worker::ReleaseKey(Unpark how, const std::string& key, Unparked& out) {
  for (ParkedCommand command = {.has_failed = true};; command.has_failed = false) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::deque<ParkedEvent> events, parked_.OldestCommand(key, models_, table_));
    command.erases = std::ranges::any_of(events, [&](const ParkedEvent& parked) {
      return old_erasing_types_.contains(parked.event.type) || MayErase(parked.event.type, command);
    });
    const Unpark step = FateOf(command, how) == Fate::kRetry ? Unpark::kRetry : Unpark::kDrop;
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, ReleaseCommand(step, key, out));
    if (!more) break;
  }
  out.parked += parked_.EventsOf(key);
  return absl::OkStatus();
}

// False: there is none, or it fails again.
absl::StatusOr<bool> Worker::ReleaseCommand(Unpark how, const std::string& key, Unparked& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::deque<ParkedEvent> command, parked_.OldestCommand(key, models_, table_));
  if (command.empty()) return false;
  PartitionLog& log = *logs_[LogOf(command.front().event.position)];
  Checkpoint next = log.checkpoint;
  const bool applies = how == Unpark::kRetry;
  if (applies) {
    const Applied applied = ApplyParked(log, command);
    if (!applied.failure.ok()) {
      if (!applied.is_events_fault) return applied.failure;
      out.why = std::string(ToStd(applied.failure.message()));
      parked_.Explain(key, out.why, writer_);
      DAYBOOK_RETURN_IF_ERROR(Write(log, std::move(next)));
      return false;
    }
    next.events += command.size();
  } else {
    for (const ParkedEvent& parked : command) DAYBOOK_RETURN_IF_ERROR(body_->Skip(parked.event, writer_));
  }
  DAYBOOK_RETURN_IF_ERROR(body_->Flush(writer_));
  DAYBOOK_RETURN_IF_ERROR(writer_.status());
  parked_.RemoveOldest(key, command.size(), writer_);
  DAYBOOK_RETURN_IF_ERROR(Write(log, std::move(next)));
  (applies ? out.applied : out.dropped) += command.size();
  return true;
}

Worker::Applied Worker::ApplyParked(const PartitionLog& log, const std::deque<ParkedEvent>& command) {
  Applied out;
  for (const ParkedEvent& parked : command) {
    store::EventView event = parked.event;
    event.position = Unpack(event.position);
    const absl::Status status = ApplyOne(event, log.partition);
    if (status.ok()) continue;
    out.is_events_fault = !writer_.is_broken();
    out.failure = At(log, event, status);
    Discard();
    break;
  }
  return out;
}

}  // namespace daybook::projection::internal
